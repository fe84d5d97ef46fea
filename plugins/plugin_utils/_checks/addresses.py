# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which host must prove which new address before a run changes it. module_utils/_ssod/addresses.py makes the proof."""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._host.ports import split_address
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.addresses import AddressChange, Listener
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.host import Host
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import Groups

Fields = t.Mapping[str, t.Any]
SERVER_USERS = ("sso_servers", "sso_monitoring", "sso_clients")


def plan_proofs(*, hosts: t.Sequence[Host], groups: Groups, database_variables: Fields, is_restoring: bool) -> list[dict[str, t.Any]]:
    """Each `host` that would get new addresses, with its `changes` and `listeners`. It may be one that --limit leaves out.

    `hosts` are those of the run. `database_variables` are those of its first host in the group sso_database.
    """
    seen = {host.name: host for host in hosts}
    servers = [host for host in hosts if host.name in groups.get("sso_servers", ())]
    database_host = next((seen[name] for name in groups.get("sso_database", ()) if name in seen), None)
    changes: dict[str, list[AddressChange]] = {name: [] for group in SERVER_USERS for name in groups.get(group, ())}
    for host in servers:
        if change := _database_change(host, database_host, database_variables, is_restoring):
            changes[host.name].append(change)
        if change := _server_change(host):
            for source, own in changes.items():
                # Behind NAT, a host may not reach its own address.
                exists_later = change.exists_later or source == host.name
                own.append(change._replace(is_required=host.is_listed and source in groups["sso_servers"], exists_later=exists_later))
    # A single server may listen only on localhost.
    listeners = {host.name: _new_listeners(host) for host in servers if len(changes) > 1}
    proofs = [{"host": name, "changes": [each._asdict() for each in own], "listeners": listeners.get(name, [])} for name, own in changes.items()]
    return [each for each in proofs if each["changes"] or each["listeners"]]


def port_errors(*, name: str, present: Fields, wanted: Fields) -> list[str]:
    """A server that is reached at the port on which it listens cannot move only its listener. Behind NAT, the two ports may differ."""
    old, old_listener, new, new_listener = (split_address(each.get(key))[1] for each in (present, wanted) for key in ("address", "listen"))
    if old and old == old_listener == new != new_listener:
        return [f"{name} would listen on port {new_listener}, but its sso_address is still {wanted['address']}: write the new port there too"]
    return []


def compare_server_lists(*, old: t.Mapping[str, str], new: t.Mapping[str, str]) -> list[dict[str, t.Any]]:
    """The changes for a client or a Prometheus. Both lists have the address for each name of a server."""
    return [AddressChange(old[name], address, name)._asdict() for name, address in new.items() if old.get(name, address) != address]


def _new_listeners(server: Host) -> list[dict[str, t.Any]]:
    present, wanted = server.found.get("addresses", {}), server.wanted_addresses
    host, address = split_address(wanted["listen"])[0], split_address(wanted["address"])[0]
    is_everywhere = host == "::" or (host == "0.0.0.0" and ":" not in address)  # noqa: S104
    if not host or is_everywhere or all(present.get(key) == wanted[key] for key in ("address", "listen")):
        return []
    return [Listener("sso_listen", [host], address, has_remote_users=True)._asdict()]


def _server_change(server: Host) -> AddressChange | None:
    present, wanted = server.found.get("addresses", {}), server.wanted_addresses
    if not _differs(present.get("address"), wanted["address"]):
        return None
    old_listener, old_port = split_address(present["listen"])
    has_new_port = old_port != split_address(wanted["listen"])[1]
    is_covered = old_listener == "::" or (old_listener == "0.0.0.0" and not wanted["address"].startswith("["))  # noqa: S104
    return AddressChange(
        present["address"],
        wanted["address"],
        server.name,
        listens_later=has_new_port or (present["listen"] != wanted["listen"] and not is_covered),
        exists_later=has_new_port and server.opens_firewalld,
    )


def _database_change(server: Host, database_host: Host | None, variables: Fields, is_restoring: bool) -> AddressChange | None:
    old, new = server.found.get("addresses", {}).get("database"), server.wanted_addresses["database"]
    if not _differs(old, new):
        return None
    change = AddressChange(old, new, is_required=True)
    if database_host is None:  # this run does not configure PostgreSQL
        return change
    has_new_port = is_restoring or not database_host.is_set_up or split_address(old)[1] != split_address(new)[1]
    is_floating = split_address(new)[0] == str(variables.get("sso_database_address") or "").partition("/")[0]
    return change._replace(
        listens_later=has_new_port or variables.get("sso_database_listen", "*") != "*",
        exists_later=is_floating or (has_new_port and database_host.opens_firewalld),
    )


def _differs(old: str | None, new: str) -> bool:
    """A new host has no old address. Another check refuses a new one that is not HOST:PORT."""
    return bool(old) and old != new and 0 < split_address(new)[1] < 2**16
