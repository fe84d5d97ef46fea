"""`ssoctl encrypt` and `decrypt` process one value and preserve every byte."""

from __future__ import annotations

import base64
from pathlib import Path

import pytest
from fake_ssod import FakeSsod, Reply, Request, ok, problem
from ssoctl_harness import Ssoctl

VALUES = [b"", b"word", b"line\n", b"\r\n\x00\xff\xfe", bytes(range(256)) * 400]


@pytest.fixture
def reversing_ssod(fake: FakeSsod) -> FakeSsod:
    """The fake's ciphertext is the reversed plaintext. That is enough to check that every byte arrived."""

    def encrypt(request: Request) -> Reply:
        plaintext = base64.b64decode(request.body["plaintext"], validate=True)
        return ok({"ciphertext": "hf1." + base64.urlsafe_b64encode(plaintext[::-1]).decode()})

    def decrypt(request: Request) -> Reply:
        ciphertext = request.body["ciphertext"]
        if not ciphertext.startswith("hf1.") or request.body["context"] != "users/7":
            return problem(422, "ciphertext-rejected")
        plaintext = base64.urlsafe_b64decode(ciphertext[4:])[::-1]
        return ok({"plaintext": base64.b64encode(plaintext).decode()})

    fake.answers |= {"POST /v1/encrypt": encrypt, "POST /v1/decrypt": decrypt}
    return fake


@pytest.mark.parametrize("value", VALUES)
def test_decrypt_returns_every_encrypted_byte(reversing_ssod: FakeSsod, ssoctl: Ssoctl, value: bytes) -> None:
    encrypted = ssoctl("encrypt", "billing", "users/7", stdin=value)
    assert encrypted.code == 0
    assert encrypted.out.startswith("hf1.") and encrypted.out.count("\n") == 1
    assert ssoctl("decrypt", "billing", "users/7", stdin=encrypted.raw).raw == value


def test_encrypt_and_decrypt_can_read_a_file(reversing_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    file = tmp_path / "value"
    file.write_bytes(b"\x00value\n")
    encrypted = ssoctl("encrypt", "billing", "users/7", "--file", file)
    file.write_bytes(encrypted.raw)
    assert ssoctl("decrypt", "billing", "users/7", "--file", file).raw == b"\x00value\n"


def test_encrypt_refuses_a_file_that_is_too_large(fake: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    """The file has one terabyte. ssoctl checks its size and does not read it."""
    with (tmp_path / "disk").open("wb") as file:
        file.truncate(1 << 40)
    result = ssoctl("encrypt", "app", "somewhere", "--file", tmp_path / "disk")
    assert (result.code, "more than 24 MiB" in result.err) == (2, True)
    assert fake.requests == []


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-le"])
def test_decrypt_accepts_ciphertext_that_an_editor_saved(reversing_ssod: FakeSsod, ssoctl: Ssoctl, encoding: str) -> None:
    encrypted = ssoctl("encrypt", "billing", "users/7", stdin=b"x").out.replace("\n", "\r\n")
    result = ssoctl("decrypt", "billing", "users/7", stdin=encrypted.encode(encoding))
    assert (result.code, result.raw) == (0, b"x")


def test_decrypt_fails_with_another_context(reversing_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    encrypted = ssoctl("encrypt", "billing", "users/7", stdin=b"x")
    result = ssoctl("decrypt", "billing", "users/8", stdin=encrypted.raw)
    assert (result.code, result.raw) == (1, b"")


def test_decrypt_does_not_send_binary_input(reversing_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    assert ssoctl("decrypt", "billing", "users/7", stdin=b"\xff").code == 2
    assert reversing_ssod.requests == []


def test_a_detached_server_refuses_to_encrypt_with_exit_code_5(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["POST /v1/encrypt"] = problem(503, "master-lost")
    result = ssoctl("encrypt", "billing", "users/7", stdin=b"x")
    assert (result.code, result.raw) == (5, b"")


def test_decrypt_refuses_an_answer_that_is_not_base64(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["POST /v1/decrypt"] = {"plaintext": "*"}
    result = ssoctl("decrypt", "billing", "users/7", stdin=b"hf1.x")
    assert (result.code, result.raw) == (6, b"")
