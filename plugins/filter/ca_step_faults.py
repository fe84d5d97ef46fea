# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Says why the rollover of the CA must not take its next step, for the role server."""

from __future__ import annotations

DOCUMENTATION = r"""
name: ca_step_faults
short_description: List the reasons against a step of the replacement of the CA
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Checks that every server has completed the previous step. Each reason includes a solution. C(docs/operations/certificates.md) describes the steps.
positional: _input
options:
  _input:
    description: The next step.
    type: str
    choices: [trust, issue, drop, undone]
    required: true
  groups:
    description: The groups of the inventory, each with its hosts.
    type: dict
    required: true
  looks:
    description: For each host of the run, what M(holdfast.sso.server_info) returned, also if it failed.
    type: dict
    required: true
  certificate:
    description: The state that the certificate of each server must have before the step, as M(holdfast.sso.server_info) returns it.
    type: dict
    required: true
  source:
    description: The C(sso_certificate_source).
    type: str
    default: environment_ca
  engine:
    description: The C(sso_database_engine).
    type: str
    default: postgresql
  database_trusts:
    description: Whether a database that somebody else manages trusts the new CA.
    type: bool
    default: false
  new_ca:
    description: The file with the certificate of the new CA.
    type: str
    default: ca-new.pem
"""

EXAMPLES = r"""
- name: Refuse the step, with every reason
  ansible.builtin.assert:
    that: _faults | length == 0
    fail_msg: "{{ _faults }}"
  vars:
    _faults: "{{ 'issue' | holdfast.sso.ca_step_faults(groups=groups, looks=looks, certificate={'authorities': hashes}) }}"
"""

RETURN = r"""
_value:
  description: One sentence for each reason.
  type: list
  elements: str
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.rollover import Others, step_faults


def ca_step_faults(
    to: str,
    groups: t.Mapping[str, t.Sequence[str]],
    looks: t.Mapping[str, t.Mapping[str, t.Any]],
    certificate: t.Mapping[str, t.Any],
    source: str = "environment_ca",
    engine: str = "postgresql",
    database_trusts: bool = False,
    new_ca: str = "ca-new.pem",
) -> list[str]:
    others = Others(certificates=source != "environment_ca", database=engine == "external" and not database_trusts)
    return step_faults(to, groups, looks, certificate, others, new_ca)


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"ca_step_faults": ca_step_faults}
