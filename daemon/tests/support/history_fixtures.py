"""What the tests of the history share: simulated servers on both engines, and short forms of their requests."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from simulation import ADMIN, Host, World

from ssod.applications.plan import ApplicationSpec
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.db.entry_writer import WriteOptions
from ssod.errors import ConfigNotFound
from ssod.history.application_rollback import RollbackPage
from ssod.history.expiry import ExpiryRepository
from ssod.history.repository import Entry
from ssod.mappings.service import MappingSpec
from ssod.schemas.applications import ApplicationType, Field

FIELDS = (Field("host"), Field("password", masked=True))
Scenario = Callable[[Host, Host], Awaitable[None]]
OnServers = Callable[[Scenario], None]


def caller(name: str) -> Call:
    return Call(Caller(name, frozenset({name})), "t")


OWNER, USER = caller("user:owner"), caller("user:ann")


def run_on_two_servers(root: Path, url: str, scenario: Scenario) -> None:
    """The application `store` has configurations, and `people` has mappings. OWNER administers both, and USER uses them."""

    async def in_world() -> None:
        world = World(root)
        world.url = url
        try:
            master, other = await world.servers("m1", "s1")
            await define(master, "store")
            await define(master, "people", type=ApplicationType.INDIVIDUAL)
            await scenario(master, other)
        finally:
            world.close()

    asyncio.run(in_world())


async def define(host: Host, name: str, **changes: Any) -> None:
    spec = ApplicationSpec(name, "", "", (OWNER.caller.name,), (USER.caller.name,), FIELDS, True, None, {})
    await host.applications.put(ADMIN, spec._replace(**changes), None, accept_loss=True, dry_run=False)


def config(name: str) -> Entry:
    return Entry("store", "config", name)


def mapping(principal: str) -> Entry:
    return Entry("people", "mapping", principal)


async def write(host: Host, name: str, values: dict[str, str], **options: Any) -> int:
    return (await host.config_writer.put(OWNER, "store", name, values, WriteOptions(**options), dry_run=False)).version


async def read(host: Host, name: str) -> tuple[int, dict[str, str]] | None:
    try:
        found = await host.configs.get(ADMIN, "store", name, reveal=True)
    except ConfigNotFound:
        return None
    return found.record.version, found.properties


async def load(host: Host, accounts: dict[str, str], password: str) -> None:
    specs = [MappingSpec(principal, account, credentials={"password": password}) for principal, account in accounts.items()]
    await host.mappings.put_many(OWNER, "people", specs, dry_run=False)


async def states(host: Host, entry: Entry, call: Call = OWNER) -> dict[int, str]:
    return {each.number: each.state for each in (await host.history.history(call, entry)).versions}


def now() -> int:
    """A time between the last change and the next one. The tests' database runs on this host."""
    return time.time_ns() // 1000


async def roll_back(host: Host, name: str, to: int | None, call: Call = ADMIN, *, dry_run: bool = False) -> RollbackPage:
    """All pages as one. Without `to`, undelete the application."""
    pages = [await host.application_rollback.run_page(call, name, to, None, dry_run=dry_run)]
    while pages[-1].next is not None:
        pages.append(await host.application_rollback.run_page(call, name, to, pages[-1].next, dry_run=dry_run))
    problems = [problem for page in pages for problem in page.problems]
    return pages[0]._replace(problems=problems, entries=[entry for page in pages for entry in page.entries], next=None)


def expire(host: Host, days_later: float, batch_size: int = 3) -> None:
    repository, moment = ExpiryRepository(host.database), datetime.now(UTC) + timedelta(days=days_later)
    after = repository.expire_batch(None, moment, batch_size)
    while after is not None:
        after = repository.expire_batch(after, moment, batch_size)
