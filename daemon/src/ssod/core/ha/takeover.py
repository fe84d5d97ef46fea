"""Decides when a standby replaces a lost master automatically, and lists the reasons that prevent this.

A wrong or late decision here cannot cause two masters. The database accepts only one server as the next master, and this server
then waits until the earlier master can no longer act (core/ha/state.py).
"""

from collections.abc import Iterable
from typing import NamedTuple

from ssod.core.durations import format_unix_time
from ssod.core.ha.lease import MasterLeaseHolder
from ssod.core.ha.staleness import REPORT_STALE_AFTER_SECONDS
from ssod.core.ha.state import MASTER_LEASE_SECONDS, is_from_before_restore

# The standbys take over in a fixed order. Each one waits this much longer than the one before it (seconds).
TAKEOVER_STAGGER_SECONDS = 2.0
# If a master stops in good order, standbys wait this long for it to come back (seconds). This is so short that, if the first
# standby fails, the second one can still take over within MAX_HANDOVER_SECONDS.
MASTER_RESTART_GRACE_SECONDS = 6.0
# A takeover is overdue this long after `takeover_after`, and encryption stops. This leaves time for several standbys (seconds).
TAKEOVER_OVERDUE_SECONDS = 20.0
# After MAX_TAKEOVERS_PER_WINDOW takeovers within TAKEOVER_LIMIT_WINDOW_SECONDS seconds, ssod pauses takeovers, because another one
# would not solve the problem.
MAX_TAKEOVERS_PER_WINDOW = 3
TAKEOVER_LIMIT_WINDOW_SECONDS = 600.0
REASON_TOO_MANY_TAKEOVERS = f"{MAX_TAKEOVERS_PER_WINDOW} takeovers within {TAKEOVER_LIMIT_WINDOW_SECONDS / 60:g} minutes"
# If ssod itself has acted, and not a person, the audit log and the pauses show this name as the caller.
SYSTEM_CALLER = "ssod"


class PromotionPolicy(NamedTuple):
    """How this server becomes the master. If `is_automatic`, it takes over when the master has not confirmed its mastership for
    `after` seconds. The standby with the lowest `rank` is first.
    """

    is_automatic: bool = False
    after: float = 10.0
    rank: int = 0


class Pause(NamedTuple):
    """A time in which no server takes over. `until` is None if the pause lasts until somebody ends it. Times are by the database's
    clock (seconds since 1970).
    """

    reason: str
    by: str
    since: float
    until: float | None


class Takeover(NamedTuple):
    """At the time `at`, `server` replaced the lost master `earlier`, and `epoch` began. `lost_at` is when `earlier` last confirmed
    its mastership. `acted_at` is when `server` began to act, or None. Times are by the database's clock.
    """

    epoch: int
    server: str
    earlier: str
    reason: str
    lost_at: float
    at: float
    acted_at: float | None = None

    @property
    def seconds_without_master(self) -> float | None:
        """How many seconds there was no master. None if the new one does not act yet."""
        return None if self.acted_at is None else max(0.0, self.acted_at - self.lost_at)

    def describe(self) -> str:
        took = (
            ""
            if self.seconds_without_master is None
            else f"; it acted {self.seconds_without_master:.1f} s after {self.earlier} was last heard of"
        )
        return f"{self.server} took over from {self.earlier} at {format_unix_time(self.at)}, as {self.reason}{took}"


class TakeoverState(NamedTuple):
    """What the database shows about the master, at `now` by its clock. `key_id` is the id of the current secret, in hex.
    `takeovers` has the last takeovers, newest first. `newest_epoch` is the highest epoch that this server had seen before this
    read, and `newest_master` is the master of that epoch. `master_problems` is why the master cannot serve, by its own report.
    """

    now: float
    master: str | None
    epoch: int
    holder: MasterLeaseHolder
    key_id: str | None = None
    pauses: tuple[Pause, ...] = ()
    takeovers: tuple[Takeover, ...] = ()
    newest_epoch: int = 0
    newest_master: str | None = None
    master_problems: tuple[str, ...] = ()

    @property
    def is_rolled_back(self) -> bool:
        """Whether the database has lost a change of master. The servers then follow neither the master in it nor the newest one."""
        return self.epoch < self.newest_epoch

    @property
    def is_master_unfit(self) -> bool:
        """Whether the master must be replaced, even if it confirms its mastership."""
        return self.is_rolled_back or bool(self.master_problems)

    def is_master(self, server: str) -> bool:
        return self.master == server and not self.is_rolled_back


class StandbyReport(NamedTuple):
    """The last report of a standby about itself. `after` is None if it does not take over automatically. `problems` says why it
    could not be the master. `at` is by the database's clock.
    """

    server: str
    rank: int
    after: float | None
    problems: tuple[str, ...]
    at: float


class LocalStandby(NamedTuple):
    """The standby that decides. `position` is the number of standbys that would take over before it."""

    name: str
    promotion: PromotionPolicy
    position: int = 0
    problems: tuple[str, ...] = ()


class MasterSilenceTimer:
    """Measures, by the standby's own clock, how long the master has not confirmed its mastership, or has been unfit.

    The times in the database are not enough: after an outage of the database, or if its clock was set forward, the last
    confirmation looks old although the master works.
    """

    def __init__(self) -> None:
        self._last_confirmation: tuple[int, str | None, float | None] | None = None
        self._since = self._measured_at = float("-inf")

    def measure(self, state: TakeoverState, now: float) -> float:
        """How many seconds the master has been silent. `now` is in monotonic seconds."""
        confirmation = (state.epoch, state.holder.id, state.holder.confirmed_at)
        if state.is_master_unfit:
            confirmation = (state.epoch, None, -1.0)  # its confirmations do not count
        # If the last check was long ago, this standby may have missed a confirmation. So start the measurement again.
        if confirmation != self._last_confirmation or now - self._measured_at > MASTER_LEASE_SECONDS:
            self._last_confirmation, self._since = confirmation, now
        self._measured_at = now
        return now - self._since

    def reset(self) -> None:
        self._last_confirmation = None


def has_master_stopped_cleanly(holder: MasterLeaseHolder) -> bool:
    """Whether the master stopped in good order. False if no ssod has recorded itself as the holder."""
    return holder.confirmed_at is None and holder.id is not None


def takeover_delay_seconds(after: float, position: int, holder: MasterLeaseHolder) -> float:
    """How many seconds the master may be silent before this standby takes over."""
    return (MASTER_RESTART_GRACE_SECONDS if has_master_stopped_cleanly(holder) else after) + position * TAKEOVER_STAGGER_SECONDS


def master_silence_seconds(holder: MasterLeaseHolder, watched_seconds: float) -> float:
    """How many seconds the master has not confirmed its mastership. `holder` has this time by the database's clock, and
    `watched_seconds` by the standby's own clock. The longer time counts, because the database's clock may have been set back.
    """
    return watched_seconds if holder.confirmed_at is None else max(holder.age, watched_seconds)


def active_takeover_pauses(pauses: Iterable[Pause], now: float) -> tuple[Pause, ...]:
    return tuple(each for each in pauses if each.until is None or each.until > now)


def describe_takeover_pause(pause: Pause) -> str:
    until = f"until {format_unix_time(pause.until)}" if pause.until is not None else "until somebody runs `ssoctl master resume`"
    reason = f" ({pause.reason})" if pause.reason else ""
    return f"takeovers are paused {until}, by {pause.by} since {format_unix_time(pause.since)}{reason}"


def global_takeover_blockers(state: TakeoverState) -> list[str]:
    """Why no standby may take over from the master, even if it is lost."""
    blockers = [describe_takeover_pause(each) for each in active_takeover_pauses(state.pauses, state.now)]
    if (state.newest_master if state.is_rolled_back else state.master) is None:
        blockers.append("no server is the master, because none was activated yet or somebody deactivated it: activate one by hand")
    if is_from_before_restore(state.epoch, state.newest_epoch):
        blockers.append("the SSO database is from before a restore, and other servers may use the restored one")
    return blockers


def takeover_wait_reason(standby: LocalStandby, state: TakeoverState, watched_seconds: float) -> str | None:
    """Why it is too early for this standby to take over. None if the master has been silent for long enough."""
    holder, master = state.holder, state.master
    silent = master_silence_seconds(holder, watched_seconds)
    limit = takeover_delay_seconds(standby.promotion.after, standby.position, state.holder)
    if silent < limit:
        what = "stopped in good order" if has_master_stopped_cleanly(holder) else "confirmed its mastership"
        return f"{master} {what} {silent:.1f} s ago; {standby.name} takes over after {limit:g} s"
    if watched_seconds < MASTER_LEASE_SECONDS:
        return (
            f"{standby.name} has watched {master} for {watched_seconds:.1f} s, and gives it {MASTER_LEASE_SECONDS:g} s to confirm"
        )
    return None


def lasting_takeover_blockers(standby: LocalStandby, state: TakeoverState) -> list[str]:
    """Every reason why this standby does not take over, however long the master is silent."""
    blockers = global_takeover_blockers(state)
    if not standby.promotion.is_automatic:
        blockers.append(f'{standby.name} does not take over by itself: master.promotion is "manual" in its ssod.toml')
    if state.is_master(standby.name):
        blockers.append(f"{standby.name} is the master itself")
    return [*blockers, *standby.problems]


def takeover_blockers(standby: LocalStandby, state: TakeoverState, watched_seconds: float) -> list[str]:
    """Every reason why this standby does not take over now. Empty if it does."""
    can_replace = state.is_rolled_back or state.master not in {None, standby.name}
    early = takeover_wait_reason(standby, state, watched_seconds) if can_replace else None
    return [*lasting_takeover_blockers(standby, state), *filter(None, [early])]


class TakeoverSummary(NamedTuple):
    """What to report about takeovers. `stopped`: ssod has paused takeovers, because there were too many. `paused`: a person has
    paused them. `replaced`: the last takeover, if it was less than TAKEOVER_LIMIT_WINDOW_SECONDS seconds ago.
    """

    stopped: bool = False
    paused: bool = False
    replaced: Takeover | None = None


def is_recent_takeover(takeover: Takeover, now: float) -> bool:
    """Whether the takeover counts toward MAX_TAKEOVERS_PER_WINDOW. If the database's clock was set back, a takeover can be in the
    future.
    """
    return abs(now - takeover.at) < TAKEOVER_LIMIT_WINDOW_SECONDS


def summarize_takeovers(state: TakeoverState | None) -> TakeoverSummary:
    """What to report now. `state` is None if no server takes over automatically."""
    if state is None:
        return TakeoverSummary()
    is_automatic = [each.by == SYSTEM_CALLER for each in active_takeover_pauses(state.pauses, state.now)]
    newest = next((each for each in state.takeovers[:1] if is_recent_takeover(each, state.now)), None)
    return TakeoverSummary(any(is_automatic), not all(is_automatic), newest)


def takeover_reason(state: TakeoverState, watched_seconds: float) -> str:
    """Why the master is replaced, as the end of a sentence."""
    silent = f"{master_silence_seconds(state.holder, watched_seconds):.1f} s"
    if state.is_rolled_back:
        return f"the SSO database had gone back from epoch {state.newest_epoch} to epoch {state.epoch}"
    if state.master_problems:
        return f"{state.master} could not hand out the keyring for {silent} ({'; '.join(state.master_problems)})"
    if has_master_stopped_cleanly(state.holder):
        return f"{state.master} stopped in good order and was not back after {silent}"
    return f"{state.master} had not confirmed its mastership for {silent}"


def takeover_order(reports: Iterable[StandbyReport], master: str | None, now: float) -> list[StandbyReport]:
    """The standbys that would take over from `master`, in the order in which they would do so."""
    automatic = [each for each in reports if each.after is not None and each.server != master]
    eligible = [each for each in automatic if not each.problems and now - each.at <= REPORT_STALE_AFTER_SECONDS]
    return sorted(eligible, key=lambda each: (each.rank, each.server))


def takeover_position(name: str, rank: int, reports: Iterable[StandbyReport], state: TakeoverState) -> int:
    """How many standbys would take over before the standby `name`."""
    return sum((each.rank, each.server) < (rank, name) for each in takeover_order(reports, state.master, state.now))
