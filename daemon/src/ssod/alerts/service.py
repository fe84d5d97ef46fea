"""Notifies people of events, such as a lost master. Several servers may see the same event. The first server that records the event
in the database sends the notification.

If the database itself is lost, servers cannot record events. Then only the server that was the master sends a notification, which
says that this server cannot reach the database.
"""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime

from ssod.alerts.repository import EventRepository
from ssod.common.executor import Offload
from ssod.core.alerts.alertmanager import Occurrence
from ssod.core.alerts.conditions import Own, Seen, findings
from ssod.core.alerts.kinds import DATABASE_UNREACHABLE, Due, Finding, Since, Thresholds, due, is_settled, ripen
from ssod.core.ha.health_messages import days_left
from ssod.core.ha.state import CONFIRMATION_WINDOW, Mastership
from ssod.core.ha.takeover import news
from ssod.errors import DatabaseUnavailable
from ssod.node.sync import Membership


class Events:
    """Use this only from the event loop's thread. `send` must not block."""

    def __init__(
        self,
        membership: Membership,
        repository: EventRepository,
        offload: Offload,
        thresholds: Thresholds,
        send: Callable[[Occurrence], None],
    ) -> None:
        self._membership = membership
        self._node = membership.node
        self._repository = repository
        self._offload = offload
        self._thresholds = thresholds
        self._send = send
        self._since: Since = {}
        self._since_loss: Since = {}
        # The time at which the database was lost. None if this server has not notified people of the loss.
        self._loss: datetime | None = None
        # The last findings for which nothing was left to send. While the findings stay the same, do not ask the database again.
        self._settled: tuple[Finding, ...] | None = None
        # The time at which the database became reachable (monotonic seconds). Before that, no master could confirm its mastership.
        self._reached: float | None = None
        # The master's last confirmation of its mastership, and when this server first saw this confirmation (monotonic seconds).
        self._confirmation: tuple[float | None, float] = (None, 0.0)

    async def look(self) -> None:
        """Check once which events are active, and send the notifications that are due."""
        if self._mind_database():
            self._since, self._settled, self._reached = {}, None, None  # reset, because somebody may restore an older database
            return
        try:
            await self._mind()
        except DatabaseUnavailable:
            return  # the watcher reports that the database is lost

    def _mind_database(self) -> bool:
        """Return whether the database is lost. If this server was the master, send a notification when the database is lost, and
        another one when the database is back.
        """
        node = self._node
        now, lost = node.clock.now(), node.state.database_lost is not None
        subject = node.state.server
        finding = Finding(DATABASE_UNREACHABLE, subject, lost)
        self._since_loss, ripe = ripen(self._since_loss, [finding], now.monotonic, self._thresholds)
        if lost and ripe and self._loss is None and node.state.master == subject:
            self._loss = now.utc
            self._send(Occurrence(DATABASE_UNREACHABLE, subject, "", now.utc, None))
        elif not lost and self._loss is not None:
            began, self._loss = self._loss, None
            self._send(Occurrence(DATABASE_UNREACHABLE, subject, "", began, now.utc))
        return lost

    async def _mind(self) -> None:
        node = self._node
        own = self._own()
        # To reduce the load, a server reads the database here only if it is the master, or if the master seems to have a problem.
        watches = own.acts or not own.attached or self._misses_confirmations()
        seen = await self._look(servers=own.acts) if watches else None
        now = node.clock.monotonic()
        self._reached = now if self._reached is None else self._reached
        found = [each._replace(held=min(each.held, now - self._reached)) for each in findings(own, seen, self._thresholds)]
        self._since, ripe = ripen(self._since, found, now, self._thresholds)
        if seen is None:
            if ripe == self._settled:
                return
            seen = await self._look(servers=False)
        for each in due(ripe, seen.sent, seen.now):
            await self._claim(each)
        self._settled = ripe if is_settled(ripe, seen.sent) else None

    async def _look(self, *, servers: bool) -> Seen:
        return await self._offload(self._repository.look, servers)

    def _own(self) -> Own:
        node, known = self._node, self._membership.last_known
        expires = node.certificate_expires
        return Own(
            node.state.server,
            node.state.server in self._membership.enrolled and node.removed is None,
            node.attached,
            node.mastership is Mastership.ACTIVE,
            node.keyring is None and known is not None and known.current_key_id is not None,
            days_left(expires, node.clock.now()) if expires is not None else self._thresholds.certificate_days,
            node.is_unaudited,
            node.expiring_authority,
            news(node.situation),
            node.rollback.sentence(node.keyring),
        )

    def _misses_confirmations(self) -> bool:
        """Return whether the master has stopped confirming its mastership. Only this shows a frozen master, because the connections
        of the other servers to it stay open.
        """
        environment = self._node.environment
        confirmation = environment.confirmation if environment is not None else None
        last, first_seen = self._confirmation
        if confirmation is None or confirmation != last:
            self._confirmation = (confirmation, self._membership.looked)
            return confirmation is None
        return self._membership.looked - first_seen > CONFIRMATION_WINDOW

    async def _claim(self, what: Due) -> None:
        finding, over = what
        if over is None:
            sent = await self._offload(self._repository.begin, finding.event, finding.subject, finding.value)
        else:
            sent = await self._offload(self._repository.end, over)
        if sent is not None:
            ended = _time(sent.ended_at) if sent.ended_at is not None else None
            self._send(Occurrence(sent.event, sent.subject, sent.value, _time(sent.began_at), ended, finding.detail))


def _time(seconds: float) -> datetime:
    return datetime.fromtimestamp(seconds, UTC)
