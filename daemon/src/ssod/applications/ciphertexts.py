"""Encrypts, decrypts and compares the values of a configuration or mapping, field by field."""

from collections.abc import Callable, Mapping
from typing import NamedTuple

from ssod.core.crypto import envelope
from ssod.core.crypto.envelope import CiphertextPlace
from ssod.core.crypto.keyring import Keyring, RandomBytesSource

PlaceOfField = Callable[[str], CiphertextPlace]


class Changes(NamedTuple):
    """What a new version changes: the names of fields, never values."""

    added: list[str]
    changed: list[str]
    removed: list[str]

    def __bool__(self) -> bool:
        return any((self.added, self.changed, self.removed))

    @property
    def names(self) -> list[str]:
        return sorted((*self.added, *self.changed, *self.removed))


class Ciphertexts(NamedTuple):
    """Values that a caller sends encrypted, for example from an export."""

    texts: dict[str, str]

    def decrypt(self, keyring: Keyring, place: PlaceOfField) -> dict[str, str]:
        """The decrypted values by field. Raises CiphertextRejected, UnknownKeyId."""
        return {
            field: keyring.decrypt(place(field), envelope.envelope_from_text(text)).decode() for field, text in self.texts.items()
        }


def encrypt_fields(keyring: Keyring, place: PlaceOfField, values: Mapping[str, str], random: RandomBytesSource) -> dict[str, bytes]:
    return {field: keyring.encrypt(place(field), value.encode(), random) for field, value in values.items()}


def diff_fields(stored: Mapping[str, str], desired: Mapping[str, str]) -> Changes:
    changed = [field for field in stored.keys() & desired.keys() if stored[field] != desired[field]]
    return Changes(sorted(desired.keys() - stored.keys()), sorted(changed), sorted(stored.keys() - desired.keys()))


def diff_encrypted_fields(
    keyring: Keyring, place: PlaceOfField, stored: Mapping[str, bytes], desired: Mapping[str, str]
) -> Changes:
    """The result shows whether a guessed value is right, so audit this like a disclosure."""
    # Do not decrypt a value that is removed: it may be damaged.
    values = {field: keyring.decrypt(place(field), each).decode() if field in desired else "" for field, each in stored.items()}
    return diff_fields(values, desired)
