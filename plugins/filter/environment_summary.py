# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Summarizes what the servers of an environment say, for the role server."""

from __future__ import annotations

DOCUMENTATION = r"""
name: environment_summary
short_description: Summarize what the servers of an environment say
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Lists the servers that answer and those that are enrolled, and chooses the server to which changes are sent.
positional: _input
options:
  _input:
    description: For each host of the run, what M(holdfast.sso.server_info) returned, also if it failed.
    type: dict
    required: true
  removed:
    description: The server that is removed. It is not chosen.
    type: str
    default: ""
  added:
    description: The server that is added. It is chosen only if it is a server of the environment already.
    type: str
    default: ""
  present:
    description: The hosts that take part in the run.
    type: list
    elements: str
    default: []
  versions:
    description: The versions of C(ssod) that the hosts in O(present) had before the run.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Show which servers answer
  ansible.builtin.debug:
    msg: "{{ (looks | holdfast.sso.environment_summary).answering }}"
"""

RETURN = r"""
_value:
  description:
    - C(answering) and C(enrolled) are names of servers, and C(environment) is what one of them says about the environment.
    - C(asked) is the server to which changes are sent. It is the master, if the master answers. It is empty if no server can be asked.
    - C(left_behind) lists hosts that do not take part in the run, and that last had another version of C(ssod) than the others.
  type: dict
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.servers import summary


def environment_summary(
    looks: t.Mapping[str, t.Mapping[str, t.Any]],
    removed: str = "",
    added: str = "",
    present: t.Sequence[str] = (),
    versions: t.Sequence[str] = (),
) -> dict[str, t.Any]:
    return summary(looks, removed=removed, added=added, present=present, versions=versions)._asdict()


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"environment_summary": environment_summary}
