# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether this version can work on a host, and whether the hosts reach each other."""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.ports import closed_ports
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.host import Host
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.platforms import HostPlatform, platform_errors, platform_warnings
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.settings import Settings

Fields = t.Mapping[str, t.Any]


def is_set_up(settings: Settings, found: Fields) -> bool:
    return any(each in found.get("files", {}) for each in settings.signs_of_set_up)


def host_errors(settings: Settings, found: Fields, *, lacks_rclone: bool) -> list[str]:
    """`found` is from the module host_state."""
    runs_postgresql = "sso_database" in settings.group_names and settings.engine == "postgresql"
    described = HostPlatform(
        platform=found["platform"],
        name=settings.name,
        group_names=settings.group_names,
        installs_prometheus=settings.monitoring_install,
        is_set_up=is_set_up(settings, found),
        lacks_rclone=lacks_rclone,
        postgresql_versions=[each["version"] for each in found.get("postgresql", ())] if runs_postgresql else [],
    )
    return [*platform_errors(described), *_rights_errors(settings, found)]


def host_warnings(settings: Settings, found: Fields) -> list[str]:
    has_selinux_choice = settings.manage_selinux is not None
    return platform_warnings(found["platform"], settings.name, has_selinux_choice, is_server=settings.is_server, is_set_up=is_set_up(settings, found))


def _rights_errors(settings: Settings, found: Fields) -> list[str]:
    """This version always checks rights. On a server that did not, it could reject the rows and the certificates that are in use."""
    if not settings.is_server or found.get("rights_check") != "off":
        return []
    return [
        f"/etc/ssod/ssod.toml on {settings.name} lacks `check_rights = true`, so its rights may not be signed, and this version would reject them."
        " Run the site.yml of release 0.5.0 on all servers first, or switch the check on by hand (docs/operations/signed-rights.md#if-rows-were-never-signed)"
    ]


class Problems(t.NamedTuple):
    errors: list[str]
    warnings: list[str]


def collect_problems(hosts: t.Sequence[Host], reachable: t.Sequence[str], *, firewalls_are_open: bool = False) -> Problems:
    """Those of all hosts. Only the ports of the `reachable` ones must be open."""
    checks = {
        host.name: {
            "closed_ports": host.found.get("closed_ports", ()),
            "is_set_up": host.is_set_up,
            "opens_firewalld": host.opens_firewalld,
            "has_firewalld": host.found.get("platform", {}).get("has_firewalld", False),
        }
        for host in hosts
    }
    ports = closed_ports(checks, reachable, firewalls_are_open)
    return Problems(
        [*(each for host in hosts for each in host.errors), *ports["errors"]], [*ports["warnings"], *(each for host in hosts for each in host.warnings)]
    )
