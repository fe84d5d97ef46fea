"""Pauses double up to a limit, and differ between servers."""

from ssod.system.backoff import Backoff


def test_pauses_double_up_to_the_longest() -> None:
    backoff, pauses = Backoff(1, 5, jitter=0), []
    for _ in range(2000):
        backoff = backoff.after_failure(100)
        pauses.append(backoff.at - 100)
    assert (pauses[:4], pauses[-1]) == ([1, 2, 4, 5], 5)


def test_jitter_only_shortens_a_pause() -> None:
    pauses = {Backoff(8, 8).after_failure(0).at for _ in range(100)}
    assert len(pauses) > 1
    assert 6 <= min(pauses) <= max(pauses) <= 8
