"""What must hold across all faults of the scenario."""

from __future__ import annotations

from support.environment import Environment
from support.probes import Recording, count_lost_values
from support.report import Report


def test_there_were_never_two_masters_and_no_value_is_lost(env: Environment, session_recording: Recording, report: Report) -> None:
    requests = session_recording.read()
    lost = count_lost_values(env, requests, "s2")
    report.figures |= {"decrypts": requests.count("decrypt"), "acknowledged_lost": lost, "masters_at_once": requests.max_concurrent_masters()}
    assert requests.max_concurrent_masters() == 1
    assert requests.epochs() == sorted(set(requests.epochs()))
    assert lost == 0
