"""Searches everything that the scenario's other tests have left behind. The scenarios use this file through a link."""

from __future__ import annotations

import pytest
from support.leaks import LeakSearch
from support.report import Report


@pytest.mark.order(100)
def test_no_secret_is_in_an_output_a_log_an_argument_or_a_core_file(leak_search: LeakSearch, report: Report) -> None:
    leaks = leak_search.leaks()
    report.figures["leaks"] = len(leaks)
    assert leaks == []
