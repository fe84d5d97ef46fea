"""The time limit of a blocking call counts only the time in which the call waits."""

import asyncio
import threading
from contextlib import closing

import pytest

from ssod.common.executor import BlockingExecutor
from ssod.errors import DatabaseUnavailable, ServerTooSlow

pytestmark = pytest.mark.medium


def compute_until(event: threading.Event) -> str:
    while not event.is_set():
        pass
    return "done"


def test_call_that_computes_outlasts_the_limit_and_the_one_behind_it_blames_this_server() -> None:
    async def scenario(executor: BlockingExecutor) -> None:
        is_enough = threading.Event()
        computing = asyncio.create_task(executor(compute_until, is_enough))
        await asyncio.sleep(0)
        try:
            with pytest.raises(ServerTooSlow, match="other work has kept this server busy"):
                await executor(list)
        finally:
            is_enough.set()
        assert await computing == "done"

    with closing(BlockingExecutor(1, 1.0)) as executor:
        asyncio.run(scenario(executor))


def test_call_that_has_computed_still_times_out_when_it_waits() -> None:
    release = threading.Event()

    def compute_and_hang() -> None:
        sum(range(3_000_000))
        release.wait()

    with closing(BlockingExecutor(1, 0.2)) as executor, pytest.raises(DatabaseUnavailable, match="has not answered"):
        asyncio.run(executor(compute_and_hang))
    release.set()
