"""Shows the clocks to the `ClockGuard`, logs their jumps, and keeps what it knows in a file for the next run of ssod."""

from collections.abc import Callable
from pathlib import Path
from typing import Literal

import msgspec

from ssod.common.executor import BlockingExecutor
from ssod.core.clock_watch import ClockWatch, carry_over, describe_jump
from ssod.errors import MSGSPEC_DECODE_ERRORS
from ssod.node.state import Node
from ssod.system.disk import write_atomically

# Seconds between two writes of the file. This must be much less than RESTART_TOLERANCE.
CLOCK_FILE_INTERVAL = 60.0


class _ClockFile(msgspec.Struct):
    """In `watch`, the monotonic time 0 is the moment of writing. logrotate reads `is_behind`."""

    format: Literal["holdfast clock 1"]
    watch: ClockWatch
    is_behind: bool


class ClockMonitor:
    def __init__(self, node: Node, path: Path, disk: BlockingExecutor, warn: Callable[[str], None]) -> None:
        self._node = node
        self._path = path
        self._disk = disk
        self._warn = warn
        self._write_at = float("-inf")
        self._has_write_failed = False

    def load(self) -> None:
        """Read the file. Call this once, before the server answers requests. This function blocks."""
        try:
            stored = msgspec.json.decode(self._path.read_bytes(), type=_ClockFile).watch
        except FileNotFoundError:
            return
        except (OSError, *MSGSPEC_DECODE_ERRORS) as error:
            self._warn(f"{self._path} cannot be read, so it is written anew: {error}")
            return
        self._node.clock_guard.set_watch(carry_over(stored, 0.0, self._node.clock.monotonic()))

    def observe(self) -> None:
        """Compare this host's clock, and the database's clock at its last read, with what they should show."""
        guard, view = self._node.clock_guard, self._node.view
        before, jumps = guard.watch, [guard.observe_host()]
        if (environment := view.environment) is not None and (reading := view.clock_reading) is not None:
            since = min((key.created_at.timestamp() for key in environment.keys), default=None)
            jumps.append(guard.observe_database(reading, since))
        for jump in filter(None, jumps):
            self._warn(describe_jump(jump))
        if guard.watch != before:
            self._write_at = float("-inf")

    async def check(self) -> None:
        self.observe()
        now, watch = self._node.clock.monotonic(), self._node.clock_guard.watch
        if now < self._write_at:
            return
        self._write_at = now + CLOCK_FILE_INTERVAL
        content = _ClockFile("holdfast clock 1", carry_over(watch, now, 0.0), watch.clocks["host"].is_behind)
        try:
            await self._disk(write_atomically, self._path, msgspec.json.encode(content))
        except OSError as error:
            if not self._has_write_failed:
                self._warn(f"{self._path} cannot be written, so a restart may hide a jump of the clock: {error.strerror or error}")
            self._has_write_failed = True
        else:
            self._has_write_failed = False
