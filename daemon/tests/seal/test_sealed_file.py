"""The sealed copy of the keyring on disk is either complete or missing. Only this host's key opens it, and its mode is 0600."""

from __future__ import annotations

from functools import partial
from pathlib import Path

import pytest
from concurrently import run_concurrently
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from keys import counting_random, make_keyring

from ssod.core.crypto.aead import Xaes256Gcm
from ssod.core.crypto.secretbytes import SecretBytes
from ssod.core.ha.cache_expiry import KeyringConfirmation
from ssod.errors import ConfigurationRefused
from ssod.seal.files import shred_file
from ssod.seal.keys import (
    SEALING_KEY_CREDENTIAL,
    InMemorySealingKey,
    SealingKey,
    SealingKeyUnavailable,
    load_file_sealing_key,
    load_systemd_sealing_keys,
)
from ssod.seal.provider import load_sealing_keys
from ssod.seal.sealed_file import (
    SEALED_CACHE_MAGIC,
    SEALED_COPY_MAGIC_V1,
    SEALED_COPY_MAGIC_V2,
    SealedCopy,
    UnsealError,
    is_sealed_cache_file,
)

KEY = SecretBytes(b"k" * 32)
TPM = "sealing-key-tpm2"
CONFIRMED = KeyringConfirmation(1000.0, 1000.5)


def key(name: str = SEALING_KEY_CREDENTIAL, content: SecretBytes = KEY) -> InMemorySealingKey:
    return InMemorySealingKey(name, content, counting_random())


def sealed_copy(directory: Path, *keys: SealingKey) -> SealedCopy:
    return SealedCopy(directory / "keyring.sealed", keys or [key()])


class UnavailableKey:
    """A key whose token is missing."""

    name = "pkcs11"

    def seal(self, plaintext: bytes, associated: bytes) -> bytes:
        raise SealingKeyUnavailable("the token is not there")

    def open(self, sealed: bytes, associated: bytes) -> bytes:
        raise SealingKeyUnavailable("the token is not there")


def test_sealed_copy_is_read_back_and_contains_no_plain_text(tmp_path: Path) -> None:
    """The keyring can be read back. There is only one file, with mode 0600 and without any plain text."""
    copy = sealed_copy(tmp_path)
    assert copy.read() is None
    keyring = make_keyring(1, 2, epoch=7)
    copy.write(keyring)
    found = copy.read()
    assert found is not None
    assert found.keyring.to_document() == keyring.to_document()
    assert (found.key_name, found.confirmed) == (SEALING_KEY_CREDENTIAL, None)
    (file,) = tmp_path.iterdir()
    assert file.stat().st_mode & 0o777 == 0o600
    content = file.read_bytes()
    assert content.startswith(SEALED_COPY_MAGIC_V2)
    assert b"epoch" not in content
    assert keyring.current.secret.reveal() not in content


def test_key_of_another_host_does_not_open_the_copy(tmp_path: Path) -> None:
    """On another host, a stolen disk reveals nothing."""
    sealed_copy(tmp_path).write(make_keyring(1))
    with pytest.raises(UnsealError, match="does not open with this host's sealing key"):
        sealed_copy(tmp_path, key(content=SecretBytes(b"o" * 32))).read()


@settings(suppress_health_check=[HealthCheck.function_scoped_fixture])
@pytest.mark.parametrize(
    ("name", "confirmed"), [(SEALING_KEY_CREDENTIAL, None), (TPM, None), (SEALING_KEY_CREDENTIAL, CONFIRMED), (TPM, CONFIRMED)]
)
@given(st.data())
def test_altered_or_truncated_copy_is_refused(
    tmp_path: Path, name: str, confirmed: KeyringConfirmation | None, data: st.DataObject
) -> None:
    """If any part was altered, the whole file is refused. This includes the keyring, its age and the key's name."""
    copy = sealed_copy(tmp_path, key(name), key("sealing-key-tpm3"))
    copy.write(make_keyring(1), confirmed)
    file = tmp_path / "keyring.sealed"
    content = bytearray(file.read_bytes())
    at = data.draw(st.integers(0, len(content) * 8 - 1))
    content[at // 8] ^= 1 << at % 8
    cut = file.read_bytes()[: data.draw(st.integers(0, len(content) - 1))]
    for wrong in (bytes(content), cut):
        file.write_bytes(wrong)
        with pytest.raises(UnsealError):
            copy.read()


def test_simultaneous_writes_leave_one_complete_copy(tmp_path: Path) -> None:
    """For example, a refresh and an activation may write at the same time. Both succeed."""
    copy = sealed_copy(tmp_path)
    for _ in range(5):
        assert (
            run_concurrently([partial(copy.write, make_keyring(1, epoch=epoch)) for epoch in range(8)])
            == [(SEALING_KEY_CREDENTIAL, None)] * 8
        )
        content = copy.read()
        assert content is not None
        assert content.keyring.epoch in range(8)
    assert [file.name for file in tmp_path.iterdir()] == ["keyring.sealed"]


def test_failed_write_keeps_the_old_copy(tmp_path: Path) -> None:
    """The old copy is still complete, and no unfinished file is left."""

    class NoChance(Exception):
        pass

    def fails(_: int) -> bytes:
        raise NoChance

    sealed_copy(tmp_path).write(make_keyring(1))
    with pytest.raises(NoChance):
        sealed_copy(tmp_path, InMemorySealingKey(SEALING_KEY_CREDENTIAL, KEY, fails)).write(make_keyring(2))
    content = sealed_copy(tmp_path).read()
    assert content is not None
    assert content.keyring.current.id == make_keyring(1).current.id
    assert len(list(tmp_path.iterdir())) == 1


def test_first_line_tells_a_copy_from_a_cache(tmp_path: Path) -> None:
    file = tmp_path / "keyring.sealed"
    for name, confirmed, magic in (
        (SEALING_KEY_CREDENTIAL, None, SEALED_COPY_MAGIC_V2),
        ("file", None, SEALED_COPY_MAGIC_V2),
        (TPM, None, SEALED_COPY_MAGIC_V2),
        (SEALING_KEY_CREDENTIAL, CONFIRMED, SEALED_CACHE_MAGIC),
    ):
        sealed_copy(tmp_path, key(name)).write(make_keyring(1), confirmed)
        assert file.read_bytes().startswith(magic)
        assert is_sealed_cache_file(file) is (confirmed is not None)
        found = sealed_copy(tmp_path, key(name)).read()
        assert found is not None
        assert (found.key_name, found.confirmed) == (name, confirmed)
    sealed_copy(tmp_path).write(make_keyring(1))
    header = SEALED_COPY_MAGIC_V2 + b"sealing-key\n"
    content = file.read_bytes().removeprefix(header)
    plaintext = Xaes256Gcm(KEY.reveal()).open(content[:24], content[24:], header)
    assert plaintext == b'{"keyring":%s,"vouched":null}' % make_keyring(1).to_document()


@pytest.mark.parametrize("name", [SEALING_KEY_CREDENTIAL, "file"])
def test_copy_of_version_1_is_read(tmp_path: Path, name: str) -> None:
    document = make_keyring(1).to_document()
    (tmp_path / "keyring.sealed").write_bytes(SEALED_COPY_MAGIC_V1 + key(name).seal(document, SEALED_COPY_MAGIC_V1))
    found = sealed_copy(tmp_path, key(TPM), key(name)).read()
    assert found is not None
    assert (found.keyring.to_document(), found.key_name, found.confirmed) == (document, name, None)


def test_copy_is_read_with_the_old_key_and_written_with_the_new_one(tmp_path: Path) -> None:
    old, new = key(), key(TPM, SecretBytes(b"n" * 32))
    sealed_copy(tmp_path, old).write(make_keyring(1))
    changing = sealed_copy(tmp_path, new, old)
    content = changing.read()
    assert content is not None
    assert content.key_name == SEALING_KEY_CREDENTIAL
    assert changing.write(content.keyring) == (TPM, None)
    alone = sealed_copy(tmp_path, new).read()
    assert alone is not None
    assert alone.key_name == TPM
    with pytest.raises(UnsealError, match="was sealed with 'sealing-key-tpm2', and this host has sealing-key"):
        sealed_copy(tmp_path, old).read()


def test_copy_keeps_the_old_key_while_the_new_one_is_unavailable(tmp_path: Path) -> None:
    """The sealing is changed to a token that is missing. Meanwhile, changes are sealed with the old key, and the reason is
    reported.
    """
    sealed_copy(tmp_path).write(make_keyring(1))
    changing = sealed_copy(tmp_path, UnavailableKey(), key())
    assert changing.write(make_keyring(2)) == (SEALING_KEY_CREDENTIAL, "the token is not there")
    content = sealed_copy(tmp_path).read()
    assert content is not None
    assert content.keyring.current.id == make_keyring(2).current.id


def test_copy_never_returns_to_an_earlier_key(tmp_path: Path) -> None:
    """The old key may have been destroyed since. The copy with the new key stays, even if its token is missing."""

    class Token(InMemorySealingKey):
        pass

    sealed_copy(tmp_path, Token("pkcs11", KEY, counting_random())).write(make_keyring(1))
    before = (tmp_path / "keyring.sealed").read_bytes()
    with pytest.raises(SealingKeyUnavailable, match="the token is not there"):
        sealed_copy(tmp_path, UnavailableKey(), key()).write(make_keyring(2))
    assert (tmp_path / "keyring.sealed").read_bytes() == before


def test_destroyed_file_is_overwritten_first(tmp_path: Path) -> None:
    """The test reads the overwritten content through a hard link. A missing file is not an error."""
    file, other = tmp_path / "keyring.sealed", tmp_path / "other"
    sealed_copy(tmp_path).write(make_keyring(1))
    size = file.stat().st_size
    other.hardlink_to(file)
    shred_file(file)
    assert not file.exists()
    assert other.read_bytes() == bytes(size)
    shred_file(file)


def test_sealing_key_file_is_created_only_once(tmp_path: Path) -> None:
    """The second start uses the key that the first one created, with mode 0600. If another key is configured, no file is
    created.
    """
    path = tmp_path / "sealing.key"
    assert load_file_sealing_key(path, counting_random(1), create=False) is None
    assert load_file_sealing_key(path, counting_random(1), create=True) is not None
    made = path.read_bytes()
    assert len(made) == 32
    assert load_file_sealing_key(path, counting_random(2), create=True) is not None
    assert path.read_bytes() == made
    assert path.stat().st_mode & 0o777 == 0o600


@pytest.mark.parametrize("content", [None, b"", b"k" * 31, b"k" * 33])
def test_missing_or_invalid_sealing_credential_is_refused(tmp_path: Path, content: bytes | None) -> None:
    """A missing credential, or one of another length, leads to an error with the next step."""
    if content is not None:
        (tmp_path / TPM).write_bytes(content)
    for directory in (str(tmp_path), None):
        with pytest.raises(ConfigurationRefused) as refusal:
            load_systemd_sealing_keys(directory, TPM, counting_random())
        hint = "ssoctl sealing create" if content is not None and directory is not None else f"LoadCredentialEncrypted={TPM}"
        assert hint in refusal.value.conditions[0]


def test_configured_sealing_key_comes_before_all_others(tmp_path: Path) -> None:
    """Keys come from systemd and from the state directory. Credentials for other purposes are ignored."""
    for name in (SEALING_KEY_CREDENTIAL, TPM, "other"):
        (tmp_path / name).write_bytes(name.encode().ljust(32, b"c"))
    (tmp_path / "sealing.key").write_bytes(b"f" * 32)
    none = tmp_path / "token.toml"

    def names(provider: str, credential: str = SEALING_KEY_CREDENTIAL) -> list[str]:
        return [each.name for each in load_sealing_keys(provider, credential, none, tmp_path, str(tmp_path), counting_random())]

    assert names("systemd-creds", TPM) == [TPM, SEALING_KEY_CREDENTIAL, "file"]
    assert names("systemd-creds") == [SEALING_KEY_CREDENTIAL, TPM, "file"]
    assert names("file") == ["file", SEALING_KEY_CREDENTIAL, TPM]
    with pytest.raises(ConfigurationRefused, match=r"token\.toml cannot be read"):
        names("pkcs11")
    none.write_text("module = 1")
    with pytest.raises(ConfigurationRefused, match=r"token\.toml is refused"):
        names("file")
