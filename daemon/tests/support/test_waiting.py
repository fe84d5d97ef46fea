"""Seconds are reported figures. They fail a test only with HOLDFAST_FAULT_RUNS."""

from __future__ import annotations

import pytest
from waiting import figures, report_seconds


def test_missed_target_fails_only_with_fault_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("HOLDFAST_FAULT_RUNS", raising=False)
    report_seconds("an example", 3.0, target=2)
    assert figures == [("an example (target: 2 s)", 3.0)]
    monkeypatch.setenv("HOLDFAST_FAULT_RUNS", "1")
    report_seconds("an example", 1.0, target=2)
    with pytest.raises(AssertionError, match="the target is 2 s"):
        report_seconds("an example", 3.0, target=2)
    figures.clear()
