#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the credential mappings of an application, without credentials. It has no option to reveal them."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: credential_mapping_info
short_description: Read the credential mappings of an application
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Reads one mapping of an application, those of one external account, or all of them. It returns the names of credentials, but not their
    values.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.info_attributes
  - holdfast.sso._ssod.actiongroup
options:
  application:
    description:
      - The application's name. If there is no such application, the list is empty.
    type: str
    required: true
  principal:
    description:
      - Read only the mapping of this principal. If there is none, the list is empty.
    type: str
  external_id:
    description:
      - Read only the mappings to this account.
    type: str
seealso:
  - module: holdfast.sso.credential_mapping
"""

EXAMPLES = r"""
- name: Read who has an account at the tax office's gateway
  holdfast.sso.credential_mapping_info:
    application: tax-office
  become: true
  register: result

- name: Show the principals without a password
  ansible.builtin.debug:
    msg: "{{ result.mappings | rejectattr('fields', 'contains', 'password') | map(attribute='principal') }}"
"""

RETURN = r"""
mappings:
  description:
    - The mappings, as M(holdfast.sso.credential_mapping) returns them, ordered by principal. Each has the C(fields) that are set,
      C(enabled), C(disabled_by_user), C(key_id), C(version) and C(updated_at).
  returned: success
  type: list
  elements: dict
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodClient
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import credential_mapping_view

# The daemon returns at most this many mappings at once.
MAPPINGS_PER_PAGE = 1000


def list_mappings(api: SsodClient, application: str, external_id: str | None) -> t.Iterator[t.Mapping[str, t.Any]]:
    """Yield all mappings, page by page. Yields nothing if the application does not exist."""
    query = {"limit": str(MAPPINGS_PER_PAGE)}
    if external_id is not None:
        query["external_id"] = external_id
    while True:
        response = api.find("applications", application, "mappings", **query)
        if response is None:
            return
        yield from response["mappings"]
        if response["next"] is None:
            return
        query["after"] = response["next"]


def read_mappings(api: SsodClient, application: str, principal: str | None, external_id: str | None) -> list[Fields]:
    """The mapping of a principal, if it exists, or all matching mappings."""
    if principal is None:
        return [credential_mapping_view(application, each) for each in list_mappings(api, application, external_id)]
    mapping = api.find("applications", application, "mappings", principal)
    return [] if mapping is None else [credential_mapping_view(application, mapping)]


def main() -> None:
    module = SsoModule(
        {"application": {"type": "str", "required": True}, "principal": {"type": "str"}, "external_id": {"type": "str"}},
        mutually_exclusive=[("principal", "external_id")],
    )
    with module.reporting_errors():
        filters = (module.params["application"], module.params["principal"], module.params["external_id"])
        module.exit_unchanged(mappings=read_mappings(module.api, *filters))


if __name__ == "__main__":
    main()
