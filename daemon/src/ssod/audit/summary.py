"""Sums up what one caller has done according to an audit log, and for which periods the log has no lines."""

import re
from collections.abc import Iterable

import msgspec

from ssod.core.access import normalize_principal
from ssod.core.audit import AUDIT_ACTION_LOG_CUT, parse_audit_line

_BEGINNING = re.compile(rb'\{"sequence":([0-9]+),"time":([0-9]+),')
_CUT = f'"act":"{AUDIT_ACTION_LOG_CUT}"'.encode()


class ActCount(msgspec.Struct):
    """How often the caller was allowed one act on one subject. `last` is in seconds since 1970, like all times here."""

    act: str
    subject: str
    count: int = 0
    last: float = 0.0


class Gap(msgspec.Struct):
    """A period for which the log lacks lines. `after` is None at the beginning of the log."""

    after: float | None
    before: float


class Summary(msgspec.Struct):
    """What one caller has done according to one server's audit log, and where that log has gaps.

    `begins` is None if the log is empty. `groups` are those of a Unix user on this host.
    """

    acts: list[ActCount]
    gaps: list[Gap]
    begins: float | None
    groups: list[str] = []


def summarize(lines: Iterable[bytes], principal: str) -> Summary:
    """Count the allowed acts of `principal` in the lines of an audit log, and find the gaps in the log.

    A year has millions of lines, so this parses only those that may be the caller's.
    """
    principal = normalize_principal(principal)
    needle = (b'"caller":' + msgspec.json.encode(principal)).lower()
    acts: dict[tuple[str, str], ActCount] = {}
    summary, number, previous = Summary([], [], None), 0, None
    for raw in lines:
        if (beginning := _BEGINNING.match(raw)) is None:
            continue  # the next line shows a gap
        sequence, time = int(beginning[1]), int(beginning[2]) / 1e9
        is_own = needle in raw.lower()
        entry = parse_audit_line(raw.removesuffix(b"\n")) if is_own else None
        if is_own and entry is None:
            continue
        if sequence != number + 1 or _CUT in raw:
            summary.gaps.append(Gap(previous, time))
        summary.begins, number, previous = summary.begins or time, sequence, time
        if entry and entry.line.outcome == "allowed" and normalize_principal(entry.line.caller) == principal:
            counted = acts.setdefault((entry.line.act, entry.line.subject), ActCount(entry.line.act, entry.line.subject))
            counted.count, counted.last = counted.count + 1, max(counted.last, time)
    summary.acts = [acts[key] for key in sorted(acts)]
    return summary
