"""A sealing key on a PKCS#11 token (SoftHSM 2). The key never leaves the token. A missing token or a wrong PIN is reported as the
reason.
"""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pkcs11
import pytest
from keys import make_keyring
from pkcs11 import Attribute, KeyType
from softhsm import MODULE, PIN, SoftHsm

from ssod.core.crypto.aead import DecryptionFailed
from ssod.core.crypto.secretbytes import SecretBytes
from ssod.seal.keys import SealingKeyUnavailable
from ssod.seal.pkcs11_token import Pkcs11SealingKey, Pkcs11TokenConfig
from ssod.seal.sealed_file import SEALED_COPY_MAGIC_V2, SealedCopy, UnsealError

pytestmark = pytest.mark.needs("softhsm2-util")

HOLDFAST = Pkcs11TokenConfig(MODULE, "holdfast", "holdfast m1")


@pytest.fixture
def hsm(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[SoftHsm]:
    """A token `holdfast`. This process can load the library only once, so it is initialised again."""
    made = SoftHsm(tmp_path)
    for name, value in made.environment.items():
        monkeypatch.setenv(name, value)
    made.create_token("holdfast")
    pkcs11.lib(MODULE).reinitialize()
    yield made
    pkcs11.lib(MODULE).finalize()


def random_bytes(count: int) -> bytes:
    return Path("/dev/urandom").open("rb").read(count)


def token_key(description: Pkcs11TokenConfig = HOLDFAST, pin: str | None = PIN) -> Pkcs11SealingKey:
    return Pkcs11SealingKey(description, SecretBytes(pin.encode()) if pin is not None else None, random_bytes)


def session() -> pkcs11.Session:
    return pkcs11.lib(MODULE).get_token(token_label="holdfast").open(rw=True)


def test_sealing_key_never_leaves_the_token(hsm: SoftHsm, tmp_path: Path) -> None:
    """The token creates a key of 256 bits that is sensitive and not extractable. After a restart, it opens the copy."""
    SealedCopy(tmp_path / "keyring.sealed", [token_key()]).write(make_keyring(1, 2))
    pkcs11.lib(MODULE).reinitialize()  # ends every session, as a restart does
    content = SealedCopy(tmp_path / "keyring.sealed", [token_key()]).read()
    assert content is not None
    assert content.keyring.to_document() == make_keyring(1, 2).to_document()
    assert (tmp_path / "keyring.sealed").read_bytes().startswith(SEALED_COPY_MAGIC_V2 + b"pkcs11\n")
    (key,) = session().get_objects({Attribute.LABEL: "holdfast m1"})
    assert (key[Attribute.SENSITIVE], key[Attribute.EXTRACTABLE], key[Attribute.VALUE_LEN]) == (True, False, 32)
    with pytest.raises(pkcs11.AttributeSensitive):
        key[Attribute.VALUE]


def test_data_with_any_altered_part_is_refused(hsm: SoftHsm) -> None:
    """These parts are the IV, the data key, the nonce, the ciphertext and the associated data."""
    key = token_key()
    sealed = key.seal(b"secret", b"header")
    assert key.open(sealed, b"header") == b"secret"
    for at in (0, 12, 59, 60, 84, len(sealed) - 1):
        altered = sealed[:at] + bytes([sealed[at] ^ 1]) + sealed[at + 1 :]
        with pytest.raises(DecryptionFailed):
            key.open(altered, b"header")
    for wrong, associated in ((sealed[:59], b"header"), (sealed[:-1], b"header"), (sealed, b"other")):
        with pytest.raises(DecryptionFailed):
            key.open(wrong, associated)


def test_reading_with_another_token_fails_and_creates_no_key(hsm: SoftHsm, tmp_path: Path) -> None:
    hsm.create_token("other")
    pkcs11.lib(MODULE).reinitialize()
    other = Pkcs11TokenConfig(MODULE, "other", "holdfast m1")
    SealedCopy(tmp_path / "keyring.sealed", [token_key()]).write(make_keyring(1))
    reading = SealedCopy(tmp_path / "keyring.sealed", [token_key(other)])
    for _ in range(2):
        with pytest.raises(SealingKeyUnavailable, match="has no key with the label 'holdfast m1'"):
            reading.read()
    token_key(other).seal(b"", b"")
    with pytest.raises(UnsealError):
        SealedCopy(tmp_path / "keyring.sealed", [token_key(other)]).read()


def test_missing_token_is_reported_and_used_once_it_is_back(hsm: SoftHsm) -> None:
    away = token_key(Pkcs11TokenConfig(MODULE, "nowhere", "k"))
    with pytest.raises(SealingKeyUnavailable, match="the token 'nowhere' is not there"):
        away.seal(b"", b"")
    hsm.create_token("nowhere")
    sealed = away.seal(b"secret", b"")
    assert away.open(sealed, b"") == b"secret"
    pkcs11.lib(MODULE).reinitialize()  # ends every session, as removing a token does
    assert away.open(sealed, b"") == b"secret"


def test_a_refused_pin_is_not_tried_again(hsm: SoftHsm) -> None:
    """The token sees no second attempt, whatever happens meanwhile. After a restart with the right PIN, it can be used."""
    key = token_key(pin="wrong-pin")
    with pytest.raises(SealingKeyUnavailable, match=r"refuses the PIN .*; it is not tried again before a restart"):
        key.seal(b"", b"")
    # If the PIN were tried again, the error would be about the missing token.
    hsm.remove_tokens()
    for _ in range(3):
        with pytest.raises(SealingKeyUnavailable, match="refuses the PIN"):
            key.open(b"x" * 200, b"")
    hsm.restore_tokens()
    pkcs11.lib(MODULE).reinitialize()
    assert token_key().open(token_key().seal(b"secret", b""), b"") == b"secret"


@pytest.mark.parametrize(
    ("module", "pin", "reason"),
    [
        (MODULE, None, "there is no credential sealing-pin"),
        ("missing.so", PIN, "the PKCS#11 module .*/missing.so is not there"),
        ("text.so", PIN, "the PKCS#11 module .*/text.so cannot be used"),
    ],
)
def test_missing_pin_or_bad_module_is_reported(hsm: SoftHsm, tmp_path: Path, module: str, pin: str | None, reason: str) -> None:
    (tmp_path / "text.so").write_text("no library")
    with pytest.raises(SealingKeyUnavailable, match=reason):
        token_key(Pkcs11TokenConfig(str(tmp_path / module), "holdfast", "k"), pin).seal(b"", b"")


def test_extractable_or_duplicate_keys_are_refused(hsm: SoftHsm) -> None:
    opened = pkcs11.lib(MODULE).get_token(token_label="holdfast").open(rw=True, user_pin=PIN)
    weak = {Attribute.SENSITIVE: False, Attribute.EXTRACTABLE: True}
    opened.generate_key(KeyType.AES, 256, label="weak", store=True, template=weak)
    for _ in range(2):
        opened.generate_key(KeyType.AES, 256, label="two", store=True)
    opened.close()
    for label, reason in (("weak", "is extractable"), ("two", "has 2 keys with the label")):
        with pytest.raises(SealingKeyUnavailable, match=reason):
            token_key(Pkcs11TokenConfig(MODULE, "holdfast", label)).seal(b"", b"")


def test_pkcs11_library_is_not_loaded_without_a_token() -> None:
    """A daemon with another type of key does not need the library, so the library need not be installed."""
    code = "import sys, ssod.daemon.main; print('pkcs11' in sys.modules)"
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert done.stdout == "False\n"
