"""A statement that a working database cannot run is a bug in ssod. Nobody must be told to bring the database back."""

from __future__ import annotations

from pathlib import Path

import pytest

import ssod
from ssod.cli.common.errors import CliError
from ssod.cli.secret.database_errors import translate_database_errors
from ssod.db.database import Database
from ssod.errors import DatabaseUnavailable, SsodError

WRONG = ["DELETE FROM server RETURNED name", "SELECT function_of_a_later_version()", "SELECT name FROM server, application"]


@pytest.mark.parametrize("statement", WRONG)
def test_wrong_statement_is_an_internal_error(database: Database, statement: str) -> None:
    with pytest.raises(SsodError, match="cannot run a statement of ssod") as raised, database.transaction() as connection:
        connection.exec_driver_sql(statement)
    assert raised.value.status == 500
    assert "report this as a bug" in str(raised.value.next_step)


def test_command_reports_a_wrong_statement_as_a_bug(database: Database) -> None:
    with pytest.raises(CliError) as raised, translate_database_errors(), database.engine.begin() as connection:
        connection.exec_driver_sql(WRONG[0])
    assert "report this as a bug" in raised.value.next_step


@pytest.mark.parametrize("statement", ["SELECT * FROM lost_table", "SELECT lost_column FROM server"])
def test_missing_table_or_column_is_a_fault_of_the_database(database: Database, statement: str) -> None:
    with pytest.raises(DatabaseUnavailable), database.transaction() as connection:
        connection.exec_driver_sql(statement)


def test_only_the_helper_for_both_engines_uses_returning() -> None:
    """The oldest SQLite that is supported lacks it, and only `scripts/test databases` would notice."""
    source = Path(ssod.__file__).parent
    assert [path.name for path in source.rglob("*.py") if ".returning(" in path.read_text()] == ["bulk.py"]
