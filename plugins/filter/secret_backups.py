# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the control node's backups of the master secret, for the role recovery."""

from __future__ import annotations

DOCUMENTATION = r"""
name: secret_backups
short_description: List backups of the master secret
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Reads what M(holdfast.sso.master_secret_backup) has written beside each backup. The newest backup comes last.
positional: _input
options:
  _input:
    description: The paths of the files C(FILE.about.json).
    type: list
    elements: str
    required: true
  contents:
    description: The content of each of these files, in the same order.
    type: list
    elements: str
    required: true
"""

EXAMPLES = r"""
- name: Show the newest backup
  ansible.builtin.debug:
    msg: "{{ (paths | holdfast.sso.secret_backups(query('ansible.builtin.file', *paths)) | last).path }}"
  vars:
    paths: "{{ query('ansible.builtin.fileglob', '/backup/*.about.json') }}"
"""

RETURN = r"""
_value:
  description: For each backup its C(path), C(made_at), C(sha256) and C(protection).
  type: list
  elements: dict
"""

import json
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.recovery import secret_backups as listed


def secret_backups(paths: t.Sequence[str], contents: t.Sequence[str]) -> list[dict[str, t.Any]]:
    return listed({path: json.loads(content) for path, content in zip(paths, contents)})


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"secret_backups": secret_backups}
