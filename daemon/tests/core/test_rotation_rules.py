"""The canary of a next secret shows whether a server was removed since the secret was generated."""

from keys import counting_random, secret

from ssod.core.ha.ledger import LEDGER_KIND_PRUNE, LEDGER_KIND_REMOVE_SERVER, Ledger, LedgerRecord
from ssod.core.rotation import make_next_canary, predates_removal

FIRST = LedgerRecord(LEDGER_KIND_REMOVE_SERVER, "s1", "2026-01-02T00:00:00.000000Z")
EARLIER_ENROLMENT = LedgerRecord(LEDGER_KIND_REMOVE_SERVER, "s1", "2026-01-01T00:00:00.000000Z")
OTHER = LedgerRecord(LEDGER_KIND_REMOVE_SERVER, "m2", FIRST.at)
PRUNE = LedgerRecord(LEDGER_KIND_PRUNE, "a" * 32, FIRST.at)


def ledger(*records: LedgerRecord) -> Ledger:
    return Ledger(records=records)


def test_every_further_removal_counts_whatever_its_time_is() -> None:
    canary = make_next_canary(secret(1), ledger(FIRST))
    assert predates_removal(canary, ledger(FIRST, OTHER))
    assert predates_removal(canary, ledger(FIRST, EARLIER_ENROLMENT))
    assert predates_removal(make_next_canary(secret(1), ledger()), ledger(FIRST))


def test_earlier_removals_and_other_records_do_not_count() -> None:
    assert not predates_removal(make_next_canary(secret(1), ledger(FIRST, OTHER)), ledger(OTHER, PRUNE, FIRST))


def test_canary_of_an_earlier_release_is_older_than_every_removal() -> None:
    canary = secret(1).make_canary(counting_random())
    assert not predates_removal(canary, ledger())
    assert predates_removal(canary, ledger(FIRST))


def test_canary_opens_like_any_other() -> None:
    assert secret(1).can_open_canary(make_next_canary(secret(1), ledger(FIRST)))
