"""The roles' defaults and the tables of variables agree with meta/argument_specs.yml, where a variable is declared."""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

PROJECT = Path(__file__).parents[2]
PAGE = "docs/reference/variables.md"


def generate(project: Path, *options: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([sys.executable, project / "scripts/_variables.py", *options], capture_output=True, text=True, check=False)


@pytest.fixture
def copy(tmp_path: Path) -> Path:
    """A copy of the files that the generator uses."""
    for folder in ("docs", "roles", "scripts"):
        shutil.copytree(PROJECT / folder, tmp_path / folder)
    return tmp_path


def test_generated_files_are_up_to_date() -> None:
    result = generate(PROJECT, "--check")
    assert result.returncode == 0, result.stderr


@pytest.mark.medium
def test_a_new_variable_needs_only_its_declaration(copy: Path) -> None:
    specification = copy / "roles/server/meta/argument_specs.yml"
    document = yaml.safe_load(specification.read_text())
    document["argument_specs"]["main"]["options"]["sso_audit_mode"] = {"description": "Mode of C(audit.log).", "type": "str", "default": "0640"}
    specification.write_text(yaml.safe_dump(document, sort_keys=False))
    check = generate(copy, "--check")
    assert (check.returncode, check.stderr) == (1, f"out of date: {PAGE}, roles/common/defaults/main.yml. Run scripts/reference\n")
    assert generate(copy).returncode == 0
    assert yaml.safe_load((copy / "roles/common/defaults/main.yml").read_text())["sso_audit_mode"] == "0640"
    section = (copy / PAGE).read_text().partition("## Audit log")[2].partition("##")[0]
    assert '| `sso_audit_mode` | `"0640"` | Mode of `audit.log`. |' in section


def test_every_default_belongs_to_a_documented_variable() -> None:
    """Computed defaults are written by hand."""
    names = {name for path in PROJECT.glob("roles/*/defaults/main.yml") for name in yaml.safe_load(path.read_text())}
    assert names <= set(re.findall(r"^\| `(sso_\w+)` ", (PROJECT / PAGE).read_text(), re.MULTILINE))


def test_a_handwritten_default_does_not_hide_a_plain_one() -> None:
    """A value above the generated part would replace the declared default. Only an expression may do so."""
    for role in (PROJECT / "roles").iterdir():
        defaults = yaml.safe_load((role / "defaults/main.yml").read_text())
        for entry_point in yaml.safe_load((role / "meta/argument_specs.yml").read_text())["argument_specs"].values():
            for name, option in entry_point["options"].items():
                if name in defaults and "default" in option and "{{" not in str(defaults[name]):
                    assert defaults[name] == option["default"], f"{role.name}: {name}"


def test_variables_that_choose_the_hosts_of_a_play_are_documented() -> None:
    """No role declares them."""
    playbooks = "".join(path.read_text() for path in (PROJECT / "playbooks").glob("*.yml"))
    names = set(re.findall(r'hosts: "\{\{ (sso_\w+) \|', playbooks))
    assert names
    assert names <= set(re.findall(r"`(sso_\w+)`", (PROJECT / PAGE).read_text()))
