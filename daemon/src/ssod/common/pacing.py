"""Keeps a long loop in one request from blocking the others."""

import asyncio

ITEMS_PER_EVENT_LOOP_YIELD = 50


async def yield_periodically(index: int) -> None:
    """Call this for each item of a loop that encrypts or decrypts. It lets other requests run after every
    ITEMS_PER_EVENT_LOOP_YIELD items.
    """
    if index % ITEMS_PER_EVENT_LOOP_YIELD == ITEMS_PER_EVENT_LOOP_YIELD - 1:
        await asyncio.sleep(0)
