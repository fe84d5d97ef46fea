"""Notifies people of events, such as a lost master. Several servers may see the same event. The first server that records the event
in the database sends the notification.

If the database itself is lost, servers cannot record events. Then the server that was the master reports that. It may be dead, so
the servers that could follow it report it too.

Rejected rows are not recorded either: whoever forged them could also forge the record. Each server reports them itself.
"""

from collections.abc import Callable
from datetime import datetime

from ssod.alerts.outbox import AlertOutbox, AlertReceivers
from ssod.alerts.repository import AlertRepository
from ssod.common.executor import BlockingExecutor
from ssod.core.alerts.alertmanager import AlertEvent
from ssod.core.alerts.conditions import EnvironmentAlertFacts, LocalAlertFacts, SnapshotAlertFacts, evaluate_alert_conditions
from ssod.core.alerts.kinds import (
    ALERT_DATABASE_UNREACHABLE,
    ALERT_ROWS_REJECTED,
    AlertCondition,
    AlertStartTimes,
    AlertThresholds,
    are_all_alerts_sent,
    debounce_alerts,
    due_alert_notifications,
)
from ssod.core.ha.health_messages import days_until_expiry
from ssod.core.ha.state import MASTER_LEASE_SECONDS, Mastership
from ssod.core.ha.takeover import summarize_takeovers
from ssod.core.lost_rows import describe_held
from ssod.errors import DatabaseUnavailable
from ssod.node.state import Node


class AlertService:
    """Use this only from the event loop's thread."""

    def __init__(
        self,
        node: Node,
        repository: AlertRepository,
        executor: BlockingExecutor,
        thresholds: AlertThresholds,
        receivers: AlertReceivers,
        snapshots: Callable[[], SnapshotAlertFacts] = SnapshotAlertFacts,
    ) -> None:
        self._node = node
        self._repository = repository
        self._executor = executor
        self._thresholds = thresholds
        self._send = receivers.send
        self.outbox = AlertOutbox(node, repository, executor, receivers)
        self._snapshots = snapshots
        self._active_since: AlertStartTimes = {}
        # For the events that are not recorded in the database: since when each is active, and when its beginning was sent.
        self._unrecorded_since: dict[str, AlertStartTimes] = {}
        self._unrecorded_sent_at: dict[str, datetime] = {}
        # The last findings for which nothing was left to send. While the findings stay the same, do not ask the database again.
        self._settled: tuple[AlertCondition, ...] | None = None
        # The time at which the database became reachable (monotonic seconds). Before that, no master could confirm its mastership.
        self._reachable_since: float | None = None
        # The master's last confirmation of its mastership, and when this server first saw this confirmation (monotonic seconds).
        self._confirmation: tuple[float | None, float] = (None, 0.0)

    async def check_and_notify(self) -> None:
        """Check once which events are active, and send the notifications that are due."""
        state = self._node.state
        is_database_lost = state.database_error is not None
        self._notify_without_database(ALERT_ROWS_REJECTED, is_active=bool(self._node.rights.problems))
        self._notify_without_database(
            ALERT_DATABASE_UNREACHABLE,
            is_active=is_database_lost or self._node.cannot_write,
            may_send=self._reports_lost_database(),
        )
        if is_database_lost:
            self._active_since, self._settled, self._reachable_since = (
                {},
                None,
                None,
            )  # reset, because somebody may restore an older database
            return
        try:
            await self._check_conditions()
        except DatabaseUnavailable:
            return  # the database poller reports that the database is lost

    def _reports_lost_database(self) -> bool:
        node, state = self._node, self._node.state
        if state.master == state.server:
            return True
        others = [each for each in node.view.enrolled.values() if each.name != state.master]
        first = min(others, key=lambda each: (not each.may_become_master, each.name), default=None)
        is_next = node.settings.may_become_master or first is None or first.name == state.server
        return is_next and not node.is_attached and node.health.server_removed_message is None

    def _notify_without_database(self, event: str, *, is_active: bool, may_send: bool = True) -> None:
        """Send the beginning or the end of an event about this server, if it is due. Only this process remembers that."""
        now, subject = self._node.clock.now(), self._node.state.server
        self._unrecorded_since[event], stable = debounce_alerts(
            self._unrecorded_since.get(event, {}), [AlertCondition(event, subject, is_active)], now.monotonic, self._thresholds
        )
        if is_active and stable and may_send and event not in self._unrecorded_sent_at:
            self._unrecorded_sent_at[event] = now.utc
            self._send(AlertEvent(event, subject, "", now.utc, None))
        elif not is_active and event in self._unrecorded_sent_at:
            self._send(AlertEvent(event, subject, "", self._unrecorded_sent_at.pop(event), now.utc))

    async def _check_conditions(self) -> None:
        node = self._node
        local = self._collect_local_state()
        # To reduce the load, a server reads the database here only if it is the master, or if the master seems to have a problem.
        must_read = local.is_master or not local.attached or self._has_master_stopped_confirming()
        view = await self._read_environment_view(servers=local.is_master) if must_read else None
        now = node.clock.monotonic()
        self._reachable_since = now if self._reachable_since is None else self._reachable_since
        conditions = [
            each._replace(active_for=min(each.active_for, now - self._reachable_since))
            for each in evaluate_alert_conditions(local, view, self._thresholds)
        ]
        self._active_since, stable = debounce_alerts(self._active_since, conditions, now, self._thresholds)
        if view is None:
            if stable == self._settled:
                return
            view = await self._read_environment_view(servers=False)
        for each in due_alert_notifications(stable, view.sent, view.now):
            await self.outbox.send(each)
        self._settled = stable if are_all_alerts_sent(stable, view.sent) else None

    async def _read_environment_view(self, *, servers: bool) -> EnvironmentAlertFacts:
        return await self._executor(self._repository.read_environment_view, servers)

    def _collect_local_state(self) -> LocalAlertFacts:
        node, known = self._node, self._node.view.last_known
        expires = node.certificate.expires_at
        return LocalAlertFacts(
            node.state.server,
            node.state.server in self._node.view.enrolled and node.health.server_removed_message is None,
            node.is_attached,
            node.mastership is Mastership.ACTIVE,
            node.keyring is None and known is not None and known.current_key_id is not None,
            days_until_expiry(expires, node.clock.now()) if expires is not None else self._thresholds.certificate_days,
            node.health.is_audit_down,
            node.certificate.expiring_ca,
            summarize_takeovers(node.takeover.state),
            node.view.lost_changes.describe(node.keyring) or describe_held(node.rights.holds),
            self._snapshots(),
            renewal_problem=node.certificate.renewal_problem,
        )

    def _has_master_stopped_confirming(self) -> bool:
        """Return whether the master has stopped confirming its mastership. Only this shows a frozen master, because the connections
        of the other servers to it stay open.
        """
        environment = self._node.view.environment
        confirmation = environment.confirmation if environment is not None else None
        last, first_seen = self._confirmation
        if confirmation is None or confirmation != last:
            self._confirmation = (confirmation, self._node.view.synced_at)
            return confirmation is None
        return self._node.view.synced_at - first_seen > MASTER_LEASE_SECONDS
