"""Concurrent calls share a batch, and each gets its own result or error."""

import asyncio
import threading
from collections.abc import Sequence

import pytest

from ssod.common.batcher import MAX_BATCH_ITEMS, Batcher
from ssod.common.executor import BlockingExecutor
from ssod.errors import DatabaseUnavailable, InvalidValue


class Upper:
    """Records its batches. Items with the same first letter have the same key."""

    def __init__(self) -> None:
        self.batches: list[list[str]] = []
        self.released = threading.Event()
        self.batcher = Batcher(BlockingExecutor(), self._run, lambda item: item[0])

    def _run(self, items: Sequence[str]) -> list[str]:
        self.batches.append(list(items))
        if "hangs" in items:
            assert self.released.wait(20)
        if "refused" in items:
            raise InvalidValue("refused")
        if "lost" in items:
            raise DatabaseUnavailable("lost")
        return [each.upper() for each in items]

    def call_at_once(self, *items: str) -> list[str]:
        async def call() -> list[str | BaseException]:
            return await asyncio.gather(*map(self.batcher, items), return_exceptions=True)

        return [each if isinstance(each, str) else type(each).__name__ for each in asyncio.run(call())]


def test_calls_during_a_batch_share_the_next_one() -> None:
    upper = Upper()
    assert upper.call_at_once("a", "b", "c", "b2", "d") == ["A", "B", "C", "B2", "D"]
    assert sorted(upper.batches) == [["a"], ["b", "c", "d"], ["b2"]]


def test_batch_has_a_limit() -> None:
    upper, letters = Upper(), "abcdefghijklmnopqrstuvwxyz"
    assert upper.call_at_once(*letters) == list(letters.upper())
    assert max(map(len, upper.batches)) == MAX_BATCH_ITEMS


def test_refusal_reaches_only_its_caller() -> None:
    assert Upper().call_at_once("a", "b", "refused", "c") == ["A", "B", "InvalidValue", "C"]


def test_batch_that_may_have_been_committed_is_not_repeated() -> None:
    upper = Upper()
    assert upper.call_at_once("a", "b", "lost") == ["A", "DatabaseUnavailable", "DatabaseUnavailable"]
    assert sorted(upper.batches) == [["a"], ["b", "lost"]]


def test_batch_that_hangs_does_not_hold_back_later_calls_and_a_cancelled_call_never_runs() -> None:
    upper = Upper()

    async def scenario() -> None:
        hanging, cancelled, later = (asyncio.create_task(upper.batcher(each)) for each in ("hangs", "cancelled", "later"))
        asyncio.get_running_loop().call_soon(cancelled.cancel)
        assert await later == "LATER"
        assert not hanging.done()
        upper.released.set()
        assert await hanging == "HANGS"
        with pytest.raises(asyncio.CancelledError):
            await cancelled

    asyncio.run(scenario())
    assert sorted(upper.batches) == [["hangs"], ["later"]]
