# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Combines what the inventory says of a host with what the module host_state has found there."""

import dataclasses
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._ssod import layout
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.addresses import port_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.hosts import host_errors, host_warnings, is_set_up
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.server_settings import (
    MAX_OFFLINE_SECONDS,
    duration_seconds,
    is_duration_up_to,
    server_errors,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.host import DELIVERY_UNIT, Host
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.settings import Settings
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.signers import can_sign, rank_signer
from ansible_collections.holdfast.sso.plugins.plugin_utils._server.standby import Server, reason_to_keep

Fields = t.Mapping[str, t.Any]


def describe_host(settings: Settings, state: Fields, *, is_restoring: bool = False) -> Host:
    """`state` is the result of the module host_state."""
    found, platform = state["host"], state["host"]["platform"]
    host = Host(
        name=settings.name,
        found=found,
        errors=host_errors(settings, found, lacks_rclone=False),
        warnings=host_warnings(settings, found),
        is_set_up=is_set_up(settings, found),
        has_deliveries=DELIVERY_UNIT in found.get("files", {}),
        topology=settings.topology,
        operator=settings.operator,
        is_listed=settings.may_become_master,
        has_firewalld_zone=bool(settings.firewalld_zone),
        opens_firewalld=bool(settings.firewalld_zone) and platform.get("has_firewalld", False),
    )
    if "user" not in platform:  # its distribution is too old to run a module
        return host
    return _describe_server(host, settings, state, is_restoring) if settings.is_server else host


def _describe_server(host: Host, settings: Settings, state: Fields, is_restoring: bool) -> Host:
    found, platform, status = host.found, host.found["platform"], state.get("server") or {}
    reason = reason_to_keep(Server(settings.name, state, settings.may_become_master, settings.topology, is_restoring))
    may_become_master = settings.may_become_master or bool(reason)
    addresses = {"address": settings.address, "listen": settings.listen, "database": settings.database_address}
    enrolment = {"name": settings.name, "address": settings.address, "may_become_master": may_become_master, "signed": True}
    manages_selinux = bool(settings.manage_selinux) and platform["has_selinux"]
    packages = [name for name, program in layout.PROGRAMS_BY_PACKAGE.items() if program not in found["files"]]
    packages += platform["os"]["python_packages"] if platform["lacks_python"] else []
    host = _describe_snapshots(host, settings, takes_snapshots=settings.snapshots and may_become_master)
    return dataclasses.replace(
        host,
        errors=host_errors(settings, found, lacks_rclone=host.lacks_rclone),
        server_errors=[
            *server_errors(dataclasses.replace(settings, rclone_config=host.rclone_config), platform),
            *port_errors(name=settings.name, present=found["addresses"], wanted=addresses),
        ],
        is_new=found["rights_check"] == "new",
        is_removed=bool(status.get("removed")),
        is_settled=bool(status.get("can_encrypt")) and state["database"]["reachable"],
        is_attached=status.get("state") == "attached",
        is_master=status.get("mastership", "passive") != "passive",
        is_enrolled=can_sign(state) and any(enrolment.items() <= each.items() for each in state["servers"] or ()),
        has_current_schema=bool(state.get("database", {}).get("schema_fits")),
        signer_rank=rank_signer(state),
        database_url=settings.url,
        wanted_addresses=addresses,
        reason_to_stay_standby=reason,
        may_become_master=may_become_master,
        has_takeovers=settings.promotion == "automatic",
        cache_seconds=_to_seconds(settings.cache_max_age),
        offline_seconds=_to_seconds(settings.offline_max_age),
        fingerprints=layout.fingerprints(settings.sealing_files),
        sealing_name=layout.sealing_key_name(settings.sealing_provider, settings.sealing_with_key),
        sealing_files=settings.sealing_files,
        old_sealing_files=[path for path in layout.ALL_SEALING_FILES if path in found["files"] and path not in settings.sealing_files],
        manages_selinux=manages_selinux,
        needs_platform_tasks=manages_selinux or bool(packages),
        missing_packages=packages,
    )


def _describe_snapshots(host: Host, settings: Settings, *, takes_snapshots: bool) -> Host:
    files, places = host.found["files"], settings.snapshot_places if takes_snapshots else []
    rclone_config = settings.rclone_config if takes_snapshots else ""
    unused = [*([] if takes_snapshots else [layout.SNAPSHOT_KEY]), *([] if rclone_config else [layout.RCLONE_CONFIG, layout.RCLONE_DIRECTORY])]
    leftovers = [path for path in unused if path in files]
    return dataclasses.replace(
        host,
        snapshot_directories=list(filter(os.path.isabs, places)),
        rclone_config=rclone_config,
        lacks_rclone=bool(rclone_config) and not any(each in files for each in layout.RCLONE_PROGRAMS),
        snapshot_leftovers=leftovers,
        has_snapshot_places=bool(places or leftovers),
    )


def _to_seconds(duration: str | int) -> int:
    """The server's errors name a duration that is not valid."""
    return duration_seconds(duration) if is_duration_up_to(duration, MAX_OFFLINE_SECONDS) else 0


def needs_answer_of(other_is_database: bool, hosts: t.Sequence[Host]) -> bool:
    """Whether the run must ask a host that the play leaves out. With --limit, all `hosts` may be new, although the environment exists."""
    if not any("database" in host.parts for host in hosts):
        return True
    if other_is_database and any(host.is_new for host in hosts):
        return True  # it must let the new server in
    return not any(host.signer_rank for host in hosts)
