"""The end of the host's certificate is read like a library reads it, and any other file is no error."""

from __future__ import annotations

import random
import ssl
from pathlib import Path

import pytest
from cryptography import x509
from pki import Authority

from ssod.deliveries.certificate import describe_expiry, read_expiry


@pytest.mark.parametrize(("days", "text"), [(-1, "has expired"), (29, "expires"), (31, ""), (20_000, "")])
def test_expiry_is_that_of_the_certificate(tmp_path: Path, days: int, text: str) -> None:
    path, _key = Authority().issue(tmp_path, "web1", days=days)
    expiry = x509.load_pem_x509_certificate(path.read_bytes()).not_valid_after_utc.timestamp()
    assert read_expiry(str(path)) == expiry
    described = describe_expiry(expiry, expiry - days * 86_400)
    assert (text in described, bool(described)) == (True, bool(text))


def test_damaged_file_raises_nothing(tmp_path: Path) -> None:
    path, _key = Authority().issue(tmp_path, "web1")
    der, chance, unreadable = ssl.PEM_cert_to_DER_cert(path.read_text()), random.Random(5), 0  # noqa: S311
    for _ in range(300):
        damaged = bytearray(der[: chance.choice([None, chance.randint(1, len(der))])])
        damaged[chance.randrange(len(damaged))] = chance.randrange(256)
        path.write_text(ssl.DER_cert_to_PEM_cert(bytes(damaged)))
        unreadable += read_expiry(str(path)) is None
    assert (unreadable > 10, read_expiry(str(tmp_path / "missing"))) == (True, None)
