# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Reads what a host has of an environment: files, builds of ssod, and the state of its unit. It returns no content of a secret file."""

from __future__ import annotations

import glob
import grp
import hashlib
import os
import pwd
import re
import stat
import sys
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.clusters import Shell
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.layout import (
    CONFIG,
    HASHED_FILES,
    LISTED_FILES,
    SEALED_KEYRING,
    SEALING_DROPIN,
    SQLITE_DATABASE,
    TOKEN_SETTINGS,
)

# The resource agent is removed together with the cluster's resources. While it is there, a cluster chooses the master.
RESOURCE_AGENT = "/usr/lib/ocf/resource.d/holdfast/sso-master"
# systemd has a link here for each unit that runs.
RUNNING_UNIT = "/run/systemd/units/invocation:{}.service"
CREDENTIAL_PROBE = "systemd-run --quiet --collect --wait --pipe -p SetCredential=probe:x sh -c 'test -s ${CREDENTIALS_DIRECTORY}/probe || echo lost'"


def read_platform(shell: Shell) -> Fields:
    """What the roles need of Ansible's facts. The module setup takes longer to read them than this module takes for everything."""
    systemd = re.search(r"[0-9]+", shell("systemctl --version"))
    return {
        "os_release": (read_file("/etc/os-release") or read_file("/usr/lib/os-release")).decode(errors="replace"),
        "pythons": [path[len("/usr/bin/python") :] for path in glob.glob("/usr/bin/python3.*[0-9]")],
        "python": "{}.{}".format(*sys.version_info),
        "python_executable": sys.executable,
        "architecture": os.uname().machine,
        "has_systemd": os.path.isdir("/run/systemd/system"),
        "systemd": int(systemd[0]) if systemd else 0,
        "user": _name_of(pwd.getpwuid, os.geteuid()),
        "has_firewalld": os.path.lexists(RUNNING_UNIT.format("firewalld")),
        "has_selinux": os.path.exists("/etc/selinux/config") and os.path.exists("/usr/sbin/semodule"),
        "enforces_selinux": read_file("/sys/fs/selinux/enforce") == b"1",
        "is_fips": read_file("/proc/sys/crypto/fips_enabled").strip() == b"1",
        "fapolicyd_blocks": os.path.lexists(RUNNING_UNIT.format("fapolicyd")) and not shell("grep -rlF /opt/ssod /etc/fapolicyd"),
        "loses_credentials": has_private_run(read_file("/proc/1/mountinfo").decode(errors="replace")) and shell(CREDENTIAL_PROBE) == "lost",
    }


def has_private_run(mountinfo: str) -> bool:
    """Whether a mount that a unit makes below /run stays hidden from others. That is so in many containers, and breaks systemd's credentials."""
    mounts = [fields for fields in map(str.split, mountinfo.splitlines()) if fields[4] == "/run"]
    return bool(mounts) and not any(field.startswith("shared:") for field in mounts[-1][6:])


def read_parts(has_postgresql: bool) -> list[str]:
    """The parts of an environment on this host, as the filter environment_errors names them."""
    has_part = {
        "agent": os.path.exists(RESOURCE_AGENT),
        "keyring": os.path.exists(SEALED_KEYRING),
        "sqlite": os.path.isfile(SQLITE_DATABASE) and os.path.getsize(SQLITE_DATABASE) > 0 and bool(find_lines(CONFIG, r'url *= *"sqlite:')),
        "postgresql": has_postgresql,
    }
    return [part for part, is_there in has_part.items() if is_there]


def describe_files(hashed: t.Iterable[str], listed: t.Iterable[str]) -> dict[str, Fields]:
    """The files that exist, each with its `permissions`, such as `0644 root root`. Those in `hashed` also have their `sha256`."""
    files: dict[str, Fields] = {path: {"permissions": _format_permissions(os.stat(path))} for path in (*hashed, *listed) if os.path.exists(path)}
    for path in files.keys() & set(hashed):
        files[path]["sha256"] = hashlib.sha256(read_file(path)).hexdigest()
    return files


def read_builds(root: str) -> Fields:
    """The directories in `root`, each with the checksum that marks a complete installation, and the name of the current one."""
    names = [name for name in (os.listdir(root) if os.path.isdir(root) else ()) if name not in ("current", "previous") and not name.startswith(".")]
    link, python = os.path.join(root, "current"), os.path.join(root, "current/bin/python")
    return {
        "builds": {name: read_file(os.path.join(root, name, ".wheelhouse")).decode(errors="replace").strip() for name in names},
        "current": os.path.basename(os.readlink(link)) if os.path.islink(link) else "",
        "lacks_python": os.path.islink(python) and not os.path.exists(python),
    }


def read_files() -> Fields:
    """The part of the module host_state's result that has the files of ssod."""
    return {"files": describe_files(HASHED_FILES, LISTED_FILES)}


def read_rights_check() -> str:
    """`on` or `off` as in ssod.toml, or `new` without that file."""
    if not os.path.exists(CONFIG):
        return "new"
    return "on" if find_lines(CONFIG, r" *check_rights *= *true") else "off"


def read_sealing(pin_file: str | None) -> Fields:
    return {
        "is_sealed_by_token": bool(find_lines(SEALED_KEYRING, "pkcs11$")),
        "token_lines": find_lines(TOKEN_SETTINGS, "(token|key) = "),
        "unit_lines": find_lines(SEALING_DROPIN, "(SupplementaryGroups|ReadWritePaths)="),
        "has_pin_file": os.path.exists(pin_file or ""),
    }


def read_unit(shell: Shell, fingerprints: t.Mapping[str, t.Mapping[str, str]]) -> Fields:
    """The state of ssod.service. `stale` names each fingerprint whose `command` no longer prints what the unit has written to its `stamp`."""
    output = shell("systemctl show --property ActiveState,UnitFileState,NeedDaemonReload ssod.service")
    properties = dict(line.split("=", 1) for line in output.splitlines() if "=" in line)
    return {
        "is_active": properties.get("ActiveState") in ("active", "reloading"),
        "is_enabled": properties.get("UnitFileState") == "enabled",
        "needs_daemon_reload": properties.get("NeedDaemonReload") != "no",
        "stale": [name for name, each in fingerprints.items() if shell(each["command"]) != read_file(each["stamp"]).decode(errors="replace").strip()],
    }


def read_accounts(names: t.Iterable[str]) -> dict[str, list[str]]:
    """The users that exist, each with the names of its groups."""
    accounts = {}
    for name in names:
        try:
            user = pwd.getpwnam(name)
        except KeyError:
            continue
        accounts[name] = [_name_of(grp.getgrgid, number) for number in os.getgrouplist(name, user.pw_gid)]
    return accounts


def find_lines(path: str, pattern: str) -> list[str]:
    """The lines that begin with a match. The file may be binary or missing."""
    return [line for line in read_file(path).decode(errors="replace").split("\n") if re.match(pattern, line)]


def read_file(path: str) -> bytes:
    """A file that cannot be read counts as empty. The role refuses a user who is not root, with a better message."""
    try:
        with open(path, "rb") as stream:
            return stream.read()
    except (FileNotFoundError, NotADirectoryError, PermissionError):
        return b""


def _format_permissions(status: os.stat_result) -> str:
    return f"{stat.S_IMODE(status.st_mode):04o} {_name_of(pwd.getpwuid, status.st_uid)} {_name_of(grp.getgrgid, status.st_gid)}"


def _name_of(lookup: t.Callable[[int], t.Sequence[t.Any]], number: int) -> str:
    try:
        return str(lookup(number)[0])
    except KeyError:
        return str(number)
