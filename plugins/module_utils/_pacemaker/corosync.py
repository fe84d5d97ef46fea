# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Reads and replaces the list of nodes in a corosync.conf that the role cluster has written. All other settings stay as they are."""

from __future__ import annotations

import re
import typing as t

Nodes = t.Mapping[str, t.Mapping[str, t.Any]]  # the `id` and the `address` of each node, by its name

AUTHKEY = "/etc/corosync/authkey"
CONFIG = "/etc/corosync/corosync.conf"
MARKER = "# A cluster of holdfast.sso."

_NODE_LIST = re.compile(r"^nodelist \{\n.*?^\}\n", re.MULTILINE | re.DOTALL)
_NODE = re.compile(r"\bnode\s*\{(.*?)\}", re.DOTALL)


def read_setting(text: str, name: str) -> str:
    match = re.search(rf"^\s*{name}:\s*(\S+)", text, re.MULTILINE)
    return match[1] if match else ""


def parse_nodes(config: str) -> Nodes:
    entries = _NODE.findall(re.sub(r"(?m)^\s*#.*", "", config))
    return {read_setting(each, "name"): {"id": int(read_setting(each, "nodeid")), "address": read_setting(each, "ring0_addr")} for each in entries}


def list_members(config: str) -> list[str]:
    """Return the names of the nodes in a corosync.conf, or [] for a file that the role has not written."""
    return list(parse_nodes(config)) if MARKER in config.splitlines() else []


def has_quorum_device(config: str) -> bool:
    return re.search(r"^\s*device\s*\{", config, re.MULTILINE) is not None


def with_nodes(config: str, nodes: Nodes) -> str:
    entries = (
        f"    node {{\n        name: {name}\n        nodeid: {nodes[name]['id']}\n        ring0_addr: {nodes[name]['address']}\n    }}\n"
        for name in sorted(nodes, key=str.lower)
    )
    return _NODE_LIST.sub(lambda _old: f"nodelist {{\n{''.join(entries)}}}\n", config)


def parse_runtime(cmap: str) -> tuple[list[str], list[str]]:
    """The nodes that the running Corosync knows, and those of them that it sees. `cmap` is the output of corosync-cmapctl."""
    values = dict(re.findall(r"^(\S+) \(\w+\) = (.*)$", cmap, re.MULTILINE))
    ids = {name: values.get(f"{key[: -len('name')]}nodeid") for key, name in values.items() if re.fullmatch(r"nodelist\.node\.\d+\.name", key)}
    return sorted(ids), sorted(name for name, number in ids.items() if values.get(f"runtime.members.{number}.status") == "joined")
