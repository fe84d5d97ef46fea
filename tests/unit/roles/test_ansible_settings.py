# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Playbooks and roles do the same with every ansible.cfg that people have."""

from __future__ import annotations

import pathlib

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fast_yaml import parse_yaml

PROJECT = pathlib.Path(__file__).resolve().parents[3]
PLAYS = [
    pytest.param(play, id=f"{path.stem}: {play['name']}")
    for path in sorted(PROJECT.glob("playbooks/**/*.yml"))
    for play in parse_yaml(path.read_text(encoding="utf-8"))
    if "hosts" in play
]


def test_no_template_names_the_control_node() -> None:
    """People set ansible_managed to text with {host}, {uid} and {file}. A run from another control node would then change the file, and restart its service."""
    templates = PROJECT.glob("roles/*/templates/*")
    assert [path.name for path in templates if "ansible_managed" in path.read_text(encoding="utf-8")] == []


@pytest.mark.parametrize("play", PLAYS)
def test_a_play_reads_its_facts_in_a_task(play: dict[str, object]) -> None:
    """With `gathering = smart`, gather_facts does nothing if an earlier play or run has gathered any facts of the host, whatever they are."""
    assert play["gather_facts"] is False


@pytest.mark.parametrize("play", PLAYS)
def test_a_play_has_the_strategy_that_knows_run_once(play: dict[str, object]) -> None:
    """With `strategy = free`, every host carries out the tasks that have run_once."""
    assert play["strategy"] == ("free" if play["name"] == "Ask all hosts at once" else "linear")
