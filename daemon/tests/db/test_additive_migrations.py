"""The previous version of ssod works with this schema, because a migration only adds parts that old versions can ignore."""

from __future__ import annotations

from itertools import pairwise
from typing import Any

import pytest
from alembic.script import ScriptDirectory
from sqlalchemy import Engine, inspect

from ssod.db.engine import create_database_engine
from ssod.db.migrations import OLDEST_TOLERATED, _config, upgrade

REVISIONS = [script.revision for script in ScriptDirectory.from_config(_config()).walk_revisions()][::-1]

Schema = dict[str, dict[str, Any]]


def read_schema(engine: Engine) -> Schema:
    """The columns, keys, checks and unique indexes of each table. Any of them can refuse a row from an older version."""
    inspector = inspect(engine)
    return {
        table: {
            "columns": {c["name"]: (str(c["type"]), c["nullable"], c["default"]) for c in inspector.get_columns(table)},
            "key": inspector.get_pk_constraint(table)["constrained_columns"],
            "foreign": sorted((f["referred_table"], f["constrained_columns"]) for f in inspector.get_foreign_keys(table)),
            "unique": sorted(u["column_names"] for u in inspector.get_unique_constraints(table)),
            "unique indexes": sorted(i["column_names"] for i in inspector.get_indexes(table) if i["unique"]),
            "checks": sorted(c["sqltext"] for c in inspector.get_check_constraints(table)),
        }
        for table in inspector.get_table_names()
        if table != "alembic_version"
    }


def find_incompatibilities(before: Schema, after: Schema) -> list[str]:
    faults = [f"table {table} is gone" for table in before.keys() - after.keys()]
    for table, old in before.items():
        new = after.get(table, old)
        faults += [f"{table}: {part} changed" for part in old if part != "columns" and old[part] != new[part]]
        faults += [f"{table}.{name} changed" for name, column in old["columns"].items() if new["columns"].get(name) != column]
        added = {name: column for name, column in new["columns"].items() if name not in old["columns"]}
        faults += [f"{table}.{name} is new and required" for name, (_, nullable, _) in added.items() if not nullable]
    # An older version deletes a row without deleting the new rows that refer to it.
    faults += [
        f"new table {table} refers to {referred}"
        for table in after.keys() - before.keys()
        for referred, _ in after[table]["foreign"]
        if referred in before
    ]
    return faults


def incompatibilities_of(url: str, before: str, after: str) -> list[str]:
    engine = create_database_engine(url)
    try:
        upgrade(engine, before)
        old = read_schema(engine)
        upgrade(engine, after)
        return find_incompatibilities(old, read_schema(engine))
    finally:
        engine.dispose()


@pytest.mark.medium
@pytest.mark.parametrize(("before", "after"), [pair for pair in pairwise(REVISIONS) if pair[0] >= OLDEST_TOLERATED])
def test_migration_only_adds_what_older_versions_can_ignore(empty_url: str, before: str, after: str) -> None:
    """It may add tables that do not refer to older ones, nullable columns, and indexes that refuse nothing."""
    assert incompatibilities_of(empty_url, before, after) == []


def test_oldest_tolerated_schema_is_not_newer_than_necessary(empty_url: str) -> None:
    """The migration to the oldest tolerated schema added required columns and foreign keys, so earlier versions would fail."""
    before = REVISIONS[REVISIONS.index(OLDEST_TOLERATED) - 1]
    faults = incompatibilities_of(empty_url, before, OLDEST_TOLERATED)
    assert "application.type is new and required" in faults
    assert "new table unit_credential refers to application" in faults
