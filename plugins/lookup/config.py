# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives a template the values of an application's configuration, without showing them anywhere else."""

from __future__ import annotations

DOCUMENTATION = r"""
name: config
author:
  - Holdfast maintainers (!UNKNOWN)
short_description: Read a configuration of an application
version_added: 0.1.0
description:
  - Reads a configuration of an affiliate application from an SSO server, decrypted. It includes masked values, so the audit log records
    each call as a disclosure.
options:
  _terms:
    description:
      - The configurations, each as C(APPLICATION/NAME).
      - Without any, and without O(field), the lookup only loads its code and the key of its certificate, and asks no server. If a task's
        name does that, all later lookups of the run start faster.
    type: list
    elements: str
    required: true
  field:
    description:
      - Return only the value of this field. By default all fields are returned, by name.
    type: str
  reveal:
    description:
      - Whether to include masked values. Without them, the call is not a disclosure.
    type: bool
    default: true
extends_documentation_fragment:
  - holdfast.sso._lookup
seealso:
  - module: holdfast.sso.application_config
  - plugin: holdfast.sso.credential
    plugin_type: lookup
"""

EXAMPLES = r"""
# In group_vars/all.yml, after one run of issue_certificate.yml:
#   sso_lookup_certificate: ansible.example.com

# Ansible evaluates the name of a task in its main process, and later tasks inherit what is loaded there.
- name: Load the lookups of Holdfast{{ query('holdfast.sso.config') | join }}
  ansible.builtin.debug:
    verbosity: 9
  run_once: true

- name: Write the gateway's password to its file
  ansible.builtin.copy:
    content: "{{ lookup('holdfast.sso.config', 'payroll/gateway', field='password') }}"
    dest: /etc/gateway/password
    mode: "0600"
  # Otherwise the task's diff would show the password.
  no_log: true

- name: Use one value of a whole configuration
  ansible.builtin.set_fact:
    gateway_host: "{{ lookup('holdfast.sso.config', 'payroll/gateway', reveal=false).host }}"
"""

RETURN = r"""
_raw:
  description: One item for each term, a dictionary of field names and values. With O(field), the item is only the value of that field.
  type: list
"""

import typing as t

from ansible.plugins.lookup import LookupBase
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.bytecode import keeping_bytecode

with keeping_bytecode():
    from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
    from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.base import (
        hide_values,
        list_names,
        require_field_value,
        set_lookup_options,
        ssod_client,
        warn_if_cached,
    )


class LookupModule(LookupBase):
    """The lookup holdfast.sso.config."""

    def run(self, terms: t.Sequence[str], variables: t.Any = None, **kwargs: t.Any) -> list[t.Any]:
        set_lookup_options(self, variables or {}, kwargs)
        names = list_names(terms, self.get_option("field"))
        with ssod_client(self, variables or {}) as api:
            return [self._look_up(api, term) for term in names]

    def _look_up(self, api: t.Any, term: str) -> t.Any:
        application, _unused, name = term.partition("/")
        if not application or not name:
            raise SsodError("invalid-value", f"'{term}' is not the name of a configuration", "write APPLICATION/NAME")
        query = {"reveal": "true"} if self.get_option("reveal") else {}
        response = api.get("applications", application, "config", name, **query)
        warn_if_cached(response)
        field = self.get_option("field")
        hide_values(value for each, value in response["properties"].items() if each in response["masked"] and field in (None, each))
        return response["properties"] if field is None else require_field_value(response["properties"], field, f"configuration {term}")
