"""Collects what the status page shows in addition to the answer of `GET /v1/status`: the state of each server, the next steps, and
the last lines of the audit log.
"""

from collections.abc import Collection
from datetime import datetime, timedelta
from typing import NamedTuple

from ssod.common.ports import Call
from ssod.core.audit import AuditLine
from ssod.core.durations import format_timestamp
from ssod.core.ha import health_messages
from ssod.core.ha.hints import PROMOTION_HINTS
from ssod.core.ha.takeover import active_takeover_pauses, describe_takeover_pause
from ssod.db.records import Environment
from ssod.errors import DatabaseUnavailable, Forbidden
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas.page import HealthLevel
from ssod.servers.states import ServerStates, ServerStatus


class LastKnownEnvironment(NamedTuple):
    """What this server last read from the database, if it cannot reach the database any more."""

    at: datetime
    environment: Environment


class StatusPage(ServiceBase):
    def __init__(self, context: ServiceContext) -> None:
        super().__init__(context)
        self._followers = context.ha.followers
        self._audit = context.audit

    def last_known_environment(self) -> LastKnownEnvironment | None:
        """What this server last read from the database. None if the database can be reached, or if it was never read."""
        last_known = self._node.view.last_known
        if self._node.view.environment is not None or last_known is None:
            return None
        return LastKnownEnvironment(self._last_database_read_time(), last_known)

    def _last_database_read_time(self) -> datetime:
        now = self._node.clock.now()
        return now.utc - timedelta(seconds=now.monotonic - self._node.view.synced_at)

    def server_states(self) -> list[ServerStatus]:
        return ServerStates(self._node, self._followers).all()

    def promotion_candidates(self, eligible: Collection[str] = ()) -> list[str]:
        """If the next step is a promotion, return the standbys in `eligible`. If `eligible` has none, return all standbys that send
        reports, because promote_master.yml can restore a backup on them. Standbys with the current secret come first.
        """
        environment = self._node.view.last_known
        if self._node.health.next_step not in PROMOTION_HINTS or environment is None:
            return []
        reported = [each for each in self.server_states() if each.position == "standby" and each.state not in {"silent", "unknown"}]
        enrolled, current = self._node.view.enrolled, environment.current_key_id
        names = [each.name for each in reported]
        return sorted(
            [name for name in names if name in eligible] or names,
            key=lambda name: current is not None and enrolled[name].sealed_key_id != current.hex(),
        )

    def additional_problems(self) -> list[str]:
        """All problems that the status sentence of this server does not mention."""
        node, last_known = self._node, self._node.view.last_known
        concerns = [
            f"{each.name} is {each.state}: {each.reason}"
            for each in self.server_states()
            if each.state != "attached" and (each.state != "lost" or node.is_attached) and each.name != node.state.server
        ]
        if node.state.database_error is not None:
            concerns.append(f"the SSO database cannot be reached: {node.state.database_error}")
        if last_known is not None and last_known.current_key_id is not None and last_known.backup is None:
            concerns.append("the current master secret has no verified backup: run backup_secret.yml")
        if node.takeover.state is not None and node.settings.promotion.is_automatic:
            concerns.extend(
                describe_takeover_pause(each)
                for each in active_takeover_pauses(node.takeover.state.pauses, node.takeover.state.now)
            )
        if self._policy.disabled_at is not None:
            concerns.append(
                f"SSO is disabled everywhere since {format_timestamp(self._policy.disabled_at)}: nobody is given a value"
            )
        return concerns

    def severity(self, other_warnings: list[str]) -> HealthLevel:
        """How serious the worst problem is. The status has `other_warnings`, such as a standby that could not become the master."""
        node = self._node
        if node.certificate.removal_message or not node.health.can_decrypt or not node.health.can_encrypt or not node.is_attached:
            return "alarm"
        warnings = (
            other_warnings,
            self.additional_problems(),
            node.health.audit_problem,
            node.seal.problem,
            node.memory.problem,
            node.view.ledger_problem,
            node.view.lost_changes.describe(node.keyring),
            node.rights.problems,
            node.health.certificate_warning(),
            node.certificate.renewal_problem,
            health_messages.secret_age_warning(node.keyring, node.clock.now()),
        )
        return "warning" if any(warnings) else "well"

    def recent_audit_lines(self, call: Call) -> tuple[list[AuditLine] | None, str | None]:
        """The last lines of this server's audit log, newest first. If the caller has no right to see them: None, and the reason."""
        try:
            self._authorizer.authorize(call, "read audit", audit="never")
        except (Forbidden, DatabaseUnavailable) as refusal:
            return None, refusal.detail
        return self._audit.recent_lines[::-1], None
