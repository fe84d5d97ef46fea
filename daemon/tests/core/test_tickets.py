"""Whether a ticket is valid, according to docs/reference/formats.md."""

from __future__ import annotations

import json
from contextlib import suppress

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from ssod.core import tickets
from ssod.core.access import Caller
from ssod.core.crypto.envelope import CiphertextPlace
from ssod.core.tickets import MAX_TICKET_CLOCK_SKEW_SECONDS, Ticket
from ssod.errors import TicketRejected

NOW = 1_000_000
TICKET = Ticket(bytes(16), "s1", "user:alice", ["group:staff", "user:alice"], NOW, NOW + 120)


def test_ticket_matches_the_specification() -> None:
    assert json.loads(tickets.encode_ticket(TICKET)) == {
        "id": "AAAAAAAAAAAAAAAAAAAAAA==",
        "server": "s1",
        "caller": "user:alice",
        "principals": ["group:staff", "user:alice"],
        "issued_at": NOW,
        "expires_at": NOW + 120,
    }
    assert tickets.decode_ticket(tickets.encode_ticket(TICKET)) == TICKET
    assert tickets.ticket_ciphertext_place("app") == CiphertextPlace("app", "ticket", "", "")
    assert TICKET.holder == Caller("user:alice", frozenset({"group:staff", "user:alice"}))


@pytest.mark.parametrize("now", [NOW - MAX_TICKET_CLOCK_SKEW_SECONDS, NOW, NOW + 119.9])
def test_ticket_is_accepted_until_it_expires(now: float) -> None:
    tickets.validate_ticket(TICKET, now, None, validated=False)
    tickets.validate_ticket(TICKET, now, "user:alice", validated=True)
    tickets.validate_ticket(TICKET, now, "user:alice", validated=False)


@pytest.mark.parametrize(
    ("now", "sender", "validated", "reason"),
    [
        (NOW + 120, None, False, "expired, 0 s ago"),
        (NOW + 500, "user:alice", True, "expired, 380 s ago"),
        (NOW - MAX_TICKET_CLOCK_SKEW_SECONDS - 1, None, False, "not yet valid"),
        (NOW, None, True, "no sender was named"),
        (NOW, "user:bob", True, "not issued to this sender"),
        (NOW, "user:bob", False, "not issued to this sender"),
        (NOW, "", False, "not issued to this sender"),
        (NOW, "user:Alice", True, "not issued to this sender"),
    ],
)
def test_invalid_ticket_is_rejected_with_the_reason(now: float, sender: str | None, validated: bool, reason: str) -> None:
    with pytest.raises(TicketRejected, match=reason):
        tickets.validate_ticket(TICKET, now, sender, validated=validated)


@pytest.mark.parametrize(
    "change",
    [{"id": "AAAA"}, {"id": "!"}, {"more": 1}, {"issued_at": "now"}, {"expires_at": 1.5}, {"principals": None}, {"caller": 7}],
)
def test_ticket_from_another_version_is_rejected(change: dict[str, object]) -> None:
    with pytest.raises(TicketRejected, match="another version"):
        tickets.decode_ticket(msgspec.json.encode(json.loads(tickets.encode_ticket(TICKET)) | change))


@given(st.binary(max_size=100))
def test_any_plaintext_is_read_as_a_ticket_or_rejected(plaintext: bytes) -> None:
    with suppress(TicketRejected):
        tickets.decode_ticket(plaintext)
