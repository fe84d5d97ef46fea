"""A write takes few round trips to PostgreSQL, and their number does not grow with the size of a batch."""

from __future__ import annotations

import os
from collections.abc import Awaitable, Callable
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from databases import create_schema
from history_fixtures import FIELDS, OWNER, load, now, read, roll_back, run_on_two_servers, write
from postgres import Postgres
from simulation import START_TIME, Host
from sqlalchemy import event

from ssod.applications.ciphertexts import encrypt_fields
from ssod.core.crypto.places import config_place
from ssod.db.records import Application, ConfigRecord, UnitCredential
from ssod.export.import_repository import ImportRepository, ReplacedRows, StoreRows

CountRoundTrips = Callable[[Awaitable[object]], Awaitable[int]]
Scenario = Callable[[Host, CountRoundTrips], Awaitable[None]]


@pytest.fixture
def on_traced_server(postgres: Postgres, tmp_path: Path) -> Callable[[Scenario], None]:
    """libpq logs each message. PostgreSQL ends each round trip with ReadyForQuery."""
    url, trace = postgres.url(), tmp_path / "trace"
    create_schema(url)

    def run(scenario: Scenario) -> None:
        async def traced(master: Host, _: Host) -> None:
            with trace.open("ab") as file:

                def start(connection: Any, *_: object) -> None:
                    connection.prepare_threshold = None  # preparing a statement takes one more, once for each connection
                    connection.pgconn.trace(os.dup(file.fileno()))

                event.listen(master.database.engine, "checkout", start)
                event.listen(master.database.engine, "checkin", lambda connection, _: connection and connection.pgconn.untrace())

                async def count(work: Awaitable[object]) -> int:
                    before = trace.read_bytes().count(b"ReadyForQuery")
                    await work
                    return trace.read_bytes().count(b"ReadyForQuery") - before

                await scenario(master, count)

        run_on_two_servers(tmp_path, url, traced)

    return run


def test_write_takes_five_round_trips_and_a_read_one(on_traced_server: Callable[[Scenario], None]) -> None:
    async def scenario(host: Host, count: CountRoundTrips) -> None:
        await write(host, "first", {"host": "h"})
        await load(host, {"user:first": "first"}, "p")
        assert [await count(write(host, "in", {"host": "h", "password": each})) for each in ("new", "other", "other")] == [5, 5, 1]
        assert await count(read(host, "in")) == 1
        assert [await count(load(host, {"user:ann": each}, each)) for each in ("new", "other", "other")] == [5, 5, 1]
        assert await count(host.config_writer.delete(OWNER, "store", "in", dry_run=False)) == 5

    on_traced_server(scenario)


def test_large_batch_takes_as_many_round_trips_as_a_small_one(on_traced_server: Callable[[Scenario], None]) -> None:
    async def scenario(host: Host, count: CountRoundTrips) -> None:
        keyring, repository = host.node.keyring_for_decryption(), ImportRepository(host.database)

        def store(size: int, value: str) -> StoreRows:
            """`size` applications with a configuration and a grant each."""
            rows = StoreRows.empty()
            for name in (f"app{size}-{number}" for number in range(size)):
                envelopes = encrypt_fields(keyring, partial(config_place, name, "in"), {"host": value}, os.urandom)
                rows.applications.append(Application(name, value, "", True, (), ("user:ann",), FIELDS, 1))
                rows.configs.append(ConfigRecord(name, "in", 1, START_TIME, envelopes))
                rows.unit_credentials.append(UnitCredential(f"{name}.service", "host", name, value, "host"))
            return rows

        async def create(rows: StoreRows) -> None:
            repository.write_rows(rows, keyring.current.id, START_TIME, [])

        async def replace(rows: StoreRows) -> None:
            before = repository.find_existing(rows)
            repository.write_rows(
                StoreRows.empty(), keyring.current.id, START_TIME, before.applications, replaced=ReplacedRows(rows, before)
            )

        async def count_all(size: int) -> list[int]:
            accounts = {f"user:u{size}-{number}": f"a{size}-{number}" for number in range(size)}
            for name in accounts.values():
                await write(host, name, {"host": "old"})
            await load(host, accounts, "old")
            time = now()
            for name in accounts.values():
                await write(host, name, {"host": "new"})
            counted = [await count(create(store(size, "old"))), await count(replace(store(size, "new")))]
            counted += [await count(load(host, accounts, "new"))]
            return counted + [await count(roll_back(host, name, time)) for name in ("store", "people")]

        assert await count_all(2) == await count_all(20)

    on_traced_server(scenario)
