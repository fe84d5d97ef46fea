"""The copy finds the records of a row without reading its application's whole history, also before PostgreSQL has statistics."""

from __future__ import annotations

from databases import create_schema
from postgres import Postgres
from sqlalchemy import insert

from ssod.core.rights import RowId
from ssod.db import schema as t
from ssod.db.database import FORCE_INDEX_SCAN_SQL
from ssod.db.engine import create_database_engine
from ssod.db.signing.tables import CONFIGS
from ssod.local_copy.evidence import read_deletions, read_records


def test_records_of_ten_rows_cost_ten_reads(postgres: Postgres) -> None:
    create_schema(url := postgres.url())
    engine = create_database_engine(url, no_timeouts=True)
    record = {"application": "app", "kind": "config", "version": 1, "action": "delete", "replaced": 1}
    record |= {"caller": "user:a", "server": "m1", "fields": ""}
    rows = [RowId("config", ("app", f"c{number}")) for number in range(10)]
    with engine.begin() as connection:
        connection.execute(insert(t.history), [record | {"name": f"c{number}", "at": number} for number in range(400)])
        connection.exec_driver_sql(FORCE_INDEX_SCAN_SQL)
        (found,) = read_records(connection, CONFIGS, [(row, 1) for row in rows])[rows[3], 1]
        assert (found.at, found.action) == (3, "delete")
        assert read_deletions(connection, CONFIGS, rows)[rows[3]] == found
        read = connection.exec_driver_sql(
            "SELECT idx_tup_fetch + seq_tup_read FROM pg_stat_xact_user_tables WHERE relname = 'history'"
        )
        assert read.scalar() == 20
    engine.dispose()
