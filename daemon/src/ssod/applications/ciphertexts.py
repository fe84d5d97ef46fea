"""Decrypts values that a caller sends as ciphertexts, for example from an export. After that, they are treated like values in plain
text.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from ssod.core.crypto import envelope
from ssod.core.crypto.envelope import Place
from ssod.core.crypto.keyring import Keyring


class Ciphertexts(NamedTuple):
    texts: dict[str, str]

    def decrypt(self, keyring: Keyring, place: Callable[[str], Place]) -> dict[str, str]:
        """The decrypted values by field. Raises CiphertextRejected, UnknownKeyId."""
        return {field: keyring.open(place(field), envelope.from_text(text)).decode() for field, text in self.texts.items()}
