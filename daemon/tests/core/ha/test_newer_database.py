"""A server refuses its database only while there is evidence of a newer one."""

import pytest

from ssod.core.ha.newer_database import PeerEpoch, find_newer_database

SAME, PROMOTED, RESTORED = PeerEpoch(3, "m1"), PeerEpoch(4, "m2"), PeerEpoch(1_000_002, "m3")


@pytest.mark.parametrize(
    ("answers", "known", "expected"),
    [
        pytest.param([SAME], None, None, id="one database"),
        pytest.param([SAME, RESTORED, PROMOTED], None, RESTORED, id="the highest epoch counts"),
        pytest.param([PROMOTED], None, PROMOTED, id="moved by hand"),
        pytest.param([], RESTORED, RESTORED, id="the restored database is down"),
        pytest.param([], PROMOTED, None, id="a failover has lost the newer database"),
        pytest.param([SAME], RESTORED, None, id="the others have come back to this database"),
    ],
)
def test_answers_decide(answers: list[PeerEpoch], known: PeerEpoch | None, expected: PeerEpoch | None) -> None:
    assert find_newer_database(3, answers, known) == expected
