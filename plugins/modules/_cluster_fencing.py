#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The documentation of the action _cluster_fencing."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _cluster_fencing
short_description: "Private: configure fence devices without showing their passwords"
version_added: 0.5.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Runs M(holdfast.sso.cluster_configuration) with the XML in a variable.
  - With C(display_args_to_stdout), Ansible prints the options of a task. C(no_log) would prevent that, but would also hide the diff and the errors.
options:
  xml_variable:
    description: The name of the variable that has the XML.
    type: str
    required: true
  properties:
    description: As for M(holdfast.sso.cluster_configuration).
    type: dict
  nodes:
    description: As for M(holdfast.sso.cluster_configuration).
    type: list
    elements: str
  wait:
    description: As for M(holdfast.sso.cluster_configuration).
    type: int
"""

EXAMPLES = r"""
- name: Let the cluster fence its members
  holdfast.sso._cluster_fencing:
    xml_variable: _sso_fencing_xml
"""

RETURN = r"""#"""
