#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the PostgreSQL cluster of the SSO database."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: database_state
short_description: "Internal: find the PostgreSQL cluster of the SSO database"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - The task fails if it is not clear which cluster is meant. The role C(recovery) uses this module, as root.
options:
  cluster:
    description: The value of C(sso_database_cluster).
    type: str
    default: ""
extends_documentation_fragment:
  - holdfast.sso._attributes.info
"""

EXAMPLES = r"""
- name: Find the PostgreSQL cluster
  holdfast.sso.database_state:
    cluster: 17/main
  become: true
"""

RETURN = r"""
cluster:
  description: The C(version), C(name), C(data_directory), C(port), C(configuration) directory, C(binaries), C(unit) and C(log) of the cluster.
  returned: success
  type: dict
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._host.programs import make_shell
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.clusters import choose_cluster, find_clusters

SPEC = {"cluster": {"type": "str", "default": ""}}


def main() -> None:
    module = AnsibleModule(SPEC, supports_check_mode=True)
    try:
        module.exit_json(changed=False, cluster=choose_cluster(find_clusters(make_shell(module)), module.params["cluster"])._asdict())
    except SsodError as error:
        module.fail_json(msg=error.detail)


if __name__ == "__main__":
    main()
