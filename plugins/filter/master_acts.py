# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Returns whether the master is active, for the role master."""

from __future__ import annotations

DOCUMENTATION = r"""
name: master_acts
short_description: Say whether the master of an environment acts
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - A master acts if it confirmed its role in the SSO database in the last 6 seconds.
positional: _input
options:
  _input:
    description: The C(environment) that M(holdfast.sso.server_info) returned. It may be V(none).
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Wait until a master acts
  holdfast.sso.server_info:
  register: result
  until: result.environment | default(none) | holdfast.sso.master_acts
  retries: 10
  delay: 1
"""

RETURN = r"""
_value:
  description: Whether the master acts.
  type: bool
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.promotion import master_acts


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"master_acts": master_acts}
