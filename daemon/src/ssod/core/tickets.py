"""Reads tickets, and decides whether a ticket is valid. A ticket says who requested it, and how long it is valid.
docs/reference/formats.md specifies it.
"""

from typing import Final

import msgspec

from ssod.core.access import Caller
from ssod.core.crypto.envelope import CiphertextPlace
from ssod.errors import MSGSPEC_DECODE_ERRORS, TicketRejected

TICKET_PREFIX: Final = "hft1."
TICKET_ID_BYTES: Final = 16
# A ticket may be from this far in the future, because the clocks of two servers can differ (seconds).
MAX_TICKET_CLOCK_SKEW_SECONDS: Final = 5


class Ticket(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """`server` is the server that issued the ticket. Times are whole seconds since 1970."""

    id: bytes
    server: str
    caller: str
    principals: list[str]
    issued_at: int
    expires_at: int

    @property
    def holder(self) -> Caller:
        return Caller(self.caller, frozenset(self.principals))


_encode = msgspec.json.Encoder().encode
_decoder = msgspec.json.Decoder(Ticket)


def ticket_ciphertext_place(application: str) -> CiphertextPlace:
    return CiphertextPlace(application, "ticket", "", "")


def encode_ticket(ticket: Ticket) -> bytes:
    return _encode(ticket)


def decode_ticket(plaintext: bytes) -> Ticket:
    """Read a decrypted ticket. Raises TicketRejected if it has another format version."""
    try:
        ticket = _decoder.decode(plaintext)
    except MSGSPEC_DECODE_ERRORS:
        raise TicketRejected("the ticket was made by another version") from None
    if len(ticket.id) != TICKET_ID_BYTES:
        raise TicketRejected("the ticket was made by another version")
    return ticket


def validate_ticket(ticket: Ticket, now: float, sender: str | None, *, validated: bool) -> None:
    """Raises TicketRejected if the ticket is not valid `now`, or was not issued to `sender`.

    `validated` is the application's flag `tickets_validated`. If it is false, `sender` may be None. Then the tickets of all users
    are accepted.
    """
    if now >= ticket.expires_at:
        raise TicketRejected(
            f"the ticket has expired, {now - ticket.expires_at:.0f} s ago",
            next_step="issue a new one; if it was new, compare the clocks of the servers",
        )
    if ticket.issued_at > now + MAX_TICKET_CLOCK_SKEW_SECONDS:
        raise TicketRejected(
            f"the ticket is not yet valid: it was issued {ticket.issued_at - now:.0f} s in the future",
            next_step="compare the clocks of the servers",
        )
    if sender is None and validated:
        raise TicketRejected(
            "the application's tickets are validated, and no sender was named",
            next_step="name the sender of the message that contained the ticket",
        )
    if sender is not None and sender != ticket.caller:
        raise TicketRejected("the ticket was not issued to this sender")
