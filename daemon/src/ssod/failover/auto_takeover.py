"""Lets a standby replace a lost master automatically, if `promotion = "automatic"` is configured.

core/ha/takeover.py decides when a standby takes over. If two standbys try at the same time, the database accepts only one.
"""

from __future__ import annotations

from contextlib import suppress
from functools import partial

from ssod.access.authorizer import NO_ROLE
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.core.ha.staleness import REPORT_INTERVAL
from ssod.core.ha.state import Mastership
from ssod.core.ha.takeover import (
    SYSTEM_CALLER,
    SilenceTimer,
    Standby,
    TakeoverState,
    silence_seconds,
    standby_blockers,
    summarize_takeovers,
    takeover_blockers,
    takeover_position,
    takeover_reason,
    wait_reason,
)
from ssod.errors import ActivationRefused, AuditUnavailable, DatabaseUnavailable, SsodError
from ssod.failover.eligibility import EligibilityChecker
from ssod.failover.master_check import MasterSelfCheck
from ssod.failover.mastership import MastershipService
from ssod.failover.repository import TakeoverRepository
from ssod.node.context import Component, Context
from ssod.system import audit_barrier

# A standby that takes over automatically checks the master every LOOK_PAUSE seconds. Any other standby only checks itself, every
# IDLE_PAUSE seconds.
CHECK_INTERVAL = 0.5
IDLE_INTERVAL = 5.0
# How long a standby waits between two checks of itself (seconds). This check takes longer than a check of the master, because it
# reads the disk.
SELF_CHECK_INTERVAL = 5.0

_SYSTEM_CALL = Call(Caller(SYSTEM_CALLER, frozenset()), "")


class AutoTakeover(Component):
    """Use this only from the event loop's thread."""

    def __init__(
        self,
        context: Context,
        mastership: MastershipService,
        eligibility: EligibilityChecker,
        self_check: MasterSelfCheck,
        repository: TakeoverRepository,
    ) -> None:
        super().__init__(context)
        self._mastership = mastership
        self._eligibility = eligibility
        self._self_check = self_check
        self._repository = repository
        self._info = context.info
        self._warn = context.warn
        self._silence = SilenceTimer()
        self._read_at = self._checked_at = self._master_checked_at = self._reported_at = float("-inf")
        self._last_report: tuple[object, ...] = ()
        self._last_warning: str | None = None

    @property
    def _is_automatic_standby(self) -> bool:
        """Whether this server takes over automatically if the master is lost."""
        return self._node.settings.promotion.is_automatic and self._node.settings.may_become_master

    @property
    def check_interval(self) -> float:
        # The present master also uses the short pause, because it becomes a standby when it steps down.
        return CHECK_INTERVAL if self._is_automatic_standby else IDLE_INTERVAL

    async def check_master(self) -> None:
        """Check the master once, and take over if it is lost. If automatic takeovers are off, a standby only reports whether it
        could be the master.
        """
        if not self._node.settings.may_become_master:
            return
        if self._node.state.database_error is not None:
            self._last_report = ()  # a restored copy of the database may lack this server's report, so report again
        try:
            if not self._node.settings.promotion.is_automatic:
                await self._report_eligibility()
                return
            situation = await self._read_state()
            if situation.is_master(self._node.state.server):
                self._silence.reset()
                await self._record_completion(situation)
                await self._report_as_master(situation)
            else:
                await self._take_over_if_due(situation)
        except DatabaseUnavailable:
            self._silence.reset()  # no master can confirm its mastership now, so do not count this time

    async def refresh_state(self) -> None:
        """Read the latest takeovers and pauses, before the status of this server is shown."""
        if not self._node.settings.promotion.is_automatic:
            self._node.takeover.set_state(None)
        elif self._node.clock.monotonic() - self._read_at > CHECK_INTERVAL:
            try:
                await self._read_state()
            except DatabaseUnavailable:
                return  # the status shows that the database is lost

    async def _read_state(self) -> TakeoverState:
        self._read_at = self._node.clock.monotonic()
        state = self._node.state
        situation = await self._executor(self._repository.read_state, state.epoch, state.master)
        if self._node.health.has_removed_master and situation.master == state.master:
            situation = situation._replace(master_problems=("it was removed before the database was rolled back",))
        self._node.takeover.set_state(situation)
        return situation

    async def _take_over_if_due(self, situation: TakeoverState) -> None:
        node = self._node
        watched = self._silence.measure(situation, node.clock.monotonic())
        await self._report_eligibility()
        standby = Standby(node.state.server, node.settings.promotion, 0, node.takeover.problems)
        if (situation.master is not None or situation.is_rolled_back) and wait_reason(standby, situation, watched) is not None:
            self._last_warning = None
            return
        blockers = standby_blockers(standby, situation)
        if blockers:
            if situation.epoch > 0:  # a new environment has had no master yet
                self._warn_once(f"{standby.name} does not take over from {situation.master or 'anybody'}: {'; '.join(blockers)}")
            return
        reports = await self._executor(self._repository.read_reports)
        standby = standby._replace(position=takeover_position(standby.name, node.settings.promotion.rank, reports, situation))
        if not takeover_blockers(standby, situation, watched):
            await self._take_over(situation, watched)

    async def _report_eligibility(self) -> None:
        """Write to the database whether this standby could be the master. The other standbys and people read this."""
        now, promotion = self._node.clock.monotonic(), self._node.settings.promotion
        if now - self._checked_at >= SELF_CHECK_INTERVAL:
            self._node.takeover.set_problems(await self._eligibility.takeover_problems())
            self._checked_at = now
        report = (promotion, *self._node.takeover.problems)
        if report != self._last_report or now - self._reported_at >= REPORT_INTERVAL:
            after = promotion.after if promotion.is_automatic else None
            await self._executor(
                self._repository.put_report, self._node.state.server, promotion.rank, after, self._node.takeover.problems
            )
            self._last_report, self._reported_at = report, now

    async def _report_as_master(self, situation: TakeoverState) -> None:
        """If this master cannot hand out the keyring, write that to the database, so that a fit standby takes over. This server
        stays the master until then, because there may be no such standby.
        """
        node, now = self._node, self._node.clock.monotonic()
        if node.mastership is not Mastership.ACTIVE or (
            not situation.master_problems and now - self._master_checked_at < SELF_CHECK_INTERVAL
        ):
            return
        self._master_checked_at = now
        problems = await self._self_check.problems(is_new_master=summarize_takeovers(situation).replaced is not None)
        if problems:
            self._warn_once(f"this master cannot hand out the keyring, and asks a standby to take over: {'; '.join(problems)}")
        if tuple(problems) != situation.master_problems or (problems and now - self._reported_at >= REPORT_INTERVAL):
            await self._executor(
                self._repository.put_report,
                node.state.server,
                node.settings.promotion.rank,
                node.settings.promotion.after,
                problems,
            )
            self._last_report, self._reported_at = (), now

    async def _take_over(self, situation: TakeoverState, watched: float) -> None:
        reason, lost_at = takeover_reason(situation, watched), situation.now - silence_seconds(situation.holder, watched)
        write = partial(self._repository.take_over, self._node.state.server, situation, reason, lost_at)
        try:
            new_epoch = await self._mastership.take_over(_SYSTEM_CALL, situation.epoch, reason, write)
        except ActivationRefused as refusal:
            # Report at once that this server cannot be the master, so that the next standby need not wait for it.
            self._node.takeover.set_problems(refusal.conditions)
            self._checked_at = self._node.clock.monotonic()
            self._warn_once(f"{refusal.detail} from {situation.master}: {'; '.join(refusal.conditions)}")
        except DatabaseUnavailable:
            raise
        except SsodError as error:
            self._warn_once(f"the takeover from {situation.master} is not complete: {error.detail}")
        else:
            if new_epoch is not None:
                await self._record_completion(await self._read_state())

    def _warn_once(self, message: str) -> None:
        if message != self._last_warning:
            self._warn(message)
        self._last_warning = message

    async def _record_completion(self, situation: TakeoverState) -> None:
        """After a takeover, record once that this server now acts as the master, and how long there was no master."""
        newest = situation.takeovers[0] if situation.takeovers else None
        if newest is None or newest.epoch != situation.epoch or newest.acted_at is not None:
            return
        if self._node.mastership is not Mastership.ACTIVE:
            return
        takeover = await self._executor(self._repository.mark_completed, newest.epoch)
        if takeover is not None:
            self._info(takeover.describe())
            with suppress(AuditUnavailable):  # the takeover itself is already in the audit log
                line = ("took over from master", takeover.describe(), self._node.key_id or "")
                self._authorizer.authorize(_SYSTEM_CALL, NO_ROLE, audit=line)
                await audit_barrier.wait_written()
            audit_barrier.clear()
            await self._read_state()
