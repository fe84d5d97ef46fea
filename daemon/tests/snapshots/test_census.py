"""Nothing that ssod does itself looks like a loss of values."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

import pytest
from history_fixtures import FIELDS, OWNER, config, define, expire, load, now, roll_back, run_on_two_servers, write
from simulation import ADMIN, Host

from ssod.core.snapshot_loss import Census, Checkpoint, judge_census
from ssod.db.records import UnitCredential
from ssod.snapshots.census import take_census

GRANT = UnitCredential("app.service", "password", "store", "in", "host")


def test_no_change_through_ssod_is_a_loss(tmp_path_factory: pytest.TempPathFactory, url: str) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        def census() -> Census:
            with m1.database.consistent_read() as connection:
                return take_census(connection)

        await write(m1, "in", {"host": "h", "password": "p"})
        time = now()
        changes: list[Callable[[], Awaitable[object]]] = [
            lambda: m1.unit_credentials.put_grant(ADMIN, GRANT, dry_run=False),
            lambda: m1.unit_credentials.put_grant(ADMIN, GRANT._replace(config="other"), dry_run=False),
            lambda: write(m1, "in", {"host": "other", "password": "p"}),
            lambda: load(m1, {"user:ann": "account"}, "p"),
            lambda: define(m1, "store", fields=FIELDS[:1]),
            lambda: m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False),
            lambda: define(m1, "store"),
            lambda: write(m1, "in", {"password": "of another application"}),
            lambda: m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False),
            lambda: roll_back(m1, "store", time),
            lambda: m1.history.destroy(OWNER, config("in"), [1], dry_run=False),
            lambda: m1.config_writer.delete(OWNER, "store", "in", dry_run=False),
            lambda: m1.history.undelete(OWNER, config("in"), dry_run=False),
            lambda: asyncio.to_thread(expire, m1, 400),
        ]
        for number, change in enumerate(changes):
            before = Checkpoint("before", 1, census())
            await change()
            assert judge_census(census(), "now", previous=before, stored=before)[1] is None, number

    run_on_two_servers(tmp_path_factory.mktemp("world"), url, scenario)
