# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether the role monitoring may run, and what Prometheus and Alertmanager connect to."""

import json
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._ssod.addresses import AddressChange
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.addresses import compare_server_lists
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import host_port

HostVars = t.Mapping[str, t.Mapping[str, t.Any]]


def list_unknown_addresses(groups: t.Mapping[str, t.Sequence[str]], hostvars: HostVars, is_known: t.Callable[[str, str], bool]) -> dict[str, list[str]]:
    """The monitored hosts whose address refers to facts that nobody has read, each with its variables."""
    unknown: dict[str, list[str]] = {}
    for group, own in (("sso_servers", "sso_address"), ("sso_event_listener", "sso_event_address")):
        for host in groups.get(group, ()):
            variables = hostvars[host]
            if names := [name for name in (own, "ansible_host") if name in variables and not is_known(host, name)]:
                unknown.setdefault(host, []).extend(names)
    return unknown


def find_errors(*, name: str, directory: str, configured_by_others: t.Sequence[str], missing_user: str, unknown_addresses: t.Sequence[str]) -> list[str]:
    """`configured_by_others` are the signs of somebody else's Prometheus on the host `name`, which the role would replace."""
    errors = []
    if configured_by_others:
        errors.append(
            f"{name} has a Prometheus or Alertmanager that somebody has configured, and this role would replace that configuration: set"
            f" sso_monitoring_install to false, and include {directory}/rules.yml and scrape.yml in it (docs/operations/monitoring.md)."
            f" Found there: {'; '.join(map(str.strip, configured_by_others))}"
        )
    if missing_user:
        errors.append(
            f"{name} has no user {missing_user}, which must read the key of its certificate: create the user there (useradd --system"
            f" --user-group {missing_user}), and let your Prometheus run as this user, also in a container"
        )
    if unknown_addresses:
        errors.append(
            f"the addresses of these hosts come from facts that could not be read: {', '.join(unknown_addresses)}. Bring the hosts back, or write"
            " their addresses into the inventory, then run this again"
        )
    return errors


def list_targets(*, servers: t.Sequence[str], hostvars: HostVars, environment: str) -> list[dict[str, t.Any]]:
    """Every server, with the address that the other servers use. Its certificate contains that address."""

    def address(name: str) -> str:
        host = hostvars[name]
        return str(host["sso_address"] if "sso_address" in host else host_port(host.get("ansible_host", name), int(host.get("sso_port", 7443))))

    return [{"targets": [address(name)], "labels": {"environment": environment, "server": name}} for name in sorted(servers)]


def list_address_changes(*, present: str, servers: t.Sequence[str], hostvars: HostVars) -> list[dict[str, t.Any]]:
    """For the module _address_proof. `present` is an earlier result of `list_targets`, as JSON."""

    def by_server(targets: t.Iterable[t.Mapping[str, t.Any]]) -> dict[str, str]:
        return {each["labels"]["server"]: each["targets"][0] for each in targets}

    try:
        old = by_server(json.loads(present))
    except ValueError, LookupError, TypeError:  # the role replaces a missing or damaged file
        return []
    return compare_server_lists(old=old, new=by_server(list_targets(servers=servers, hostvars=hostvars, environment="")))


def _listener_address(name: str, hostvars: HostVars) -> str:
    host = hostvars[name]
    address = host["sso_event_address"] if "sso_event_address" in host else host.get("ansible_host", name)
    return str(host_port(address, int(host.get("sso_event_port", 5005))))


def list_listener_changes(*, present: str, listeners: t.Sequence[str], hostvars: HostVars) -> list[dict[str, t.Any]]:
    """For the module _address_proof. `present` has an earlier result of `list_webhooks`, which does not say whose each address is."""
    old, new = re.findall(r'"https://([^"/]+)/alerts"', present), {name: _listener_address(name, hostvars) for name in listeners}
    dropped = [each for each in old if each not in new.values()]
    added = {name: address for name, address in new.items() if address not in old}
    return [AddressChange(dropped[0], address, name, variable=f"sso_event_address of {name}")._asdict() for name, address in added.items() if dropped]


def list_webhooks(*, listeners: t.Sequence[str], hostvars: HostVars, tls: str) -> list[dict[str, t.Any]]:
    """How Alertmanager notifies the control nodes that run the rulebook. `tls` is the directory with its certificate."""
    files = {"ca_file": f"{tls}/ca.pem", "cert_file": f"{tls}/server.pem", "key_file": f"{tls}/server.key"}
    return [{"url": f"https://{_listener_address(name, hostvars)}/alerts", "http_config": {"tls_config": files}} for name in listeners]
