#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads which values of an application systemd units get. Returns them like the module unit_credential."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: unit_credential_info
short_description: Read which values systemd units may read
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Reads which values of an application's configurations systemd units get as credentials. It returns names, but no values.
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
seealso:
  - module: holdfast.sso.unit_credential
"""

EXAMPLES = r"""
- name: Read which units get values of the payroll application
  holdfast.sso.unit_credential_info:
    application: payroll
  become: true
  register: result
"""

RETURN = r"""
unit_credentials:
  description: The grants, as M(holdfast.sso.unit_credential) returns them, ordered by unit and name.
  returned: success
  type: list
  elements: dict
"""

from ansible_collections.holdfast.sso.plugins.module_utils._api.module import SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import unit_credential_view


def main() -> None:
    module = SsoModule({"application": {"type": "str", "required": True}})
    with module.reporting_errors():
        response = module.api.find("applications", module.params["application"], "unit-credentials")
        grants = [] if response is None else response["unit_credentials"]
        module.exit_unchanged(unit_credentials=[unit_credential_view(each) for each in grants])


if __name__ == "__main__":
    main()
