"""The steps of a restore on a simulated site: dump the database, put the dump back, and decide."""

from __future__ import annotations

from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager

from history_fixtures import USER, caller, read, write
from offline_fixtures import Site, outcome
from simulation import ADMIN, Host
from timeline import Snapshot

from ssod.common.ports import Call
from ssod.core.write_back import NewerRowsChoice
from ssod.db.records import UnitCredential
from ssod.schemas.local_copy import NewerRows

OnSite = Callable[[Callable[[Site], Awaitable[None]]], None]
CHOICES: list[NewerRowsChoice] = ["restore", "keep", "discard"]
BOB, GRANT = caller("user:bob"), UnitCredential("app.service", "pw", "store", "db", "password")


async def dump(site: Site) -> Snapshot:
    """In this dump, the configuration `db` has the password "old"."""
    await write(site["m1"], "db", {"host": "h", "password": "old"})
    await site.catch_up()
    return site.snapshot()


async def put_back(site: Site, snapshot: Snapshot, *returning: str) -> None:
    """Restore the database, and start the `returning` servers. All then hand in what it has lost."""
    await site.catch_up()
    site.replace_database(snapshot)
    for name in returning:
        await site.start(name)
    for _unused in range(2):
        await site.catch_up()


@asynccontextmanager
async def put_back_unnoticed(site: Site, snapshot: Snapshot) -> AsyncIterator[Host]:
    """Restore the database while only the master runs, which has lost its local copy. So nothing is held, and it takes writes.
    Afterwards, the other servers return and hand in what they know.
    """
    await site.catch_up()
    for name in list(site.running):
        site.stop(name)
    site.copy_path("m1").unlink()
    site.replace_database(snapshot)
    await site.start("m1")
    await site.catch_up()
    yield site["m1"]
    for name in ("m2", "s1"):
        await site.start(name)
    for _unused in range(2):
        await site.catch_up()


async def repair(site: Site, choice: NewerRowsChoice | None, *, dry_run: bool = False) -> NewerRows:
    result = await site["m1"].repair.repair(ADMIN, dry_run=dry_run, newer_rows=choice)
    for _unused in range(2):
        await site.catch_up()
    return result.newer


def list_held(site: Site) -> set[str]:
    """The applications that any running server holds."""
    return {name for host in site.running.values() for name in host.node.rights.holds}


async def values(host: Host, name: str = "db") -> dict[str, str] | None:
    found = await read(host, name)
    return found and found[1]


async def credential(host: Host, call: Call = USER) -> str:
    """The caller's password in the application `people`, or the name of the error."""

    async def look_up() -> str:
        return (await host.credentials.look_up_own(call, "people")).credentials["password"]

    return await outcome(look_up())
