"""The keyring and its document. An incomplete document is refused with a reason that contains no secret."""

from __future__ import annotations

import base64
import hashlib
import hmac
import json
import pickle
from collections.abc import Callable
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from keys import CREATED, counting_random, make_keyring, secret, secret_from_bytes

from ssod.core.crypto.envelope import CiphertextPlace
from ssod.core.crypto.keyring import CANARY_TEXT, InvalidKeyring, Keyring, derive_key_id, generate_master_secret
from ssod.core.crypto.secretbytes import SecretBytes
from ssod.errors import UnknownKeyId

KEYS = st.lists(st.binary(min_size=32, max_size=32), min_size=1, max_size=4, unique=True)


@given(st.binary(min_size=32, max_size=32))
def test_a_key_id_is_the_hkdf_of_the_secret(key: bytes) -> None:
    """The key id is calculated with HKDF-SHA256 from RFC 5869, without salt, and with our text as info."""
    extracted = hmac.digest(bytes(32), key, hashlib.sha256)
    assert derive_key_id(SecretBytes(key)) == hmac.digest(extracted, b"holdfast key id\x01", hashlib.sha256)[:16]


@given(KEYS, st.integers(0, 1 << 40), st.booleans(), st.text(max_size=40))
def test_keyring_can_be_restored_from_its_document(keys: list[bytes], epoch: int, backed_up: bool, environment: str) -> None:
    """The document contains every part of a keyring, and all can be read back."""
    current, *retired = (secret_from_bytes(key) for key in keys)
    keyring = Keyring(environment, epoch, current, retired, backed_up=backed_up)
    again = Keyring.from_document(keyring.to_document())
    assert again.to_document() == keyring.to_document()
    assert again.etag == keyring.etag
    assert (again.environment, again.epoch, again.backed_up) == (environment, epoch, backed_up)
    assert again.current.id == current.id
    assert [key.secret.reveal() for key in again.keys.values()] == keys


def altered_document(change: Callable[[dict[str, Any]], object]) -> bytes:
    document = json.loads(make_keyring(1, 2).to_document())
    change(document)
    return json.dumps(document).encode()


def encode(content: bytes) -> str:
    return base64.b64encode(content).decode()


FAULTS: dict[str, Callable[[dict[str, Any]], object]] = {
    "another format": lambda d: d.update(format="holdfast keyring 2"),
    "no format": lambda d: d.pop("format"),
    "an unknown member": lambda d: d.update(comment="x"),
    "an unknown member in a key": lambda d: d["keys"][0].update(comment="x"),
    "no environment": lambda d: d.pop("environment"),
    "an epoch that is text": lambda d: d.update(epoch="1"),
    "no word on the backup": lambda d: d.pop("backed_up"),
    "no keys": lambda d: d.update(keys=[]),
    "a current key that is not there": lambda d: d.update(current=secret(9).id.hex()),
    "a current key in capitals": lambda d: d.update(current=d["current"].upper() + "X"),
    "another secret's key id": lambda d: d["keys"][0].update(id=d["keys"][1]["id"]),
    "another key id's secret": lambda d: d["keys"][1].update(secret=encode(b"s" * 32)),
    "a secret one byte short": lambda d: d["keys"][0].update(secret=encode(b"s" * 31)),
    "a secret one byte long": lambda d: d["keys"][0].update(secret=encode(b"s" * 33)),
    "an empty secret": lambda d: d["keys"][0].update(secret=""),
    "a secret that is not base64": lambda d: d["keys"][0].update(secret="!" * 44),
}


@pytest.mark.parametrize("change", FAULTS.values(), ids=FAULTS.keys())
def test_faulty_document_is_refused_without_revealing_secrets(change: Callable[[dict[str, Any]], object]) -> None:
    """A single fault is enough, and the message does not contain any of the read values."""
    document = altered_document(change)
    with pytest.raises(InvalidKeyring) as refusal:
        Keyring.from_document(document)
    for number in (1, 2):
        assert encode(secret(number).secret.reveal())[:8] not in str(refusal.value)


@given(st.data())
def test_truncated_document_is_refused(data: st.DataObject) -> None:
    """The beginning of a document is not a valid keyring."""
    document = make_keyring(1, 2).to_document()
    with pytest.raises(InvalidKeyring):
        Keyring.from_document(document[: data.draw(st.integers(0, len(document) - 1))])


@given(st.binary(max_size=200))
def test_random_bytes_are_refused(content: bytes) -> None:
    """Any bytes are refused without an internal error."""
    with pytest.raises(InvalidKeyring):
        Keyring.from_document(content)


@pytest.mark.parametrize("length", [0, 16, 31, 33, 64])
def test_master_secret_with_wrong_length_is_refused(length: int) -> None:
    """A master secret must have 32 bytes."""
    with pytest.raises(ValueError, match="32 bytes"):
        secret_from_bytes(bytes(length))


def test_generated_secret_comes_from_the_random_source() -> None:
    """The secret has 32 bytes."""
    created = generate_master_secret(counting_random(7), CREATED)
    assert created.secret.reveal() == counting_random(7)(32)
    assert created.created_at == CREATED


def test_retired_secrets_decrypt_and_only_the_current_one_encrypts() -> None:
    """After the secret has changed, old ciphertexts can still be decrypted, and new ones contain the new key id."""
    place = CiphertextPlace("a", "value", "b", "")
    old = make_keyring(1).encrypt(place, b"value", counting_random())
    keyring = make_keyring(2, 1)
    assert keyring.decrypt(place, old) == b"value"
    assert keyring.encrypt(place, b"value", counting_random())[1:17] == secret(2).id
    with pytest.raises(UnknownKeyId) as refusal:
        make_keyring(2).decrypt(place, old)
    assert secret(1).id.hex() in refusal.value.detail


def test_canary_opens_only_with_its_own_secret() -> None:
    """The canary of another secret, an altered canary and an ordinary value are all refused."""
    mine, other = secret(1), secret(2)
    canary = mine.make_canary(counting_random())
    assert mine.can_open_canary(canary)
    assert not other.can_open_canary(canary)
    assert not mine.can_open_canary(canary[:-1])
    assert not mine.can_open_canary(canary[:1] + other.id + canary[17:])
    assert not mine.can_open_canary(make_keyring(1).encrypt(CiphertextPlace("a", "value", "b", ""), CANARY_TEXT, counting_random()))
    assert not mine.can_open_canary(b"")


def test_failed_canaries_names_every_key_that_is_missing_or_wrong() -> None:
    """The keyring is compared with all canaries in the database. Each failure gets a message."""
    good, wrong = secret(1).make_canary(counting_random()), secret(2).make_canary(counting_random())[:-1] + b"\0"
    canaries = {secret(1).id: good, secret(2).id: wrong, secret(3).id: secret(3).make_canary(counting_random())}
    assert make_keyring(1, 2).failed_canaries({secret(1).id: good}) == []
    assert make_keyring(1, 2).failed_canaries(canaries) == [
        f"the canary of key id {secret(2).id.hex()} does not open",
        f"key id {secret(3).id.hex()} is in the database and not in the keyring",
    ]


def test_etag_changes_with_every_part_of_the_keyring() -> None:
    """These are the epoch, the current key, the retired keys, the state of the backup, and the environment."""
    keyring = make_keyring(1, 2)
    others = [
        keyring.with_epoch(2),
        keyring.with_backed_up_flag(False),
        make_keyring(2, 1),
        make_keyring(1, 2, 3),
        make_keyring(1),
        make_keyring(1, 2, environment="another"),
    ]
    assert len({keyring.etag, *(other.etag for other in others)}) == len(others) + 1
    assert make_keyring(1, 2).etag == keyring.etag


def test_no_representation_shows_a_secret() -> None:
    """The text form of a secret, a keyring or an error about them contains only key ids. Pickling is refused."""
    key = b"k" * 32
    keyring = Keyring("environment", 1, secret_from_bytes(key), backed_up=True)
    holder = SecretBytes(key)
    with pytest.raises(UnknownKeyId) as unknown:
        keyring.require_secret(bytes(16))
    with pytest.raises(ValueError, match="32 bytes") as short:
        secret_from_bytes(key[:-1])
    errors = (repr(unknown.value), repr(short.value))
    forms = (repr(holder), str(holder), f"{holder}", repr(keyring), str(keyring), repr(keyring.current), f"{keyring.keys}")
    for shown in (*forms, *errors):
        assert "kkk" not in shown
        assert key.hex()[:12] not in shown
    with pytest.raises(TypeError):
        pickle.dumps(holder)
    assert len(holder) == 32
    assert not hasattr(holder, "__dict__")
