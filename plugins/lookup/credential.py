# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives a template the caller's own credentials in an application, without showing them anywhere else."""

from __future__ import annotations

DOCUMENTATION = r"""
name: credential
author:
  - Holdfast maintainers (!UNKNOWN)
short_description: Look up your own credentials in an application
version_added: 0.1.0
description:
  - Reads the caller's own credentials in an affiliate application from an SSO server, decrypted. Nobody can look up the credentials of
    others.
  - The audit log records each call as a disclosure.
options:
  _terms:
    description:
      - The names of the applications.
    type: list
    elements: str
    required: true
  field:
    description:
      - Return only this credential. By default the account with all its credentials is returned.
    type: str
extends_documentation_fragment:
  - holdfast.sso._lookup
seealso:
  - module: holdfast.sso.credential_mapping
  - plugin: holdfast.sso.config
    plugin_type: lookup
"""

EXAMPLES = r"""
- name: Log in to the tax office's gateway with the account of the user who runs this playbook
  ansible.builtin.uri:
    url: https://gateway.example.com/login
    url_username: "{{ account.external_id }}"
    url_password: "{{ account.credentials.password }}"
  vars:
    account: "{{ lookup('holdfast.sso.credential', 'tax-office') }}"
  no_log: true
"""

RETURN = r"""
_raw:
  description:
    - One item for each term. The item contains C(external_id), the name of the account, and C(credentials), a dictionary of field names and
      values. With O(field), the item is only that credential.
  type: list
"""

import typing as t

from ansible.plugins.lookup import LookupBase
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.bytecode import keeping_bytecode

with keeping_bytecode():
    from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodClient
    from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.base import (
        hide_values,
        list_names,
        require_field_value,
        set_lookup_options,
        ssod_client,
        warn_if_cached,
    )


class LookupModule(LookupBase):
    """The lookup holdfast.sso.credential."""

    def run(self, terms: t.Sequence[str], variables: t.Any = None, **kwargs: t.Any) -> list[t.Any]:
        set_lookup_options(self, variables or {}, kwargs)
        names = list_names(terms, self.get_option("field"))
        with ssod_client(self, variables or {}) as api:
            return [self._look_up(api, term) for term in names]

    def _look_up(self, api: t.Any, application: str) -> t.Any:
        response = api.get("applications", application, "credentials")
        warn_if_cached(response)
        field = self.get_option("field")
        if isinstance(api, SsodClient):  # and not sso_mock_values, which are no secrets
            hide_values(value for each, value in response["credentials"].items() if field in (None, each))
        if field is None:
            return {name: response[name] for name in ("external_id", "credentials")}
        return require_field_value(response["credentials"], field, f"the mapping of {response['principal']} in {application}")
