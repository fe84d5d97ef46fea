"""Secrets, keyrings and random numbers for the tests, the same in every run."""

from __future__ import annotations

import hashlib
from collections.abc import Callable

from ssod.core.crypto.keyring import Keyring, MasterSecret
from ssod.core.crypto.secretbytes import SecretBytes

CREATED = "2026-01-02T03:04:05Z"


def counting_random(start: int = 0) -> Callable[[int], bytes]:
    """A source of random bytes. They differ between calls, but are the same in every run."""
    calls = start

    def random(count: int) -> bytes:
        nonlocal calls
        calls += 1
        return hashlib.shake_128(calls.to_bytes(8, "big")).digest(count)

    return random


def secret_from_bytes(key: bytes) -> MasterSecret:
    return MasterSecret(SecretBytes(key), CREATED)


def secret(number: int) -> MasterSecret:
    return secret_from_bytes(hashlib.sha256(b"secret %d" % number).digest())


def make_keyring(*numbers: int, epoch: int = 1, environment: str = "environment", backed_up: bool = True) -> Keyring:
    """A keyring. The first number gives the current secret, the others the retired ones."""
    current, *retired = (secret(number) for number in numbers)
    return Keyring(environment, epoch, current, retired, backed_up=backed_up)
