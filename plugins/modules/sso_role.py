#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Manages the members of an environment-wide role."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: sso_role
short_description: Manage the members of an environment-wide role
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Sets who administers the whole environment, who administers its applications, and who audits it. This applies to every server.
  - The configuration file of a server may name more members. This module does not remove them on that server, so nobody can lock everybody
    out.
  - You cannot remove yourself from the SSO administrators.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.attributes
  - holdfast.sso._ssod.actiongroup
options:
  role:
    description:
      - V(sso_administrator) may do everything. V(sso_affiliate_administrator) manages applications. V(sso_auditor) can look at everything
        except values.
    type: str
    choices: [sso_administrator, sso_affiliate_administrator, sso_auditor]
    required: true
  members:
    description:
      - Who has the role, each as C(group:UNIX-GROUP), C(user:UNIX-USER) or C(certificate:NAME). Give the whole list. It may be empty.
    type: list
    elements: str
    required: true
seealso:
  - module: holdfast.sso.sso_role_info
  - module: holdfast.sso.application
"""

EXAMPLES = r"""
- name: The security team audits the environment, over the socket and from its own host
  holdfast.sso.sso_role:
    role: sso_auditor
    members: ["group:security", "certificate:audit.example.com"]
  become: true

- name: Only SSO administrators manage applications
  holdfast.sso.sso_role:
    role: sso_affiliate_administrator
    members: []
  become: true
"""

RETURN = r"""
role:
  description: The role. In check mode, as it would be.
  returned: success
  type: dict
  contains:
    role:
      description: Its name.
      type: str
    members:
      description: Who has it on every server, in alphabetical order.
      type: list
      elements: str
    configured:
      description: Who has it only on this server, because the server's configuration file says so.
      type: list
      elements: str
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodClient
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import ChangePlan, Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import sso_role_view
from ansible_collections.holdfast.sso.plugins.module_utils._store.principals import warn_about_unknown_principals

SPEC: dict[str, t.Any] = {
    "role": {
        "type": "str",
        "choices": ["sso_administrator", "sso_affiliate_administrator", "sso_auditor"],
        "required": True,
    },
    "members": {"type": "list", "elements": "str", "required": True},
}


def find_sso_role(api: SsodClient, name: str) -> Fields:
    """The role with its members. Every role exists, even without members."""
    return next(sso_role_view(each) for each in api.get("roles")["roles"] if each["role"] == name)


def main() -> None:
    module = SsoModule(SPEC, returns="role")
    with module.reporting_errors():
        name, body = module.params["role"], {"members": module.params["members"]}
        before = find_sso_role(module.api, name)
        # Use the daemon's dry run, because only the daemon knows who would be locked out.
        dry_run = module.api.put("roles", name, body=body, dry_run=True)
        plan = ChangePlan(any(dry_run["changes"].values()), sso_role_view(dry_run))
        after = module.apply_plan(plan, lambda: sso_role_view(module.api.put("roles", name, body=body)))
        warn_about_unknown_principals(module, module.params["members"])
        module.exit_with_diff(plan, before, after)


if __name__ == "__main__":
    main()
