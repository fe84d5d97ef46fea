"""Sends messages about events to a webhook or a program, in the background, and repeats each one until it has arrived."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress

from ssod.common.ports import AlertDeliveryFailed
from ssod.system import log

# The pause after a failure doubles from the first value to the second (seconds).
MIN_RETRY_SECONDS, MAX_RETRY_SECONDS = 1.0, 30.0

# The name of an event, and its subject.
AlertKey = tuple[str, str]


class AlertDeliveryQueue:
    """Holds only the newest message of each event, so a beginning never arrives after its end.

    `on_attempt` is called after each attempt, with whether the message has arrived.
    """

    def __init__(self, receiver: str, deliver: Callable[[bytes], Awaitable[None]], on_attempt: Callable[[bool], None]) -> None:
        self._receiver = receiver
        self._deliver = deliver
        self._on_attempt = on_attempt
        self._messages: dict[AlertKey, bytes] = {}
        self._has_new_message = asyncio.Event()
        self._retry_seconds = MIN_RETRY_SECONDS

    def __contains__(self, key: AlertKey) -> bool:
        return key in self._messages

    def put(self, key: AlertKey, body: bytes) -> None:
        self._messages[key] = body
        self._has_new_message.set()

    def discard(self, key: AlertKey) -> None:
        self._messages.pop(key, None)

    async def deliver_all(self) -> None:
        """Wait until there is something to do, and then try each message once. So a refused message holds no other one back."""
        with suppress(TimeoutError):
            async with asyncio.timeout(self._retry_seconds if self._messages else None):
                await self._has_new_message.wait()
        is_retry = not self._has_new_message.is_set()
        self._has_new_message.clear()
        self._retry_seconds = min(2 * self._retry_seconds, MAX_RETRY_SECONDS) if is_retry else MIN_RETRY_SECONDS
        for key in list(self._messages):
            if key in self._messages:
                self._on_attempt(await self._attempt(key, self._messages[key]))

    async def _attempt(self, key: AlertKey, body: bytes) -> bool:
        try:
            await self._deliver(body)
        except (AlertDeliveryFailed, OSError) as error:
            log.warning("retrying the delivery of an event", event_name=key[0], receiver=self._receiver, why=str(error))
            return False
        if self._messages.get(key) is body:
            del self._messages[key]
        log.info("delivered an event", event_name=key[0], receiver=self._receiver)
        return True
