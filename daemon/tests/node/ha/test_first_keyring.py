"""What a server does before it uses its first keyring."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

from simulation import START_TIME, World

Run = Callable[[Callable[[World], Awaitable[None]]], None]


def test_server_that_another_one_enrols_records_its_certificate_before_it_has_the_keyring(run: Run) -> None:
    """A removal revokes only recorded certificates, and it may come as soon as the server is attached."""

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        s1 = world.host("s1")
        await s1.ha.node_sync.sync()
        m1.servers.enrol("s1", "s1:7443", False, START_TIME)
        await m1.ha.node_sync.sync()
        had_keyring: list[bool] = []
        s1.on_record_certificate = lambda: had_keyring.append(s1.node.keyring is not None)
        await s1.ha.fetcher.refresh_now()
        assert s1.node.is_attached
        assert had_keyring[0] is False

    run(scenario)
