"""The protection of a backup: a passphrase, recipients or an identity. None of them is ever taken from the command line."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Annotated, TypeGuard, TypeVar

import typer

from ssod.cli.common.errors import ProblemAnswer, UsageRefused
from ssod.cli.common.files import STANDARD_INPUT, is_readable_by_others, line_in, read_input
from ssod.cli.common.output import warn
from ssod.cli.common.prompts import ask_new_passphrase, ask_passphrase, somebody_is_there
from ssod.core.text import IDENTITY_PREFIX, NotText, former_lines, identities_in, text_of
from ssod.core.validation_messages import odd_character

PassphraseFile = Annotated[
    Path | None,
    typer.Option(
        "--passphrase-file",
        metavar="FILE",
        readable=False,
        help="A file with the passphrase on one line; `-` for standard input. Without it, you are asked at the terminal.",
    ),
]
Output = Annotated[
    Path,
    typer.Option(
        "--output", metavar="FILE", readable=False, help="The file for the backup. Its description is written to FILE.about.json."
    ),
]
Recipients = Annotated[
    list[str] | None,
    typer.Option("--recipient", metavar="age1...", help="An age recipient instead of a passphrase; can be repeated."),
]
IdentityFile = Annotated[
    Path | None,
    typer.Option(
        "--identity-file", metavar="FILE", readable=False, help="A file with the age identity (AGE-SECRET-KEY-1...) of a recipient."
    ),
]
ShareFiles = Annotated[
    list[Path] | None,
    typer.Option(
        "--share-file", metavar="FILE", readable=False, help="A share that its holder has decrypted; repeat this for each share."
    ),
]
Reminder = Annotated[
    str | None, typer.Option("--reminder", help="A text that reminds you of the passphrase. It is stored unencrypted!")
]

ENCRYPTED = (b"age-encryption.org/", b"-----BEGIN AGE ENCRYPTED FILE-----")

T = TypeVar("T")
# The member of a request that opens a backup.
Key = Mapping[str, str | list[str]]


@dataclass(frozen=True)
class Protection:
    """`making` is sent with the request that makes a backup, `opening` with the one that verifies it."""

    making: Mapping[str, object] = field(repr=False)
    opening: Mapping[str, str] = field(repr=False)


def protection_of(passphrase_file: Path | None, recipients: Sequence[str], reminder: str | None) -> Protection:
    """Ask for a passphrase if no option gives one and a person is at the terminal."""
    if passphrase_file is not None and recipients:
        raise UsageRefused("a backup is for recipients or has a passphrase, not both", next_step="make two backups")
    extra = {} if reminder is None else {"reminder": reminder}
    if recipients:
        if any(recipient.upper().startswith(IDENTITY_PREFIX) for recipient in recipients):
            raise UsageRefused(
                "a --recipient is an identity, the secret half; nothing was done",
                conditions=["it was readable in the arguments of this command: do not use that identity any more"],
                next_step="give its public half, which begins with age1 (`age-keygen -y FILE` prints it)",
            )
        return Protection({"recipients": list(recipients), **extra}, {})
    passphrase = _passphrases(passphrase_file)[0] if _is_given(passphrase_file) else ask_new_passphrase()
    return Protection({"passphrase": passphrase, **extra}, {"passphrase": passphrase})


def keys_to_open(passphrase_file: Path | None, identity_file: Path | None, share_files: Sequence[Path] | None) -> list[Key]:
    """The keys that `open_with` tries on a backup. There are several if earlier versions of ssoctl would have read another
    passphrase from the same file.
    """
    if [passphrase_file is not None, identity_file is not None, bool(share_files)].count(True) > 1:
        raise UsageRefused("a backup is opened with a passphrase, an identity or shares", next_step="give one of the three")
    if identity_file is not None:
        return [{"identity": _identity(identity_file)}]
    if share_files:
        return [{"shares": [_share(file) for file in share_files]}]
    passphrases = _passphrases(passphrase_file, former=True) if _is_given(passphrase_file) else [ask_passphrase()]
    return [{"passphrase": passphrase} for passphrase in passphrases]


def open_with(keys: Sequence[Key], attempt: Callable[[Key], T]) -> T:
    """Return the result with the first key that opens the backup. If none does, raise the error for the first key."""
    refusals = []
    for key in keys:
        try:
            return attempt(key)
        except ProblemAnswer as problem:
            if problem.name != "wrong-passphrase":
                raise
            refusals.append(problem)
    raise refusals[0]


def _passphrases(file: Path, *, former: bool = False) -> list[str]:
    """The passphrase in a file. With `former`, also the text that earlier versions would have read from it."""
    _warn_when_open(file)
    content = read_input(file, "the passphrase file")
    others = former_lines(content) if former else []
    try:
        passphrase = line_in(content, f"the passphrase file {file}")
        if passphrase != passphrase.strip():
            warn(f"the passphrase in {file} has a space before or after it, which is a part of it")
        if not former and (odd := odd_character(passphrase)):
            warn(f"the passphrase in {file} may be hard to type again{odd}")
        return [passphrase, *others]
    except UsageRefused:
        if not others:
            raise
        return others


def _is_given(file: Path | None) -> TypeGuard[Path]:
    """Return whether a file is given. If not, the person at the terminal must be asked."""
    if file is not None:
        return True
    if somebody_is_there():
        return False
    raise UsageRefused(
        "no passphrase was given, and nobody can be asked: standard input is not a terminal",
        next_step="name a file with --passphrase-file; see --help for the other ways",
    )


def _identity(file: Path) -> str:
    """The only identity in an age identity file."""
    _warn_when_open(file)
    found = identities_in(read_input(file, "the identity file"))
    if len(found) != 1:
        raise UsageRefused(
            f"the identity file {file} must hold exactly one identity, and holds {len(found)}",
            next_step=f"its line begins with {IDENTITY_PREFIX}1; decrypt an encrypted identity file with `age -d` first",
        )
    return found[0]


def _share(file: Path) -> str:
    """The text of a share. ssod checks its content."""
    _warn_when_open(file)
    content = read_input(file, "the share")
    if content.lstrip().startswith(ENCRYPTED):
        raise UsageRefused(
            f"the share {file} is still encrypted for its holder", next_step="its holder opens it: age -d -i KEY FILE"
        )
    try:
        return text_of(content)
    except NotText:
        raise UsageRefused(f"{file} is no share", next_step="name what `age -d` prints of the holder's file") from None


def _warn_when_open(file: Path) -> None:
    if file != STANDARD_INPUT and file.exists() and is_readable_by_others(file):
        warn(f"{file} can be read by other users of this host: chmod 600 it")
