"""A simulated machine: its files, its clock, one unit, and the target at which that unit logs in.

It shares no logic with the service. The unit works if its certificate fits its key, and if the target is up and knows its password.
Another unit is bound to it, and stops when it fails.
"""

from __future__ import annotations

import heapq
import itertools
import math
from collections.abc import Callable
from dataclasses import dataclass
from typing import Literal

# Each file, and its configuration. `user` and `password` must change together.
FILES = {"user": "db", "password": "db", "certificate": "certificate", "key": "key", "colour": "colour"}
Files = dict[str, str]


@dataclass(frozen=True)
class Settings:
    verb: Literal["reload", "restart"] = "restart"
    spread: float = 0.0
    check: Literal["", "pair", "login"] = ""  # `pair` compares the certificate with its key. `login` also logs in.
    revert: bool = True
    restart_seconds: float | None = 5.0  # None if systemd does not restart the unit.
    crash_seconds: float = 0.1  # How long the program runs if it cannot work.
    start_seconds: float = 0.0
    ends_with_zero: bool = False  # Instead of a crash. Then systemd does not restart the unit.
    runs_on: bool = False  # After its first login, the program outlasts a refusal, as a web application does.
    is_part: bool = False  # The deliveries name a target, and the unit is one of its parts.
    is_job: bool = False
    remains_active: bool = False  # systemd does not notice a crash.


def has_pair(files: Files) -> bool:
    return files.get("certificate") == files.get("key") is not None


class Machine:
    def __init__(self, settings: Settings) -> None:
        self.settings, self.time, self._order = settings, 1000.0, itertools.count(1)
        self._timers: list[tuple[float, int, Callable[[], None]]] = []
        self.files, self.stamps = dict.fromkeys(FILES, "first"), dict.fromkeys(FILES, "0")
        self.accepted, self.is_target_down, self.failed_checks = {"first"}, False, 0
        self.is_broken = self.is_disabled = self.edits_its_file = False
        self.crashes_to_come = 0  # The next starts fail for a reason of their own.
        self.condition: Literal["running", "restarting", "failed", "ended", "stopped"] = "stopped"
        self.loaded, self.restarts, self.started_at, self.changed_at = dict[str, str](), 0, 0.0, 0.0
        self.last_run = (0.0, "", 0.0)  # Its length, its result, and its start.
        self.target_started_at, self.has_dependent = 0.0, True
        self.dependent_failures = 0  # The dependent fails at this many starts.
        self.start_unit()

    def later(self, seconds: float, work: Callable[[], None]) -> None:
        heapq.heappush(self._timers, (self.time + seconds, next(self._order), work))

    def run_next_timer(self, end: float) -> bool:
        if (self._timers[0][0] if self._timers else math.inf) > end:
            return False
        self.time, _, work = heapq.heappop(self._timers)
        work()
        return True

    def write(self, name: str, content: str | None) -> None:
        self.files.pop(name, None)
        self.files |= {} if content is None else {name: content}
        self.stamps[name] = "" if content is None else str(next(self._order))

    def logs_in(self, files: Files) -> bool:
        return files.get("password") in self.accepted and not self.is_target_down

    def accepts(self, files: Files) -> bool:
        return has_pair(files) and self.logs_in(files) and not self.is_broken

    def passes_check(self) -> bool:
        passes = has_pair(self.files) and (self.settings.check != "login" or self.logs_in(self.files))
        self.failed_checks += not passes
        return passes

    @property
    def works(self) -> bool:
        return self.condition == "running" and self.accepts(self.loaded)

    @property
    def is_starting(self) -> bool:
        return self.condition == "running" and self.time < self.started_at + self.settings.start_seconds

    def start_unit(self, restarts: int = 0) -> None:
        self.condition, self.restarts, self.started_at, self.changed_at = "running", restarts, self.time, self.time
        if self.edits_its_file:
            self.later(0, lambda: self.write("colour", "edited"))
        self.load_files()

    def load_files(self) -> None:
        self.loaded, is_unlucky = dict(self.files), self.crashes_to_come > 0
        self.crashes_to_come -= is_unlucky
        self._crash_later(is_certain=is_unlucky or not self.accepts(self.loaded))

    def change_target(self, accepted: set[str], *, is_down: bool = False) -> None:
        """The target ends all sessions."""
        self.accepted, self.is_target_down = accepted, is_down
        if not self.settings.runs_on:
            self._crash_later(is_certain=False)

    def _crash_later(self, *, is_certain: bool) -> None:
        def crash(started_at: float = self.started_at, loaded: Files = self.loaded) -> None:
            is_lost = is_certain or not (self.works or self.settings.runs_on)
            if self.started_at == started_at and self.loaded is loaded and is_lost:
                self.crash(with_zero=self.settings.ends_with_zero and not self.works)

        self.later(self.settings.crash_seconds, crash)

    def crash(self, *, with_zero: bool = False) -> None:
        def restart(started_at: float = self.started_at) -> None:
            if (self.condition, self.started_at) == ("restarting", started_at):
                self.start_unit(self.restarts + 1)

        if self.condition == "running":
            self.condition = "ended" if with_zero else "failed" if self.settings.restart_seconds is None else "restarting"
            self.last_run = (self.time - self.started_at, "success" if with_zero else "exit-code", self.started_at)
            self.has_dependent, self.changed_at = False, self.time
            self.later(self.settings.restart_seconds or 0, restart)

    def stop_unit(self, *, disable: bool = False) -> None:
        """For a unit that is not running or about to, systemd records no stop."""
        self.is_disabled = disable
        if self.condition in ("running", "restarting"):
            self.condition = "stopped"
