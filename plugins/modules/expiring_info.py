#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the values that expire soon. It returns names and dates, and no value."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: expiring_info
short_description: List the values that expire soon
version_added: 0.3.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Lists the fields of configurations that expire soon or have expired, in all applications that the caller may list.
  - A field gets its date from O(holdfast.sso.application_config#module:expires), or from a PEM certificate in its value.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.info_attributes
  - holdfast.sso._ssod.actiongroup
options:
  within:
    description: How far to look ahead, such as V(12h) or V(90d).
    type: str
    default: 30d
  application:
    description: List only the values of this application.
    type: str
seealso:
  - module: holdfast.sso.application_config
"""

EXAMPLES = r"""
# These tasks belong in a play for the host of PostgreSQL. The first change that fails ends it.
- name: Read which passwords of payroll expire within two weeks
  holdfast.sso.expiring_info:
    application: payroll
    within: 14d
  delegate_to: "{{ groups['sso_servers'] | first }}"
  become: true
  register: due

- name: Change those of its databases
  ansible.builtin.include_role:
    name: holdfast.sso.password
  loop: "{{ due.expiring | selectattr('config', 'match', 'db') | selectattr('field', '==', 'password') }}"
  loop_control:
    loop_var: value
  vars:
    sso_entry: "{{ value.application }}/{{ value.config }}"
    sso_apply: "{{ playbook_dir }}/postgresql_set.yml"
    sso_test: "{{ playbook_dir }}/postgresql_login.yml"
"""

RETURN = r"""
expiring:
  description: The fields. The earliest date comes first.
  returned: success
  type: list
  elements: dict
  contains:
    application:
      description: The application's name.
      type: str
    config:
      description: The configuration's name.
      type: str
    field:
      description: The field's name.
      type: str
    expires_at:
      description: The time, in RFC 3339.
      type: str
    expired:
      description: Whether this time has passed.
      type: bool
    source:
      description: V(date), V(duration) or V(certificate).
      type: str
    lifetime:
      description: The duration that each new value gets, such as V(90d), or V(none).
      type: str
    contact:
      description: The application's contact.
      type: str
"""

from ansible_collections.holdfast.sso.plugins.module_utils._api.module import SsoModule


def main() -> None:
    module = SsoModule({"within": {"type": "str", "default": "30d"}, "application": {"type": "str"}})
    with module.reporting_errors():
        query = {name: module.params[name] for name in ("within", "application") if module.params[name] is not None}
        module.exit_unchanged(expiring=module.api.get("expiring", **query)["expiring"])


if __name__ == "__main__":
    main()
