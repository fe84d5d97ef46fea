"""Nonces that are drawn together are used once each."""

import os

import pytest
from keys import secret

from ssod.core.crypto.aead import NONCE_BYTES
from ssod.core.crypto.keyring import Keyring, draw_nonces
from ssod.core.crypto.places import config_place


def test_drawn_nonces_differ_and_run_out() -> None:
    keyring, nonces = Keyring("e", 1, secret(1), backed_up=True), draw_nonces(os.urandom, 3)
    place = config_place("app", "in", "field")
    assert len({keyring.encrypt(place, b"same", nonces) for _ in range(3)}) == 3
    with pytest.raises(ValueError, match=f"nonce of {NONCE_BYTES} bytes"):
        keyring.encrypt(place, b"same", nonces)
