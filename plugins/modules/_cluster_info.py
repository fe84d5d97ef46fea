#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reports what this host knows of its cluster. It changes nothing, and returns no key and no parameter of a fence device."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _cluster_info
short_description: "Private: report what a host knows of its Pacemaker cluster"
version_added: 0.4.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Reads the files and the running state of Corosync, Pacemaker and PostgreSQL. It also works on a host that has none of them.
options:
  may_be_down:
    description: As for M(holdfast.sso.server_info).
    type: bool
    default: false
  addresses:
    description: Names or addresses to look up, besides those in C(corosync.conf). The action C(_cluster_survey) sets this and the next options.
    type: list
    elements: str
    default: []
  ports:
    description: A TCP port for some of O(addresses). A member tries it, unless its cluster uses that address already.
    type: dict
    default: {}
  probed:
    description: The nodes whose port for SSH is tried, to see whether they are switched on.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Ask this member for the state of its cluster
  holdfast.sso._cluster_info:
"""

RETURN = r"""
member:
  description: What the host has. The class C(Host) in C(plugins/plugin_utils/_cluster/survey.py) describes the fields.
  returned: success
  type: dict
"""

import glob
import hashlib
import json
import os
import re
import socket
import time
import typing as t

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.holdfast.sso.plugins.module_utils._host.files import read_file_if_exists, sha256_hex
from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker import failover
from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker.corosync import (
    AUTHKEY,
    CONFIG,
    MARKER,
    parse_nodes,
    parse_runtime,
    read_setting,
)
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.clusters import parse_clusters

SPEC: dict[str, t.Any] = {
    "may_be_down": {"type": "bool", "default": False},
    "addresses": {"type": "list", "elements": "str", "default": []},
    "ports": {"type": "dict", "default": {}},
    "probed": {"type": "list", "elements": "str", "default": []},
}
# PostgreSQL gives numbers from here on to the databases, tables and tablespaces that initdb has not made.
FIRST_USER_OBJECT = 16384


def read_text(path: str) -> str:
    try:
        with open(path, encoding="utf-8", errors="replace") as file:
            return file.read()
    except FileNotFoundError:
        return ""


def find_author(config: str) -> str:
    if not config or MARKER in config.splitlines():
        return "ours" if config else "none"
    packaged = failover.run_tool("dpkg-query", "--show", "--showformat", "${Conffiles}", "corosync")
    return "package" if f" {CONFIG} {hashlib.md5(config.encode(), usedforsecurity=False).hexdigest()}" in packaged else "other"


def read_data(directory: str) -> dict[str, t.Any]:
    names = (os.path.basename(path) for pattern in ("base/*", "base/*/*", "pg_tblspc/*") for path in glob.iglob(f"{glob.escape(directory)}/{pattern}"))
    return {"mark": read_text(f"{directory}/sso-database-cluster").strip(), "is_used": any(name.isdigit() and int(name) >= FIRST_USER_OBJECT for name in names)}


def resolve(address: str) -> list[str]:
    try:
        return sorted({str(each[4][0]) for each in socket.getaddrinfo(address.strip("[]"), None)})
    except (OSError, UnicodeError):
        return []


def is_neighbour(address: str) -> bool:
    """Whether an IP address is in one of this host's networks. This sends nothing."""
    route = failover.run_tool("ip", "route", "get", address)
    return bool(route) and " via " not in route


def is_on(address: str, port: int = 22) -> bool:
    try:
        socket.create_connection((address, port), timeout=3).close()
    except OSError as error:
        return isinstance(error, ConnectionRefusedError)
    return True


def read_pacemaker(readings: failover.Readings) -> dict[str, t.Any]:
    status, configuration = readings.status, readings.configuration
    if status is None or configuration is None:
        return {}
    locations = configuration.iterfind("constraints/rsc_location")
    return {
        "pacemaker_nodes": [each.get("name") for each in status.iterfind("nodes/node[@type='member']")],
        "resources": [each.get("id") for each in configuration.iterfind("resources/*")],
        "locations": [{name: each.get(name, "") for name in ("id", "rsc", "node")} for each in locations],
        "promoted": {clone: failover.find_promoted(status, clone) for clone in (failover.DATABASE_CLONE, failover.MASTER_CLONE)},
    }


def read_addresses(params: t.Mapping[str, t.Any], config: str, cib: str, database: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    resolved = {each: resolve(each) for each in {*(node["address"] for node in parse_nodes(config).values()), *params["addresses"]}}
    floating = dict(re.findall(r'<nvpair id="(sso-\w+-address)-[\w-]+" name="ip" value="([^"]*)"', cib))
    used = {read_setting(config, "host"), *floating.values(), *database.get("members", {}).values()}
    own = re.findall(r" inet6? ([^/ ]+)", failover.run_tool("ip", "-oneline", "address"))  # a new host may lack this program
    return {
        "resolved": resolved,
        "own_addresses": own,
        "remote": [each for each in params["addresses"] if own and not any(map(is_neighbour, resolved[each]))],
        "floating": floating,
        "answers": {each: is_on(each, int(port)) for each, port in params["ports"].items() if config and resolved.get(each) and each not in used},
    }


def read_member(params: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    config, cib = read_text(CONFIG), read_text("/var/lib/pacemaker/cib/cib.xml")
    author, readings = find_author(config), failover.take_readings()
    config = config if author == "ours" else ""  # a file of others may contain their key
    addresses = {name: node["address"] for name, node in parse_nodes(config).items()}
    loaded, joined = parse_runtime(failover.run_tool("corosync-cmapctl", "nodelist", "runtime.members"))
    database = json.loads(read_text("/etc/holdfast/sso-database.json") or "{}")
    return {
        "author": author,
        "config": config,
        "has_resources": "<primitive " in cib or "<bundle " in cib,
        "key_checksum": sha256_hex(read_file_if_exists(AUTHKEY)) or "",
        "given_up": read_text("/etc/corosync/holdfast-rebuild"),
        "loaded": loaded,
        "joined": joined,
        "is_quorate": failover.is_quorate(readings.quorum),
        "votes": failover.count_votes(readings.quorum, "Total votes"),
        "obstacles": failover.list_obstacles(readings),
        **(read_addresses(params, config, cib, database) if params["addresses"] else {}),
        "switched_on": [name for name in params["probed"] if name in addresses and is_on(addresses[name])],
        "database": database,
        "data": {each.data_directory: read_data(each.data_directory) for each in parse_clusters(failover.run_tool("pg_lsclusters", "--no-header"))},
        **read_pacemaker(readings),
        "clock": time.time(),  # last, because the action plugin subtracts the time at which the result arrives
    }


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.exit_json(changed=False, member=read_member(module.params))


if __name__ == "__main__":
    main()
