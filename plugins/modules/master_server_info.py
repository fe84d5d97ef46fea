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
master:
  description: The master, as this server sees it, in the form that M(holdfast.sso.master_server) returns.
  returned: success
  type: dict
  contains:
    state:
      description: V(active) or V(inactive), for this server.
      type: str
    this_server:
      description: The name of the server on the managed host.
      type: str
    master:
      description: The name of the master. V(none) if there is none.
      type: str
    epoch:
      description: A number that rises with each change of the master.
      type: int
    mastership:
      description: V(active) or V(passive), for this server. V(unconfirmed) if it is the master, but could not confirm this in the database.
      type: str
    managed_by:
      description: Who decides which server is the master, V(operator) or V(cluster).
      type: str
    promotion:
      description: V(automatic) if a standby takes over from a lost master by itself, or else V(manual).
      type: str
    may_become_master:
      description: Whether this server is a standby or the master.
      type: bool
    sentence:
      description: The state of this server in one sentence.
      type: str
"""

from ansible_collections.holdfast.sso.plugins.module_utils._module import SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._views import master_server_view


def main() -> None:
    module = SsoModule({})
    with module.reporting_errors():
        module.exit_unchanged(master=master_server_view(module.api.get("master")))


if __name__ == "__main__":
    main()
