# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Some templates are used only at the end of a long playbook, when the work is done."""

from __future__ import annotations

from pathlib import Path

import jinja2

ROLES = Path(__file__).resolve().parents[3] / "roles"


def test_every_template_can_be_parsed() -> None:
    # The rules for Prometheus have other delimiters, and their own test.
    templates = [each for each in ROLES.glob("*/templates/**/*.j2") if each.name != "rules.yml.j2"]
    assert templates
    for each in templates:
        jinja2.Environment(autoescape=True).parse(each.read_text(), filename=str(each))
