"""Secret sharing: any k of n shares restore the secret, fewer reveal nothing, and each wrong share is named."""

from __future__ import annotations

import itertools
import json
import math

import pytest

from ssod.core.crypto.shares import combine_shares, secret_fingerprint, split_into_shares
from ssod.errors import InvalidValue, SharesRefused

SECRET = b"AGE-SECRET-KEY-1" + b"Q" * 58
HOLDERS = ["alice", "bob", "carol", "dan"]


@pytest.mark.parametrize("threshold", [2, 3, 4])
def test_any_k_shares_restore_the_secret(threshold: int) -> None:
    share_texts = split_into_shares(SECRET, threshold, HOLDERS)
    chosen = list(itertools.combinations(share_texts, threshold))
    assert len(chosen) == math.comb(len(HOLDERS), threshold)
    assert {combine_shares(some) for some in chosen} == {SECRET}
    assert combine_shares(share_texts) == SECRET, "more than are needed do no harm"


def test_too_few_shares_are_refused_with_the_number_needed() -> None:
    share_texts = split_into_shares(SECRET, 3, HOLDERS)
    with pytest.raises(SharesRefused, match="3 shares are needed, 2 given"):
        combine_shares(share_texts[:2])
    with pytest.raises(SharesRefused, match="3 shares are needed, 2 of 3 are different ones"):
        combine_shares([share_texts[0], share_texts[1], share_texts[1]])
    with pytest.raises(SharesRefused, match="no share"):
        combine_shares([])


def test_each_split_creates_different_shares() -> None:
    """Two splits of the same secret have nothing in common. With one share of two, every secret is still possible."""
    values = [json.loads(split_into_shares(SECRET, 2, HOLDERS)[0])["value"] for _ in range(50)]
    assert len(set(values)) == len(values)


def test_shares_from_different_splits_are_refused() -> None:
    """This includes two splits of the same secret, whose mixed shares would give another secret."""
    first, other = split_into_shares(SECRET, 2, HOLDERS), split_into_shares(SECRET[::-1], 2, HOLDERS)
    with pytest.raises(SharesRefused, match="the shares of bob belong to a different identity than the share of alice"):
        combine_shares([first[0], other[1]])
    again = split_into_shares(SECRET, 2, HOLDERS)
    with pytest.raises(SharesRefused, match="do not combine to the identity that they name"):
        combine_shares([first[0], again[1]])


@pytest.mark.parametrize("member", ["value", "number", "threshold", "identity", "holder"])
def test_altered_share_is_refused_with_its_holder(member: str) -> None:
    first, second, *_ = split_into_shares(SECRET, 2, HOLDERS)
    document = json.loads(first)
    changed = {"value": ("A" * 4) + document["value"][4:], "number": 9, "threshold": 3, "identity": "0" * 32, "holder": "eve"}
    document[member] = changed[member]
    with pytest.raises(SharesRefused, match=r"the share of (alice|eve) is altered"):
        combine_shares([json.dumps(document), second])


@pytest.mark.parametrize("text", ["", "{}", "[]", "\xff", "age-encryption.org/v1", json.dumps({"format": "holdfast share 2"})])
def test_invalid_share_is_refused_with_its_position(text: str) -> None:
    with pytest.raises(SharesRefused, match="share 2 is not a valid share"):
        combine_shares([split_into_shares(SECRET, 2, HOLDERS)[0], text])


@pytest.mark.parametrize(("threshold", "holders"), [(1, HOLDERS), (5, HOLDERS), (2, ["a", "a"]), (2, ["a"]), (2, [])])
def test_split_refuses_an_invalid_threshold_or_duplicate_holders(threshold: int, holders: list[str]) -> None:
    with pytest.raises(InvalidValue):
        split_into_shares(SECRET, threshold, holders)


def test_a_share_names_its_identity_and_holder() -> None:
    document = json.loads(split_into_shares(SECRET, 2, HOLDERS)[1])
    assert document["identity"] == secret_fingerprint(SECRET)
    assert (document["holder"], document["number"], document["threshold"], document["shares"]) == ("bob", 2, 2, 4)
