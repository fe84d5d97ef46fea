#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads, in one task, everything on a host that the role server decides on."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: host_state
short_description: "Internal: read what a host has of an environment"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Reads the state of C(ssod), of its files, of its builds and of its unit. It returns no key.
  - It succeeds on a host without C(ssod), and if C(ssod) does not answer.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.info_attributes
  - holdfast.sso._ssod.actiongroup
options:
  read:
    description: What to read, besides the things that the module always returns.
    type: dict
    default: {}
    suboptions:
      root:
        description: The directory with the builds of C(ssod).
        type: path
        default: /opt/ssod
      hashed:
        description: Files whose permissions and SHA-256 are returned.
        type: list
        elements: path
        default: []
      listed:
        description: Files and directories whose permissions are returned. Name secret files here.
        type: list
        elements: path
        default: []
      accounts:
        description: Users whose groups are returned.
        type: list
        elements: str
        default: []
      fingerprints:
        description: For each name, a C(command) of the shell that prints checksums, and the file C(stamp) to which the unit has written them.
        type: dict
        default: {}
      pin_file:
        description: The file with the PIN of a token. The module only checks whether it exists.
        type: path
      database_url:
        description: The URL of the SSO database in the inventory. If it is given, the module finds out which environment that database has.
        type: str
        version_added: 0.3.0
      database_password_file:
        description: The file with the password for O(read.database_url).
        type: str
        default: ""
        version_added: 0.3.0
      is_database_host:
        description: Whether the module asks this host's PostgreSQL for an SSO database.
        type: bool
        default: false
        version_added: 0.3.0
  distribution:
    description: The distribution to assume, as in C(sso_distribution). By default the one in C(/etc/os-release).
    type: str
  connect:
    description: The C(host), C(port) and C(protocol) of each port to test.
    type: list
    elements: dict
    default: []
  may_be_down:
    description: Whether a host that does not answer is a normal result. The task then returns only C(reachable=false) and a message.
    type: bool
    default: false
    version_added: 0.4.0
seealso:
  - module: holdfast.sso.server_info
"""

EXAMPLES = r"""
- name: Read the state of this host
  holdfast.sso.host_state:
    read:
      hashed: [/etc/ssod/ssod.toml]
  register: state
"""

RETURN = r"""
host:
  description:
    - The host's C(platform), C(closed_ports), C(addresses), C(parts), C(postgresql) clusters, C(files), C(builds), C(current) build, C(accounts),
      C(rights_check), C(may_become_master), C(sealing), C(unit), C(ledger), C(has_audit_log), C(has_key), C(database),
      C(admitted_servers), C(restore_note) and C(cluster_members).
  returned: success
  type: dict
server:
  description: As in M(holdfast.sso.server_info), like C(database), C(environment), C(servers), C(rights) and C(snapshots).
  returned: if C(ssod) answers. Otherwise, C(msg) says why not
  type: dict
"""

import os
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import status_view
from ansible_collections.holdfast.sso.plugins.module_utils._host.ports import probe_ports
from ansible_collections.holdfast.sso.plugins.module_utils._host.programs import make_shell
from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker import corosync
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.clusters import find_clusters
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import environment, host_state, layout
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.addresses import read_configured_addresses

READ_SPEC: dict[str, t.Any] = {
    "root": {"type": "path", "default": "/opt/ssod"},
    "hashed": {"type": "list", "elements": "path", "default": []},
    "listed": {"type": "list", "elements": "path", "default": []},
    "accounts": {"type": "list", "elements": "str", "default": []},
    "fingerprints": {"type": "dict", "default": {}},
    "pin_file": {"type": "path"},
    "database_url": {"type": "str"},
    "database_password_file": {"type": "str", "default": "", "no_log": False},
    "is_database_host": {"type": "bool", "default": False},
}
SPEC: dict[str, t.Any] = {
    "read": {"type": "dict", "default": {}, "options": READ_SPEC},
    "distribution": {"type": "str"},
    "connect": {"type": "list", "elements": "dict", "default": []},
    "may_be_down": {"type": "bool", "default": False},
}


def main() -> None:
    module = SsoModule(SPEC)
    params = module.params["read"]
    shell = make_shell(module)
    try:
        status = status_view(module.api.get("status"))
    except SsodError as error:
        status = {"msg": error.full_message()}
    clusters, ledger, url = find_clusters(shell), environment.read_ledger(), params["database_url"]
    database = environment.probe_database(shell, url, params["database_password_file"], status) if url else None
    host = {
        "platform": host_state.read_platform(shell),
        "closed_ports": probe_ports(module.params["connect"]),
        "parts": [
            *host_state.read_parts(any(not each.needs_initdb for each in clusters)),
            *environment.find_server_parts(ledger, database),
            *(environment.find_postgresql_parts(shell, clusters) if params["is_database_host"] else []),
        ],
        "admitted_servers": environment.list_admitted_servers(clusters),
        "addresses": read_configured_addresses(),
        "ledger": ledger,
        "has_audit_log": os.path.exists(layout.AUDIT_LOG),
        "has_key": os.path.exists("/etc/ssod/tls/server.key"),
        "database": database,
        "restore_note": environment.read_restore_note(),
        "cluster_members": corosync.list_members(host_state.read_file(corosync.CONFIG).decode(errors="replace")),
        "postgresql": [each._asdict() for each in clusters],
        "files": host_state.describe_files(params["hashed"], params["listed"]),
        **host_state.read_builds(params["root"]),
        "accounts": host_state.read_accounts(params["accounts"]),
        "rights_check": host_state.read_rights_check(),
        "may_become_master": bool(host_state.find_lines(layout.CONFIG, r" *may_become_master *= *true")),
        "sealing": host_state.read_sealing(params["pin_file"]),
        "unit": host_state.read_unit(shell, params["fingerprints"]),
    }
    module.exit_unchanged(host=host, **status)


if __name__ == "__main__":
    main()
