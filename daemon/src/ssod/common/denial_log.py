"""Writes refused requests to the audit log. The number of lines for each caller is limited, so that a flood of requests does not
fill the disk.
"""

from __future__ import annotations

from collections import OrderedDict
from contextlib import suppress

from ssod.common.ports import Audit, Call, Clock
from ssod.errors import AuditUnavailable, Forbidden

# Each caller can cause this many lines at once, and then one line every PAUSE seconds. That is at most 2 MB a day.
AT_ONCE = 20
PAUSE = 10.0
# A line contains at most this many characters of the requested path.
ACT_LENGTH = 200
# The number of callers for which refusals are counted. If there are more, the oldest is forgotten.
REMEMBERED = 10_000


class Denials:
    def __init__(self, audit: Audit, clock: Clock) -> None:
        self._audit = audit
        self._clock = clock
        # For each caller, this has two values: the time from which the caller can cause AT_ONCE lines at once again, and the number
        # of refusals that were not written since the last line.
        self._used: OrderedDict[str, tuple[float, int]] = OrderedDict()

    def note(self, call: Call, refusal: Forbidden, act: str) -> None:
        """Write the refusal to the audit log. `act` describes the request, and is written only if the refusal names no act."""
        now = self._clock.monotonic()
        until, passed_over = self._used.pop(call.caller.name, (now, 0))
        until = max(until, now)
        if until - now > (AT_ONCE - 1) * PAUSE:
            self._used[call.caller.name] = (until, passed_over + 1)
            return
        outcome = f"{refusal.problem}, and {passed_over} more that are not noted" if passed_over else refusal.problem
        with suppress(AuditUnavailable):  # the log reports this as its `trouble`
            self._audit.record(call, refusal.act or act[:ACT_LENGTH], refusal.subject, outcome=outcome)
        self._used[call.caller.name] = (until + PAUSE, 0)
        if len(self._used) > REMEMBERED:
            self._used.popitem(last=False)
