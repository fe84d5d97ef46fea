"""A test whose tool is missing is skipped with advice. With HOLDFAST_SKIPS=fail, it fails."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import needs
import pytest

MARKED = """
import needs, pytest

needs.PACKAGES["absent-tool"] = "its-package"

@pytest.fixture
def tool():
    needs.require("absent-tool")

@pytest.mark.needs("absent-tool")
def test_marked(): ...

def test_with_a_fixture(tool): ...

def test_without_needs(): ...
"""
WORKERS = [0, pytest.param(2, marks=pytest.mark.slow)]
AT_COLLECTION = "import pytest\npytest.skip('the whole file', allow_module_level=True)"


def run_tests(directory: Path, skips: str, workers: int) -> subprocess.CompletedProcess[str]:
    (directory / "test_marked.py").write_text(MARKED)
    (directory / "test_at_collection.py").write_text(AT_COLLECTION)
    variables = {"HOLDFAST_SKIPS": skips, "PYTHONPATH": str(Path(needs.__file__).parent), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    options = ["-p", "needs", "-p", "xdist.plugin", f"-n{workers}", "--continue-on-collection-errors"]
    command = [sys.executable, "-m", "pytest", *options]
    return subprocess.run(command, cwd=directory, env=os.environ | variables, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("workers", WORKERS)
def test_summary_has_each_reason_once_with_its_count(tmp_path: Path, workers: int) -> None:
    done = run_tests(tmp_path, "", workers)
    assert done.returncode == 0, done.stdout
    *_, tool, file, total = done.stdout.splitlines()
    assert (tool, file) == ("2 skipped: needs absent-tool: apt-get install its-package", "1 skipped: the whole file")
    assert " 1 passed, 3 skipped" in total


@pytest.mark.parametrize("workers", WORKERS)
def test_every_skip_fails_if_skips_are_not_allowed(tmp_path: Path, workers: int) -> None:
    done = run_tests(tmp_path, "fail", workers)
    assert done.returncode == 1, done.stdout
    assert "apt-get install its-package (HOLDFAST_SKIPS=fail allows no skip)" in done.stdout
    assert "the whole file (HOLDFAST_SKIPS=fail allows no skip)" in done.stdout
    assert "3 errors" in done.stdout.splitlines()[-1]
