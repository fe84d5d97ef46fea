"""The condition of a unit follows from its properties and its journal. The scenario `clients` shows them with a real systemd."""

from __future__ import annotations

from typing import NamedTuple

import pytest

from ssod.deliveries.units import Run, UnitView, judge_unit, list_sockets
from ssod.deliveries.verdict import Judge, Watch


class Journal(NamedTuple):
    last_job: str = ""
    last_run: Run = Run()
    crash_times: tuple[float, ...] = ()

    def read_crash_times(self) -> tuple[float, ...]:
        return self.crash_times

    def read_last_job(self) -> str:
        return self.last_job

    def read_last_run(self) -> Run:
        return self.last_run


def judge(shown: str, journal: Journal) -> UnitView:
    return judge_unit("a", dict(each.split("=") for each in shown.split()), journal)


@pytest.mark.parametrize(
    ("shown", "last_job", "condition"),
    [
        ("ActiveState=active SubState=running", "start", "running"),
        ("ActiveState=reloading", "reload", "running"),
        ("ActiveState=activating SubState=start-pre", "start", "starting"),
        ("ActiveState=inactive Job=17", "", "starting"),
        ("ActiveState=active Job=17", "", "stopping"),
        ("ActiveState=activating Type=oneshot RemainAfterExit=no", "", "idle"),
        ("ActiveState=activating Type=oneshot RemainAfterExit=yes", "", "starting"),
        ("ActiveState=failed Result=exit-code ExecMainCode=1 ExecMainStatus=143", "start", "failed"),
        ("ActiveState=deactivating", "stop", "stopping"),
        ("ActiveState=activating SubState=auto-restart Result=exit-code", "start", "restarting"),
        ("ActiveState=activating SubState=auto-restart Result=success", "start", "restarting"),
        ("ActiveState=failed Result=exit-code ExecMainCode=1 ExecMainStatus=1", "start", "failed"),
        ("ActiveState=failed Result=exit-code ExecMainCode=1 ExecMainStatus=1", "stop", "stopped"),
        ("ActiveState=failed Result=exit-code ExecMainCode=1 ExecMainStatus=143", "", "stopped"),
        ("ActiveState=failed Result=timeout ExecMainCode=2 ExecMainStatus=15", "start", "failed"),
        ("ActiveState=failed Result=timeout ExecMainCode=2 ExecMainStatus=9", "stop", "stopped"),
        ("ActiveState=inactive Type=simple", "start", "ended"),
        ("ActiveState=inactive Type=simple", "", "stopped"),
        ("ActiveState=inactive Type=oneshot RemainAfterExit=yes", "dependency", "failed"),
        ("ActiveState=inactive TriggeredBy=a.socket", "dependency", "failed"),
        ("ActiveState=inactive Type=oneshot", "start", "idle"),
        ("ActiveState=inactive Type=simple TriggeredBy=a.socket", "start", "idle"),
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
        ("infinity", Run(3600, "exit-code"), False),
    ],
)
def test_planned_restart_is_no_crash(limit: str, run: Run, is_crashing: bool) -> None:
    assert judge(f"ActiveState=active NRestarts=5 RuntimeMaxUSec={limit}", Journal(last_run=run)).is_crashing(1, 15) == is_crashing


RESTARTING = "ActiveState=activating SubState=auto-restart StateChangeTimestampMonotonic="
DIRECT = "RestartMode=direct NRestarts=2 InactiveExitTimestampMonotonic=6000000"


@pytest.mark.parametrize(
    ("shown", "run", "watched", "unwatched"),
    [
        ("ActiveState=active ActiveEnterTimestampMonotonic=95000000", Run(), "starting", "working"),
        ("ActiveState=active NRestarts=1", Run(1, "exit-code", 7), "working", "working"),
        (f"{RESTARTING}99000000", Run(1, "exit-code", 98), "starting", "broken"),
        (f"{RESTARTING}99000000 NRestarts=1", Run(1, "exit-code", 98), "broken", "broken"),
        (f"{RESTARTING}99000000 NRestarts=1 Job=7", Run(1, "exit-code", 98), "starting", "starting"),
        ("ActiveState=activating SubState=auto-restart-queued NRestarts=1", Run(1, "exit-code", 98), "starting", "starting"),
        (f"{RESTARTING}60000000", Run(1, "exit-code", 59), "broken", "broken"),
        (f"{RESTARTING}99000000", Run(1, "success", 98), "broken", "broken"),
        (f"{RESTARTING}99000000", Run(90, "success", 9), "working", "working"),
        ("ActiveState=active ActiveEnterTimestampMonotonic=95000000 NRestarts=1", Run(90, "success", 1), "starting", "working"),
        (f"{RESTARTING}99000000 NRestarts=1 Job=7 RestartMode=direct", Run(result="exit-code"), "broken", "broken"),
        (f"{DIRECT} ActiveState=active ActiveEnterTimestampMonotonic=99000000", Run(10, "exit-code", 89), "broken", "broken"),
        (f"{DIRECT} ActiveState=activating StateChangeTimestampMonotonic=99000000", Run(result="exit-code"), "broken", "broken"),
        (f"{DIRECT} ActiveState=active StateChangeTimestampMonotonic=99000000", Run(10, "exit-code", 16), "working", "working"),
        ("ActiveState=active UpheldBy=a.target ActiveEnterTimestampMonotonic=99000000", Run(1, "success", 98), "broken", "broken"),
        ("ActiveState=inactive CollectMode=inactive-or-failed", Run(30, "exit-code", 7), "broken", "broken"),
        ("ActiveState=inactive", Run(30, "exit-code", 7), "stopped", "stopped"),
        ("ActiveState=inactive", Run(1, "success", 7), "broken", "stopped"),
        ("ActiveState=inactive", Run(30, "success", 7), "broken", "broken"),
        ("ActiveState=failed UnitFileState=static", Run(), "broken", "broken"),
        ("ActiveState=failed UnitFileState=disabled", Run(), "stopped", "stopped"),
        (f"{RESTARTING}99000000 UnitFileState=masked-runtime", Run(), "stopped", "stopped"),
        ("ActiveState=inactive TriggeredBy=a.socket", Run(1, "success", 7), "broken", "stopped"),
        ("ActiveState=inactive TriggeredBy=a.socket", Run(30, "success", 7), "working", "stopped"),
        ("ActiveState=inactive TriggeredBy=a.socket Type=oneshot", Run(1, "success", 7), "working", "stopped"),
        ("ActiveState=inactive TriggeredBy=a.timer", Run(1, "success", 7), "working", "stopped"),
    ],
)
def test_verdict_during_a_change_and_outside_of_one(shown: str, run: Run, watched: str, unwatched: str) -> None:
    view, watch = judge(shown, Journal("start", run)), Watch(frozenset("a"), acted_at=5)
    assert [Judge(view, each, 15, 100).give_verdict().verdict.value for each in (watch, None)] == [watched, unwatched]


@pytest.mark.parametrize("restarted_by", ["UpheldBy=a.target", "TriggeredBy=a.socket"])
@pytest.mark.parametrize(("acted_at", "verdict"), [(70, "broken"), (90, "starting")])
def test_second_crash_since_the_action_counts_even_if_systemd_does_not(restarted_by: str, acted_at: float, verdict: str) -> None:
    shown = f"ActiveState=active InactiveExitTimestampMonotonic=99000000 ActiveEnterTimestampMonotonic=99000000 {restarted_by}"
    view = judge(shown, Journal("start", Run(10, "exit-code", 89), (89, 99)))
    assert Judge(view, Watch(frozenset("a"), acted_at=acted_at), 15, 100).give_verdict().verdict.value == verdict


@pytest.mark.parametrize(("had_process", "verdict"), [(True, "broken"), (False, "working")])
def test_remain_after_exit_does_not_hide_the_end_of_a_daemon(had_process: bool, verdict: str) -> None:
    view = judge("ActiveState=active SubState=exited Type=simple RemainAfterExit=yes", Journal("start"))
    assert Judge(view, Watch(frozenset("a"), had_process=had_process), 15, 100).give_verdict().verdict.value == verdict


def test_reload_waits_for_a_program_that_systemd_has_just_restarted() -> None:
    view = UnitView("a", "running", restarts=1, started_at=10, ready_at=99)
    assert Judge(view, None, 15, 100).plan_action("reload", 99.5, is_first=True) is None


@pytest.mark.parametrize(("watched", "verdict"), [("tac", "working"), ("tab", "broken")])
def test_only_the_parts_count_that_worked_before(watched: str, verdict: str) -> None:
    target = UnitView("t", "running", parts=(UnitView("a", "running"), UnitView("b", "failed"), UnitView("c", "stopped")))
    assert Judge(target, Watch(frozenset(watched)), 15, 100).give_verdict().verdict.value == verdict


@pytest.mark.parametrize(
    ("has_failed", "restarted"), [(False, ("early", "crashed", "late")), (True, ("early", "crashed", "bound", "late"))]
)
def test_restart_of_a_target_names_only_the_parts_that_have_run(has_failed: bool, restarted: tuple[str, ...]) -> None:
    parts = (
        UnitView("late", "running", started_at=4),
        UnitView("early", "running", started_at=1),
        UnitView("crashed", "failed", started_at=2),
        UnitView("bound", "stopped", started_at=3),
        UnitView("disabled", "stopped", is_disabled=True),
        UnitView("stopped", "stopped"),
    )
    watch = Watch(frozenset(["all.target", "late", "early", "crashed", "bound"]), has_failed=has_failed)
    action = Judge(UnitView("all.target", "running", parts=parts), watch, 15, 100).plan_action("restart", 90, is_first=True)
    assert action is not None
    assert (action.verb, action.only, action.starts) == ("restart", restarted, frozenset())


def test_socket_with_an_escaped_name_is_found() -> None:
    assert list_sockets({"TriggeredBy": r'a.timer "vpn@a\\x2db.socket"'}) == [r"vpn@a\x2db.socket"]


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
