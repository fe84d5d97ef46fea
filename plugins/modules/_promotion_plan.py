#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _promotion_plan
short_description: "Private: plan a promotion"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Asks the server C(sso_new_master) for its state. It fails with every reason against the promotion.
  - It returns the fields of C(PromotionPlan) in C(plugins/plugin_utils/_promotion/plan.py), and the C(backup) that the server would get.
  - Only the roles of this collection use this module. It can change in any release.
options:
  only_check:
    description: Whether no promotion follows in this run.
    type: bool
    default: false
extends_documentation_fragment:
  - holdfast.sso._attributes.info
"""

EXAMPLES = r"""
- name: Plan a promotion
  holdfast.sso._promotion_plan:
  delegate_to: "{{ sso_new_master }}"
  register: plan
"""

RETURN = r"""#"""
