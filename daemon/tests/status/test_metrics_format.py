"""The format of the metrics depends on the formats that the scraper accepts."""

from __future__ import annotations

import pytest

from ssod.status.metrics import prefers_openmetrics

PROMETHEUS_2 = (
    "application/openmetrics-text;version=1.0.0,application/openmetrics-text;version=0.0.1;q=0.75,"
    "text/plain;version=0.0.4;q=0.5,*/*;q=0.1"
)
PROMETHEUS_3 = (
    "application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.6,application/openmetrics-text;version=0.0.1;q=0.5,"
    "text/plain;version=1.0.0;escaping=allow-utf-8;q=0.4,text/plain;version=0.0.4;q=0.3,*/*;q=0.2"
)


@pytest.mark.parametrize(
    ("accepted", "expected"),
    [
        (PROMETHEUS_2, True),
        (PROMETHEUS_3, True),
        ('Application/OpenMetrics-Text; version="1.0.0"', True),
        ("application/openmetrics-text", True),
        ("", False),
        ("*/*", False),
        ("text/plain;version=0.0.4", False),
        ("text/plain, application/openmetrics-text;version=1.0.0;q=0.5", False),
        ("application/openmetrics-text;version=0.0.1,text/plain;version=0.0.4;q=0.5", False),
        ("application/openmetrics-text;version=9", False),
        ("application/openmetrics-text;q=much", False),
        ("application/openmetrics-text;q=0", False),
        (";;=,,\xff=;", False),
    ],
)
def test_openmetrics_is_used_only_if_the_scraper_prefers_it(accepted: str, expected: bool) -> None:
    assert prefers_openmetrics(accepted) is expected
