"""Finds out whether this master can hand out the keyring. If it cannot, a standby replaces it (failover/auto_takeover.py)."""

import asyncio

from ssod.common.ports import PeerFailed
from ssod.core.ha.staleness import is_report_stale
from ssod.core.ha.state import Attachment
from ssod.db.records import ServerRecord
from ssod.failover.eligibility import MasterEligibilityChecker
from ssod.node.context import ServiceBase, ServiceContext

MASTER_UNREACHABLE_MESSAGE = "no other server reaches it at its enrolled address"
MASTER_PORT_CLOSED_MESSAGE = "its enrolled address accepts no new connection"
# How long to wait for a server's answer (seconds).
PEER_PROBE_TIMEOUT = 2.0
# After a master has begun to act, the other servers have this long to attach (seconds).
ATTACH_GRACE_SECONDS = 4.0


class MasterSelfCheck(ServiceBase):
    def __init__(self, context: ServiceContext, eligibility: MasterEligibilityChecker) -> None:
        super().__init__(context)
        self._followers = context.ha.followers
        self._peers = context.ha.peers
        self._eligibility = eligibility
        self._has_reached_itself = False

    async def problems(self, *, is_new_master: bool) -> list[str]:
        """`is_new_master`: this server has taken over a few minutes ago."""
        if own := self._eligibility.keyring_serving_problems():
            return own
        node = self._node
        # While its lease had lapsed, the master has refused the other servers. That says nothing about the network.
        if node.clock.monotonic() - max(node.state.since.monotonic, node.lease.lapsed_until) < ATTACH_GRACE_SECONDS:
            return []
        await self._node_sync.sync_if_stale(reports=True)
        now = node.clock.now().utc
        others = [each for name, each in node.view.enrolled.items() if name != node.state.server]
        running = [each for each in others if each.epoch == node.state.epoch and not is_report_stale(each.last_seen, now)]
        detached = [each for each in running if not each.attached]
        asking = [each for each in others if self._followers.has_open_request(each.name)]
        is_reached = any(each.attached or self._followers.is_attached(each.name) for each in asking)  # a report may be late
        if not is_reached and await self._is_cause_of_detachment(detached, is_new_master=is_new_master):
            return [MASTER_UNREACHABLE_MESSAGE]
        return [MASTER_PORT_CLOSED_MESSAGE] if await self._is_port_closed(is_suspected=bool(detached)) else []

    async def _is_cause_of_detachment(self, detached: list[ServerRecord], *, is_new_master: bool) -> bool:
        """Whether it is this master's fault that no server is attached."""
        # If several servers fail, the master is the likely cause. But if a takeover has not helped, another one will not either.
        if len(detached) > 1 and not is_new_master:
            return True
        # A single standby may be cut off itself. It is not, if this master reaches it.
        states = await asyncio.gather(*(self._probe_attachment(each) for each in detached if each.may_become_master))
        return any(state not in {None, Attachment.ATTACHED} for state in states)

    async def _is_port_closed(self, *, is_suspected: bool) -> bool:
        """Whether only open connections still work, for example after a change of the firewall. In some networks, a host never
        reaches its own address. So a failure counts only after a success.
        """
        itself = self._node.view.enrolled.get(self._node.state.server)
        if itself is None or (self._has_reached_itself and not is_suspected):
            return False
        is_reachable = await self._probe_attachment(itself) is not None
        self._has_reached_itself |= is_reachable
        return self._has_reached_itself and not is_reachable

    async def _probe_attachment(self, server: ServerRecord) -> str | None:
        """None if the server does not answer."""
        try:
            return (await self._peers.get_status(server, PEER_PROBE_TIMEOUT, selftest=False)).state
        except PeerFailed:
            return None
