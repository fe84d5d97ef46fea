"""What must hold across all faults of the scenario."""

from __future__ import annotations

from support.environment import Environment
from support.probes import Recording, acknowledged_lost
from support.report import Report


def test_there_were_never_two_masters_and_no_value_is_lost(env: Environment, whole_run: Recording, report: Report) -> None:
    requests = whole_run.read()
    lost = acknowledged_lost(env, requests, "s2")
    report.figures |= {"decrypts": requests.count("decrypt"), "acknowledged_lost": lost, "masters_at_once": requests.masters_at_once()}
    assert requests.masters_at_once() == 1
    assert requests.epochs() == sorted(set(requests.epochs()))
    assert lost == 0
