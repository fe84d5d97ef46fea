"""A server refuses its database until the server that has seen a newer one takes that back."""

import pytest

from ssod.core.ha.newer_database import PeerEpoch, find_highest_epoch

OLD, NEW, RETURNED = PeerEpoch(3, "m1", ""), PeerEpoch(4, "m2", ""), PeerEpoch(3, "m2", "")


@pytest.mark.parametrize(
    ("answers", "known", "expected"),
    [
        pytest.param([], None, None, id="nobody answers"),
        pytest.param([OLD, NEW], None, NEW, id="the highest epoch counts"),
        pytest.param([], NEW, NEW, id="the newer database is down"),
        pytest.param([OLD], NEW, NEW, id="another server has not noticed"),
        pytest.param([RETURNED], NEW, RETURNED, id="that server has come back to this database"),
    ],
)
def test_answers_decide(answers: list[PeerEpoch], known: PeerEpoch | None, expected: PeerEpoch | None) -> None:
    assert find_highest_epoch(answers, known) == expected
