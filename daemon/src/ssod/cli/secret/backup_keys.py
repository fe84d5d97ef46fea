"""The protection of a backup: a passphrase, recipients or an identity. None of them is ever taken from the command line."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Annotated, TypeVar

import typer

from ssod.cli.common.errors import ProblemError, UsageError
from ssod.cli.common.files import decode_single_line, read_file_or_stdin, warn_if_others_can_read
from ssod.cli.common.options import path_option
from ssod.cli.common.output import warn
from ssod.cli.common.prompts import is_interactive, prompt_new_passphrase, prompt_passphrase
from ssod.core.text import IDENTITY_PREFIX, NotText, decode_file, find_identities, legacy_passphrases
from ssod.core.validation_messages import unusual_character_hint

PassphraseFile = Annotated[
    Path | None,
    path_option(
        "--passphrase-file",
        "A file with the passphrase on one line; `-` for standard input. Without it, you are asked at the terminal.",
    ),
]
OutputFile = Annotated[Path, path_option("--output", "The file for the backup. Its description is written to FILE.about.json.")]
Recipients = Annotated[
    list[str] | None,
    typer.Option("--recipient", metavar="age1...", help="An age recipient instead of a passphrase; can be repeated."),
]
IdentityFile = Annotated[
    Path | None, path_option("--identity-file", "A file with the age identity (AGE-SECRET-KEY-1...) of a recipient.")
]
ShareFiles = Annotated[
    list[Path] | None, path_option("--share-file", "A share that its holder has decrypted; repeat this for each share.")
]
Reminder = Annotated[
    str | None, typer.Option("--reminder", help="A text that reminds you of the passphrase. It is stored unencrypted!")
]

AGE_FILE_HEADERS = (b"age-encryption.org/", b"-----BEGIN AGE ENCRYPTED FILE-----")

T = TypeVar("T")
# The member of a request that opens a backup.
BackupKey = Mapping[str, str | list[str]]


@dataclass(frozen=True)
class BackupProtection:
    """`create_fields` is sent with the request that makes a backup, `verify_fields` with the one that verifies it."""

    create_fields: Mapping[str, object] = field(repr=False)
    verify_fields: Mapping[str, str] = field(repr=False)


def read_backup_protection(
    passphrase_file: Path | None, recipients: Sequence[str], reminder: str | None, *, is_in_use: bool = False
) -> BackupProtection:
    """Ask for a passphrase if no option gives one and a person is at the terminal. `is_in_use` says that a backup has this
    passphrase already.
    """
    if passphrase_file is not None and recipients:
        raise UsageError("a backup is for recipients or has a passphrase, not both", next_step="make two backups")
    extra = {} if reminder is None else {"reminder": reminder}
    if recipients:
        if any(recipient.upper().startswith(IDENTITY_PREFIX) for recipient in recipients):
            raise UsageError(
                "a --recipient is an identity, which is a private key; nothing was done",
                conditions=["it was readable in the arguments of this command: do not use that identity any more"],
                next_step="give its public key, which begins with age1 (`age-keygen -y FILE` prints it)",
            )
        return BackupProtection({"recipients": list(recipients), **extra}, {})
    _require_file_or_terminal(passphrase_file)
    passphrase = _read_passphrases(passphrase_file)[0] if passphrase_file else prompt_new_passphrase()
    if passphrase != passphrase.strip() and not is_in_use:
        raise UsageError(
            "the passphrase begins or ends with a blank, which nobody would see in a copy of it; nothing was done",
            next_step="remove the blank. Backups that were made with the blank still need it",
        )
    return BackupProtection({"passphrase": passphrase, **extra}, {"passphrase": passphrase})


def read_backup_keys(
    passphrase_file: Path | None, identity_file: Path | None, share_files: Sequence[Path] | None
) -> list[BackupKey]:
    """The keys that `try_backup_keys` tries on a backup. There are several if earlier versions of ssoctl would have read another
    passphrase from the same file.
    """
    if [passphrase_file is not None, identity_file is not None, bool(share_files)].count(True) > 1:
        raise UsageError("a backup is opened with a passphrase, an identity or shares", next_step="give one of the three")
    if identity_file is not None:
        return [{"identity": _read_age_identity(identity_file)}]
    if share_files:
        return [{"shares": [_read_share_file(file) for file in share_files]}]
    _require_file_or_terminal(passphrase_file)
    passphrases = _read_passphrases(passphrase_file, include_legacy=True) if passphrase_file else [prompt_passphrase()]
    return [{"passphrase": passphrase} for passphrase in passphrases]


def try_backup_keys(keys: Sequence[BackupKey], attempt: Callable[[BackupKey], T]) -> T:
    """Return the result with the first key that opens the backup. If none does, raise the error for the first key."""
    refusals = []
    for key in keys:
        try:
            return attempt(key)
        except ProblemError as problem:
            if problem.name != "wrong-passphrase":
                raise
            refusals.append(problem)
    raise refusals[0]


def _read_passphrases(file: Path, *, include_legacy: bool = False) -> list[str]:
    """The passphrase in a file. With `include_legacy`, also the text that earlier versions would have read from it."""
    warn_if_others_can_read(file)
    content = read_file_or_stdin(file, "the passphrase file")
    legacy = legacy_passphrases(content) if include_legacy else []
    try:
        passphrase = decode_single_line(content, f"the passphrase file {file}")
        if include_legacy and passphrase != passphrase.strip():
            warn(f"the passphrase in {file} has a space before or after it, which is part of the passphrase")
        if not include_legacy and (hint := unusual_character_hint(passphrase)):
            warn(f"the passphrase in {file} may be hard to type again{hint}")
        return [passphrase, *legacy]
    except UsageError:
        if not legacy:
            raise
        return legacy


def _require_file_or_terminal(passphrase_file: Path | None) -> None:
    if passphrase_file is None and not is_interactive():
        raise UsageError(
            "no passphrase was given, and nobody can be asked: standard input is not a terminal",
            next_step="name a file with --passphrase-file; see --help for the other ways",
        )


def _read_age_identity(file: Path) -> str:
    """The only identity in an age identity file."""
    warn_if_others_can_read(file)
    identities = find_identities(read_file_or_stdin(file, "the identity file"))
    if len(identities) != 1:
        raise UsageError(
            f"the identity file {file} must hold exactly one identity, and holds {len(identities)}",
            next_step=f"its line begins with {IDENTITY_PREFIX}1; decrypt an encrypted identity file with `age -d` first",
        )
    return identities[0]


def _read_share_file(file: Path) -> str:
    """The text of a share. ssod checks its content."""
    warn_if_others_can_read(file)
    content = read_file_or_stdin(file, "the share")
    if content.lstrip().startswith(AGE_FILE_HEADERS):
        raise UsageError(f"the share {file} is still encrypted for its holder", next_step="its holder opens it: age -d -i KEY FILE")
    try:
        return decode_file(content)
    except NotText:
        raise UsageError(
            f"{file} is not a share", next_step="name a file with the output of `age -d` for the holder's file"
        ) from None
