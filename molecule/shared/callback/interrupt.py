"""Kills its own playbook run between two tasks, at a point where something has changed on the hosts since the last kill.

HOLDFAST_INTERRUPTED names a file with one line for each point at which a run was killed. No point is used twice, so each run gets further
than the one before. With HOLDFAST_INTERRUPT=all, the points are after every task that changed something. Without this setting, a run is
killed only before a change takes effect: before a handler, or before a task that starts, reloads or restarts a unit.

With HOLDFAST_INTERRUPT=NUMBER, the run is killed after this many tasks have run, whatever they have changed.
"""

from __future__ import annotations

import os
import signal
from pathlib import Path
from typing import Any

from ansible.plugins.callback import CallbackBase

DOCUMENTATION = """
name: interrupt
type: aggregate
short_description: Kills the run at a boundary between two tasks
description: [For tests alone.]
"""


def _acts_on_unit(task: Any) -> bool:
    return task.action.rpartition(".")[2] in ("systemd_service", "systemd", "service", "_ssod_service")


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "interrupt"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self) -> None:
        super().__init__()
        self._file = Path(os.environ["HOLDFAST_INTERRUPTED"])
        self._after_every_change = os.environ.get("HOLDFAST_INTERRUPT") == "all"
        self._changed_by = ""
        self._tasks_left = int(number) if (number := os.environ.get("HOLDFAST_INTERRUPT", "")).isdigit() else None

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        self._count(result._task)

    def _count(self, task: Any) -> None:
        if self._tasks_left is not None:
            self._tasks_left -= 1
            if not self._tasks_left:
                self._kill(task.get_name())

    def v2_runner_on_ok(self, result: Any) -> None:
        task = result._task
        if self._tasks_left is not None:
            self._count(task)
            return
        # A task that only checks something reports "changed" if there is work to do, but changes nothing itself.
        is_question = task.get_name().rpartition(" : ")[2].startswith(("Check ", "Find ", "Read ", "See "))
        if result._result.get("changed") and not is_question and (self._after_every_change or not _acts_on_unit(task)):
            # A task that is delegated to one host after the other has a point for each of them.
            self._changed_by = task.get_name() + (f" on {task.delegate_to}" if task.delegate_to else "")

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        self._maybe_kill(task, applies_config=_acts_on_unit(task))

    def v2_playbook_on_handler_task_start(self, task: Any) -> None:
        self._maybe_kill(task, applies_config=True)

    def _maybe_kill(self, task: Any, *, applies_config: bool) -> None:
        if not self._changed_by or not (self._after_every_change or applies_config):
            return
        line = f"{self._changed_by} | {task.get_name()}"
        killed = self._file.read_text(encoding="utf-8").splitlines() if self._file.exists() else []
        if line in killed:
            if self._after_every_change:  # a task that changes in every run is one point, and not one for each task after it
                self._changed_by = ""
            return
        self._kill(line)

    def _kill(self, line: str) -> None:
        with self._file.open("a", encoding="utf-8") as file:
            file.write(line + "\n")
        os.killpg(0, signal.SIGKILL)
