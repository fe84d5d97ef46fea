"""The description of an environment: reads the specification file and refuses an impossible one."""

from __future__ import annotations

import json
import re
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .errors import UsageError
from .images import LAYERS, RELEASES

NAME = re.compile(r"[a-z]([a-z0-9-]{0,30}[a-z0-9])?")
GROUP = re.compile(r"[a-z_][a-z0-9_]*")
FIELDS = {"name", "release", "layers", "groups", "realtime", "disk", "ipv6", "user", "password", "sudoers", "locale", "priority"}
SWITCHES = ("redfish", "names", "team")  # options of the environment
TEAM_USER = "admin"
MIN_DISK_SIZE = 64
# Hosts have addresses from .11 on. Those from .201 on are for addresses that move between hosts.
MAX_HOSTS = 190


@dataclass(frozen=True)
class HostSpec:
    """The description of one host.

    With `realtime`, it gets CPU time for real-time processes (Corosync). With `priority`, it gets CPU time before other programs. `disk` is
    the space for everything that it writes, in MiB. Without `disk`, it shares this machine's space. With `ipv6`, the inventory contains its
    IPv6 address.

    Ansible logs in as `user`. sudo asks this user for `password` if there is one, and uses the settings `sudoers`. `locale` is the language
    of the host.
    """

    name: str
    release: str
    layers: tuple[str, ...]
    groups: tuple[str, ...]
    realtime: bool
    disk: int | None
    ipv6: bool = False
    user: str = "root"
    password: str = ""
    sudoers: tuple[str, ...] = ()
    locale: str = ""
    priority: bool = False


@dataclass(frozen=True)
class Specification:
    """The description of an environment. With `redfish`, it gets a management controller that switches the power of its hosts. With
    `names`, its inventory contains the hosts' names instead of their addresses. With `team`, Ansible reaches the hosts through ssh
    aliases and a strict sudo, as README.md describes.
    """

    hosts: tuple[HostSpec, ...]
    redfish: bool = False
    names: bool = False
    team: bool = False


def check_environment_name(name: str) -> str:
    """Return the name, or refuse one that cannot be used for a directory and a tag."""
    if not re.fullmatch(r"[a-z0-9]([a-z0-9._-]{0,40}[a-z0-9])?", name):
        raise UsageError(f"environment name {name!r}: use lower-case letters, digits, '-', '.' and '_' (at most 42)")
    return name


def read_spec(path: Path) -> Specification:
    """Read a specification file. An error lists all faults in it."""
    try:
        data = json.loads(path.read_text())
    except OSError as error:
        raise UsageError(f"cannot read the specification {path}: {error.strerror}") from None
    except ValueError as error:
        raise UsageError(f"the specification {path} is not JSON: {error}") from None
    rows = data.get("hosts") if isinstance(data, dict) else None
    if not isinstance(rows, list) or not rows:
        raise UsageError(f'{path}: expected {{"hosts": [{{"name": ..., "release": ...}}, ...]}} with at least one host')
    errors = [f"unknown field {field!r}" for field in sorted(set(data) - {"hosts", *SWITCHES})]
    switches = {name: data.get(name, False) for name in SWITCHES}
    errors += [f"{name} must be true or false" for name, value in switches.items() if not isinstance(value, bool)]
    hosts = tuple(_read_host(row, errors, TEAM_USER if switches["team"] else "") for row in rows)
    names = [host.name for host in hosts]
    errors += [f"host {name!r} is named twice" for name in sorted({n for n in names if names.count(n) > 1})]
    if len(hosts) > MAX_HOSTS:
        errors.append(f"{len(hosts)} hosts do not fit into one /24: use at most {MAX_HOSTS}")
    if errors:
        raise UsageError(f"{path}:\n  " + "\n  ".join(errors))
    return Specification(hosts, **switches)


def _read_host(row: Any, errors: list[str], default_user: str) -> HostSpec:
    row = {"user": default_user} | (row if isinstance(row, dict) else {})
    name, release = str(row.get("name", "")), str(row.get("release", ""))
    if not NAME.fullmatch(name):
        errors.append(f"host name {name!r}: use lower-case letters, digits and '-', starting with a letter")
    if release not in RELEASES:
        errors.append(f"host {name!r}: release {release!r} is not one of {', '.join(RELEASES)}")
    layers = _read_string_list(row, "layers", name, errors)
    errors += [f"host {name!r}: layer {x!r} is not one of {', '.join(LAYERS)}" for x in layers if x not in LAYERS]
    groups = _read_string_list(row, "groups", name, errors)
    errors += [f"host {name!r}: group {x!r} is no Ansible group name" for x in groups if not GROUP.fullmatch(x)]
    errors += [f"host {name!r}: unknown field {field!r}" for field in sorted(set(row) - FIELDS)]
    disk = row.get("disk")
    if disk is not None and (not isinstance(disk, int) or disk < MIN_DISK_SIZE):
        errors.append(f"host {name!r}: disk must be a number of MiB, at least {MIN_DISK_SIZE}")
    user, password, locale = (str(row.get(field, "")) for field in ("user", "password", "locale"))
    if user and not NAME.fullmatch(user):
        errors.append(f"host {name!r}: user {user!r}: use lower-case letters, digits and '-', starting with a letter")
    if user in ("", "root") and (password or row.get("sudoers")):
        errors.append(f"host {name!r}: password and sudoers are for a user who is not root: name one in user")
    if locale and "locales" not in layers:
        errors.append(f"host {name!r}: locale {locale!r} needs the layer locales")
    return HostSpec(
        name=name,
        release=release,
        # Use the same order everywhere, so that hosts with the same layers share an image.
        layers=tuple(layer for layer in LAYERS if layer in layers),
        groups=tuple(dict.fromkeys(groups)),
        realtime=bool(row.get("realtime", "pacemaker" in layers)),
        disk=disk,
        ipv6=bool(row.get("ipv6", False)),
        user=user or "root",
        password=password,
        sudoers=_read_string_list(row, "sudoers", name, errors),
        locale=locale,
        priority=bool(row.get("priority", False)),
    )


def _read_string_list(row: dict[str, Any], field: str, name: str, errors: list[str]) -> tuple[str, ...]:
    value = row.get(field, [])
    if not isinstance(value, list) or not all(isinstance(word, str) for word in value):
        errors.append(f"host {name!r}: {field} must be a list of names")
        return ()
    return tuple(value)
