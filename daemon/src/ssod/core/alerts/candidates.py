"""Lists the servers that could replace the master, in the order in which they would take over, and says why others cannot."""

from collections.abc import Iterable
from datetime import UTC, datetime
from typing import NamedTuple

from ssod.core.alerts.conditions import LastServerReport, standby_unfit_reasons
from ssod.core.ha.staleness import REPORT_STALE_AFTER_SECONDS, is_report_stale
from ssod.core.ha.takeover import StandbyReport, TakeoverState, global_takeover_blockers, takeover_delay_seconds, takeover_order

REASON_STANDBY_SILENT = f"it has said nothing to the SSO database for more than {REPORT_STALE_AFTER_SECONDS:g} s"
REASON_MANUAL_PROMOTION = 'it does not take over by itself (master.promotion is "manual" there), and can be promoted'
# Shown for a server that has not reported whether it takes over automatically.
REASON_PROMOTION_MODE_UNKNOWN = "it has not said that it takes over by itself, and can be promoted"


class Candidate(NamedTuple):
    """`fit`: the server could be the master now. `after`: the server takes over when the master has been silent for this many
    seconds. None if it does not take over automatically. `reasons` say why the server is not fit, or why it does not take over.
    """

    name: str
    fit: bool
    after: float | None
    reasons: tuple[str, ...]


def list_master_candidates(
    situation: TakeoverState, servers: Iterable[LastServerReport], reports: Iterable[StandbyReport], *, is_cluster: bool = False
) -> list[Candidate]:
    """All servers that may become the master, except the present one, in the order in which they would take over."""
    recent = {each.server: each for each in reports if situation.now - each.at <= REPORT_STALE_AFTER_SECONDS}
    standbys = {each.name: each for each in servers if each.may_become_master and each.name != situation.master}
    now = datetime.fromtimestamp(situation.now, UTC)
    silent = {name for name, each in standbys.items() if each.last_seen is None or is_report_stale(each.last_seen, now)}
    automatic = [each for name, each in recent.items() if name in standbys and name not in silent]
    ranks = {each.server: rank for rank, each in enumerate(takeover_order(automatic, situation.master, situation.now))}
    is_prevented = bool(global_takeover_blockers(situation))
    result = []
    for name, server in standbys.items():
        report = recent.get(name)
        reasons = (
            (REASON_STANDBY_SILENT,) if name in silent else standby_unfit_reasons(server, report, situation.key_id, situation.epoch)
        )
        after, limit = None, report.after if report is not None else None  # None: the server does not take over automatically
        if limit is not None and not reasons and not is_prevented:
            # Show how long the server waits if the master vanishes. It takes over sooner if the master stops in good order.
            after = takeover_delay_seconds(limit, ranks[name], situation.holder._replace(confirmed_at=situation.now))
        manual_reason = REASON_MANUAL_PROMOTION if report is not None else REASON_PROMOTION_MODE_UNKNOWN
        result.append(Candidate(name, not reasons, after, reasons or (() if limit is not None or is_cluster else (manual_reason,))))
    return sorted(result, key=lambda each: (not each.fit, ranks.get(each.name, len(ranks)), each.name))
