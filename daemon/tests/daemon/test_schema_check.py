"""Nothing but an answer of the database ends the check of its schema."""

import asyncio
from pathlib import Path

import pytest
from databases import create_schema
from sqlalchemy import event

from ssod.common.executor import BlockingExecutor
from ssod.daemon.schema_check import DatabaseSchemaCheck
from ssod.db.database import Database
from ssod.db.engine import create_database_engine

pytestmark = pytest.mark.medium


def test_check_is_repeated_after_an_unexpected_exception(tmp_path: Path) -> None:
    create_schema(url := f"sqlite:///{tmp_path}/sso.db")
    database, failures = Database(create_database_engine(url)), [RuntimeError()]

    @event.listens_for(database.engine, "checkout")
    def _fail_once(*_: object) -> None:
        if failures:
            raise failures.pop()

    check = DatabaseSchemaCheck(database, BlockingExecutor(1))
    asyncio.run(check.retry_until_checked(lambda: pytest.fail("the schema fits")))
    database.dispose()
    assert check.is_checked
    assert not failures
