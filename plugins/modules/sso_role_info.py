#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the members of the environment-wide roles, and returns them like the module sso_role."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: sso_role_info
short_description: Read the members of the environment-wide roles
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Reads the members of one environment-wide role, or of all of them.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.info_attributes
  - holdfast.sso._ssod.actiongroup
options:
  role:
    description:
      - Read only this role.
    type: str
    choices: [sso_administrator, sso_affiliate_administrator, sso_auditor]
seealso:
  - module: holdfast.sso.sso_role
"""

EXAMPLES = r"""
- name: Read the members of all roles
  holdfast.sso.sso_role_info:
  become: true
  register: result

- name: Show the SSO administrators
  ansible.builtin.debug:
    msg: "{{ administrators.configured + administrators.members }}"
  vars:
    administrators: "{{ result.roles | selectattr('role', 'eq', 'sso_administrator') | first }}"
"""

RETURN = r"""
roles:
  description:
    - The roles, as M(holdfast.sso.sso_role) returns them. C(configured) contains the members from this server's configuration file.
  returned: success
  type: list
  elements: dict
"""

from ansible_collections.holdfast.sso.plugins.module_utils._api.module import SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import sso_role_view


def main() -> None:
    roles = ["sso_administrator", "sso_affiliate_administrator", "sso_auditor"]
    module = SsoModule({"role": {"type": "str", "choices": roles}})
    with module.reporting_errors():
        name = module.params["role"]
        views = [sso_role_view(each) for each in module.api.get("roles")["roles"]]
        module.exit_unchanged(roles=[each for each in views if name in (None, each["role"])])


if __name__ == "__main__":
    main()
