"""A server reads an announced row again, unless it has written that version itself."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

from history_fixtures import write
from offline_fixtures import Site, password
from simulation import Host
from sqlalchemy import event


async def count_reads(host: Host) -> int:
    """How many statements the rights monitor sends for the announcements that it has got."""
    statements: list[str] = []
    event.listen(host.database.engine, "before_cursor_execute", lambda _c, _k, statement, *_: statements.append(statement))
    await host.rights_monitor.read_announced(0)
    return len(statements)


def test_only_a_write_of_another_server_is_read_back(on_site: Callable[[Callable[[Site], Awaitable[None]]], None]) -> None:
    async def scenario(site: Site) -> None:
        m1, m2 = site["m1"], site["m2"]
        await write(m1, "db", {"password": "db 1"})
        await site.catch_up()
        await password(m2)
        await write(m1, "db", {"password": "db 2"})
        site.notify()
        assert (await count_reads(m1), await count_reads(m2) > 0) == (0, True)

        await write(m1, "db", {"password": "db 3"})
        await write(m2, "db", {"password": "db 4"})
        site.notify()
        assert await count_reads(m1) > 0

    on_site(scenario)
