#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads affiliate applications, and returns them like the module application."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: application_info
short_description: Read affiliate applications
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Reads one affiliate application, or all that the caller may see.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.info_attributes
  - holdfast.sso._ssod.actiongroup
options:
  name:
    description:
      - Read this application only. If it is absent, the list is empty.
    type: str
seealso:
  - module: holdfast.sso.application
"""

EXAMPLES = r"""
- name: Read every application
  holdfast.sso.application_info:
  become: true
  register: result

- name: Show the names of disabled applications
  ansible.builtin.debug:
    msg: "{{ result.applications | rejectattr('enabled') | map(attribute='name') }}"
"""

RETURN = r"""
applications:
  description: The applications, as M(holdfast.sso.application) returns them, with their C(version).
  returned: success
  type: list
  elements: dict
"""

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodClient
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import application_view


def read_applications(api: SsodClient, name: str | None) -> list[Fields]:
    """The named application, or an empty list if it does not exist. Without a name, all applications that the caller may see."""
    if name is None:
        return [application_view(each) for each in api.get("applications")["applications"]]
    application = api.find("applications", name)
    return [] if application is None else [application_view(application)]


def main() -> None:
    module = SsoModule({"name": {"type": "str"}})
    with module.reporting_errors():
        module.exit_unchanged(applications=read_applications(module.api, module.params["name"]))


if __name__ == "__main__":
    main()
