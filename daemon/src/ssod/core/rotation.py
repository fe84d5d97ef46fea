"""Decides whether a removed server may have a secret. No clock takes part.

The canary of a next secret shows which removals the master knew when it generated the secret: its nonce is their digest. Only
somebody with the secret can change that nonce. The ledger keeps the removals, so the answer stays right on another master, and
after a restore of the database.
"""

import hashlib

import msgspec

from ssod.core.crypto.aead import NONCE_BYTES
from ssod.core.crypto.envelope import ENVELOPE_HEADER_BYTES
from ssod.core.crypto.keyring import MasterSecret
from ssod.core.ha.ledger import LEDGER_KIND_REMOVE_SERVER, Ledger


def _list_removals(ledger: Ledger) -> list[tuple[str, str]]:
    return sorted({(each.subject, each.at) for each in ledger.records if each.kind == LEDGER_KIND_REMOVE_SERVER})


def _digest_removals(ledger: Ledger) -> bytes:
    return hashlib.sha256(msgspec.json.encode(_list_removals(ledger))).digest()[:NONCE_BYTES]


def make_next_canary(secret: MasterSecret, ledger: Ledger) -> bytes:
    """The canary of a secret that was generated just now. A new secret has encrypted nothing, so the nonce is new for it."""
    return secret.make_canary(lambda _size: _digest_removals(ledger))


def predates_removal(canary: bytes, ledger: Ledger) -> bool:
    """Whether a server may have been removed since the secret of this canary was generated. A canary with a random nonce, such
    as one of an earlier release, counts as older than every removal.
    """
    return bool(_list_removals(ledger)) and not canary.startswith(_digest_removals(ledger), ENVELOPE_HEADER_BYTES)
