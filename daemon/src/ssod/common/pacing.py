"""Keeps a long loop in one request from blocking the others."""

import asyncio

YIELD_EVERY = 50


async def yield_periodically(index: int) -> None:
    """Call this for each item of a loop that encrypts or decrypts. It lets other requests run after every YIELD_EVERY items."""
    if index % YIELD_EVERY == YIELD_EVERY - 1:
        await asyncio.sleep(0)
