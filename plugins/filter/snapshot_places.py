# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Converts the variable sso_snapshot_places to one form."""

from __future__ import annotations

DOCUMENTATION = r"""
name: snapshot_places
short_description: "Internal: read the places for snapshots"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Converts each entry of C(sso_snapshot_places) to a dictionary, as C(ssod.toml) has it.
  - Refuses a place that cannot work. The message does not quote the place, because it may contain a password.
positional: _input
options:
  _input:
    description: The list, or text that represents one.
    type: raw
    required: true
"""

EXAMPLES = r"""
- name: Show the places
  ansible.builtin.debug:
    msg: "{{ ['/srv/snapshots', {'path': 'offsite:bucket', 'delete': false}] | holdfast.sso.snapshot_places }}"
"""

RETURN = r"""
_value:
  description: Each place with its C(path), and with C(keep_last), C(keep_daily) and C(delete) if they were given.
  type: list
  elements: dict
"""

import typing as t

from ansible.errors import AnsibleFilterError
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.snapshot_places import PlacesError, parse_places


def snapshot_places(value: t.Any) -> list[dict[str, t.Any]]:
    try:
        return parse_places(value)
    except PlacesError as error:
        raise AnsibleFilterError("; ".join(error.args)) from None


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"snapshot_places": snapshot_places}
