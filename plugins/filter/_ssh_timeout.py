# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: _ssh_timeout
short_description: "Private: choose how long ssh waits for a host"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Only the playbooks of this collection use this filter. It can change in any release.
options:
  _input:
    description: How much the task needs its host.
    type: str
    choices: [needed, wanted, optional]
    required: true
"""

EXAMPLES = r"""
ansible_ssh_timeout: "{{ 'needed' | holdfast.sso._ssh_timeout(host=inventory_hostname, short_name=inventory_hostname_short, hostvars=hostvars) }}"
"""

RETURN = r"""
_value:
  description: The seconds.
  type: int
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.login import ssh_timeout


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"_ssh_timeout": ssh_timeout}
