"""The condition of a unit follows from its properties and its journal. The scenario `clients` shows them with a real systemd."""

from __future__ import annotations

from typing import NamedTuple

import pytest

from ssod.deliveries.units import Run, UnitView, judge_unit


class Journal(NamedTuple):
    last_job: str = ""
    last_run: Run = Run()

    def read_last_job(self) -> str:
        return self.last_job

    def read_last_run(self) -> Run:
        return self.last_run


def judge(shown: str, journal: Journal) -> UnitView:
    return judge_unit(dict(each.split("=") for each in shown.split()), journal)


@pytest.mark.parametrize(
    ("shown", "last_job", "condition"),
    [
        ("ActiveState=active SubState=running", "start", "running"),
        ("ActiveState=reloading", "reload", "running"),
        ("ActiveState=activating SubState=start-pre", "start", "starting"),
        ("ActiveState=inactive Job=17", "", "starting"),
        ("ActiveState=active Job=17", "", "starting"),
        ("ActiveState=activating Type=oneshot RemainAfterExit=no", "", "stopped"),
        ("ActiveState=activating Type=oneshot RemainAfterExit=yes", "", "starting"),
        ("ActiveState=failed Result=exit-code ExecMainCode=1 ExecMainStatus=143", "start", "failed"),
        ("ActiveState=deactivating", "stop", "stopping"),
        ("ActiveState=activating SubState=auto-restart Result=exit-code", "start", "restarting"),
        ("ActiveState=activating SubState=auto-restart Result=success", "start", "ended"),
        ("ActiveState=failed Result=exit-code ExecMainCode=1 ExecMainStatus=1", "start", "failed"),
        ("ActiveState=failed Result=exit-code ExecMainCode=1 ExecMainStatus=1", "stop", "stopped"),
        ("ActiveState=failed Result=exit-code ExecMainCode=1 ExecMainStatus=143", "", "stopped"),
        ("ActiveState=failed Result=timeout ExecMainCode=2 ExecMainStatus=15", "start", "failed"),
        ("ActiveState=failed Result=timeout ExecMainCode=2 ExecMainStatus=9", "stop", "stopped"),
        ("ActiveState=inactive Type=simple", "start", "ended"),
        ("ActiveState=inactive Type=simple", "", "stopped"),
        ("ActiveState=inactive Type=oneshot", "start", "stopped"),
        ("ActiveState=inactive Type=simple TriggeredBy=a.socket", "start", "stopped"),
    ],
)
def test_condition(shown: str, last_job: str, condition: str) -> None:
    assert judge(shown, Journal(last_job)).condition == condition


@pytest.mark.parametrize(
    ("limit", "run", "is_crashing"),
    [
        ("infinity", Run(3600, "success"), False),
        ("1h", Run(3600, "timeout"), False),
        ("infinity", Run(1, "success"), True),
        ("infinity", Run(90, "timeout"), True),
        ("1h", Run(60, "exit-code"), True),
    ],
)
def test_planned_restart_is_no_crash(limit: str, run: Run, is_crashing: bool) -> None:
    assert judge(f"ActiveState=active NRestarts=5 RuntimeMaxUSec={limit}", Journal(last_run=run)).is_crashing(1) == is_crashing


@pytest.mark.parametrize(
    ("shown", "run", "expected"),
    [
        ("ActiveState=inactive TriggeredBy=a.socket", Run(1, "success", 7), ("ended", 7)),
        ("ActiveState=active TriggeredBy=a.socket", Run(1, "success", 7), ("running", 7)),
        ("ActiveState=inactive TriggeredBy=a.socket", Run(30, "success", 7), ("stopped", 0)),
        ("ActiveState=inactive TriggeredBy=a.socket Type=oneshot", Run(1, "success", 7), ("stopped", 0)),
        ("ActiveState=inactive TriggeredBy=a.timer", Run(1, "success", 7), ("stopped", 0)),
    ],
)
def test_service_with_a_socket_is_idle_only_after_a_long_run(shown: str, run: Run, expected: tuple[str, float]) -> None:
    view = judge(shown, Journal("start", run))
    assert (view.condition, view.quit_at) == expected


def test_only_the_chosen_parts_count() -> None:
    target = UnitView("running", parts={"a": UnitView("running", 2), "b": UnitView("failed", 5), "c": UnitView("stopped")})
    assert (target.with_parts({"a", "c"})[:2], target.with_parts({"a", "b"})[:2]) == (("running", 2), ("failed", 7))


@pytest.mark.parametrize(
    ("shown", "times", "condition"),
    [
        pytest.param("ActiveState=inactive Result=success", (1, 2, 4, 3), "ended", id="the process ends first"),
        pytest.param("ActiveState=inactive Result=success", (1, 2, 3, 4), "stopped", id="the stop comes first"),
        pytest.param("ActiveState=failed Result=exit-code", (1, 2, 3, 4), "stopped", id="an error at the stop"),
        pytest.param("ActiveState=failed Result=watchdog", (1, 2, 3, 4), "failed", id="systemd has ended it"),
        pytest.param("ActiveState=failed Result=exit-code", (5, 2, 3, 6), "failed", id="this run was never active"),
    ],
)
def test_times_decide_if_the_journal_has_no_job(shown: str, times: tuple[int, ...], condition: str) -> None:
    events = zip(("InactiveExit", "ActiveEnter", "ActiveExit", "ExecMainExit"), times, strict=True)
    assert judge(shown + "".join(f" {name}TimestampMonotonic={time}" for name, time in events), Journal()).condition == condition


@pytest.mark.parametrize(
    ("part", "condition"), [(UnitView("failed"), "failed"), (UnitView("running", 1), "failed"), (UnitView("stopped"), "stopped")]
)
def test_unit_that_has_stopped_with_a_failed_part_has_failed(part: UnitView, condition: str) -> None:
    assert UnitView("stopped").bound_to([part]).condition == condition
