# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The commands that open a backup in the scratch place of a host. It runs nothing.

The decrypted backup is only in the memory of a systemd unit without network and swap. That unit gets the passphrase or key as credentials.
"""

import shlex
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.openers import Openers, count_openers

PLACE = "/var/cache/holdfast-proof"
# It is in memory, so that no disk keeps its files. SELinux lets systemd read files below /run, but not those in PLACE.
CREDENTIALS = "/run/holdfast-proof"
UNIT = "holdfast-proof"
SANDBOX = (
    "PrivateTmp=yes",
    "PrivateNetwork=yes",
    "PrivateDevices=yes",
    "PrivateMounts=yes",
    "ProtectSystem=strict",
    "ProtectHome=yes",
    "ProtectControlGroups=yes",
    "ProtectKernelTunables=yes",
    "ProtectKernelModules=yes",
    "ProtectKernelLogs=yes",
    "NoNewPrivileges=yes",
    "RestrictAddressFamilies=AF_UNIX",
    "RestrictSUIDSGID=yes",
    "LimitCORE=0",
    "MemorySwapMax=0",
    "LimitMEMLOCK=infinity",
    "KeyringMode=private",
)
# The real environment may be on the same host, so a proof gets no access to it.
PROOF_LIMITS = (
    "CapabilityBoundingSet=CAP_SETUID CAP_SETGID CAP_CHOWN",
    "InaccessiblePaths=-/etc/ssod -/var/lib/ssod -/run/ssod -/etc/postgresql -/var/lib/postgresql -/var/lib/pgsql -/run/postgresql -/var/backups",
    f"BindReadOnlyPaths={PLACE}/passwd:/etc/passwd",
    f"ReadWritePaths=-{PLACE}/unpacked",
)
# Nothing may change before a snapshot is accepted. So the package is not installed, and the host's package lists stay as they are.
GET_RCLONE = f"""
! command -v rclone || exit 0
command -v apt-get || {{ echo 'this host needs rclone for this place: install it, for example from EPEL' >&2; exit 1; }}
install --directory --owner=_apt {PLACE}/rclone {PLACE}/rclone/lists
cd {PLACE}/rclone
set -- --quiet=2 --option=Dir::State::Lists="$PWD/lists" --option=Dir::Cache::pkgcache= --option=Dir::Cache::srcpkgcache=
apt-get "$@" update
apt-get "$@" download rclone
dpkg-deb --extract rclone_*.deb .
"""


def name_openers(openers: Openers) -> list[str]:
    """The names of their files in CREDENTIALS."""
    return [f"opener-{number}" for number in range(count_openers(openers))]


def in_unit(openers: Openers, properties: t.Sequence[str], *argv: str) -> list[str]:
    """Every unit starts like this, so that a drill and check mode meet the same obstacles as a recovery.

    It starts through env, because SELinux gives a unit that starts with a shell another domain. Its input must be a pipe, because SELinux may
    not let systemd pass on an open file.
    """
    credentials = [f"LoadCredential={name}:{CREDENTIALS}/{name}" for name in name_openers(openers)]
    options = [f"--property={each}" for each in (*SANDBOX, *credentials, *properties)]
    return ["systemd-run", "--wait", "--pipe", "--quiet", "--collect", f"--unit={UNIT}", *options, "/usr/bin/env", *argv]


def trial_command(openers: Openers) -> str:
    """Only reads the credentials. The user of the database may not exist yet."""
    script = 'cd "$CREDENTIALS_DIRECTORY" && cat "$@" >/dev/null'
    return shlex.join(in_unit(openers, ["User=nobody"], "/bin/sh", "-c", script, "sh", *name_openers(openers)))


def proof_command(openers: Openers, *, file: str, engine: str, ssoctl: str, sample: int) -> str:
    """Runs roles/recovery/files/sso-prove. If cat fails, the proof refuses the incomplete input."""
    program = ["/usr/bin/python3", "-I", f"{PLACE}/sso-prove", engine, ssoctl, f"--{openers['kind']}-file", str(sample)]
    return f"cat {shlex.quote(file)} | {shlex.join(in_unit(openers, PROOF_LIMITS, *program))}"


def opening_command(openers: Openers, properties: t.Sequence[str], *argv: str) -> str:
    """Runs a command of ssoctl with the backup `secret.age`. Only the shell inside the unit knows the directory of the credentials."""
    files = " ".join(f'--{openers["kind"]}-file "$CREDENTIALS_DIRECTORY"/{name}' for name in name_openers(openers))
    return shlex.join(in_unit(openers, properties, "/bin/sh", "-c", f'exec "$0" "$@" --json {PLACE}/secret.age {files}', *argv))


def snapshot_command(ssoctl: str, *arguments: str, sources: t.Sequence[str]) -> str:
    config = [f"--rclone-config={CREDENTIALS}/rclone.conf"] if has_remote(sources) else []
    return f"PATH=$PATH:{PLACE}/rclone/usr/bin " + shlex.join([ssoctl, "snapshot", *arguments, "--json", *config, "--", *sources])


def has_remote(sources: t.Sequence[str]) -> bool:
    return not all(each.startswith("/") for each in sources)
