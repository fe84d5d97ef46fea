"""The benchmark lists the results that are worse than those in docs/internals/benchmarks.md."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest

sys.path.append(str(Path(__file__).parents[1] / "benchmarks"))

from figures import compared_figure
from published import PAGE, published, regressions

TABLE = """
| measured | unit | `ssod` | compared with | theirs | ratio | target |
|---|---|---|---|---|---|---|
| encrypt | requests/s | 26,239 | empty | 47,548 | 0.50 (0.4-0.6) | >= 0.6 |
| | server CPU µs | 37 | empty | 20 | 2.00 | |
"""


@pytest.mark.parametrize(("rate", "cpu", "slower"), [(50, 200, 0), (42, 239, 0), (41, 200, 1), (50, 241, 1), (90, 100, 0)])
def test_result_more_than_a_fifth_worse_is_a_regression(rate: float, cpu: float, slower: int) -> None:
    """A rate is worse if it is lower, and a time if it is higher."""
    figures = [
        compared_figure("encrypt", "requests/s", [rate], "empty", [100]),
        compared_figure("", "server CPU µs", [cpu], "empty", [100]),
    ]
    assert len(regressions(figures, published(TABLE))) == slower


def test_benchmark_page_has_ratios_for_64_byte_values() -> None:
    found = published(PAGE.read_text(encoding="utf-8"))
    assert {(f"{act}, 64 bytes", "server CPU µs", "floor") for act in ("encrypt", "decrypt")} <= found.keys()
