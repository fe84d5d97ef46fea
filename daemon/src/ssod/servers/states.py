"""Says in which state each enrolled server is. A dead server cannot withdraw its last report, so this also uses what this server
sees itself.
"""

from datetime import datetime, timedelta
from typing import NamedTuple

from ssod.core.alerts.candidates import Candidate
from ssod.core.ha.staleness import MAX_KEYRING_POLL_GAP_SECONDS, REPORT_STALE_AFTER_SECONDS, ServerStanding, is_report_stale
from ssod.core.ha.state import Attachment, Mastership
from ssod.db.records import Environment, ServerRecord
from ssod.node.ha.followers import FollowerTracker
from ssod.node.state import Node
from ssod.schemas.page import ServerRoleName


class ServerStatus(NamedTuple):
    """The state of a server, as far as this server knows. `since` is when the state began, or when the server last reported it."""

    name: str
    position: ServerRoleName
    state: ServerStanding
    reason: str
    since: datetime | None


class ServerStates:
    def __init__(self, node: Node, followers: FollowerTracker) -> None:
        self._node = node
        self._followers = followers

    def reports_read_time(self) -> datetime:
        """When this server last read the reports of the servers. Call this only if it has read them."""
        now = self._node.clock.now()
        return now.utc - timedelta(seconds=now.monotonic - self._node.view.reports_read_at)

    def all(self) -> list[ServerStatus]:
        return [self.status_of(server, self.reports_read_time()) for server in self._node.view.enrolled.values()]

    def status_of(self, server: ServerRecord, read_at: datetime) -> ServerStatus:
        """`read_at` is when `server` was read from the database. A newer report may exist that this server could not read."""
        node, state, environment = self._node, self._node.state, self._node.view.last_known
        is_master = environment is not None and server.name == environment.master
        position: ServerRoleName = "master" if is_master else "standby" if server.may_become_master else "server"
        if server.name == state.server:
            reason = state.reason if node.attachment is state.attachment else "the master has not answered for too long"
            reason = node.certificate.removal_message or reason
            return ServerStatus(server.name, position, node.attachment.value, reason, node.health.attachment_since.utc)
        if server.name == state.master and node.attachment is Attachment.DETACHED:
            reason = f"this server does not reach it: {state.reason}"
            return ServerStatus(server.name, position, "lost", reason, node.health.attachment_since.utc)
        if server.name == state.master and node.is_attached and state.last_seen is not None:
            # The connection to a frozen master stays open, so only the database shows that it does not act.
            if node.health.is_master_unconfirmed:
                return ServerStatus(server.name, position, "lost", "it does not confirm its mastership", state.last_seen.utc)
            return ServerStatus(server.name, position, "attached", "this server is attached to it", state.last_seen.utc)
        return ServerStatus(server.name, position, *self._state_from_report(server, environment, read_at), server.last_seen)

    def _state_from_report(
        self, server: ServerRecord, environment: Environment | None, read_at: datetime
    ) -> tuple[ServerStanding, str]:
        if server.attached is None or server.last_seen is None:
            return "unknown", "it has never reported its state"
        if is_report_stale(server.last_seen, read_at):
            reported = "attached" if server.attached else "detached"
            return "silent", f"it has not reported for more than {REPORT_STALE_AFTER_SECONDS:g} s; before that it was {reported}"
        if not server.attached:
            return "detached", "it reports that it cannot reach the master; its own page shows the reason"
        return self._state_contradicting_report(server, environment) or ("attached", "it reports that it is attached")

    def _state_contradicting_report(
        self, server: ServerRecord, environment: Environment | None
    ) -> tuple[ServerStanding, str] | None:
        """What contradicts a recent report that says "attached"."""
        if environment is not None and (server.epoch or 0) < environment.epoch:
            return "behind", f"it last reported epoch {server.epoch}, and this is epoch {environment.epoch}"
        if self._node.mastership is Mastership.ACTIVE and self._followers.idle_seconds(server.name) > MAX_KEYRING_POLL_GAP_SECONDS:
            return (
                "silent",
                f"it has not asked this master for more than {MAX_KEYRING_POLL_GAP_SECONDS:g} s, and has not reported why",
            )
        if environment is not None and environment.current_key_id is not None and server.key_id != environment.current_key_id.hex():
            return "behind", "it does not hold the current master secret"
        return None

    def mark_silent_unfit(self, candidates: list[Candidate]) -> list[Candidate]:
        """Mark silent standbys as not fit, although their last report in the database says that they are."""
        silent = {each.name: each.reason for each in self.all() if each.state == "silent"}
        return [
            Candidate(each.name, False, None, (silent[each.name],)) if each.fit and each.name in silent else each
            for each in candidates
        ]
