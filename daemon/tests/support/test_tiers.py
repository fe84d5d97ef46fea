"""Each test is in exactly one tier, so none is left out and none runs twice."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest
import tiers

pytestmark = pytest.mark.medium

FILES = {
    "pytest.ini": "[pytest]\nmedium_folders = heavy\n",
    "test_plain.py": """
import pytest

@pytest.fixture
def postgres(): ...

@pytest.fixture
def server(postgres): ...

def test_unmarked(): ...

def test_with_postgresql(server): ...

@pytest.mark.quick
@pytest.mark.needs("age")
def test_with_a_program(): ...

@pytest.mark.needs("root")
def test_as_root(): ...
""",
    "test_marked.py": """
import pytest

pytestmark = pytest.mark.medium

def test_in_a_medium_file(): ...

@pytest.mark.quick
def test_kept_from_a_file(): ...

@pytest.mark.slow
def test_slow_in_a_medium_file(): ...
""",
    "heavy/test_heavy.py": """
import pytest

def test_in_a_medium_folder(): ...

@pytest.mark.quick
def test_kept_from_a_folder(): ...
""",
}
QUICK = {"unmarked", "kept_from_a_file", "kept_from_a_folder"}
MEDIUM = {"with_postgresql", "with_a_program", "in_a_medium_file", "in_a_medium_folder"}
SLOW = {"as_root", "slow_in_a_medium_file"}


@pytest.mark.parametrize(
    ("option", "expected"),
    [("--tier=quick", QUICK), ("--tier=medium", MEDIUM), ("--tier=slow", SLOW), ("-mnot slow", QUICK | MEDIUM)],
)
def test_option_selects_the_tests_of_its_tiers(tmp_path: Path, option: str, expected: set[str]) -> None:
    (tmp_path / "heavy").mkdir()
    for name, text in FILES.items():
        (tmp_path / name).write_text(text)
    variables = {"PYTHONPATH": str(Path(tiers.__file__).parent), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTEST_ADDOPTS": ""}
    command = [sys.executable, "-m", "pytest", "-p", "needs", "-p", "tiers", "--collect-only", "-q", option]
    output = subprocess.check_output(command, cwd=tmp_path, env=os.environ | variables, text=True)
    assert {line.partition("::test_")[2] for line in output.splitlines() if "::" in line} == expected
