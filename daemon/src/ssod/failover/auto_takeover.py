"""Lets a standby replace a lost master automatically, if `promotion = "automatic"` is configured.

core/ha/takeover.py decides when a standby takes over. If two standbys try at the same time, the database accepts only one.
"""

from collections.abc import Sequence
from contextlib import suppress
from functools import partial

from ssod.access.authorizer import NO_ROLE_REQUIRED
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.core.ha.grace import is_takeover_ruled_out
from ssod.core.ha.staleness import SERVER_REPORT_INTERVAL_SECONDS
from ssod.core.ha.state import Mastership
from ssod.core.ha.takeover import (
    SYSTEM_CALLER,
    LocalStandby,
    MasterSilenceTimer,
    PromotionPolicy,
    TakeoverState,
    lasting_takeover_blockers,
    master_silence_seconds,
    summarize_takeovers,
    takeover_blockers,
    takeover_position,
    takeover_reason,
    takeover_wait_reason,
)
from ssod.errors import ActivationRefused, AuditUnavailable, DatabaseUnavailable, SsodError
from ssod.failover.eligibility import MasterEligibilityChecker
from ssod.failover.master_check import MasterSelfCheck
from ssod.failover.mastership import MastershipService
from ssod.failover.repository import TakeoverRepository
from ssod.node.context import ServiceBase, ServiceContext
from ssod.system import audit_barrier

# A standby that takes over automatically checks the master every TAKEOVER_CHECK_INTERVAL seconds. Any other standby only checks
# itself, every IDLE_TAKEOVER_CHECK_INTERVAL seconds while it is fit.
TAKEOVER_CHECK_INTERVAL = 0.5
IDLE_TAKEOVER_CHECK_INTERVAL = 5.0
# How long a standby waits between two checks of itself (seconds). This check takes longer than a check of the master, because it
# reads the disk.
ELIGIBILITY_CHECK_INTERVAL = 5.0

_AUTO_TAKEOVER_CALL = Call(Caller(SYSTEM_CALLER, frozenset()), "")


class AutoTakeover(ServiceBase):
    """Use this only from the event loop's thread."""

    def __init__(
        self,
        context: ServiceContext,
        mastership: MastershipService,
        eligibility: MasterEligibilityChecker,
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
        self._silence = MasterSilenceTimer()
        self._read_at = self._checked_at = self._master_checked_at = self._reported_at = float("-inf")
        self._checked_facts: tuple[object, ...] = ()
        self._last_report: tuple[object, ...] = ()
        self._last_warning: str | None = None

    @property
    def check_interval(self) -> float:
        # The present master also uses the short interval, because it becomes a standby when it steps down.
        settings = self._node.settings
        is_urgent = settings.promotion.is_automatic or bool(self._node.takeover.problems)
        return TAKEOVER_CHECK_INTERVAL if is_urgent and settings.may_become_master else IDLE_TAKEOVER_CHECK_INTERVAL

    async def check_master(self) -> None:
        """Check the master once, and take over if it is lost. If automatic takeovers are off, a standby only reports whether it
        could be the master.
        """
        node = self._node
        if node.settings.may_become_master:
            await self._check_as_standby()
        if node.settings.promotion.is_automatic and not node.is_attached and node.state.database_error is None:
            audit_barrier.forget_audit_batches()  # this check only reads, even if a takeover has failed to write its line
            with suppress(DatabaseUnavailable):  # the next read of the environment reports it
                await self._check_whether_takeover_comes()

    async def _check_as_standby(self) -> None:
        if self._node.state.database_error is not None:
            self._last_report = ()  # a restored copy of the database may lack this server's report, so report again
        try:
            if not self._node.settings.promotion.is_automatic:
                await self._report_eligibility()
                return
            state = await self._read_state()
            if state.is_master(self._node.state.server):
                self._silence.reset()
                await self._record_completion(state)
                await self._report_master_problems(state)
            else:
                await self._take_over_if_due(state)
        except DatabaseUnavailable:
            self._silence.reset()  # no master can confirm its mastership now, so do not count this time

    async def _check_whether_takeover_comes(self) -> None:
        """A detached server stops encrypting as soon as it knows that no standby takes over (core/ha/grace.py)."""
        node, started = self._node, self._node.clock.monotonic()
        state = await self._read_state()
        reports = [each for each in await self._executor(self._repository.read_reports) if each.server in node.view.enrolled]
        node.takeover.set_ruled_out_at(started if is_takeover_ruled_out(state, reports) else None)

    async def refresh_state(self) -> None:
        """Read the latest takeovers and pauses, before the status of this server is shown."""
        if not self._node.settings.promotion.is_automatic:
            self._node.takeover.set_state(None)
        elif self._node.clock.monotonic() - self._read_at > TAKEOVER_CHECK_INTERVAL:
            with suppress(DatabaseUnavailable):  # the status shows that the database is lost
                await self._read_state()

    async def _read_state(self) -> TakeoverState:
        self._read_at = self._node.clock.monotonic()
        known = self._node.state
        state = await self._executor(self._repository.read_state, known.epoch, known.master)
        if self._node.health.has_removed_master and state.master == known.master:
            state = state._replace(master_problems=("it was removed before the database was rolled back",))
        self._node.takeover.set_state(state)
        return state

    async def _take_over_if_due(self, state: TakeoverState) -> None:
        node = self._node
        silent_for = self._silence.measure(state, node.clock.monotonic())
        await self._report_eligibility()
        standby = LocalStandby(node.state.server, node.settings.promotion, 0, node.takeover.problems)
        if (state.master is not None or state.is_rolled_back) and takeover_wait_reason(standby, state, silent_for) is not None:
            self._last_warning = None
            return
        blockers = lasting_takeover_blockers(standby, state)
        if blockers:
            if state.epoch > 0:  # a new environment has had no master yet
                self._warn_once(f"{standby.name} does not take over from {state.master or 'anybody'}: {'; '.join(blockers)}")
            return
        reports = await self._executor(self._repository.read_reports)
        standby = standby._replace(position=takeover_position(standby.name, node.settings.promotion.rank, reports, state))
        if not takeover_blockers(standby, state, silent_for):
            await self._take_over(state, silent_for)

    async def _report_eligibility(self) -> None:
        """Write to the database whether this standby could be the master. The other standbys and people read this."""
        node, now, promotion = self._node, self._node.clock.monotonic(), self._node.settings.promotion
        # Most problems end with an enrolment or a new keyring. Then check at once, so that nobody is shown a problem that is over.
        facts = (node.state.server in node.view.enrolled, node.key_id, node.seal.key_id)
        if now - self._checked_at >= ELIGIBILITY_CHECK_INTERVAL or (node.takeover.problems and facts != self._checked_facts):
            node.takeover.set_problems(await self._eligibility.takeover_problems())
            self._checked_at, self._checked_facts = now, facts
        if node.state.server not in node.view.listed:
            return  # nobody reads the report before this server is enrolled, and by then it would be wrong
        report = (promotion, *node.takeover.problems)
        if report != self._last_report or now - self._reported_at >= SERVER_REPORT_INTERVAL_SECONDS:
            await self._write_standby_report(promotion, self._node.takeover.problems)
            self._last_report, self._reported_at = report, now

    async def _report_master_problems(self, state: TakeoverState) -> None:
        """If this master cannot hand out the keyring, write that to the database, so that a fit standby takes over. This server
        stays the master until then, because there may be no such standby.
        """
        node, now = self._node, self._node.clock.monotonic()
        is_due = bool(state.master_problems) or now - self._master_checked_at >= ELIGIBILITY_CHECK_INTERVAL
        if node.mastership is not Mastership.ACTIVE or not is_due:
            return
        self._master_checked_at = now
        problems = await self._self_check.problems(is_new_master=summarize_takeovers(state).replaced is not None)
        if problems:
            self._warn_once(f"this master cannot hand out the keyring, and asks a standby to take over: {'; '.join(problems)}")
        if tuple(problems) != state.master_problems or (problems and now - self._reported_at >= SERVER_REPORT_INTERVAL_SECONDS):
            await self._write_standby_report(node.settings.promotion, problems)
            self._last_report, self._reported_at = (), now

    async def _write_standby_report(self, promotion: PromotionPolicy, problems: Sequence[str]) -> None:
        after = promotion.after if promotion.is_automatic else None
        await self._executor(self._repository.put_standby_report, self._node.state.server, promotion.rank, after, problems)

    async def _take_over(self, state: TakeoverState, silent_for: float) -> None:
        reason, lost_at = takeover_reason(state, silent_for), state.now - master_silence_seconds(state.holder, silent_for)
        write = partial(self._repository.take_over, self._node.state.server, state, reason, lost_at)
        try:
            new_epoch = await self._mastership.take_over(_AUTO_TAKEOVER_CALL, state.epoch, reason, write)
        except ActivationRefused as refusal:
            # Report at once that this server cannot be the master, so that the next standby need not wait for it.
            self._node.takeover.set_problems(refusal.conditions)
            self._checked_at = self._node.clock.monotonic()
            self._warn_once(f"{refusal.detail} from {state.master}: {'; '.join(refusal.conditions)}")
        except DatabaseUnavailable:
            raise
        except SsodError as error:
            self._warn_once(f"the takeover from {state.master} is not complete: {error.detail}")
        else:
            if new_epoch is not None:
                await self._record_completion(await self._read_state())

    def _warn_once(self, message: str) -> None:
        if message != self._last_warning:
            self._warn(message)
        self._last_warning = message

    async def _record_completion(self, state: TakeoverState) -> None:
        """After a takeover, record once that this server now acts as the master, and how long there was no master."""
        newest = state.takeovers[0] if state.takeovers else None
        if newest is None or newest.epoch != state.epoch or newest.acted_at is not None:
            return
        if self._node.mastership is not Mastership.ACTIVE:
            return
        takeover = await self._executor(self._repository.mark_completed, newest.epoch)
        if takeover is not None:
            self._info(takeover.describe())
            with suppress(AuditUnavailable):  # the takeover itself is already in the audit log
                line = ("took over from master", takeover.describe(), self._node.key_id or "")
                self._authorizer.authorize(_AUTO_TAKEOVER_CALL, NO_ROLE_REQUIRED, audit=line)
                await audit_barrier.wait_for_audit_lines()
            audit_barrier.forget_audit_batches()
            await self._read_state()
