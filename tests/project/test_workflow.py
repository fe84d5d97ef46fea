# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The GitHub workflow runs every scenario."""

from __future__ import annotations

from pathlib import Path

import yaml

PROJECT = Path(__file__).parents[2]


def test_each_scenario_runs_in_full_every_night() -> None:
    """`scripts/test ci` does not count, because it leaves out the slow tests."""
    workflow = yaml.safe_load((PROJECT / ".github/workflows/test.yml").read_text())
    nightly = workflow["jobs"]["nightly"]["strategy"]["matrix"]["scenario"]
    scenarios = [file.parent.name for file in PROJECT.glob("molecule/*/molecule.yml")]
    assert "package" in workflow["jobs"]["parts"]["strategy"]["matrix"]["part"], "it runs the scenario default"
    assert "molecule test -s containers" in workflow["jobs"]["containers"]["steps"][-1]["run"]
    assert sorted([*nightly, "default", "containers"]) == sorted(scenarios)
