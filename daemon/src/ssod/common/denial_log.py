"""Writes refused requests to the audit log. The number of lines for each caller is limited, so that a flood of requests does not
fill the disk.
"""

from collections import OrderedDict
from contextlib import suppress

from ssod.common.ports import AuditRecorder, Call, Clock
from ssod.errors import AuditUnavailable, Forbidden

# Each caller can cause this many lines at once, and then one line every DENIAL_SECONDS_PER_LINE seconds. That is at most 2 MB a
# day.
MAX_DENIAL_BURST_LINES = 20
DENIAL_SECONDS_PER_LINE = 10.0
# A line contains at most this many characters of the requested path.
MAX_DENIED_ACTION_LENGTH = 200
# The number of callers for which refusals are counted. If there are more, the oldest is forgotten.
MAX_TRACKED_DENIED_CALLERS = 10_000


class DenialLog:
    def __init__(self, audit: AuditRecorder, clock: Clock) -> None:
        self._audit = audit
        self._clock = clock
        # For each caller, this has two values: the time from which the caller can cause MAX_DENIAL_BURST_LINES lines at once again,
        # and the number of refusals that were not written since the last line.
        self._buckets: OrderedDict[str, tuple[float, int]] = OrderedDict()

    def record(self, call: Call, refusal: Forbidden, act: str) -> None:
        """Write the refusal to the audit log. `act` describes the request, and is written only if the refusal names no act."""
        now = self._clock.monotonic()
        until, suppressed = self._buckets.pop(call.caller.name, (now, 0))
        until = max(until, now)
        if until - now > (MAX_DENIAL_BURST_LINES - 1) * DENIAL_SECONDS_PER_LINE:
            self._buckets[call.caller.name] = (until, suppressed + 1)
            return
        outcome = f"{refusal.problem}, and {suppressed} more that are not noted" if suppressed else refusal.problem
        with suppress(AuditUnavailable):  # the log reports this as its `problem`
            self._audit.record(call, refusal.act or act[:MAX_DENIED_ACTION_LENGTH], refusal.subject, outcome=outcome)
        self._buckets[call.caller.name] = (until + DENIAL_SECONDS_PER_LINE, 0)
        if len(self._buckets) > MAX_TRACKED_DENIED_CALLERS:
            self._buckets.popitem(last=False)
