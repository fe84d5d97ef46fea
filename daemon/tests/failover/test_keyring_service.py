"""Which servers get the keyring from the master, and when."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

import pytest
from simulation import ADMIN, World

from ssod.errors import NotEnrolled

Run = Callable[[Callable[[World], Awaitable[None]]], None]


def test_server_that_asks_a_new_master_early_waits_for_the_keyring(run: Run) -> None:
    """The database announces the new master before it acts."""

    async def scenario(world: World) -> None:
        _, m2, _ = await world.servers("m1", "m2", "s1")
        activation = asyncio.create_task(m2.mastership.activate(ADMIN, 1, dry_run=False))
        while m2.environment.read().master != "m2":  # noqa: ASYNC110  nothing reports this here
            await asyncio.sleep(0)
        epoch, _, document = await m2.keyrings.serve_keyring(ADMIN, "s1", None, 0)
        assert (epoch, document is not None) == (2, True)
        await activation

    run(scenario)


def test_server_is_attached_only_with_the_current_keyring(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, _ = await world.servers("m1", "s1")
        attaching = asyncio.create_task(m1.ha.followers.wait_attached("s1", 10))
        _, etag, document = await m1.keyrings.serve_keyring(ADMIN, "s1", '"an old one"', 60)
        await asyncio.sleep(0)
        assert document is not None
        assert not attaching.done()
        waiting = asyncio.create_task(m1.keyrings.serve_keyring(ADMIN, "s1", etag, 60))
        assert await attaching
        waiting.cancel()

    run(scenario)


def test_master_gives_its_keyring_only_to_enrolled_servers(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, _ = await world.servers("m1", "s1")
        assert (await m1.keyrings.serve_keyring(ADMIN, "s1", None, 0))[2] is not None
        with pytest.raises(NotEnrolled):
            await m1.keyrings.serve_keyring(ADMIN, "stranger", None, 0)

    run(scenario)
