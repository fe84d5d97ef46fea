"""The envelope of a ciphertext: which envelopes can be decrypted, which are refused, and their only accepted text form."""

from __future__ import annotations

import json
import sys
from pathlib import Path

import pytest
from hypothesis import assume, example, given
from hypothesis import strategies as st
from keys import counting_random, make_keyring, secret_from_bytes

from ssod.core.crypto import envelope
from ssod.core.crypto.envelope import CiphertextPlace
from ssod.core.crypto.keyring import Keyring
from ssod.errors import CiphertextRejected, Rejected, UnknownKeyId

VECTORS = Path(__file__).parents[2] / "vectors"
FILES = sorted((VECTORS / "envelope").iterdir())

KEYRING = make_keyring(1)
PLACE = CiphertextPlace("sftp", "config", "inbound", "password")

parts = st.text(st.characters(exclude_categories=["Cs"]), max_size=20)
places = st.builds(CiphertextPlace, parts, parts, parts, parts)
values = st.binary(max_size=200)


def read(path: Path) -> dict[str, str]:
    return dict(line.split(": ", 1) for line in path.read_text("ascii").splitlines())


@pytest.mark.parametrize("path", FILES, ids=lambda path: path.name)
def test_vector_files_give_the_expected_result(path: Path) -> None:
    """Each file can be decrypted to its plaintext, or is refused with exactly the expected problem."""
    vector = read(path)
    secret = secret_from_bytes(bytes.fromhex(vector["key"]))
    keyring = Keyring("environment", 1, secret, backed_up=True)
    place = CiphertextPlace(*json.loads(vector["place"]))

    def opened() -> bytes:
        return keyring.decrypt(place, envelope.envelope_from_text(json.loads(vector["text"])))

    if vector["expect"] == "open":
        assert opened() == bytes.fromhex(vector["plaintext"])
        return
    with pytest.raises(Rejected) as refusal:
        opened()
    assert refusal.value.problem == vector["expect"], vector["comment"]


def test_vector_files_match_the_output_of_their_script(monkeypatch: pytest.MonkeyPatch) -> None:
    """The script creates exactly these files, so none was edited, forgotten or left over."""
    monkeypatch.syspath_prepend(VECTORS)
    import make_envelopes

    sys.modules.pop("make_envelopes")
    assert {path.name: path.read_text("ascii") for path in FILES} == make_envelopes.files()


def test_an_envelope_is_laid_out_as_specified() -> None:
    """An envelope contains version, key id, nonce, ciphertext and tag, in this order and at these positions."""
    sealed = KEYRING.encrypt(PLACE, b"value", counting_random())
    assert sealed[0] == 1
    assert sealed[1:17] == KEYRING.current.id == envelope.read_envelope_key_id(sealed)
    assert sealed[17:41] == counting_random()(24)
    assert len(sealed) == 41 + len(b"value") + 16


@given(values, places)
def test_encrypted_value_can_be_decrypted_from_its_text_form(value: bytes, place: CiphertextPlace) -> None:
    """Every value can be decrypted in its place, from its text form."""
    text = envelope.envelope_to_text(KEYRING.encrypt(place, value, counting_random()))
    assert KEYRING.decrypt(place, envelope.envelope_from_text(text)) == value


@given(st.lists(values, min_size=1, max_size=20), places)
def test_batch_can_be_decrypted_together_or_one_by_one(batch: list[bytes], place: CiphertextPlace) -> None:
    """A batch can be decrypted as a whole, and each of its ciphertexts alone. No nonce is used twice."""
    sealed = KEYRING.encrypt_many(place, batch, counting_random())
    assert KEYRING.decrypt_many(place, sealed) == batch
    assert [KEYRING.decrypt(place, each) for each in sealed] == batch
    assert len({each[17:41] for each in sealed}) == len(batch)


@given(values, st.data())
def test_envelope_with_a_flipped_bit_is_refused(value: bytes, data: st.DataObject) -> None:
    sealed = bytearray(KEYRING.encrypt(PLACE, value, counting_random()))
    at = data.draw(st.integers(0, len(sealed) * 8 - 1))
    sealed[at // 8] ^= 1 << at % 8
    with pytest.raises(Rejected):
        KEYRING.decrypt(PLACE, bytes(sealed))


def test_every_single_bit_of_an_envelope_is_protected() -> None:
    """The test flips each bit of one envelope in turn."""
    sealed = KEYRING.encrypt(PLACE, b"x", counting_random())
    for at in range(len(sealed) * 8):
        altered = bytearray(sealed)
        altered[at // 8] ^= 1 << at % 8
        with pytest.raises(Rejected):
            KEYRING.decrypt(PLACE, bytes(altered))


@given(values, st.data())
def test_truncated_envelope_is_refused(value: bytes, data: st.DataObject) -> None:
    """An envelope that was cut at either end cannot be decrypted."""
    sealed = KEYRING.encrypt(PLACE, value, counting_random())
    at = data.draw(st.integers(0, len(sealed) - 1))
    for rest in (sealed[:at], sealed[at + 1 :]):
        with pytest.raises(Rejected):
            KEYRING.decrypt(PLACE, rest)


@given(places, places)
@example(CiphertextPlace("a", "bc", "", ""), CiphertextPlace("ab", "c", "", ""))
@example(CiphertextPlace("", "", "", "a"), CiphertextPlace("a", "", "", ""))
def test_ciphertext_is_refused_in_another_place(here: CiphertextPlace, there: CiphertextPlace) -> None:
    """A ciphertext can be decrypted only in the place for which it was encrypted."""
    assume(here != there)
    sealed = KEYRING.encrypt(here, b"value", counting_random())
    with pytest.raises(CiphertextRejected):
        KEYRING.decrypt(there, sealed)


@given(st.binary(min_size=32, max_size=32))
def test_ciphertext_is_refused_with_another_key(key: bytes) -> None:
    """The envelope contains the id of its key, which the other keyring does not know. Replacing this id does not help."""
    other = secret_from_bytes(key)
    assume(other.id != KEYRING.current.id)
    sealed = KEYRING.encrypt(PLACE, b"value", counting_random())
    stranger = Keyring("environment", 1, other, backed_up=True)
    with pytest.raises(UnknownKeyId):
        stranger.decrypt(PLACE, sealed)
    with pytest.raises(CiphertextRejected):
        stranger.decrypt(PLACE, sealed[:1] + other.id + sealed[17:])


@given(st.binary(max_size=120))
def test_text_form_can_be_read_back(content: bytes) -> None:
    """Every byte string has exactly one text form, and can be read from it."""
    text = envelope.envelope_to_text(content)
    assert text.startswith("hf1.")
    assert envelope.envelope_from_text(text) == content


@given(st.text(max_size=80) | st.from_regex(r"hf1\.[A-Za-z0-9_\-+/=]{0,60}", fullmatch=True))
def test_only_the_canonical_text_form_is_accepted(text: str) -> None:
    """An accepted text is always identical to the one that would be written. All others are refused without an internal error."""
    try:
        content = envelope.envelope_from_text(text)
    except CiphertextRejected as refusal:
        assert len(text) < 12 or text not in refusal.detail
    else:
        assert envelope.envelope_to_text(content) == text


@given(st.binary(max_size=120))
def test_random_bytes_are_refused(content: bytes) -> None:
    """They cause an error about the input, and not an internal one."""
    with pytest.raises(Rejected):
        KEYRING.decrypt(PLACE, content)


def test_batch_with_one_bad_ciphertext_returns_no_plaintext() -> None:
    """The result contains all plaintexts or none."""
    sealed = KEYRING.encrypt_many(PLACE, [b"a", b"b", b"c"], counting_random())
    with pytest.raises(CiphertextRejected):
        KEYRING.decrypt_many(PLACE, [sealed[0], sealed[1][:-1], sealed[2]])
