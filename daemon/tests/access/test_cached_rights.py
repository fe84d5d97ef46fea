"""The cache never replaces the check of a caller's rights."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

import pytest
from simulation import ADMIN, APP, NOBODY, World

from ssod.applications.config_reader import DecryptedConfig
from ssod.db.entry_writer import WriteOptions
from ssod.errors import Forbidden
from ssod.schemas.applications import Field

Run = Callable[[Callable[[World], Awaitable[None]]], None]


def shape(found: DecryptedConfig) -> bytes:
    return found.properties["host"].encode()


@pytest.mark.parametrize("reveal", [False, True])
def test_caller_without_a_role_gets_nothing_that_another_caller_has_read(run: Run, reveal: bool) -> None:
    """Every way of reading refuses, and does not even confirm an ETag."""

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        m1.application_repository.put(APP._replace(fields=(Field("host"),)), 1)
        await m1.policy.reload()
        m1.feed.mark_connected()
        configurations = m1.configs
        await m1.config_writer.put(ADMIN, "app", "in", {"host": "h"}, WriteOptions(if_version=0), dry_run=False)
        first = await configurations.get_response(ADMIN, "app", "in", (), shape, reveal=reveal)
        for known in ((), (first.etag,)):
            with pytest.raises(Forbidden):
                configurations.cached_response(NOBODY, "app", "in", known, reveal=reveal)
            with pytest.raises(Forbidden):
                await configurations.get_response(NOBODY, "app", "in", known, shape, reveal=reveal)
        with pytest.raises(Forbidden):
            await configurations.get(NOBODY, "app", "in", reveal=reveal)

    run(scenario)
