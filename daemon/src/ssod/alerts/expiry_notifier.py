"""Sends the events about values that expire. Of several servers, the first one that records an event sends it."""

from contextlib import suppress
from itertools import islice

from ssod.alerts.outbox import AlertOutbox
from ssod.alerts.repository import AlertRepository
from ssod.common.executor import BlockingExecutor
from ssod.core.alerts.expiring import due_expiry_notifications
from ssod.errors import Unavailable
from ssod.expiring.service import ExpiringService

# Many values can have the same date. Their events must not delay urgent ones for long.
MAX_QUEUED_EXPIRY_EVENTS = 20


class ExpiryNotifier:
    def __init__(
        self, expiring: ExpiringService, repository: AlertRepository, executor: BlockingExecutor, outbox: AlertOutbox
    ) -> None:
        self._expiring = expiring
        self._repository = repository
        self._executor = executor
        self._outbox = outbox

    async def check_and_notify(self) -> None:
        if not self._expiring.is_responsible:
            return
        with suppress(Unavailable):  # the status reports it
            # Read the events first. If another server acts on newer dates meanwhile, this one cannot record its own conclusion.
            sent = await self._executor(self._repository.read_sent)
            values, now = await self._expiring.read_for_warnings()
            room = max(0, MAX_QUEUED_EXPIRY_EVENTS - len(self._outbox))
            for notification in islice(due_expiry_notifications(values, sent, now), room):
                await self._outbox.send(notification)
