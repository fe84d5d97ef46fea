"""Keeps this server's mastership in the database: confirms it every few seconds, resumes it after a restart, and releases it.

The database names the master. core/ha/lease.py decides whether this running ssod is meant, or another one with the same server
name.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from ssod.common.executor import Offload
from ssod.core.ha.events import Activated, Deactivated, EnvironmentRead, MasterLost, NotifyOthers
from ssod.core.ha.lease import Claim, Holder, Instance, Tenure
from ssod.core.ha.state import CONFIRMATION_WINDOW, Elsewhere, Instant, Mastership, must_wait
from ssod.db.environment import EnvironmentRepository
from ssod.db.records import RIVAL_PAUSE, Environment
from ssod.errors import DatabaseUnavailable
from ssod.node.keyring_store import Sealing, as_the_database_says, keyring_problems
from ssod.node.read_sequence import LookOrder
from ssod.node.state import Node


class Holding:
    def __init__(
        self,
        node: Node,
        repository: EnvironmentRepository,
        sealing: Sealing,
        order: LookOrder,
        offload: Offload,
        warn: Callable[[str], None],
        notify_all: Callable[[], None],
    ) -> None:
        self._node = node
        self._repository = repository
        self._sealing = sealing
        self._order = order
        self._offload = offload
        self._warn = warn
        self._notify_all = notify_all
        self._tenure = Tenure(repository.instance or Instance(node.state.server))
        self._claim = Claim.OURS
        self._named: tuple[int, float] | None = None
        self._settling = asyncio.Lock()
        self._announced = float("-inf")
        self._rival: str | None = None
        self._keyring_problems: list[str] = []

    async def confirm(self, look: int, began: Instant) -> bool:
        """Confirm in the database that this server acts as the master, and return whether the database accepted it. Raises
        DatabaseUnavailable.

        The confirmation counts from `began`, the time of the request, because the answer may have taken long. `look` is the number
        of the caller's read of the database (LookOrder). If the result of a later read was used already, this confirmation does not
        change the server's state.
        """
        state = self._node.state
        if state.mastership is Mastership.PASSIVE or not await self._hold(state.epoch):
            return False
        now = self._node.state
        if look >= self._order.taken and now.epoch == state.epoch and now.mastership is not Mastership.PASSIVE:
            self._node.apply(EnvironmentRead(state.server, state.epoch, began))
        return True

    async def _hold(self, epoch: int, over: Holder | None = None) -> bool:
        node = self._node
        confirmed = await self._offload(self._repository.confirm, node.state.server, epoch, over)
        if confirmed is None:
            return False
        node.confirmation = confirmed
        if node.state.mastership is Mastership.PASSIVE:
            # If this server does not begin to act as the master now, it must withdraw this confirmation, so that another server
            # does not have to wait until the confirmation expires.
            node.owed = (epoch, confirmed)
        return True

    async def elsewhere(self, environment: Environment) -> Elsewhere | None:
        """The other running ssod that is the master under this server's name, if there is one."""
        node = self._node
        if environment.master != node.state.server:
            return None
        self._claim = self._tenure.judge(environment.epoch, environment.holder, node.clock.monotonic())
        acts = node.state.mastership is not Mastership.PASSIVE and node.state.epoch == environment.epoch
        if self._claim is Claim.FREE and acts:  # an older copy of the database was restored, and names an earlier run of ssod
            self._claim = Claim.OURS if await self._hold(environment.epoch, environment.holder) else Claim.UNCLEAR
        if self._claim in {Claim.OURS, Claim.FREE}:
            return None
        return Elsewhere(environment.holder.address, is_copy=self._claim is Claim.TAKEN)

    def mind_rival(self) -> None:
        """If this server is the master, and another running ssod has the same name, warn once in the journal."""
        rival = self._node.rival_warning()
        if rival is not None and rival != self._rival:
            self._warn(rival)
        self._rival = rival

    async def announce_rival(self, environment: Environment) -> None:
        """If another running ssod is the master under this server's name, record in the database that this ssod runs too. The
        master then warns people.
        """
        now = self._node.clock.monotonic()
        if environment.master == self._node.state.server and self._claim is Claim.TAKEN and now - self._announced >= RIVAL_PAUSE:
            self._announced = now
            await self._offload(self._repository.rival, environment.master, environment.epoch)

    async def settle(self) -> None:
        """Record in the database that this server has stepped down. Otherwise, the next master would have to wait until the last
        confirmation expires.
        """
        async with self._settling:
            owed = self._node.owed
            if owed is None:
                return
            try:
                await self._offload(self._repository.stepped_down, *owed)
            except DatabaseUnavailable as error:
                self._node.lose_database(error)
                return  # `settle` runs again after the next successful read of the database
            if self._node.owed == owed:
                self._node.owed = None

    async def hand_back(self) -> None:
        """Release the mastership when `ssod` stops."""
        if self._node.mastership is Mastership.ACTIVE:
            self._node.owed = (self._node.state.epoch, self._node.confirmation)
        await self.settle()

    def changed(self, event: Activated | Deactivated) -> None:
        """Apply a change that this server has made in the database. Results of earlier reads of the database are ignored from now
        on.
        """
        self._order.void()
        if isinstance(self._node.apply(event), NotifyOthers):
            self._notify_all()

    async def resume(self, environment: Environment) -> None:
        """The database names this server as the master: begin to act, if this server has the right keyring."""
        node = self._node
        if not node.mandate.given():
            self._do_not_resume(environment, node.mandate.missing())
            return
        if node.removed is not None or node.has_removed_master:
            self._do_not_resume(environment, "the restored database names this server as the master, but it was removed since")
            return
        failed, before = keyring_problems(node.keyring, environment, node.ledger.pruned), self._keyring_problems
        self._keyring_problems = failed
        if failed:
            if failed != before:  # the watcher tries again every second
                self._warn(f"the database calls this server the master, and it cannot act as one: {'; '.join(failed)}")
            self._do_not_resume(environment, failed[0])
            return
        if self._named is None or self._named[0] != environment.epoch:
            self._named = (environment.epoch, node.clock.monotonic())
        # Wait until the earlier master can no longer act, by the database's clock or by this host's clock. One of the two is
        # enough, because the database's clock may have been set back.
        waited = node.clock.monotonic() - self._named[1]
        if must_wait(environment.earlier_master_confirmed) > 0 and waited <= CONFIRMATION_WINDOW:
            return  # the watcher tries again
        if node.keyring is not None and node.keyring.epoch != environment.epoch:
            await self._sealing.alter(lambda keyring: as_the_database_says(keyring, environment).at(environment.epoch))
        began, taken = node.clock.now(), self._order.taken
        over = environment.holder if self._claim is Claim.FREE else None
        # `settle` may be withdrawing an earlier confirmation at this moment. Wait for it, so that it does not withdraw the new one.
        async with self._settling:
            held = await self._hold(environment.epoch, over)
            # Meanwhile, this server may have learnt that another server is the master.
            unchanged = taken == self._order.taken and node.state.mastership is Mastership.PASSIVE
            if held and unchanged and node.mandate.given():
                node.owed = None
                self.changed(Activated(environment.epoch, began))

    def _do_not_resume(self, environment: Environment, reason: str) -> None:
        node = self._node
        node.apply(MasterLost(reason, node.clock.now()))
        if node.state.mastership is Mastership.PASSIVE and environment.confirmation is not None and self._claim is Claim.OURS:
            node.owed = (environment.epoch, environment.confirmation)  # withdraw the confirmation from before ssod was killed
