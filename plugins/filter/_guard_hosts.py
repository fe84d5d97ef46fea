# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: _guard_hosts
short_description: "Private: choose the hosts of the play that guards a playbook"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Only the playbooks of this collection use this filter. It can change in any release.
options:
  _input:
    description: The groups of the inventory.
    type: dict
    required: true
"""

EXAMPLES = r"""
hosts: "{{ groups | holdfast.sso._guard_hosts }}"
"""

RETURN = r"""
_value:
  description: Host patterns that match at least one host of the run.
  type: list
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.guard_play import choose_hosts


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"_guard_hosts": choose_hosts}
