"""All runbooks have the same headings, and a scenario runs every command. test_alert_rules.py checks that each alert has a page."""

from __future__ import annotations

import re
import sys
from pathlib import Path

import pytest

from ssod.cli.main import run as ssoctl

PROJECT = Path(__file__).parents[2]
sys.path.append(str(PROJECT / "molecule" / "shared"))

from support import runbooks

PAGES = sorted(path.stem for path in runbooks.DIRECTORY.glob("*.md") if path.stem != "README")
# The programs that a command can begin with.
PROGRAMS = re.compile(
    r"ansible-playbook|ssoctl|systemctl|journalctl|crm_\w+|stonith_admin|corosync-\w+|attrd_updater|sed|mv|rm|grep|pg_\w+|df|runuser|/usr/"
    r"|mkdir|cd|cat|kill|openssl|/opt/ssod/"
)
HERE_DOCUMENT = re.compile(r"<<END$.*?^END$", re.MULTILINE | re.DOTALL)
# These pages need no hosts, so a test of the daemon runs them.
DAEMON_TESTS = {"restore-one-application": "daemon/tests/processes/test_restore_one_application.py"}


def commands(page: str) -> list[str]:
    return [command for block in runbooks.command_blocks(page) for command in HERE_DOCUMENT.sub("", block.text).splitlines() if command.strip()]


def test_every_runbook_is_in_the_list_of_all_pages() -> None:
    linked_pages = set(re.findall(r"\]\(([a-z-]+)\.md\)", (runbooks.DIRECTORY / "README.md").read_text()))
    assert sorted(linked_pages) == PAGES


def test_every_runbook_is_run_by_a_scenario() -> None:
    """`with runbook(PAGE)` fails unless the test runs every block of the page."""
    paths = [*PROJECT.glob("molecule/*/tests/test_runbooks.py"), PROJECT / "molecule/shared/support/members.py"]
    sources = "".join(path.read_text() for path in paths)
    assert sorted(set(re.findall(r'(?:with|,)\s+runbook\("([a-z-]+)"', sources)) | set(DAEMON_TESTS)) == PAGES
    assert all(f'"{page}.md"' in (PROJECT / test).read_text() for page, test in DAEMON_TESTS.items())


@pytest.mark.parametrize("page", PAGES)
def test_runbook_has_all_headings_in_order(page: str) -> None:
    """Each page has all headings in this order, and none of the sections is empty."""
    assert runbooks.headings(page) == list(runbooks.HEADINGS)
    assert all(len(section.strip()) > 10 for section in re.split(r"^## .*$", runbooks.read_page(page), flags=re.MULTILINE))


@pytest.mark.parametrize("page", PAGES)
def test_runbook_has_commands_only_under_what_to_run(page: str) -> None:
    """Commands are only under "What to run", and their output only under "What it prints". There are no other commands that could be
    copied.
    """
    found = runbooks.blocks(page)
    assert commands(page)
    for block in found:
        assert block.language in {"sh", "text"}
        assert (block.language == "sh") == (block.heading == "What to run"), block
    assert [block for block in found if block.heading == "What it prints"]
    assert len(re.findall(r"^```", runbooks.read_page(page), re.MULTILINE)) == 2 * len(found), "a fence that is none"
    inline_commands = [text for text in re.findall(r"`([^`\n]+)`", runbooks.read_page(page)) if re.match(r"ansible-playbook|/usr/", text)]
    assert not inline_commands


@pytest.mark.parametrize("page", PAGES)
def test_runbook_commands_use_known_programs_and_placeholders(page: str) -> None:
    """Each command names a playbook and an inventory, or begins with a known program. It contains no unknown placeholders."""
    for command in commands(page):
        assert PROGRAMS.match(command), command
        assert ("ansible-playbook" in command) == ("-i INVENTORY" in command), command
        words = set(re.findall(r"(?<![A-Z_-])[A-Z]{3,}(?![A-Z_=])", command.partition("  #")[0])) - {"INVENTORY"}
        assert words <= runbooks.PLACEHOLDERS, command


@pytest.mark.parametrize("page", PAGES)
def test_runbook_names_only_existing_playbooks(page: str) -> None:
    """Names outside of commands are checked too."""
    text = runbooks.read_page(page)
    playbooks = set(re.findall(r"holdfast\.sso\.(\w+)", text)) | set(re.findall(r"\b(\w+)\.yml\b", text))
    missing = {name for name in playbooks if not (PROJECT / "playbooks" / f"{name}.yml").is_file()}
    assert missing == set()


def test_runbooks_name_only_existing_ssoctl_commands() -> None:
    """Names outside of commands are checked too. For each command, `ssoctl COMMAND --help` must succeed."""
    found = {verb for page in PAGES for verb in re.findall(r"[`\n]ssoctl ((?:[a-z][a-z-]+ ?){1,2})", runbooks.read_page(page))}
    assert found
    for verb in sorted(found):
        assert ssoctl([*verb.split(), "--help"]) == 0, verb


def test_runbook_output_check_reports_missing_lines() -> None:
    """`missing_output` compares line by line. Three dots match anything, and blanks match any number of blanks."""
    printed = "m1   attached    active   yes\nok\n"
    lines = [block.text for block in runbooks.blocks("master-lost") if block.heading == "What it prints"]
    assert lines
    assert set(runbooks.missing_output("master-lost", printed)) == {line for text in lines for line in text.splitlines()} - {"... attached active ... yes"}
