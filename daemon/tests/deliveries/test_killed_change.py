"""The service is killed at each line that touches a file, while it replaces two real files, and while it takes them back."""

from __future__ import annotations

import itertools
import os
import re
import sys
from collections.abc import Callable
from pathlib import Path
from types import FrameType
from typing import Any

import pytest

from ssod.client import Config
from ssod.deliveries import old_files
from ssod.deliveries.files import Permissions, PresentFile, is_in_memory
from ssod.deliveries.jobs import Act, Job, Observed
from ssod.deliveries.plan import Delivery, Plan, UnitAction
from ssod.deliveries.runner import JobRunner
from ssod.deliveries.service import DeliveryService, JobResult, list_copies
from ssod.deliveries.state import read_state
from ssod.deliveries.template import ConfigName
from ssod.deliveries.units import UnitView
from ssod.system.disk import write_atomically

KILLED = 9
TRACED = {
    "stage",
    "commit",
    "discard",
    "write",
    "restore",
    "_replace",
    "_restore",
    "keep_copy",
    "remove_copy",
    "write_atomically",
    "_new_file",
}


class Host:
    """The unit cannot reload the value `bad`."""

    remove_copy = staticmethod(old_files.remove_copy)

    def __init__(self, root: Path) -> None:
        self.root, self.time, self.results = root, 0.0, list[JobResult]()
        for name in ("etc", "state", "run"):
            (root / name).mkdir(parents=True, exist_ok=True)
        action, owner = UnitAction("reload", "a.service"), str(os.getuid())
        deliveries = (Delivery(each, (f"@sso(a/tls/{each})",), f"{root}/etc/{each}", owner, action=action) for each in "ab")
        self.plan = Plan("1", f"{root}/state", f"{root}/run", tuple(deliveries))
        self.runner = JobRunner(self.plan)
        self.read_content, self.chance = self.runner.read_content, lambda: 0.0

    def files(self) -> dict[str, str]:
        return {each.name: each.read_text() for each in (self.root / "etc").iterdir()}

    def run(self, value: str | None) -> None:
        """Start the service, and run it for 50 s. Without a value, no server answers."""
        state = read_state(self.plan.state_file)
        old_files.remove_leftovers(self.plan, list_copies(state))
        service, end = DeliveryService(self.plan, state, self), self.time + 50
        if value is not None:
            service.handle({ConfigName("a", "tls"): Config("a", "tls", len(value), dict.fromkeys("ab", value), (), "", "", None)})
        while self.time < end:
            wait = service.run_due_work()
            service.handle(self.results.pop()) if self.results else setattr(self, "time", self.time + min(wait, 20) + 1e-6)

    def now(self) -> float:
        return self.time

    def log(self, message: str, *, is_problem: bool = False) -> None:
        pass

    def save(self, encoded: bytes) -> None:
        write_atomically(self.plan.state_file, encoded)

    def start_job(self, group: int, job: Job, unit: str) -> None:
        result = "failed" * ("bad" in self.files().values()) if isinstance(job, Act) else self.runner.run(job, "")
        if isinstance(result, Observed):
            result = result._replace(unit=UnitView(unit, "running", started_at=-100))
        self.results.append(JobResult(group, job, result))


def is_killed_at_line(count: int, work: Callable[[], None]) -> bool:
    lines = itertools.count(1)

    def trace(frame: FrameType, event: str, _argument: object) -> Any:
        if event == "line" and next(lines) == count:
            os._exit(KILLED)
        return trace if frame.f_code.co_name in TRACED and re.search("deliveries|system.disk", frame.f_code.co_filename) else None

    if (child := os.fork()) == 0:
        code = 1
        try:
            sys.settrace(trace)
            work()
            code = 0
        finally:
            os._exit(code)
    code = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    assert code in (0, KILLED)
    return code == KILLED


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
@pytest.mark.parametrize(("value", "outcomes"), [("newer", {"older!", "newer"}), ("bad", {"older!"})])
def test_kill_at_any_line_leaves_all_old_or_all_new_files_without_a_server(tmp_path: Path, value: str, outcomes: set[str]) -> None:
    seen, was_mixed = set(), False
    for count in itertools.count(1):
        host = Host(tmp_path / str(count))
        host.run("older!")
        is_killed = is_killed_at_line(count, lambda: host.run(value))  # noqa: B023  it runs at once
        was_mixed |= host.files()["a"] != host.files()["b"]
        host.run(None)
        files = host.files()
        assert (sorted(files), files["a"]) == (["a", "b"], files["b"]), count
        assert all(each.read_bytes().endswith(b"bad") for each in host.root.glob("*/old/*")), "only a held file has a copy"
        seen.add(files["a"])
        if not is_killed:
            break
    assert (seen, was_mixed) == (outcomes, True)


def test_copy_is_only_for_its_owner_and_stays_in_memory_if_its_file_is_there(tmp_path: Path) -> None:
    plan = Host(tmp_path).plan
    assert (is_in_memory("/dev/shm/missing/file"), is_in_memory("/etc/file")) == (True, False)
    for dest, directory in (("/dev/shm/file", "run"), ("/etc/file", "state")):
        copy = Path(old_files.keep_copy(plan, dest, PresentFile(b"old", Permissions(1, 1, 0o644), {})))
        assert (copy.parents[1].name, copy.stat().st_mode & 0o777, copy.parent.stat().st_mode & 0o777) == (directory, 0o600, 0o700)
