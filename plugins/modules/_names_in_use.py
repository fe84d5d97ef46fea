#!/usr/bin/python
# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the names of a certificate that are still in use."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _names_in_use
short_description: "Private: find the names of a certificate that are still in use"
version_added: 0.5.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - A name is in use if it is in this host's C(ssod.toml), and a machine answers there.
  - Only the roles of this collection use this module. It can change in any release.
options:
  names:
    description: The host names and IP addresses that the certificate would lose.
    type: list
    elements: str
    required: true
  owns_certificate:
    description: Whether this host has the certificate. Then every name that leads to this host counts too, because any program may use it.
    type: bool
    default: false
extends_documentation_fragment:
  - holdfast.sso._ssod.info_attributes
"""

EXAMPLES = r"""
- name: Check whether an old address is in use
  holdfast.sso._names_in_use:
    names: [192.0.2.11]
"""

RETURN = r"""
names:
  description: The names that the certificate must keep, if it has them.
  returned: success
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.addresses import (
    find_configured_hosts,
    leads_to_this_host,
    read_configured_addresses,
)

SPEC = {
    "names": {"type": "list", "elements": "str", "required": True},
    "owns_certificate": {"type": "bool", "default": False},
}


def main() -> None:
    module = AnsibleModule(SPEC, supports_check_mode=True)
    configured = read_configured_addresses()
    own = [name for name in module.params["names"] if module.params["owns_certificate"] and leads_to_this_host(name)]
    module.exit_json(changed=False, names=own + find_configured_hosts([configured["address"], configured["database"]]))


if __name__ == "__main__":
    main()
