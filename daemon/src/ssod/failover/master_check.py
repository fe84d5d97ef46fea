"""Finds out whether this master can hand out the keyring. If it cannot, a standby replaces it (failover/auto_takeover.py)."""

from __future__ import annotations

import asyncio

from ssod.common.ports import PeerFailed
from ssod.core.ha.staleness import is_silent
from ssod.core.ha.state import Attachment
from ssod.db.records import ServerRecord
from ssod.failover.eligibility import Fitness
from ssod.node.sync import Membership

UNREACHED = "no other server reaches it at its enrolled address"
CLOSED = "its enrolled address accepts no new connection"
# How long to wait for a server's answer (seconds).
PROBE_SECONDS = 2.0
# After a master has begun to act, the other servers have this long to attach (seconds).
ATTACH_SECONDS = 4.0


class Serving:
    def __init__(self, membership: Membership, fitness: Fitness) -> None:
        self._membership = membership
        self._fitness = fitness
        self._has_reached_itself = False

    async def problems(self, *, is_new_master: bool) -> list[str]:
        """`is_new_master`: this server has taken over a few minutes ago."""
        if own := self._fitness.serving_problems():
            return own
        membership, node = self._membership, self._membership.node
        if node.clock.monotonic() - node.state.since.monotonic < ATTACH_SECONDS:
            return []
        await membership.look(reports=True)
        now = node.clock.now().utc
        others = [each for name, each in membership.enrolled.items() if name != node.state.server]
        running = [each for each in others if each.epoch == node.state.epoch and not is_silent(each.last_seen, now)]
        detached = [each for each in running if not each.attached]
        is_reached = any(each.attached and membership.followers.is_asking(each.name) for each in others)
        if not is_reached and await self._is_cause(detached, is_new_master=is_new_master):
            return [UNREACHED]
        return [CLOSED] if await self._is_closed(is_suspected=bool(detached)) else []

    async def _is_cause(self, detached: list[ServerRecord], *, is_new_master: bool) -> bool:
        """Whether it is this master's fault that no server is attached."""
        # If several servers fail, the master is the likely cause. But if a takeover has not helped, another one will not either.
        if len(detached) > 1 and not is_new_master:
            return True
        # A single standby may be cut off itself. It is not, if this master reaches it.
        states = await asyncio.gather(*(self._state_of(each) for each in detached if each.may_become_master))
        return any(state not in {None, Attachment.ATTACHED} for state in states)

    async def _is_closed(self, *, is_suspected: bool) -> bool:
        """Whether only open connections still work, for example after a change of the firewall. In some networks, a host never
        reaches its own address. So a failure counts only after a success.
        """
        itself = self._membership.enrolled.get(self._membership.node.state.server)
        if itself is None or (self._has_reached_itself and not is_suspected):
            return False
        answers = await self._state_of(itself) is not None
        self._has_reached_itself |= answers
        return self._has_reached_itself and not answers

    async def _state_of(self, server: ServerRecord) -> str | None:
        """None if the server does not answer."""
        try:
            return (await self._membership.peers.look(server, PROBE_SECONDS, selftest=False)).state
        except PeerFailed:
            return None
