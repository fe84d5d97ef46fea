"""A server that writes keeps only the connections that it needs."""

import sqlite3
from contextlib import closing

from ssod.db.engine.pool import IDLE_CONNECTIONS, WRITING_CONNECTIONS, ConnectionPool


def test_few_writes_do_not_keep_the_connections_of_an_earlier_burst() -> None:
    pool = ConnectionPool(lambda: sqlite3.connect(":memory:"), pool_size=WRITING_CONNECTIONS, use_lifo=True)
    kept = []
    for at_once in (WRITING_CONNECTIONS, 3, 1):
        pool.note_write()
        for connection in [pool.connect() for _ in range(at_once)]:
            connection.close()
        pool.close_spare_connections()
        kept.append(pool.checkedin())
    pool.dispose()
    assert kept == [WRITING_CONNECTIONS, 3, IDLE_CONNECTIONS]


def test_connection_that_returns_to_a_replaced_pool_is_closed() -> None:
    pool = ConnectionPool(lambda: sqlite3.connect(":memory:"), pool_size=WRITING_CONNECTIONS, use_lifo=True)
    connection = pool.connect()
    pool.dispose()
    connection.close()
    assert pool.checkedin() == 0


def test_only_the_lease_and_its_reads_get_the_reserved_connection() -> None:
    pool = ConnectionPool(lambda: sqlite3.connect(":memory:"), pool_size=WRITING_CONNECTIONS, use_lifo=True)

    def use() -> object:
        with closing(pool.connect()) as connection:
            return connection.dbapi_connection

    with pool.using_reserve(keeps=False):
        before = use()
    assert use() is before  # a server that is not the master reserves nothing
    with pool.using_reserve(keeps=True):
        reserved = use()
    assert use() is not reserved
    pool.close_idle_connections(since=0)  # they have answered since
    with pool.using_reserve(keeps=False):
        assert use() is reserved
    pool.close_idle_connections(since=float("inf"))
    with pool.using_reserve(keeps=True):
        assert use() is not reserved
    pool.dispose()
