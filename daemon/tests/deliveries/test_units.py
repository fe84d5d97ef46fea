"""The condition of a unit follows from its properties and its journal. The scenario `clients` shows them with a real systemd."""

from __future__ import annotations

import pytest

from ssod.deliveries.units import judge_unit


@pytest.mark.parametrize(
    ("shown", "last_job", "condition"),
    [
        ("ActiveState=active SubState=running", "start", "running"),
        ("ActiveState=reloading", "reload", "running"),
        ("ActiveState=activating SubState=start-pre", "start", "starting"),
        ("ActiveState=inactive Job=17", "", "starting"),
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
    assert judge_unit(dict(each.split("=") for each in shown.split()), lambda: last_job).condition == condition
