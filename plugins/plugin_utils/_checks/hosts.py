# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether this version can work on the hosts."""

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.ports import closed_ports
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.platforms import (
    HostPlatform,
    platform_errors,
    platform_warnings,
)

Fields = t.Mapping[str, t.Any]


@dataclasses.dataclass(frozen=True)
class Host:
    """`found` is from the module host_state. A host with one of the `signs_of_set_up` is set up."""

    found: Fields
    name: str
    group_names: t.Sequence[str]
    signs_of_set_up: t.Sequence[str]
    needs_rclone: bool
    rclone_programs: t.Sequence[str]
    installs_prometheus: bool
    has_selinux_choice: bool
    engine: str
    firewalld_zone: str


def check_host(host: Host) -> dict[str, t.Any]:
    """What one host records for `collect_problems`."""
    platform, files = host.found["platform"], host.found.get("files", {})
    is_set_up = any(each in files for each in host.signs_of_set_up)
    runs_postgresql = "sso_database" in host.group_names and host.engine == "postgresql"
    described = HostPlatform(
        platform=platform,
        name=host.name,
        group_names=host.group_names,
        installs_prometheus=host.installs_prometheus,
        is_set_up=is_set_up,
        lacks_rclone=host.needs_rclone and not any(each in files for each in host.rclone_programs),
        postgresql_versions=[each["version"] for each in host.found.get("postgresql", ())] if runs_postgresql else [],
    )
    return {
        "errors": [*platform_errors(described), *_rights_errors(host)],
        "warnings": platform_warnings(platform, host.name, host.has_selinux_choice, is_server="sso_servers" in host.group_names, is_set_up=is_set_up),
        "is_set_up": is_set_up,
        "parts": host.found["parts"],
        "closed_ports": host.found.get("closed_ports", []),
        "has_firewalld": platform.get("has_firewalld", False),
        "opens_firewalld": platform.get("has_firewalld", False) and host.firewalld_zone != "",
    }


def _rights_errors(host: Host) -> list[str]:
    """This version always checks rights. On a server that did not, it could reject the rows and the certificates that are in use."""
    if "sso_servers" not in host.group_names or host.found.get("rights_check") != "off":
        return []
    return [
        f"/etc/ssod/ssod.toml on {host.name} lacks `check_rights = true`, so its rights may not be signed, and this version would reject them."
        " Run the site.yml of release 0.5.0 on all servers first, or switch the check on by hand (docs/operations/signed-rights.md#if-rows-were-never-signed)"
    ]


def collect_problems(
    *,
    hosts: t.Sequence[str],
    hostvars: t.Mapping[str, Fields],
    running_servers: t.Sequence[str] | None = None,
    database_hosts: t.Sequence[str] = (),
    topology: str = "",
    firewalls_are_open: bool = False,
) -> dict[str, list[str]]:
    """The `errors` and `warnings` of all hosts. Each has the result of `check_host` in `_sso_checked`.

    Only the ports of `hosts` must be open. In a play of only servers, those of the `running_servers` and of the database must be. A database
    cluster works although a member is down.
    """
    checks = {name: hostvars[name].get("_sso_checked", {}) for name in hosts}
    needed = hosts if running_servers is None else [*running_servers, *(database_hosts if topology != "database_cluster" else ())]
    ports = closed_ports(checks, needed, firewalls_are_open)
    return {
        "errors": [*(error for check in checks.values() for error in check.get("errors", ())), *ports["errors"]],
        "warnings": [*ports["warnings"], *(warning for check in checks.values() for warning in check.get("warnings", ()))],
    }
