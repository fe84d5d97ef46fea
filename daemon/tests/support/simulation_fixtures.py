"""A pytest plugin: servers without processes, in the test's own event loop."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

if TYPE_CHECKING:
    from simulation import World

Run = Callable[[Callable[["World"], Awaitable[None]]], None]


@pytest.fixture
def run(tmp_path: Path) -> Run:
    """Runs an async test function in a new world."""
    from simulation import World

    def run_test(test: Callable[[World], Awaitable[None]]) -> None:
        async def in_world() -> None:
            world = World(tmp_path)
            try:
                await test(world)
            finally:
                world.close()

        asyncio.run(in_world())

    return run_test
