# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Converts a path on the control node to an absolute path."""

from __future__ import annotations

DOCUMENTATION = r"""
name: full_path
short_description: "Internal: write a path of the control node in full"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - A relative path begins at the directory in which the playbook was started, as in a shell. Ansible's lookups and P(ansible.builtin.copy#module)
    would search for it beside the playbook, which is in the collection.
  - Symbolic links stay as they are.
positional: _input
options:
  _input:
    description: The path. It may begin with C(~).
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Show where the backup is
  ansible.builtin.debug:
    msg: "{{ 'backup/prod.age' | holdfast.sso.full_path }}"  # /home/alice/backup/prod.age
"""

RETURN = r"""
_value:
  description: The path from the root on. Empty if the input is empty.
  type: str
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import full_path


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"full_path": full_path}
