"""Reads the clocks of this host."""

import time
from datetime import UTC, datetime

from ssod.core.ha.state import Instant


class SystemClock:
    """Uses CLOCK_BOOTTIME, which does not stop while the host is suspended. So a mastership also expires on a suspended host."""

    def now(self) -> Instant:
        return Instant(self.monotonic(), datetime.now(UTC))

    def monotonic(self) -> float:
        return time.clock_gettime(time.CLOCK_BOOTTIME)
