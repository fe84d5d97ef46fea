"""Sends messages about events to a webhook or a program, one after the other, in the background. If a message cannot be delivered,
tries it again a few times.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

from ssod.common.ports import NotDelivered
from ssod.system import log

# How long to wait before the second, third and fourth attempt (seconds).
PAUSES = (1.0, 5.0, 20.0)
# If the receiver does not answer, at most this many messages wait for it. Later ones are dropped.
WAITING = 100


class Courier:
    """`count` is called for each message: with True if it was delivered, otherwise with False."""

    def __init__(
        self,
        receiver: str,
        deliver: Callable[[bytes], Awaitable[None]],
        count: Callable[[bool], None],
        pauses: tuple[float, ...] = PAUSES,
    ) -> None:
        self._receiver = receiver
        self._deliver = deliver
        self._count = count
        self._pauses = pauses
        self._waiting: asyncio.Queue[tuple[str, bytes]] = asyncio.Queue(WAITING)

    def take(self, event: str, body: bytes) -> None:
        try:
            self._waiting.put_nowait((event, body))
        except asyncio.QueueFull:
            self._fail(event, f"{WAITING} others wait for it already")

    async def once(self) -> None:
        event, body = await self._waiting.get()
        for pause in (*self._pauses, None):
            try:
                await self._deliver(body)
            except (NotDelivered, OSError) as error:
                if pause is None:
                    self._fail(event, str(error))
                    return
                log.warning("an event is sent again", event_name=event, receiver=self._receiver, why=str(error))
                await asyncio.sleep(pause)
            else:
                self._count(True)
                log.info("an event was told", event_name=event, receiver=self._receiver)
                return

    def _fail(self, event: str, why: str) -> None:
        self._count(False)
        log.error("an event could not be told", event_name=event, receiver=self._receiver, why=why)
