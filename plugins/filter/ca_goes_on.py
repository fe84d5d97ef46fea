# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Says whether the rollover of the CA goes on to a step, for the role server."""

from __future__ import annotations

DOCUMENTATION = r"""
name: ca_goes_on
short_description: Say whether the replacement of the CA moves to a step
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Compares the next step with the current one, and with what the operator wants. C(docs/operations/certificates.md) describes the steps.
positional: _input
options:
  _input:
    description: The next step.
    type: str
    choices: [trust, issue, drop, undone]
    required: true
  step:
    description: The current step. Empty if the CA is not being replaced.
    type: str
    required: true
  undo:
    description: Whether to go back to the old CA.
    type: bool
    default: false
  drop:
    description: Whether to stop trusting the old CA.
    type: bool
    default: false
  renew:
    description: Whether to start to replace the CA.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Show whether servers get certificates of the new CA now
  ansible.builtin.debug:
    msg: "{{ 'issue' | holdfast.sso.ca_goes_on(step='trust') }}"
"""

RETURN = r"""
_value:
  description: Whether the replacement moves to this step now.
  type: bool
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.rollover import Wishes, goes_on


def ca_goes_on(to: str, step: str, undo: bool = False, drop: bool = False, renew: bool = False) -> bool:
    return goes_on(to, step, Wishes(undo, drop, renew))


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"ca_goes_on": ca_goes_on}
