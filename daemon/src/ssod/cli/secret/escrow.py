"""Creates an identity (a private key of the program `age`), and stores it only in parts, called shares. Each share is a file that
only one person, its holder, can decrypt. All later backups use the same identity.
"""

import os
import re
import shutil
from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import NamedTuple

import msgspec

from ssod.cli.common.errors import UsageError
from ssod.cli.common.files import read_back_from_disk, require_unused_path, write_private_file
from ssod.core.crypto import shares
from ssod.core.durations import format_timestamp
from ssod.errors import InvalidValue, SharesRefused
from ssod.system.disk import sync_name, sync_path, temporary_path

ESCROW_FORMAT_ID = "holdfast escrow 1"
ESCROW_MANIFEST_FILE = "escrow.json"
SHARE_HOLDER_NAME_PATTERN = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,63}")


class EscrowManifest(msgspec.Struct, frozen=True):
    """The content of escrow.json, which is public. `identity` is the name of the private key. Each share contains this name too.
    `holders` has the public key of each holder.
    """

    format: str
    recipient: str
    identity: str
    threshold: int
    holders: dict[str, str]
    made_at: str


class CreatedEscrow(NamedTuple):
    recipient: str
    raw: bytes


def create_escrow(directory: Path, threshold: int, holders: Sequence[tuple[str, str]]) -> CreatedEscrow:
    """Create `directory` with the shares, completely or not at all. The private key itself is only in the memory of this process.

    As a test, this reads the files back, and restores the private key from each group of `threshold` neighbouring shares. For
    this test, the shares are also encrypted for an extra key, which exists only in this process.
    """
    import pyrage

    require_unused_path(directory, "name a new directory: shares are never replaced")
    recipients = {name: _parse_age_recipient(name, text) for name, text in holders}
    if len(recipients) != len(holders):
        raise UsageError("a holder is named twice", next_step="name each once")
    identity, test_identity = pyrage.x25519.Identity.generate(), pyrage.x25519.Identity.generate()
    secret = str(identity).encode()
    try:
        texts = shares.split_into_shares(secret, threshold, list(recipients))
    except InvalidValue as refusal:
        raise UsageError(refusal.detail, next_step=refusal.next_step or "") from None
    recipient = str(identity.to_public())
    made_at = format_timestamp(datetime.now(UTC))
    manifest = EscrowManifest(ESCROW_FORMAT_ID, recipient, shares.secret_fingerprint(secret), threshold, dict(holders), made_at)
    raw = msgspec.json.format(msgspec.json.encode(manifest), indent=2) + b"\n"

    draft = temporary_path(directory)
    try:
        draft.mkdir(0o700)
        for (name, key), text in zip(recipients.items(), texts, strict=True):
            write_private_file(draft / f"{name}.age", pyrage.encrypt(text, [key, test_identity.to_public()]))
        _verify_shares([draft / f"{name}.age" for name in recipients], threshold, test_identity, secret)
        write_private_file(draft / ESCROW_MANIFEST_FILE, raw)
        sync_path(draft)
        os.rename(draft, directory)
        sync_name(directory)
    except OSError as error:
        raise UsageError(
            f"cannot make {directory}: {error.strerror}", next_step="nothing was left behind; try another directory"
        ) from None
    finally:
        shutil.rmtree(draft, ignore_errors=True)
    return CreatedEscrow(recipient, raw)


def _parse_age_recipient(name: str, text: str) -> object:
    import pyrage

    if not SHARE_HOLDER_NAME_PATTERN.fullmatch(name):
        raise UsageError(f"{name!r} cannot be the name of a file", next_step="use letters, digits, dot, dash and underscore")
    try:
        return pyrage.x25519.Recipient.from_str(text)
    except pyrage.RecipientError:
        raise UsageError(
            f"the key of {name} is not an age recipient",
            next_step="it begins with age1: the holder runs `age-keygen -o KEY`, and sends you its output",
        ) from None


def _verify_shares(files: Sequence[Path], threshold: int, test_identity: object, secret: bytes) -> None:
    import pyrage

    try:
        texts = [pyrage.decrypt(read_back_from_disk(file), [test_identity]) for file in files]
        groups = [[texts[(start + step) % len(texts)] for step in range(threshold)] for start in range(len(texts))]
        if all(shares.combine_shares(run) == secret for run in groups):
            return
    except (pyrage.DecryptError, SharesRefused):
        pass  # the error is reported below
    raise UsageError("the shares on the disk do not combine to the identity", next_step="check the disk, and make them again")
