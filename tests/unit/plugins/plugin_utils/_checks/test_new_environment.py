# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""site.yml never begins a new environment where one exists."""

from __future__ import annotations

import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.new_environment import Survey, new_environment_errors

GROUPS = {"sso_servers": ["m1", "s1"], "sso_master": ["m1"], "sso_database": ["db1"]}
NEW_HOSTS: dict[str, list[str]] = {"m1": [], "s1": [], "db1": []}


def errors(parts: dict[str, list[str]], **arguments: t.Any) -> str:
    return " ".join(new_environment_errors(Survey(GROUPS, NEW_HOSTS | parts, **arguments)))


@pytest.fixture
def backup_dir(tmp_path: pathlib.Path) -> str:
    directory = tmp_path / "[backups]"
    directory.mkdir()
    (directory / "secret.age").touch()
    return str(directory)


@pytest.mark.parametrize(
    ("engine", "parts"),
    [
        pytest.param("postgresql", {"s1": ["ledger"]}, id="rebuilt master and new database host"),
        pytest.param("postgresql", {"m1": ["keyring"], "db1": ["postgresql", "no postgresql database"]}, id="dropped database"),
        pytest.param("postgresql", {"m1": ["ledger", "empty database"], "db1": ["postgresql", "postgresql database"]}, id="emptied tables"),
        pytest.param("external", {"m1": ["keyring", "empty database"]}, id="empty external database"),
        pytest.param("sqlite", {"m1": ["keyring", "ledger"]}, id="deleted file"),
    ],
)
def test_empty_database_is_refused_if_any_server_has_an_environment(engine: str, parts: dict[str, list[str]]) -> None:
    assert "To get the data back, run restore_database.yml" in errors(parts, engine=engine)


def test_database_of_another_environment_is_refused() -> None:
    assert "s1 has an environment already, and the SSO database of this inventory has another one" in errors({"s1": ["ledger", "other database"]})


@pytest.mark.parametrize(
    "parts",
    [
        pytest.param({}, id="new environment"),
        pytest.param({"m1": ["ledger", "database"], "db1": ["postgresql", "postgresql database"]}, id="working environment"),
        pytest.param({"m1": ["ledger"], "db1": ["postgresql"]}, id="stopped PostgreSQL"),
    ],
)
def test_other_runs_are_allowed(parts: dict[str, list[str]]) -> None:
    assert errors(parts) == ""


@pytest.mark.parametrize("engine", ["postgresql", "sqlite"])
@pytest.mark.parametrize("is_new", [False, True])
def test_new_hosts_are_refused_if_the_folder_has_backups(backup_dir: str, tmp_path: pathlib.Path, engine: str, is_new: bool) -> None:
    refusal = errors({}, engine=engine, backup_dir=backup_dir, is_new=is_new)
    assert "run recover.yml" in refusal and "a folder of its own" in refusal
    assert errors({}, engine=engine, backup_dir=str(tmp_path), is_new=is_new) == ""


def test_new_servers_may_join_a_database_that_can_have_the_environment_of_the_backups(backup_dir: str) -> None:
    assert errors({"db1": ["postgresql", "postgresql database"]}, backup_dir=backup_dir) == ""
    external = Survey({"sso_servers": ["m1"]}, {"m1": []}, "external", backup_dir=backup_dir)
    assert list(new_environment_errors(external)) == []


def test_silent_server_may_have_the_environment_of_the_backups(backup_dir: str) -> None:
    assert "s1 did not answer, and may have the environment" in errors({}, backup_dir=backup_dir, silent=["s1"])
    assert errors({}, silent=["s1"]) == ""
