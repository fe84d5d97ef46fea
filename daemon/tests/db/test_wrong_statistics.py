"""Reads and updates of many rows find each through the index, even if PostgreSQL believes that the table is nearly empty.

It does so if autovacuum has visited the table during a long import or restore.
"""

from collections.abc import Callable, Iterator

import pytest
from databases import create_schema
from postgres import Postgres
from sqlalchemy import Connection

from ssod.core.rights import RowId
from ssod.db import schema as t
from ssod.db.database import FORCE_INDEX_SCAN_SQL
from ssod.db.engine import create_database_engine
from ssod.db.entries import take_first_entries
from ssod.db.pagination import attach_field_values, read_rows_after_key, read_rows_by_keys
from ssod.db.signing.rows import NewSignature, store_signatures
from ssod.db.signing.tables import CONFIGS
from ssod.mappings.repository import release_accounts
from ssod.rotation.repository import _BULK_ENVELOPE_UPDATE_SQL

ROWS, NAMES = 10_000, [f"c{number}" for number in range(1, 501)]
KEYS = [("app", name) for name in NAMES]
FILL = f"""
SET session_replication_role = replica;
INSERT INTO config (application, name, version, updated_at) SELECT 'app', 'c' || n, 1, now() FROM generate_series(1, {ROWS}) n;
INSERT INTO config_value SELECT application, name, 'password', 'key', 'old' FROM config;
INSERT INTO mapping SELECT application, name, name, name, 0, false, false, 1, now() FROM config;
UPDATE pg_class SET reltuples = 1, relpages = pg_relation_size(oid) / 8192 WHERE relname ~ '^(config|mapping)';
-- With fewer than two rows, both indexes of this table cost the same, and no statement can choose between them.
UPDATE pg_class SET reltuples = 2 WHERE relname ~ '^mapping';
"""  # noqa: S608
ROWS_READ = "SELECT sum(seq_tup_read + idx_tup_fetch) FROM pg_stat_xact_user_tables WHERE relname ~ '^(config|mapping)'"
INDEX_PAGES_READ = "SELECT pg_stat_get_xact_blocks_fetched('config_value_pkey'::regclass)"


@pytest.fixture
def connection(postgres: Postgres) -> Iterator[Connection]:
    create_schema(url := postgres.url())
    engine = create_database_engine(url, no_timeouts=True)
    with engine.begin() as connection:
        connection.exec_driver_sql(FILL + FORCE_INDEX_SCAN_SQL)
        yield connection
    engine.dispose()


def sign(connection: Connection) -> object:
    rows = [NewSignature({"application": "app", "name": name, "signature": None}, b"new") for name in NAMES]
    return store_signatures(connection, CONFIGS, rows)


def re_encrypt(connection: Connection) -> object:
    same = {"applications": "app", "fields": "password", "before": b"old", "envelopes": b"new"}
    arrays = {name: [value] * len(NAMES) for name, value in same.items()}
    return connection.exec_driver_sql(_BULK_ENVELOPE_UPDATE_SQL["config"], {"key_id": b"key", "owners": NAMES, **arrays})


def read_values(connection: Connection) -> object:
    return list(read_rows_by_keys(connection, t.config_value, KEYS))


def read_mappings(connection: Connection) -> object:
    return list(read_rows_by_keys(connection, t.mapping, KEYS))


def read_sizes(connection: Connection) -> object:
    return take_first_entries(connection, CONFIGS, [RowId(CONFIGS.name, key) for key in KEYS])


def release(connection: Connection) -> None:
    release_accounts(connection, KEYS)


@pytest.mark.parametrize("work", [sign, re_encrypt, read_values, read_mappings, read_sizes, release])
def test_statement_reads_only_its_own_rows(connection: Connection, work: Callable[[Connection], object]) -> None:
    before = connection.exec_driver_sql(ROWS_READ).scalar_one()
    work(connection)
    assert len(NAMES) <= connection.exec_driver_sql(ROWS_READ).scalar_one() - before <= 4 * len(NAMES)


def test_values_of_a_page_are_read_without_the_rest_of_the_index(connection: Connection) -> None:
    def count_index_pages(after: str) -> int:
        rows = read_rows_after_key(connection, t.config, CONFIGS.key_columns, ("app", after), 10)
        before = connection.exec_driver_sql(INDEX_PAGES_READ).scalar_one()
        found = attach_field_values(connection, rows, t.config_value, CONFIGS.key_columns)
        assert [values for _key, _row, values in found] == [{"password": b"old"}] * 10
        return int(connection.exec_driver_sql(INDEX_PAGES_READ).scalar_one() - before)

    near_the_end = count_index_pages("c998")
    assert count_index_pages("c1") <= 2 * near_the_end
