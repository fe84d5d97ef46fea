"""Shows which servers could replace a lost master, and lets people pause automatic takeovers."""

from __future__ import annotations

from ssod.access.authorizer import Authority
from ssod.common.executor import Offload
from ssod.common.ports import Audit, Call
from ssod.core.alerts.candidates import Candidate, candidates
from ssod.core.ha.takeover import Pause, Situation
from ssod.errors import DatabaseUnavailable
from ssod.failover.repository import TakeoverRepository
from ssod.node.state import Node


class Pauses:
    def __init__(self, node: Node, repository: TakeoverRepository, authority: Authority, audit: Audit, offload: Offload) -> None:
        self._node = node
        self._repository = repository
        self._authority = authority
        self._audit = audit
        self._offload = offload

    async def begin(self, call: Call, reason: str, seconds: float | None) -> Pause:
        """Pause takeovers on all hosts. A new pause replaces one with the same reason."""
        self._authority.everywhere(call.caller, "manage master")
        self._audit.record(call, "pause takeovers", reason)
        pause = await self._offload(self._repository.pause, reason, call.caller.name, seconds)
        await self._look()
        return pause

    async def end(self, call: Call, reason: str | None) -> tuple[Pause, ...]:
        """End the pause with this reason, or all pauses. Returns the pauses that it has ended."""
        self._authority.everywhere(call.caller, "manage master")
        self._audit.record(call, "resume takeovers", reason or "")
        ended = await self._offload(self._repository.resume, reason)
        await self._look()
        return ended

    async def candidates(self, call: Call) -> tuple[Situation, list[Candidate]]:
        """The servers that could take over from the master. Raises DatabaseUnavailable."""
        self._authority.everywhere(call.caller, "manage master")
        return await self._judge()

    async def standbys(self) -> list[Candidate] | None:
        """Like `candidates`, for the status. None if the database cannot be reached."""
        try:
            _, found = await self._judge()
        except DatabaseUnavailable:
            return None
        return found

    async def fit(self) -> frozenset[str]:
        """The names of the servers that could become the master now. Empty if the database cannot be reached."""
        return frozenset(each.name for each in await self.standbys() or () if each.fit)

    async def _judge(self) -> tuple[Situation, list[Candidate]]:
        situation = await self._offload(self._repository.read_situation, self._node.state.epoch, self._node.state.master)
        servers, said = await self._offload(self._repository.servers), await self._offload(self._repository.said)
        return situation, candidates(situation, servers, said)

    async def _look(self) -> None:
        """Read the pauses again, so that the status of this server shows the change at once."""
        if self._node.promotion.is_automatic:
            self._node.situation = await self._offload(
                self._repository.read_situation, self._node.state.epoch, self._node.state.master
            )
