"""Sends the events that are recorded in the database. Each counts as unsent there until all receivers have it, so another server
can send it if the first one dies.
"""

import asyncio
from contextlib import suppress
from typing import Protocol

from ssod.alerts.delivery import AlertKey
from ssod.alerts.repository import AlertRepository
from ssod.common.executor import BlockingExecutor
from ssod.core.alerts.alertmanager import AlertEvent
from ssod.core.alerts.kinds import AlertNotification, SentAlert
from ssod.core.ha.state import Mastership
from ssod.errors import DatabaseUnavailable
from ssod.node.state import Node

# If an event is unsent for this long (seconds), the master sends it too. Without a master, the standbys do.
RESEND_AFTER_SECONDS = 45.0


class AlertReceivers(Protocol):
    def send(self, event: AlertEvent) -> None:
        """Begin to deliver the event. This must not block."""

    def is_pending(self, key: AlertKey) -> bool:
        """Whether a receiver still lacks the event."""

    def cancel(self, key: AlertKey) -> None: ...


class AlertOutbox:
    def __init__(self, node: Node, repository: AlertRepository, executor: BlockingExecutor, receivers: AlertReceivers) -> None:
        self._node = node
        self._repository = repository
        self._executor = executor
        self._receivers = receivers
        self._sending: dict[AlertKey, SentAlert] = {}
        self._lock = asyncio.Lock()

    def __len__(self) -> int:
        return len(self._sending)

    async def send(self, notification: AlertNotification) -> None:
        """Record the event and send it, unless another server has recorded it first. Raises DatabaseUnavailable."""
        async with self._lock:
            if (alert := await self._executor(self._repository.record, notification)) is not None:
                self._begin(alert, notification.condition.detail)

    def _begin(self, alert: SentAlert, detail: str = "") -> None:
        self._sending[alert.key] = alert
        self._receivers.send(AlertEvent.of(alert, detail))

    async def sync(self) -> None:
        """Call this regularly, and after each delivery."""
        if self._node.state.database_error is None:
            async with self._lock:
                with suppress(DatabaseUnavailable):  # the database poller reports that
                    await self._record_deliveries()
                    await self._follow_unsent()

    async def _record_deliveries(self) -> None:
        for key, alert in list(self._sending.items()):
            if not self._receivers.is_pending(key):
                await self._executor(self._repository.record_delivery, alert)
                del self._sending[key]

    async def _follow_unsent(self) -> None:
        node = self._node
        resends = node.mastership is Mastership.ACTIVE or (node.settings.may_become_master and not node.is_attached)
        if not (resends or self._sending):
            return
        unsent, now = await self._executor(self._repository.read_unsent)
        for alert in set(self._sending.values()) - set(unsent):  # another server has delivered it, or has recorded its end
            self._receivers.cancel(alert.key)
            del self._sending[alert.key]
        for alert in unsent if resends else ():
            if alert.key not in self._sending and abs(now - (alert.ended_at or alert.began_at)) >= RESEND_AFTER_SECONDS:
                self._begin(alert)
