"""Creates an identity (a private key of the program `age`), and stores it only in parts, called shares. Each share is a file that
only one person, its holder, can decrypt. All later backups use the same identity.
"""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import NamedTuple

import msgspec

from ssod.cli.common.errors import UsageRefused
from ssod.cli.common.files import prepared, publish, read_back, refuse_bad_target, sync, temporary_name
from ssod.core.crypto import shares
from ssod.errors import InvalidValue, SharesRefused

FORMAT = "holdfast escrow 1"
DESCRIPTION = "escrow.json"
HOLDER_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,63}")


class Escrow(msgspec.Struct, frozen=True):
    """The content of escrow.json, which is public. `identity` is the name of the private key. Each share contains this name too.
    `holders` has the public key of each holder.
    """

    format: str
    recipient: str
    identity: str
    threshold: int
    holders: dict[str, str]
    made_at: str


class Made(NamedTuple):
    recipient: str
    raw: bytes


def make(directory: Path, threshold: int, holders: Sequence[tuple[str, str]]) -> Made:
    """Create `directory` with the shares, completely or not at all. The private key itself is only in the memory of this process.

    As a test, this reads the files back, and restores the private key from each group of `threshold` neighbouring shares. For
    this test, the shares are also encrypted for an extra key, which exists only in this process.
    """
    import pyrage

    refuse_bad_target(directory)
    if directory.exists() or directory.is_symlink():
        raise UsageRefused(f"{directory} exists", next_step="name a directory that does not: shares are never replaced")
    recipients = {name: _recipient(name, text) for name, text in holders}
    if len(recipients) != len(holders):
        raise UsageRefused("a holder is named twice", next_step="name each once")
    identity, trial = pyrage.x25519.Identity.generate(), pyrage.x25519.Identity.generate()
    secret = str(identity).encode()
    try:
        texts = shares.split(secret, threshold, list(recipients))
    except InvalidValue as refusal:
        raise UsageRefused(refusal.detail, next_step=refusal.next_step or "") from None
    recipient = str(identity.to_public())
    made_at = f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%SZ}"
    about = Escrow(FORMAT, recipient, shares.name_of(secret), threshold, dict(holders), made_at)
    raw = msgspec.json.format(msgspec.json.encode(about), indent=2) + b"\n"

    draft = temporary_name(directory)
    try:
        draft.mkdir(0o700)
        for (name, key), text in zip(recipients.items(), texts, strict=True):
            _write(draft / f"{name}.age", pyrage.encrypt(text, [key, trial.to_public()]))
        _try([draft / f"{name}.age" for name in recipients], threshold, trial, secret)
        _write(draft / DESCRIPTION, raw)
        sync(draft)
        os.rename(draft, directory)
        sync(directory.parent)
    except OSError as error:
        raise UsageRefused(
            f"cannot make {directory}: {error.strerror}", next_step="nothing is left of it; try another place"
        ) from None
    finally:
        shutil.rmtree(draft, ignore_errors=True)
    return Made(recipient, raw)


def _recipient(name: str, text: str) -> object:
    import pyrage

    if not HOLDER_NAME.fullmatch(name):
        raise UsageRefused(f"{name!r} cannot be the name of a file", next_step="use letters, digits, dot, dash and underscore")
    try:
        return pyrage.x25519.Recipient.from_str(text)
    except pyrage.RecipientError:
        raise UsageRefused(
            f"what {name} is to be encrypted for is no age recipient",
            next_step="it begins with age1: the holder runs `age-keygen -o KEY`, and tells you what it prints",
        ) from None


def _write(path: Path, content: bytes) -> None:
    with prepared(path, content) as new:
        publish(new, path)


def _try(files: Sequence[Path], threshold: int, trial: object, secret: bytes) -> None:
    import pyrage

    try:
        texts = [pyrage.decrypt(read_back(file), [trial]) for file in files]
        runs = [[texts[(at + step) % len(texts)] for step in range(threshold)] for at in range(len(texts))]
        if all(shares.join(run) == secret for run in runs):
            return
    except (pyrage.DecryptError, SharesRefused):
        pass  # the error is reported below
    raise UsageRefused("the shares that were read back do not make the identity", next_step="check the disk, and make them again")
