"""An event loop whose clock jumps to the next timer."""

import asyncio
import selectors
from collections.abc import Callable, Coroutine
from typing import Any


class SkippingSelector(selectors.DefaultSelector):
    """Skips all waiting times in which nothing else happens."""

    elapsed = 0.0

    def select(self, timeout: float | None = None) -> Any:
        assert timeout is not None, "nothing will ever happen"
        self.elapsed += timeout
        return super().select(0)


def run(scenario: Callable[[], Coroutine[Any, Any, None]]) -> float:
    """Returns the simulated duration in seconds. Nobody really waits for it."""
    selector = SkippingSelector()

    def make() -> asyncio.AbstractEventLoop:
        loop = asyncio.SelectorEventLoop(selector)
        loop.time = lambda: selector.elapsed  # type: ignore[method-assign]
        return loop

    with asyncio.Runner(loop_factory=make) as runner:
        runner.run(scenario())
    return selector.elapsed
