"""Runs the runbooks: a scenario executes the shell blocks of a page in docs/runbooks.

Lines with `ansible-playbook` or FOLDER run on the control node, all others on the host that the scenario names. Words in capitals are
replaced by the scenario's values. The output is compared with the output that the page shows. The scenario decides when each block runs.
"""

from __future__ import annotations

import logging
import re
import shlex
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import NamedTuple

from .administrators import run_on_control_node
from .environment import Environment
from .hosts import PROJECT
from .report import Report

DIRECTORY = PROJECT / "docs" / "runbooks"
HEADINGS = ("What you see", "What still works", "What to run", "What it prints", "How long it takes", "How to undo it")
# The placeholders that a command may contain, besides INVENTORY.
PLACEHOLDERS = {"HOST", "FILE", "FOLDER", "APP", "NAME", "VERSION", "TIME"}
FENCE = re.compile(r"^```(\w*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)

log = logging.getLogger(__name__)


class Block(NamedTuple):
    """A fenced block, and the second-level heading above it."""

    heading: str
    language: str
    text: str

    @property
    def commands(self) -> list[str]:
        return [line for line in self.text.splitlines() if line.strip()] if self.language == "sh" else []


def read_page(page: str) -> str:
    return (DIRECTORY / f"{page}.md").read_text(encoding="utf-8")


def headings(page: str) -> list[str]:
    return re.findall(r"^## (.*)$", read_page(page), re.MULTILINE)


def blocks(page: str) -> list[Block]:
    parts = re.split(r"^## (.*)$", read_page(page), flags=re.MULTILINE)
    sections = zip(parts[1::2], parts[2::2], strict=True)
    return [Block(heading, *fence) for heading, section in sections for fence in FENCE.findall(section)]


def command_blocks(page: str) -> list[Block]:
    """The blocks that contain commands, in order."""
    return [block for block in blocks(page) if block.commands]


def missing_output(page: str, output: str) -> list[str]:
    """The lines under "What it prints" that were not printed."""
    return missing_lines("".join(block.text for block in blocks(page) if block.heading == "What it prints"), output)


def missing_lines(shown: str, output: str) -> list[str]:
    """The lines of `shown` that `output` lacks. In such a line, `...` matches any text, and blanks match any number of blanks."""
    return [line for line in shown.splitlines() if line.strip() and not re.search(_pattern(line), output)]


def _pattern(line: str) -> str:
    return r"\s+".join(".*".join(re.escape(part) for part in word.split("...")) for word in line.split())


class Runbook:
    """One page, whose blocks are run in order."""

    def __init__(self, env: Environment, page: str) -> None:
        self._env = env
        self._page = page
        self.remaining = command_blocks(page)
        self.output = ""
        self.seconds = 0.0

    def run(self, at: str, codes: dict[str, int] | None = None, **placeholders: str) -> None:
        """Run the next block on host `at`. Every command must end with exit code 0, or with the code given for it in `codes`."""
        log.info("runbook %s, on %s", self._page, at)
        began = time.monotonic()
        for line in self.remaining.pop(0).commands:
            code, output = self._run_command(at, line, placeholders)
            assert code == (codes or {}).get(line.partition("  #")[0].strip(), 0), f"{line}\n{output[-6000:]}"
            self.output += output + "\n"
        self.seconds += time.monotonic() - began

    def _run_command(self, at: str, line: str, placeholders: dict[str, str]) -> tuple[int, str]:
        is_about_folder = "FOLDER" in line
        for word, replacement in placeholders.items():
            line = re.sub(rf"\b{word}\b", replacement, line)
        if is_about_folder:
            return run_on_control_node(self._env, line)
        argv = shlex.split(line, comments=True)
        if argv[0] == "ansible-playbook":
            inventory = argv.index("-i")
            assert argv[1].startswith("holdfast.sso."), line
            run = self._env.run_playbook(argv[1].removeprefix("holdfast.sso."), *argv[2:inventory], *argv[inventory + 2 :], check=False)
            return run.code, run.output
        output, _newline, code = self._env.ssh(at, f"{{ {line}\n}} 2>&1; code=$?; echo; echo $code", check=False).rstrip("\n").rpartition("\n")
        return int(code), output


@contextmanager
def runbook(page: str, env: Environment, report: Report) -> Iterator[Runbook]:
    """Inside this context, a test must run every block of the page. The commands must print what the page shows."""
    page_runner = Runbook(env, page)
    yield page_runner
    assert page_runner.remaining == [], f"{page}: these blocks were not run"
    assert missing_output(page, page_runner.output) == [], page_runner.output
    report.seconds(f"runbook_{page}", page_runner.seconds)
