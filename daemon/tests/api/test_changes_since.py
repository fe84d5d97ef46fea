"""The list of changes, over HTTP."""

import pytest
from servers import Server


@pytest.mark.parametrize("since", ["20240305", "2024", "2024.03", "2024-03-05", "2024-03-05T10:30:00"])
def test_since_must_be_a_time_with_a_zone(m1: Server, since: str) -> None:
    assert m1.refused("GET", f"/v1/changes?since={since}")["type"] == "malformed-request"


def test_since_leaves_out_earlier_changes(m1: Server) -> None:
    assert m1.ok("GET", "/v1/changes?since=2024-03-05T10:30:00%2B01:00&limit=1")["changes"]
    assert m1.ok("GET", "/v1/changes?since=2999-01-01T00:00:00Z")["changes"] == []


@pytest.mark.parametrize(
    ("since", "has_changes"), [("0", True), ("1709632800", True), ("1709632800.5", True), ("9709632800", False)]
)
def test_since_may_be_seconds_since_1970(m1: Server, since: str, has_changes: bool) -> None:
    assert bool(m1.ok("GET", f"/v1/changes?since={since}&limit=1")["changes"]) == has_changes
