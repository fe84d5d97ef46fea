"""Decides for how long a server still encrypts after it has lost its master: the grace period (docs/internals/adr/0012)."""

from collections.abc import Iterable
from typing import NamedTuple

from ssod.core.ha.state import MAX_HANDOVER_SECONDS, Mastership, ServerHaState, attachment_ended_at
from ssod.core.ha.takeover import (
    TAKEOVER_OVERDUE_SECONDS,
    PromotionPolicy,
    StandbyReport,
    TakeoverState,
    global_takeover_blockers,
    takeover_order,
)

# By default, Pacemaker gives a fence device this long (`stonith-timeout`, seconds). A failover that takes longer is stuck.
CLUSTER_GRACE_SECONDS = 60.0


class GraceFacts(NamedTuple):
    """What a server knows apart from its state.

    `has_current_secret`: it encrypts with the secret that its last read of the database named as current. `is_member`: it is
    enrolled, and its certificate is valid. `has_standby`: a server other than the master may become the master. `ruled_out_at` is
    when the database last showed that no standby takes over (monotonic seconds), or None if the last read did not show this.
    """

    promotion: PromotionPolicy = PromotionPolicy()
    is_cluster: bool = False
    has_current_secret: bool = True
    is_member: bool = True
    has_standby: bool = True
    ruled_out_at: float | None = None


def grace_seconds_left(state: ServerHaState, facts: GraceFacts, now: float) -> float:
    """For how many more seconds this detached server may encrypt. 0 if it must refuse. `now` is in monotonic seconds.

    Only the answer of an active master begins a new grace period. A restart does not, and neither does a new epoch.
    """
    lost_at = attachment_ended_at(state, now)
    if lost_at is None or not facts.has_current_secret or not facts.is_member:
        return 0.0
    handover_ends = state.master_left_at.monotonic + MAX_HANDOVER_SECONDS if state.master_left_at is not None else now
    return max(0.0, handover_ends - now, lost_at + _takeover_seconds(state, facts, lost_at) - now)


def _takeover_seconds(state: ServerHaState, facts: GraceFacts, lost_at: float) -> float:
    """How long after the loss a takeover is due. 0 if this server knows that none comes."""
    if not facts.has_standby or state.older_epoch is not None or state.duplicate is not None:
        return 0.0
    if facts.is_cluster:  # it may be moving the database too, and names no master between a demotion and a promotion
        return CLUSTER_GRACE_SECONDS
    # A standby takes over through the database. A master that is not attached has failed to confirm its mastership there.
    has_database = state.database_error is None and state.mastership is Mastership.PASSIVE
    is_ruled_out = state.master is None or (facts.ruled_out_at is not None and facts.ruled_out_at >= lost_at)
    if facts.promotion.is_automatic and has_database and not is_ruled_out:
        return facts.promotion.after + TAKEOVER_OVERDUE_SECONDS
    return 0.0


def is_takeover_ruled_out(state: TakeoverState, reports: Iterable[StandbyReport]) -> bool:
    """Whether the master is gone, and no standby will replace it. A master with a running lease may be the new one."""
    if state.holder.is_live:
        return False
    return bool(global_takeover_blockers(state)) or not takeover_order(reports, state.master, state.now)
