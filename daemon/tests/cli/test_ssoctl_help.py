"""`ssoctl --help` lists the commands in groups, and begins with examples."""

from __future__ import annotations

import re

import pytest
from fake_ssod import FakeSsod
from ssoctl_harness import Ssoctl

from ssod.cli.main import COMMAND_LOCATIONS


def commands_by_group(help_text: str) -> dict[str, list[str]]:
    panels = re.findall(r"╭─ ([\w ]+) ─+╮\n(.*?)╰", help_text, re.DOTALL)
    return {title: re.findall(r"^│ (\S+)", rows, re.MULTILINE) for title, rows in panels if title != "Options"}


def test_help_lists_every_command_in_exactly_one_group(ssoctl: Ssoctl) -> None:
    groups = commands_by_group(ssoctl("--help").out)
    assert list(groups) == ["Daily use", "The master secret", "Servers", "Administration"]
    assert sorted(name for names in groups.values() for name in names) == sorted(COMMAND_LOCATIONS)


def test_help_lists_the_common_commands_first(ssoctl: Ssoctl) -> None:
    assert commands_by_group(ssoctl("--help").out)["Daily use"][:3] == ["status", "config", "mapping"]


@pytest.mark.parametrize("words", [[], ["config"], ["config", "get"], ["exec"]], ids=" ".join)
def test_help_shows_no_value_after_a_flag(ssoctl: Ssoctl, words: list[str]) -> None:
    assert re.search(r"--help +-h +Show this", printed := ssoctl(*words, "--help").out)
    assert "bool" not in printed


def test_examples_in_the_help_are_valid_commands(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """The fake ssod refuses every request, so no example gets further than its first one."""
    examples = re.findall(r"^ +ssoctl (\S+(?: \S+)*)  ", ssoctl("--help").out, re.MULTILINE)
    assert len(examples) > 1
    for example in examples:
        fake.requests.clear()
        result = ssoctl(*example.replace("./report", "true").split(), stdin=b"value")
        assert fake.requests or result.code == 0, (example, result.err)
