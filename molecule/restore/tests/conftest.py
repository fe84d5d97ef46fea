"""The fixtures of the scenario restore."""

from __future__ import annotations

import base64
from collections.abc import Callable
from pathlib import Path

import pytest
from support.environment import Environment


@pytest.fixture(scope="session")
def backups(env: Environment) -> Path:
    """The control node's folder with the backups."""
    return env.state / "control" / "backup"


@pytest.fixture(scope="session", autouse=True)
def decrypts_old_value(env: Environment) -> Callable[[str], bool]:
    """Encrypts a value before the first test, as a program that stores the ciphertext itself. Returns a function that checks a host."""
    where, plaintext = {"application": "kept", "context": "before"}, base64.b64encode(b"kept").decode()
    env.api("m1", "PUT", "/v1/applications/kept", {"enabled": True, "users": ["group:sso-admins"], "fields": []})
    ciphertext = env.api("m1", "POST", "/v1/encrypt", where | {"plaintext": plaintext})["ciphertext"]
    return lambda host: env.api(host, "POST", "/v1/decrypt", where | {"ciphertext": ciphertext})["plaintext"] == plaintext
