#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the configurations of an application, without masked values. It has no option to reveal them."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: application_config_info
short_description: Read the configurations of an application
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Reads one configuration of an affiliate application, or all of them. For masked fields, it returns only the names.
  - This module cannot reveal masked values, because logs and fact caches keep what a module returns.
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
  name:
    description:
      - Read only this configuration. If it does not exist, the list is empty.
    type: str
seealso:
  - module: holdfast.sso.application_config
"""

EXAMPLES = r"""
- name: Read how the payroll application reaches the gateway
  holdfast.sso.application_config_info:
    application: payroll
    name: gateway
  become: true
  register: result

- name: Show the gateway's host
  ansible.builtin.debug:
    msg: "{{ result.configs[0].properties.host }}"
  when: result.configs | length > 0
"""

RETURN = r"""
configs:
  description: The configurations, similar to what M(holdfast.sso.application_config) returns.
  returned: success
  type: list
  elements: dict
  contains:
    application:
      description: The application's name.
      type: str
    name:
      description: The configuration's name.
      type: str
    state:
      description: Always V(present).
      type: str
    version:
      description: A number that rises with each change.
      type: int
    properties:
      description: The fields that are not masked, and their values.
      type: dict
    masked:
      description: The names of the fields that are masked.
      type: list
      elements: str
    expires:
      description: The date of each field that has one, in RFC 3339.
      type: dict
      version_added: 0.3.0
"""

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodClient, SsodRefusal
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import application_config_view

MAX_NAMES_PER_BATCH = 1000


def read_one_by_one(api: SsodClient, application: str, names: list[str]) -> list[Fields]:
    configs = (api.find("applications", application, "config", each) for each in names)
    return [config for config in configs if config is not None]


def read_all(api: SsodClient, application: str) -> list[Fields]:
    """If a configuration is deleted between the list and the reading, it is left out."""
    listing = api.find("applications", application, "config")
    names = [config["name"] for config in listing["configs"]] if listing else []
    configs: list[Fields] = []
    while names:
        try:
            batch = api.post("applications", application, "config-batch", body={"names": names[:MAX_NAMES_PER_BATCH]})
        except SsodRefusal as refusal:
            if refusal.status != 404:
                raise
            # The server has release 0.5.0, or the application was just deleted.
            return configs + read_one_by_one(api, application, names)
        configs += batch["configs"]
        names = batch["remaining"] + names[MAX_NAMES_PER_BATCH:]
    return configs


def read_application_configs(api: SsodClient, application: str, name: str | None) -> list[Fields]:
    configs = read_all(api, application) if name is None else read_one_by_one(api, application, [name])
    return [application_config_view(config) for config in configs]


def main() -> None:
    module = SsoModule({"application": {"type": "str", "required": True}, "name": {"type": "str"}})
    with module.reporting_errors():
        module.exit_unchanged(configs=read_application_configs(module.api, module.params["application"], module.params["name"]))


if __name__ == "__main__":
    main()
