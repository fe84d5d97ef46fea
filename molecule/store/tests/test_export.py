"""Exports the store to a file, and imports it into an empty environment."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest
from support.environment import Environment
from support.leaks import LeakSearch
from support.people import Person

pytestmark = [pytest.mark.incremental, pytest.mark.usefixtures("store")]


@pytest.fixture
def file(env: Environment) -> Path:
    return env.state / "store.yml"


@pytest.fixture
def options(file: Path) -> list[str]:
    return ["-vvv", "--diff", "-e", f"sso_store_file={file}"]


def test_export_has_no_plaintext_and_a_second_one_changes_nothing(env: Environment, file: Path, options: list[str], leak_search: LeakSearch) -> None:
    env.run_playbook("export_store", *options)
    assert [name for name, value in leak_search.secrets.items() if value in file.read_bytes()] == []
    assert env.run_playbook("export_store", *options).changed == 0


def test_modules_accept_each_exported_entry(env: Environment, file: Path) -> None:
    assert env.run_playbook(Path(__file__).parents[1] / "entries.yml", "-vvv", "--diff", "-e", f"@{file}").changed == 0


def test_import_fills_an_empty_environment_once(env: Environment, options: list[str], empty_store: Callable[[], None]) -> None:
    empty_store()
    assert "sso_auditor" in env.run_failing_playbook("import_store", "--check", *options).text.partition("but not these rights")[2]
    options = [*options, "-e", "sso_store_with_rights=true"]
    assert env.run_playbook("import_store", "--check", *options).changed == 1
    assert env.api("m1", "GET", "/v1/applications")["applications"] == []
    assert env.run_playbook("import_store", *options).changed == 1
    assert env.run_playbook("import_store", *options).changed == 0


def test_imported_store_is_the_exported_one(env: Environment, file: Path, alice: Person, store: dict[str, str]) -> None:
    assert env.ssh_bytes("s1", "ssoctl export") == file.read_bytes()
    assert env.ssh("s1", f"{alice.prefix} ssoctl credentials get bank --field password") == store["alice"]
