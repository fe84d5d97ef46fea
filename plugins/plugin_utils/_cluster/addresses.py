# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which addresses a cluster may use, from what its members have looked up. An address that is in use needs no proof."""

import ipaddress
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker.corosync import read_setting
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.ports import QUORUM_DEVICE_PORT
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.members import HostVars, link_address
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.survey import Fields, Host, read_hosts

Hosts = t.Mapping[str, Host]
LINK_VARIABLE, MEMBER_VARIABLE = "sso_cluster_link_address", "sso_database_member_address"
SSH_PORT = 22
WAY_OUT = "If this test is wrong, set sso_check_ports to false"


def _is_loopback(address: str) -> bool:
    return ipaddress.ip_address(address).is_loopback


def _look_up(address: str, hosts: t.Iterable[Host]) -> set[str]:
    """The IP addresses that these hosts find, without those at which a host reaches only itself."""
    return {each for host in hosts for each in host.resolved.get(address, ()) if not _is_loopback(each)}


def _finds_loopback(host: Host, address: str) -> bool:
    return any(map(_is_loopback, host.resolved.get(address, ())))


def _finds_itself(host: Host, address: str) -> bool:
    return bool(host.resolved.get(address)) and not _finds_loopback(host, address)


def _keep_own(host: Host, addresses: set[str]) -> set[str]:
    """Without the program ip, a host does not know its addresses."""
    return {each for each in addresses if not host.own_addresses or each.partition("%")[0] in host.own_addresses}


def _link_in_use(host: Host, member: str) -> str:
    return str(host.nodes[member]["address"]) if host.is_established and member in host.nodes else ""


def is_same_address(one: str, other: str, hosts: Hosts) -> bool:
    return bool({one, *_look_up(one, hosts.values())} & {other, *_look_up(other, hosts.values())})


def corosync_addresses(wanted: t.Mapping[str, str], hosts: Hosts) -> dict[str, str]:
    """What corosync.conf says for each member, whose link address is in `wanted`.

    Debian maps a host's own name to 127.0.1.1, and Corosync would listen there. So such a name is replaced by the IP address that the other
    members find for it. That also holds for a member that runs under its name, if it is certain which address it uses.
    """
    candidates = {
        name: _keep_own(hosts[name], _look_up(address, hosts.values()))
        for name, address in wanted.items()
        if name in hosts and not _finds_itself(hosts[name], address)
        if _link_in_use(hosts[name], name) != address or _finds_loopback(hosts[name], address)
    }
    in_use = {name: _look_up(_link_in_use(hosts.get(name, Host()), name), hosts.values()) for name in wanted}
    # All members need the same version of IP. Like Corosync, prefer IPv6.
    choices = [in_use[name] or candidates.get(name) or _look_up(address, hosts.values()) for name, address in wanted.items()]
    has_ipv6 = all(any(":" in each for each in choice) for choice in choices)
    chosen = dict(wanted)
    for name, found in candidates.items():
        if _link_in_use(hosts[name], name) == wanted[name]:
            # A reload must not change the address of a running member.
            possible = [each for each in found if (":" in each) == has_ipv6]
            chosen[name] = possible[0] if len(possible) == 1 else wanted[name]
        else:
            chosen[name] = min(found & in_use[name] or found, key=lambda each: ((":" in each) != has_ipv6, each), default=wanted[name])
    return chosen


def loopback_errors(addresses: t.Mapping[str, str], hosts: Hosts) -> list[str]:
    """`addresses` are those of `corosync_addresses`."""
    return [
        f"{name} resolves {address} to a loopback address, so its Corosync would not find the others after a restart: correct /etc/hosts there, or"
        f" set {LINK_VARIABLE} to the IP address that it has in the cluster"
        for name, address in addresses.items()
        if name in hosts and _finds_loopback(hosts[name], address) and _link_in_use(hosts[name], name) == address
    ]


def _address_errors(name: str, variable: str, address: str, in_use: t.Mapping[str, str], hosts: Hosts) -> t.Iterator[str]:
    """Why the members cannot reach the host `name` at this address. `in_use` has the address that each member uses so far, or ""."""
    askers = {asker: hosts[asker] for asker, used in in_use.items() if asker != name and used != address}
    found = {asker: _look_up(address, [host]) for asker, host in askers.items()}
    advice = f"set {variable} of {name} to the address at which the members reach it. Its default is ansible_host, which may be only for ssh"
    if blind := [asker for asker in askers if not found[asker]]:
        yield f"{', '.join(blind)} cannot resolve {address}, or only to a loopback address: {advice}"
    elif name in hosts and in_use[name] != address and not all(_keep_own(hosts[name], each) for each in found.values()):
        yield f"{address} is not an address of {name}: {advice}"
    elif cut_off := [asker for asker, host in askers.items() if in_use[asker] and host.answers.get(address) is False]:
        yield f"{', '.join(cut_off)} cannot reach {name} at its new address {address}: {advice}. {WAY_OUT}"


def _floating_errors(variable: str, resource: str, value: str, interface: str, hosts: Hosts) -> t.Iterator[str]:
    """`value` is ADDRESS/PREFIX. The role that adds the resource checks this form."""
    address, in_use = value.partition("/")[0], {host.floating[resource] for host in hosts.values() if resource in host.floating}
    if not address or any(address in host.floating.values() for host in hosts.values()):
        return
    outside = [name for name, host in hosts.items() if address in host.remote]
    if outside and not interface:
        yield f"{variable} is {value}, which is in no network of {', '.join(outside)}: correct it, or name its interface in sso_cluster_interface"
    elif in_use and any(host.answers.get(address) for host in hosts.values()):
        yield f"{variable} is {value}, but a host has that address already: choose a free one, or keep {min(in_use)}. {WAY_OUT}"


def _questions(addresses: t.Iterable[str], ports: t.Mapping[str, int], floating: str, checks_ports: bool) -> Fields:
    ports = {**ports, floating.partition("/")[0]: SSH_PORT} if floating else ports
    return {"addresses": sorted({*addresses, *ports}), "ports": ports if checks_ports else {}}


def plan_cluster_questions(*, members: t.Sequence[str], devices: t.Sequence[str], hostvars: HostVars, floating: str, checks_ports: bool) -> Fields:
    """The options `addresses` and `ports` of the module _cluster_info, for `cluster_errors`."""
    addresses = {name: link_address(name=name, hostvars=hostvars) for name in (*members, *devices)}
    # On a new quorum device, the role has not opened firewalld yet.
    ports = {addresses[name]: SSH_PORT if hostvars[name].get("sso_firewalld_zone") else QUORUM_DEVICE_PORT for name in devices}
    return _questions(addresses.values(), ports, floating, checks_ports)


def cluster_errors(
    *, members: t.Sequence[str], devices: t.Sequence[str], hostvars: HostVars, results: t.Sequence[Fields], floating: str, interface: str
) -> list[str]:
    """The reasons against the addresses of Corosync, of the quorum device, and against sso_cluster_address, which is `floating`."""
    hosts = {name: host for name, host in read_hosts(results).items() if name in members}
    errors: list[str] = []
    for name in (*hosts, *devices):
        in_use = {asker: _link_in_use(host, name) if name in hosts else read_setting(host.config, "host") for asker, host in hosts.items()}
        errors += _address_errors(name, LINK_VARIABLE, link_address(name=name, hostvars=hostvars), in_use, hosts)
    return [*errors, *_floating_errors("sso_cluster_address", "sso-master-address", floating, interface, hosts)]


def plan_database_questions(*, addresses: t.Mapping[str, str], port: int, floating: str, checks_ports: bool) -> Fields:
    """The options `addresses` and `ports` of the module _cluster_info, for `database_errors`."""
    return _questions((), dict.fromkeys(addresses.values(), port), floating, checks_ports)


def database_errors(*, addresses: t.Mapping[str, str], hostvars: HostVars, floating: str, interface: str) -> list[str]:
    """The reasons against the `addresses` for replication, and against sso_database_address. Each member has its answer in `__sso_addresses`."""
    hosts = {name: Host(**hostvars[name]["__sso_addresses"]["member"]) for name in addresses}
    errors: list[str] = []
    for name, address in addresses.items():
        # pg_hba.conf needs IP addresses. So a name counts as in use only while it can be resolved.
        in_use = {asker: host.database.get("members", {}).get(name, "") if host.resolved[address] else "" for asker, host in hosts.items()}
        errors += _address_errors(name, MEMBER_VARIABLE, address, in_use, hosts)
    return [*errors, *_floating_errors("sso_database_address", "sso-database-address", floating, interface, hosts)]
