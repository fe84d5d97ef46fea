"""Shows which servers could replace a lost master, and lets people pause automatic takeovers."""

from ssod.common.ports import Call
from ssod.core.alerts.candidates import Candidate, list_master_candidates
from ssod.core.ha.takeover import Pause, TakeoverState
from ssod.errors import DatabaseUnavailable
from ssod.failover.repository import TakeoverRepository
from ssod.node.context import ServiceBase, ServiceContext


class TakeoverService(ServiceBase):
    def __init__(self, context: ServiceContext, repository: TakeoverRepository) -> None:
        super().__init__(context)
        self._repository = repository

    async def pause(self, call: Call, reason: str, seconds: float | None) -> Pause:
        """Pause takeovers on all hosts. A new pause replaces one with the same reason."""
        self._authorizer.authorize(call, "manage master", audit=("pause takeovers", reason))
        pause = await self._executor(self._repository.pause, reason, call.caller.name, seconds)
        await self._refresh_state()
        return pause

    async def resume(self, call: Call, reason: str | None) -> tuple[Pause, ...]:
        """End the pause with this reason, or all pauses. Returns the pauses that it has ended."""
        self._authorizer.authorize(call, "manage master", audit=("resume takeovers", reason or ""))
        ended = await self._executor(self._repository.resume, reason)
        await self._refresh_state()
        return ended

    async def read_candidates(self, call: Call) -> tuple[TakeoverState, list[Candidate]]:
        """The servers that could take over from the master. Raises DatabaseUnavailable."""
        self._authorizer.authorize(call, "manage master", audit="never")
        return await self._read_candidates()

    async def candidates_for_status(self) -> list[Candidate] | None:
        """Like `read_candidates`, for the status. None if the database cannot be reached."""
        try:
            _unused, standbys = await self._read_candidates()
        except DatabaseUnavailable:
            return None
        return standbys

    @property
    def is_cluster(self) -> bool:
        return self._node.settings.mandate.managed_by == "cluster"

    async def eligible_standby_names(self) -> frozenset[str]:
        """The names of the servers that could become the master now. Empty if the database cannot be reached."""
        return frozenset(each.name for each in await self.candidates_for_status() or () if each.fit)

    async def _read_candidates(self) -> tuple[TakeoverState, list[Candidate]]:
        state = await self._executor(self._repository.read_state, self._node.state.epoch, self._node.state.master)
        servers, reports = await self._executor(self._repository.read_servers), await self._executor(self._repository.read_reports)
        return state, list_master_candidates(state, servers, reports, is_cluster=self.is_cluster)

    async def _refresh_state(self) -> None:
        """Read the pauses again, so that the status of this server shows the change at once."""
        node = self._node
        if node.settings.promotion.is_automatic:
            node.takeover.set_state(await self._executor(self._repository.read_state, node.state.epoch, node.state.master))
