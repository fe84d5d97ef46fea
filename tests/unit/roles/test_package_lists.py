# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A host may have package lists that are months old. The mirror no longer has every version in them."""

from __future__ import annotations

import itertools
import json
import pathlib
import subprocess
import sys
import typing as t

import pytest
import yaml

ROLES = pathlib.Path(__file__).resolve().parents[3] / "roles"
# What ansible.builtin.apt says, and whether new lists can help.
MESSAGES = {
    "No package matching 'corosync-qdevice' is available": True,
    "'/usr/bin/apt-get -y install 'postgresql=15+248'' failed: E: Failed to fetch http://deb.debian.org/debian/pool/main/p/postgresql-15/x.deb"
    "  404  Not Found [IP: 192.0.2.1 80]\nE: Unable to fetch some archives, maybe run apt-get update or try with --fix-missing?\n": True,
    "'/usr/bin/apt-get -y install 'postgresql=15+248'' failed: E: dpkg was interrupted, you must manually run 'dpkg --configure -a'": False,
}


def installations() -> t.Iterator[tuple[dict[str, t.Any], dict[str, t.Any]]]:
    """Each task that installs packages, and the next one, which does so with new lists."""
    for path in sorted(ROLES.glob("*/tasks/**/*.yml")):
        tasks = yaml.safe_load(path.read_text(encoding="utf-8")) or []
        yield from ((task, after) for task, after in itertools.pairwise(tasks) if "ansible.builtin.apt" in task)


@pytest.mark.slow
def test_packages_are_installed_again_with_new_lists_if_those_can_help(tmp_path: pathlib.Path) -> None:
    pairs = [pair for pair in installations() if "update_cache" not in pair[0]["ansible.builtin.apt"]]
    assert len(pairs) >= 4
    assert all(after["ansible.builtin.apt"]["update_cache"] for _task, after in pairs)
    tasks = [
        {
            "ansible.builtin.assert": {"that": [f"({task['failed_when']}) == {not helps}", f"({after['when']}) == {helps}"]},
            "vars": {"__sso_packages": {"failed": True, "msg": message}},
        }
        for task, after in pairs
        for message, helps in MESSAGES.items()
    ]
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
    done = subprocess.run([sys.executable, "-m", "ansible", "playbook", "play.json"], cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout
