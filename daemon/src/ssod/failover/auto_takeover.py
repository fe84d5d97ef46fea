"""Lets a standby replace a lost master automatically, if `promotion = "automatic"` is configured.

core/ha/takeover.py decides when a standby takes over. If two standbys try at the same time, the database accepts only one.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from functools import partial

from ssod.common.executor import Offload
from ssod.common.ports import Audit, Call
from ssod.core.access import Caller
from ssod.core.ha.staleness import REPORT_SECONDS
from ssod.core.ha.state import Mastership
from ssod.core.ha.takeover import ITSELF, Situation, Standby, Watch, cause, news, objections, position, silence, waits, why_not
from ssod.errors import ActivationRefused, AuditUnavailable, DatabaseUnavailable, SsodError
from ssod.failover.eligibility import Fitness
from ssod.failover.master_check import Serving
from ssod.failover.mastership import MastershipService
from ssod.failover.repository import TakeoverRepository
from ssod.node.state import Node
from ssod.system import audit_barrier

# A standby that takes over automatically checks the master every LOOK_PAUSE seconds. Any other standby only checks itself, every
# IDLE_PAUSE seconds.
LOOK_PAUSE = 0.5
IDLE_PAUSE = 5.0
# How long a standby waits between two checks of itself (seconds). This check takes longer than a check of the master, because it
# reads the disk.
FITNESS_PAUSE = 5.0

_UNASKED = Call(Caller(ITSELF, frozenset()), "")


class Takeovers:
    """Use this only from the event loop's thread."""

    def __init__(
        self,
        node: Node,
        mastership: MastershipService,
        fitness: Fitness,
        serving: Serving,
        repository: TakeoverRepository,
        audit: Audit,
        offload: Offload,
        say: Callable[[str], None],
        warn: Callable[[str], None],
    ) -> None:
        self._node = node
        self._mastership = mastership
        self._fitness = fitness
        self._serving = serving
        self._repository = repository
        self._audit = audit
        self._offload = offload
        self._say = say
        self._warn = warn
        self._watch = Watch()
        self._read_at = self._judged_at = self._served_at = self._told_at = float("-inf")
        self._told: tuple[object, ...] = ()
        self._warned: str | None = None

    @property
    def _stands_by(self) -> bool:
        """Whether this server takes over automatically if the master is lost."""
        return self._node.promotion.is_automatic and self._node.may_become_master

    @property
    def pause_seconds(self) -> float:
        # The present master also uses the short pause, because it becomes a standby when it steps down.
        return LOOK_PAUSE if self._stands_by else IDLE_PAUSE

    async def look(self) -> None:
        """Check the master once, and take over if it is lost. If automatic takeovers are off, a standby only reports whether it
        could be the master.
        """
        if not self._node.may_become_master:
            return
        if self._node.state.database_lost is not None:
            self._told = ()  # a restored copy of the database may lack this server's report, so report again
        try:
            if not self._node.promotion.is_automatic:
                await self._judge_itself()
                return
            situation = await self._read()
            if situation.is_master(self._node.state.server):
                self._watch.begin_anew()
                await self._note_beginning(situation)
                await self._report_as_master(situation)
            else:
                await self._stand_by(situation)
        except DatabaseUnavailable:
            self._watch.begin_anew()  # no master can confirm its mastership now, so do not count this time

    async def see(self) -> None:
        """Read the latest takeovers and pauses, before the status of this server is shown."""
        if not self._node.promotion.is_automatic:
            self._node.situation = None
        elif self._node.clock.monotonic() - self._read_at > LOOK_PAUSE:
            try:
                await self._read()
            except DatabaseUnavailable:
                return  # the status shows that the database is lost

    async def _read(self) -> Situation:
        self._read_at = self._node.clock.monotonic()
        state = self._node.state
        situation = await self._offload(self._repository.read_situation, state.epoch, state.master)
        if self._node.has_removed_master and situation.master == state.master:
            situation = situation._replace(master_problems=("it was removed before the database was rolled back",))
        self._node.situation = situation
        return situation

    async def _stand_by(self, situation: Situation) -> None:
        node = self._node
        watched = self._watch.look(situation, node.clock.monotonic())
        await self._judge_itself()
        standby = Standby(node.state.server, node.promotion, 0, tuple(self._node.unfit))
        if (situation.master is not None or situation.is_rolled_back) and waits(standby, situation, watched) is not None:
            self._warned = None
            return
        against = objections(standby, situation)
        if against:
            if situation.epoch > 0:  # a new environment has had no master yet
                self._warn_once(f"{standby.name} does not take over from {situation.master or 'anybody'}: {'; '.join(against)}")
            return
        said = await self._offload(self._repository.said)
        standby = standby._replace(position=position(standby.name, node.promotion.rank, said, situation))
        if not why_not(standby, situation, watched):
            await self._take_over(situation, watched)

    async def _judge_itself(self) -> None:
        """Write to the database whether this standby could be the master. The other standbys and people read this."""
        now, promotion = self._node.clock.monotonic(), self._node.promotion
        if now - self._judged_at >= FITNESS_PAUSE:
            self._node.unfit, self._judged_at = await self._fitness.takeover_problems(), now
        told = (promotion, *self._node.unfit)
        if told != self._told or now - self._told_at >= REPORT_SECONDS:
            after = promotion.after if promotion.is_automatic else None
            await self._offload(self._repository.say, self._node.state.server, promotion.rank, after, self._node.unfit)
            self._told, self._told_at = told, now

    async def _report_as_master(self, situation: Situation) -> None:
        """If this master cannot hand out the keyring, write that to the database, so that a fit standby takes over. This server
        stays the master until then, because there may be no such standby.
        """
        node, now = self._node, self._node.clock.monotonic()
        if node.mastership is not Mastership.ACTIVE or (not situation.master_problems and now - self._served_at < FITNESS_PAUSE):
            return
        self._served_at = now
        problems = await self._serving.problems(is_new_master=news(situation).replaced is not None)
        if problems:
            self._warn_once(f"this master cannot hand out the keyring, and asks a standby to take over: {'; '.join(problems)}")
        if tuple(problems) != situation.master_problems or (problems and now - self._told_at >= REPORT_SECONDS):
            await self._offload(self._repository.say, node.state.server, node.promotion.rank, node.promotion.after, problems)
            self._told, self._told_at = (), now

    async def _take_over(self, situation: Situation, watched: float) -> None:
        reason, lost_at = cause(situation, watched), situation.now - silence(situation.holder, watched)
        write = partial(self._repository.take_over, self._node.state.server, situation, reason, lost_at)
        try:
            taken = await self._mastership.take_over(_UNASKED, situation.epoch, reason, write)
        except ActivationRefused as refusal:
            # Report at once that this server cannot be the master, so that the next standby need not wait for it.
            self._node.unfit, self._judged_at = list(refusal.conditions), self._node.clock.monotonic()
            self._warn_once(f"{refusal.detail} from {situation.master}: {'; '.join(refusal.conditions)}")
        except DatabaseUnavailable:
            raise
        except SsodError as error:
            self._warn_once(f"the takeover from {situation.master} is not complete: {error.detail}")
        else:
            if taken is not None:
                await self._note_beginning(await self._read())

    def _warn_once(self, message: str) -> None:
        if message != self._warned:
            self._warn(message)
        self._warned = message

    async def _note_beginning(self, situation: Situation) -> None:
        """After a takeover, record once that this server now acts as the master, and how long there was no master."""
        newest = situation.takeovers[0] if situation.takeovers else None
        if newest is None or newest.epoch != situation.epoch or newest.acted_at is not None:
            return
        if self._node.mastership is not Mastership.ACTIVE:
            return
        acted = await self._offload(self._repository.acted, newest.epoch)
        if acted is not None:
            self._say(acted.sentence())
            with suppress(AuditUnavailable):  # the takeover itself is already in the audit log
                self._audit.record(_UNASKED, "took over from master", acted.sentence(), self._node.key_id or "")
                await audit_barrier.written()
            audit_barrier.forget()
            await self._read()
