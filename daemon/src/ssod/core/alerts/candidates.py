"""Lists the servers that could replace the master, in the order in which they would take over, and says why others cannot."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import UTC, datetime
from typing import NamedTuple

from ssod.core.alerts.conditions import Reported, against
from ssod.core.ha.staleness import SILENT_SECONDS, is_silent
from ssod.core.ha.takeover import Said, Situation, order, patience, prevented

SILENT = f"it has said nothing to the SSO database for more than {SILENT_SECONDS:g} s"
BY_HAND = 'it does not take over by itself (master.promotion is "manual" there), and can be promoted'
# Shown for a server that has not reported whether it takes over automatically. Older versions of ssod never report this.
UNSAID = "it has not said that it takes over by itself, and can be promoted"


class Candidate(NamedTuple):
    """`fit`: the server could be the master now. `after`: the server takes over when the master has been silent for this many
    seconds. None if it does not take over automatically. `reasons` say why the server is not fit, or why it does not take over.
    """

    name: str
    fit: bool
    after: float | None
    reasons: tuple[str, ...]


def candidates(situation: Situation, servers: Iterable[Reported], said: Iterable[Said]) -> list[Candidate]:
    """All servers that may become the master, except the present one, in the order in which they would take over."""
    recent = {each.server: each for each in said if situation.now - each.at <= SILENT_SECONDS}
    standbys = {each.name: each for each in servers if each.may_become_master and each.name != situation.master}
    now = datetime.fromtimestamp(situation.now, UTC)
    silent = {name for name, each in standbys.items() if each.last_seen is None or is_silent(each.last_seen, now)}
    automatic = [each for name, each in recent.items() if name in standbys and name not in silent]
    places = {each.server: place for place, each in enumerate(order(automatic, situation.master, situation.now))}
    nobody = bool(prevented(situation))
    found = []
    for name, server in standbys.items():
        own = recent.get(name)
        reasons = (SILENT,) if name in silent else against(server, own, situation.key_id, situation.epoch)
        after, limit = None, own.after if own is not None else None  # None: the server does not take over automatically
        if limit is not None and not reasons and not nobody:
            # Show how long the server waits if the master vanishes. It takes over sooner if the master stops in good order.
            after = patience(limit, places[name], situation.holder._replace(at=situation.now))
        by_hand = BY_HAND if own is not None else UNSAID
        found.append(Candidate(name, not reasons, after, reasons or (() if limit is not None else (by_hand,))))
    return sorted(found, key=lambda each: (not each.fit, places.get(each.name, len(places)), each.name))
