#!/usr/bin/python
# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests new addresses from a host that would use them."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _address_proof
short_description: "Private: test new addresses from a host that would use them"
version_added: 0.5.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Connects to each new address. An SSO server must show its own certificate there.
  - Only the roles of this collection use this module. It can change in any release.
options:
  changes:
    description: The addresses. C(AddressChange) in C(module_utils/_ssod/addresses.py) describes the keys.
    type: list
    elements: dict
    default: []
  listeners:
    description: Where services of this host would listen. C(Listener) in the same file describes the keys.
    type: list
    elements: dict
    default: []
  may_be_down:
    description: Whether a host that does not answer is a normal result. The task then returns only C(reachable=false) and a message.
    type: bool
    default: false
extends_documentation_fragment:
  - holdfast.sso._ssod.info_attributes
"""

EXAMPLES = r"""
- name: Test the new address of m1
  holdfast.sso._address_proof:
    changes:
      - {server: m1, old: "192.0.2.11:7443", new: "m1.example.com:7443"}
"""

RETURN = r"""
problems:
  description: One sentence for each address that does not work.
  returned: success
  type: list
  elements: str
"""

from concurrent.futures import ThreadPoolExecutor

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.holdfast.sso.plugins.module_utils._host.ports import MAX_PARALLEL_PROBES
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.addresses import (
    AddressChange,
    Listener,
    find_ca_file,
    find_listener_problem,
    find_problem,
)

SPEC = {
    "changes": {"type": "list", "elements": "dict", "default": []},
    "listeners": {"type": "list", "elements": "dict", "default": []},
    "may_be_down": {"type": "bool", "default": False},
}


def describe(change: AddressChange, problem: str) -> str:
    setting = change.variable or (f"sso_address of {change.server}, as HOST:PORT" if change.server else "sso_database_host")
    return (
        f"the address of {change.server or 'the SSO database'} would change from {change.old} to {change.new}, but {problem}."
        f" Next: write an address that the hosts reach into {setting}. Without that variable, they use ansible_host, which may be only for ssh"
    )


def main() -> None:
    module = AnsibleModule(SPEC, supports_check_mode=True)
    changes, ca_file = [AddressChange(**each) for each in module.params["changes"]], find_ca_file()
    with ThreadPoolExecutor(MAX_PARALLEL_PROBES) as pool:
        results = list(pool.map(lambda change: (change, find_problem(change, ca_file)), changes))
    problems = [describe(change, problem) for change, problem in results if problem]
    problems += filter(None, (find_listener_problem(Listener(**each)) for each in module.params["listeners"]))
    module.exit_json(changed=False, problems=problems)


if __name__ == "__main__":
    main()
