"""Servers of different releases exchange the ledger, so its keys must stay as release 0.4.0 has written them."""

from __future__ import annotations

import pytest

from ssod.core import withdrawal_keys as keys

RELEASED: dict[str, keys.LedgerNote] = {
    "decided/mapping": keys.LastRepair(),
    "removed field/billing/password": keys.RemovedField("billing", "password"),
    "destroyed/billing/eu/db/-17/1700/2": keys.DestroyedVersion("billing", "eu/db", -17, 1700, 2),
}


@pytest.mark.parametrize(("key", "record"), RELEASED.items())
def test_record_has_its_released_key(key: str, record: keys.LedgerNote) -> None:
    assert (keys.to_key(record), keys.from_key(key)) == (key, record)


def test_records_are_found_by_their_kind_and_a_right_is_none() -> None:
    assert list(keys.find_notes(RELEASED, keys.RemovedField)) == [keys.RemovedField("billing", "password")]
    assert keys.from_key("application/lost/users/user:ann") is None
