"""A standby was off while a user was removed. Its database fails at some point of its start."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

import pytest
from history_fixtures import define, write
from offline_fixtures import Site, password
from simulation import Host

from ssod.errors import DatabaseUnavailable

OnSite = Callable[[Callable[[Site], Awaitable[None]]], None]


async def begin_start(site: Site) -> Host:
    await write(site["m1"], "db", {"password": "secret"})
    await site.catch_up()
    site.stop("m2")
    await define(site["m1"], "store", users=())
    await site.catch_up()
    site.stop("m1")
    m2 = site.world.host("m2")
    site.world.network.disconnected.discard("m2")
    await m2.ha.keyring_store.load()
    await m2.copy.open()
    m2.policy.delay_first_load(lambda: m2.offline.learn_withdrawals(is_restart=False))
    return m2


def test_unanswered_request_does_not_replace_the_one_before_the_copy_opens(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m2 = await begin_start(site)
        site.world.network.silent.add("s1")
        await m2.offline.learn_withdrawals(is_restart=False)
        site.world.network.silent.clear()
        m2.database.lost = True
        await m2.ha.node_sync.sync()
        await m2.offline.step()
        assert await password(m2) == "Forbidden"

    on_site(scenario)


def test_no_right_counts_until_the_server_knows_whom_to_ask(on_site: OnSite, monkeypatch: pytest.MonkeyPatch) -> None:
    def drop_connection(*_arguments: object) -> None:
        raise DatabaseUnavailable("the connection has dropped")

    async def scenario(site: Site) -> None:
        m2 = await begin_start(site)
        with monkeypatch.context() as patch:
            patch.setattr(m2.ha.sync_repository, "read_with_servers", drop_connection)
            assert await password(m2) == "DatabaseUnavailable"
        assert await password(m2) == "Forbidden"

    on_site(scenario)
