# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which ports of other hosts a host must reach, and names the closed ones. module_utils/_host/ports.py tests them."""

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._host.ports import NO_ADDRESS, split_address
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import Groups

COROSYNC_PORT, QUORUM_DEVICE_PORT = 5405, 5403
ADDRESS_VARIABLES = {
    "ssod": "sso_address",
    "PostgreSQL": "sso_database_host, or in a database cluster sso_database_member_address",
    "Corosync": "sso_cluster_link_address",
    "the quorum device": "sso_cluster_link_address",
}

# Returns a variable of a host as text. It is empty if the host lacks the variable, and None if its value needs facts that were not read.
Variable = t.Callable[[str, str], "str | None"]


class Probe(t.TypedDict):
    target: str  # the name in the inventory
    host: str
    port: int
    protocol: str
    service: str
    is_required: bool


@dataclasses.dataclass(frozen=True)
class Source:
    """The host that connects, with its own variables."""

    name: str
    groups: Groups
    variable: Variable
    address: str
    port: int
    topology: str
    engine: str
    database_host: str
    database_port: int

    def members(self, *groups: str) -> list[str]:
        return list(dict.fromkeys(name for group in groups for name in self.groups.get(group, ())))

    def host_of(self, target: str, variable: str = "ansible_host") -> str | None:
        for name in (variable, "ansible_host"):
            if (value := self.variable(target, name)) != "":
                return value
        return target

    def server_address(self, target: str) -> str | None:
        address = self.variable(target, "sso_address")
        if address != "":
            return address
        host, port = self.host_of(target), self.variable(target, "sso_port")
        return None if host is None or port is None else f"{host}:{port or self.port}"


def plan_probes(source: Source) -> list[Probe]:
    probes = [each for each in (*_server_probes(source), *_database_probes(source), *_cluster_probes(source)) if _is_needed(source, each)]
    return [each for each in probes if each["host"] and 0 < each["port"] < 2**16]


def _is_needed(source: Source, probe: Probe) -> bool:
    """A server uses sso_database_host even for a database on its own host."""
    return probe["target"] != source.name or (probe["service"] == "PostgreSQL" and source.topology != "database_cluster")


def _probe(target: str, host: str | None, port: int, service: str, *, protocol: str = "tcp", is_required: bool = True) -> Probe:
    return {"target": target, "host": (host or "").strip("[]"), "port": port, "protocol": protocol, "service": service, "is_required": is_required}


def _server_probes(source: Source) -> t.Iterator[Probe]:
    """A server needs every server that may become master. Everything else only gives a warning, because a server works without it."""
    servers, masters = source.members("sso_servers"), source.members("sso_master", "sso_standbys", "sso_cluster")
    is_server = source.name in servers
    # If a play sets sso_address, the inventory does not know the addresses of the other hosts.
    if is_server and split_address(source.server_address(source.name)) != split_address(source.address):
        return
    for target in servers if source.name in masters + source.members("sso_monitoring") else masters if is_server else ():
        yield _probe(target, *split_address(source.server_address(target)), "ssod", is_required=is_server and target in masters)


def _database_probes(source: Source) -> t.Iterator[Probe]:
    databases = source.members("sso_database")
    if source.engine != "postgresql":
        return
    if source.topology != "database_cluster":
        if databases and source.name in source.members("sso_servers"):
            yield _probe(databases[0], source.database_host, source.database_port, "PostgreSQL")
    # The floating address does not exist yet, and each member may get it.
    elif source.name in databases:
        yield from (_probe(each, source.host_of(each, "sso_database_member_address"), source.database_port, "PostgreSQL") for each in databases)
    elif source.name in source.members("sso_servers"):
        for each in databases:
            yield _probe(each, source.host_of(each, "sso_database_member_address"), source.database_port, "PostgreSQL", is_required=False)


def _cluster_probes(source: Source) -> t.Iterator[Probe]:
    is_foreign = source.topology == "database_cluster" and source.engine == "external"
    if source.name not in source.members("sso_cluster") or is_foreign:
        return
    for target in source.members("sso_cluster"):
        yield _probe(target, source.host_of(target, "sso_cluster_link_address"), COROSYNC_PORT, "Corosync", protocol="udp")
    for target in source.members("sso_quorum_device"):
        yield _probe(target, source.host_of(target, "sso_cluster_link_address"), QUORUM_DEVICE_PORT, "the quorum device")


def closed_ports(checks: t.Mapping[str, t.Mapping[str, t.Any]], reachable: t.Sequence[str], firewalls_are_open: bool = False) -> dict[str, list[str]]:
    """Describe the closed ports of the `reachable` hosts. A port does not count while this run has yet to open it in firewalld."""
    sources: dict[tuple[str, bool], list[str]] = {}
    for name, check in sorted(checks.items()):
        for closed in check.get("closed_ports", ()):
            target = checks.get(closed["target"], {})
            if closed["target"] in reachable and (firewalls_are_open or not target.get("opens_firewalld")):
                # The test can be wrong, so it must not stop hosts that work together already. A target that was not asked is not a new one.
                is_target_new = not target.get("is_set_up", True)
                # A new server would be enrolled under a name at which the master could never check it.
                is_unknown = is_target_new and closed["service"] == "ssod" and closed["reason"] == NO_ADDRESS
                is_refused = is_unknown or (closed["is_required"] and (is_target_new or not check.get("is_set_up")))
                sources.setdefault((_describe_port(closed, target.get("has_firewalld", False)), is_refused), []).append(name)
    way_out = "If this test is wrong, set sso_check_ports to false"
    sentences = [(f"{', '.join(names)} cannot reach {text}. {way_out}", is_refused) for (text, is_refused), names in sources.items()]
    return {
        "errors": [text for text, is_refused in sentences if is_refused],
        "warnings": [text for text, is_refused in sentences if not is_refused],
    }


def _describe_port(closed: t.Mapping[str, t.Any], has_firewalld: bool) -> str:
    hint = f". {closed['target']} runs firewalld: name the zone of the other hosts in sso_firewalld_zone" if has_firewalld else ""
    problem = f"port {closed['port']}/{closed['protocol']} of {closed['target']} ({closed['host']}): {closed['reason']}"
    other_address = f"If ansible_host is only for ssh, set {ADDRESS_VARIABLES[closed['service']]}"
    if closed["reason"] == NO_ADDRESS:
        return f"{problem}. {other_address}"
    return f"{problem}. Open it for {closed['service']}{hint}. {other_address}"
