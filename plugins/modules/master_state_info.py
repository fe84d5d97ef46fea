#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads what the role master decides on: the environment and, on the master, its secret, its backup and its key for snapshots."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: master_state_info
short_description: "Internal: read the state of the master, its backup and its key for snapshots"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Reads which server is the master. On the master, it also reads the key ids, the recorded backup, and to which backup the key for
    snapshots belongs. It returns no key.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.info_attributes
  - holdfast.sso._ssod.actiongroup
options:
  config:
    description: The configuration of C(ssod).
    type: path
    default: /etc/ssod/ssod.toml
  snapshot_key:
    description: The file with the key for snapshots.
    type: path
    default: /etc/ssod/snapshot-key.json
"""

EXAMPLES = r"""
- name: Read the state of the master
  holdfast.sso.master_state_info:
  register: state
"""

RETURN = r"""
database:
  description: As in M(holdfast.sso.server_info).
  returned: success
  type: dict
environment:
  description: As in M(holdfast.sso.server_info).
  returned: success
  type: dict
servers:
  description: The enrolled servers. V(none) if the SSO database cannot be reached.
  returned: success
  type: list
  elements: dict
secret:
  description: As in M(holdfast.sso.master_secret_info). V(none) if this server is not the master.
  returned: success
  type: dict
snapshot_key:
  description:
    - Whether a key is C(wanted), the SHA-256 of the C(backup) to which it belongs, and whether it C(has_wrong_permissions).
    - V(none) if this server is not the master.
  returned: success
  type: dict
"""

import os
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import master_secret_view
from ansible_collections.holdfast.sso.plugins.module_utils._backups.snapshot_key import (
    CONFIG_PATH,
    KEY_PATH,
    has_permissions,
    needs_key,
    parse_backup_label,
)
from ansible_collections.holdfast.sso.plugins.module_utils._host.files import read_file_if_exists

SPEC: dict[str, t.Any] = {
    "config": {"type": "path", "default": CONFIG_PATH},
    "snapshot_key": {"type": "path", "default": KEY_PATH, "no_log": False},
}


def describe_snapshot_key(path: str, config: str) -> Fields:
    content = read_file_if_exists(path)
    return {
        "wanted": needs_key(read_file_if_exists(config)),
        "backup": parse_backup_label(content),
        "has_wrong_permissions": content is not None and not has_permissions(path, os.stat(config).st_gid),
    }


def main() -> None:
    module = SsoModule(SPEC)
    with module.reporting_errors():
        status = module.api.get("status")
        is_master = (status["environment"] or {}).get("master") == status["server"]["name"]
        module.exit_unchanged(
            database=status["database"],
            environment=status["environment"],
            servers=status["servers"],
            secret=master_secret_view(module.api.get("secret")) if is_master else None,
            snapshot_key=describe_snapshot_key(module.params["snapshot_key"], module.params["config"]) if is_master else None,
        )


if __name__ == "__main__":
    main()
