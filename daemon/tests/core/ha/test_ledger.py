"""Ledgers merge in any order, and only the current secret authenticates a record."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest
from hypothesis import given
from hypothesis import strategies as st
from keys import counting_random, make_keyring, secret

from ssod.core.ha.ledger import (
    LEDGER_KIND_CANCEL_PRUNE,
    LEDGER_KIND_PRUNE,
    Ledger,
    LedgerBackup,
    LedgerRecord,
    LedgerRevocation,
    LedgerSecret,
    cancel_revocation_record,
    is_authentic_ledger_record,
    merge_ledgers,
    sign_ledger_records,
)

NOW = datetime(2026, 1, 2, tzinfo=UTC)
KEY = secret(1).id
RECORD = LedgerRecord(LEDGER_KIND_PRUNE, KEY.hex(), "2026-01-02T00:00:00.000000Z")
REVOKED = LedgerRevocation("s1", "a" * 64, "1f", NOW + timedelta(days=1), NOW)

TIMES = st.integers(-2, 2).map(lambda days: NOW + timedelta(days=days))
KEY_IDS = st.sampled_from([secret(number).id.hex() for number in range(3)])
BACKUPS = st.builds(LedgerBackup, TIMES, st.just("0" * 64), st.just("m1"), st.just("passphrase"))
LEDGERS = st.builds(
    Ledger,
    st.just("environment"),
    st.integers(0, 3),
    st.just("m1"),
    st.lists(st.builds(LedgerSecret, KEY_IDS, TIMES, st.none() | TIMES, st.none() | BACKUPS)).map(tuple),
    st.lists(st.builds(LedgerRevocation, st.just("s1"), KEY_IDS, st.just("1"), TIMES, TIMES)).map(tuple),
    st.lists(
        st.builds(LedgerRecord, st.sampled_from([LEDGER_KIND_PRUNE, LEDGER_KIND_CANCEL_PRUNE]), KEY_IDS, st.sampled_from("ab"))
    ).map(tuple),
)


@given(LEDGERS, LEDGERS, LEDGERS)
def test_order_of_merges_does_not_matter(one: Ledger, two: Ledger, three: Ledger) -> None:
    merged = merge_ledgers(merge_ledgers(one, two), three)
    assert merged == merge_ledgers(three, merge_ledgers(two, one)) == merge_ledgers(merged, two)
    assert merged.retired_key_ids == one.retired_key_ids | two.retired_key_ids | three.retired_key_ids
    assert merged.epoch == max(one.epoch, two.epoch, three.epoch)


def test_cancellation_does_not_apply_to_a_later_decision() -> None:
    revoked_again = LedgerRevocation("s1", REVOKED.key, "1f", REVOKED.expires_at, NOW + timedelta(microseconds=1))
    assert Ledger(revocations=(REVOKED, revoked_again), records=(cancel_revocation_record(REVOKED),)).active_revocations == [
        revoked_again
    ]
    cancelled = (RECORD, LedgerRecord(LEDGER_KIND_CANCEL_PRUNE, RECORD.subject, RECORD.at))
    assert Ledger(records=cancelled).pruned_key_ids == set()
    assert Ledger(records=(*cancelled, LedgerRecord(LEDGER_KIND_PRUNE, RECORD.subject, "later"))).pruned_key_ids == {KEY}


def test_revocation_outlasts_its_certificate() -> None:
    expired = LedgerRevocation("s1", REVOKED.key, "1f", NOW - timedelta(days=4000), NOW - timedelta(days=4001))
    assert merge_ledgers(Ledger(), Ledger(revocations=(expired,))).active_revocations == [expired]


def test_tag_has_the_specified_format() -> None:
    """docs/reference/formats.md specifies the place. Records are stored for years, so this tag must stay valid."""
    tag = "013ffaddbd8ec6be982cfdabe908bc6cb3f9fcdd9f9a6b212b9e1a79ec15dcb29f069d4aaf54aae541550642edad463d51e0b7f3362c6f3914"
    assert sign_ledger_records([RECORD], make_keyring(2, 1), counting_random())[RECORD].hex() == tag
    assert is_authentic_ledger_record(RECORD, bytes.fromhex(tag), make_keyring(2, 1), frozenset({KEY}))


@pytest.mark.parametrize("field", ["kind", "subject", "at"])
def test_tag_authenticates_only_its_own_record(field: str) -> None:
    tag = sign_ledger_records([RECORD], make_keyring(2), counting_random())[RECORD]
    other = LedgerRecord(**{"kind": RECORD.kind, "subject": RECORD.subject, "at": RECORD.at, field: "other"})
    assert not is_authentic_ledger_record(other, tag, make_keyring(2), frozenset())


@pytest.mark.parametrize(
    "tag", [b"", b"x" * 57, *(sign_ledger_records([RECORD], make_keyring(number), counting_random())[RECORD] for number in (1, 9))]
)
def test_garbage_and_retired_or_unknown_secrets_authenticate_nothing(tag: bytes) -> None:
    assert not is_authentic_ledger_record(RECORD, tag, make_keyring(2, 1), frozenset({KEY}))
