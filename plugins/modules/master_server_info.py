#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads which server is the master, as seen by the server on this host."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: master_server_info
short_description: Read which server is the master secret server
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Reads which server is the master, the epoch, and the state of the server on the managed host. Every caller may use it.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.info_attributes
  - holdfast.sso._ssod.actiongroup
seealso:
  - module: holdfast.sso.master_server
"""

EXAMPLES = r"""
- name: Read which server is the master
  holdfast.sso.master_server_info:
  become: true
  register: result

- name: Show the master and the epoch
  ansible.builtin.debug:
    msg: "{{ result.master.master }} in epoch {{ result.master.epoch }}"
"""

RETURN = r"""
extends_documentation_fragment:
  - holdfast.sso._results.master
"""

from ansible_collections.holdfast.sso.plugins.module_utils._api.module import SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import master_server_view


def main() -> None:
    module = SsoModule({})
    with module.reporting_errors():
        module.exit_unchanged(master=master_server_view(module.api.get("master")))


if __name__ == "__main__":
    main()
