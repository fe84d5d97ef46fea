"""Receivers of events for simulated servers."""

from ssod.alerts.delivery import AlertKey
from ssod.core.alerts.alertmanager import AlertEvent


class FakeReceivers:
    """Implements `AlertReceivers`. While `is_down` is true, events stay pending."""

    def __init__(self, received: list[AlertEvent]) -> None:
        self.received = received
        self.is_down = False
        self.pending: dict[AlertKey, AlertEvent] = {}

    def send(self, event: AlertEvent) -> None:
        if self.is_down:
            self.pending[event.event, event.subject] = event
        else:
            self.received.append(event)

    def is_pending(self, key: AlertKey) -> bool:
        return key in self.pending

    def cancel(self, key: AlertKey) -> None:
        self.pending.pop(key, None)
