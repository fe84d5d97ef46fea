"""The key file says for whom snapshots are encrypted. With it, a server can write a snapshot, but cannot open one."""

import asyncio
from contextlib import suppress
from pathlib import Path
from typing import Annotated, Literal

import msgspec
import pyrage

from ssod.core.crypto.shares import combine_shares
from ssod.errors import MSGSPEC_DECODE_ERRORS, InvalidValue, SnapshotFailed, SsodError, WrongPassphrase
from ssod.secret.backup import BackupDecryptionKey, decrypt_with_age, encrypt_with_age
from ssod.snapshots.file import About


class SnapshotKey(msgspec.Struct, frozen=True):
    """`identity` is the private key of the only recipient, encrypted with the passphrase. `backup` is a label for playbooks."""

    format: Literal["holdfast snapshot key 1"]
    recipients: Annotated[list[str], msgspec.Meta(min_length=1)]
    identity: bytes | None = None
    backup: str | None = None


def create_key(passphrase: str | None, recipients: list[str], backup: str | None, present_file: str | None = None) -> SnapshotKey:
    """age allows no passphrase beside a recipient, and a server must not keep the passphrase. So for a passphrase, make a key pair.
    Keep the pair of `present_file` if the passphrase opens it, so that a server can tell whether the passphrase has changed.
    Raises InvalidValue.
    """
    if passphrase is None:
        parse_recipients(recipients)
        return SnapshotKey("holdfast snapshot key 1", recipients, None, backup)
    with suppress(SsodError, pyrage.IdentityError):
        if present_file is not None and (kept := read_key_file(Path(present_file)).identity) is not None:
            text = asyncio.run(decrypt_with_age(kept, BackupDecryptionKey(passphrase)))
            identity = pyrage.x25519.Identity.from_str(text.decode(errors="replace").strip())
            return SnapshotKey("holdfast snapshot key 1", [str(identity.to_public())], kept, backup)
    identity = pyrage.x25519.Identity.generate()
    text = f"{identity}\n".encode()
    encrypted, _unused = asyncio.run(encrypt_with_age(text, passphrase, []))
    if asyncio.run(decrypt_with_age(encrypted, BackupDecryptionKey(passphrase))) != text:
        raise InvalidValue("the new key does not open with its passphrase", next_step="run this again")
    return SnapshotKey("holdfast snapshot key 1", [str(identity.to_public())], encrypted, backup)


def parse_recipients(texts: list[str]) -> list[object]:
    try:
        return [pyrage.x25519.Recipient.from_str(text) for text in texts]
    except pyrage.RecipientError:
        raise InvalidValue("a recipient is not an age public key", next_step="recipients begin with age1") from None


def read_key_file(path: Path) -> SnapshotKey:
    try:
        return msgspec.json.decode(path.read_bytes(), type=SnapshotKey)
    except OSError as error:
        raise SnapshotFailed(f"{path} cannot be read: {error.strerror}", next_step="run site.yml") from None
    except MSGSPEC_DECODE_ERRORS:
        raise SnapshotFailed(f"{path} is not a key for snapshots", next_step="remove it, and run site.yml") from None


def open_identity(about: About, opener: BackupDecryptionKey) -> object:
    """The private key for the content of a snapshot. Raises WrongPassphrase, SharesRefused, InvalidValue, BackupDamaged."""
    if opener.passphrase is None:
        text = combine_shares(opener.shares) if opener.shares else (opener.identity or "").encode()
    elif about.identity is None:
        raise WrongPassphrase("it has no passphrase: it opens with the identity of a recipient, or with shares")
    else:
        try:
            text = asyncio.run(decrypt_with_age(about.identity, opener))
        except WrongPassphrase:
            raise WrongPassphrase("it has another passphrase") from None
    try:
        return pyrage.x25519.Identity.from_str(text.decode(errors="replace").strip())
    except pyrage.IdentityError:
        raise InvalidValue("the identity is not an age secret key", next_step="identities begin with AGE-SECRET-KEY-1") from None
