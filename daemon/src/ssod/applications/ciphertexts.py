"""Encrypts, decrypts and compares the values of a configuration or mapping, field by field."""

from collections.abc import Awaitable, Callable, Collection, Mapping
from typing import NamedTuple

from ssod.common.ports import Call
from ssod.core.crypto import envelope
from ssod.core.crypto.envelope import CiphertextPlace
from ssod.core.crypto.keyring import Keyring, RandomBytesSource, draw_nonces
from ssod.core.history import Changes, EntryKind, diff_fields
from ssod.db.signing.tables import Plaintexts

PlaceOfField = Callable[[str], CiphertextPlace]


class Ciphertexts(NamedTuple):
    """Values that a caller sends encrypted, for example from an export."""

    texts: dict[str, str]

    def decrypt(self, keyring: Keyring, place: PlaceOfField) -> dict[str, str]:
        """The decrypted values by field. Raises CiphertextRejected, UnknownKeyId."""
        return {
            field: keyring.decrypt(place(field), envelope.envelope_from_text(text)).decode() for field, text in self.texts.items()
        }


class PlannedWrite(NamedTuple):
    """A dry run has found that `values` would add or change `fields`. Ciphertexts are bound to `place`."""

    application: str
    kind: EntryKind
    name: str
    values: Mapping[str, str] | Ciphertexts
    place: PlaceOfField
    fields: Collection[str]


# Returns the masked fields that would get a value back that somebody has replaced.
FindFormerValues = Callable[[Call, PlannedWrite], Awaitable[list[str]]]


def encrypt_fields(keyring: Keyring, place: PlaceOfField, values: Mapping[str, str], random: RandomBytesSource) -> dict[str, bytes]:
    nonces = draw_nonces(random, len(values))
    return {field: keyring.encrypt(place(field), value.encode(), nonces) for field, value in values.items()}


def diff_encrypted_fields(
    keyring: Keyring, place: PlaceOfField, stored: Mapping[str, bytes], desired: Mapping[str, str], known: Plaintexts | None = None
) -> Changes:
    """The result shows whether a guessed value is right, so audit this like a disclosure."""
    known = known or {}

    def decrypt(field: str, sealed: bytes) -> str:
        return (known[field, sealed] if (field, sealed) in known else keyring.decrypt(place(field), sealed)).decode()

    # Do not decrypt a value that is removed: it may be damaged.
    return diff_fields({field: decrypt(field, each) if field in desired else "" for field, each in stored.items()}, desired)
