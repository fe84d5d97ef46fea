# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Where ssod has its files on a host, and to whom they belong."""

from __future__ import annotations

import typing as t

USER = "ssod"
ADMINISTRATORS = "sso-admins"

ROOT = "/opt/ssod"
CURRENT = f"{ROOT}/current"
ETC = "/etc/ssod"
STATE = "/var/lib/ssod"
CONFIG = f"{ETC}/ssod.toml"
UNIT = "/etc/systemd/system/ssod.service"
LOGROTATE = "/etc/logrotate.d/ssod"
# Without them, the audit log would fill the disk.
PROGRAMS_BY_PACKAGE = {"logrotate": "/usr/sbin/logrotate", "gzip": "/bin/gzip"}
AUDIT_LOG = "/var/log/ssod/audit.log"
SQLITE_DATABASE = f"{STATE}/sso.db"
# Until a new version is the current one, its ssod.toml and its unit have this suffix. So the running version can still start with its own.
STAGED = ".next"

SEALED_KEYRING = f"{STATE}/keyring.sealed"
SEALING_DROPIN = f"{UNIT}.d/sealing.conf"
SEALING_KEY_FILE = f"{STATE}/sealing.key"
TOKEN_SETTINGS = f"{ETC}/token.toml"
TOKEN_PIN = f"{ETC}/sealing-pin.cred"

SNAPSHOT_KEY = f"{ETC}/snapshot-key.json"
RCLONE_CONFIG = f"{ETC}/rclone.conf"
RCLONE_DIRECTORY = f"{ETC}/rclone.d"
RCLONE_PROGRAMS = ("/usr/bin/rclone", "/usr/local/bin/rclone")

# Each with its mode, owner and group. The unit creates its directory for state at its first start, but an SQLite database must be in it before.
DIRECTORIES = {
    ROOT: "0755 root root",
    ETC: "0755 root root",
    f"{ETC}/tls": "0755 root root",
    f"{UNIT}.d": "0755 root root",
    STATE: f"0700 {USER} {USER}",
}
# Enterprise Linux lacks the parent of sso_backup_host_dir. If Ansible made both at once, the parent would belong to the operator.
PARENT_DIRECTORIES = ("/var/backups", "/etc/logrotate.d")


def sealing_key_name(provider: str, with_key: str) -> str:
    """A credential of systemd is bound to its name. Each kind of key has its own, because two kinds exist while one replaces the other."""
    if provider != "systemd-creds":
        return provider
    return "sealing-key" if with_key == "auto" else f"sealing-key-{with_key}"


def sealing_files(provider: str, with_key: str) -> list[str]:
    files = {"pkcs11": [TOKEN_SETTINGS, TOKEN_PIN], "file": [SEALING_KEY_FILE]}
    return files.get(provider, [f"{ETC}/{sealing_key_name(provider, with_key)}.cred"])


ALL_SEALING_FILES = (
    *(sealing_files("systemd-creds", each)[0] for each in ("auto", "host", "tpm2", "host+tpm2")),
    TOKEN_PIN,
    TOKEN_SETTINGS,
    SEALING_KEY_FILE,
)
HASHED_FILES = (CONFIG, CONFIG + STAGED, UNIT, UNIT + STAGED, SEALING_DROPIN, LOGROTATE, TOKEN_SETTINGS, SNAPSHOT_KEY)
LISTED_FILES = (
    *ALL_SEALING_FILES,
    RCLONE_CONFIG,
    RCLONE_DIRECTORY,
    *RCLONE_PROGRAMS,
    *PROGRAMS_BY_PACKAGE.values(),
    *DIRECTORIES,
    *PARENT_DIRECTORIES,
)


def fingerprints(sealing: t.Sequence[str]) -> dict[str, dict[str, str]]:
    """For a `start` and for a `reload`: the `command` that prints the checksums of the files that ssod reads, and the `stamp` that keeps them.

    The unit writes the stamps, and a run compares them with the disk. So the run after an interrupted one still restarts ssod.
    """
    at_start = [CONFIG, f"{CURRENT}/.wheelhouse", UNIT, *(each for each in sealing if each != SEALING_KEY_FILE)]
    at_reload = [f"{ETC}/tls/{name}" for name in ("ca.pem", "server.key", "server.pem")]
    return {
        # Root writes directly into /run, so that ssod can neither change a stamp nor replace it with a link.
        name: {"command": f"{{ sha256sum {' '.join(files)}; }} 2>/dev/null", "stamp": stamp}
        for name, files, stamp in (("start", at_start, "/run/ssod.started"), ("reload", at_reload, "/run/ssod.reloaded"))
    }
