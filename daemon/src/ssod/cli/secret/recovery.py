"""Commands for copies of the SSO database: make a copy, prove that a backup of the master secret decrypts the copy, and prepare the
copy for new servers. They work without a running ssod.
"""

from __future__ import annotations

import base64
import subprocess
import sys
from pathlib import Path
from typing import Annotated
from urllib.parse import urlsplit

import msgspec
import typer

from ssod.cli.common.errors import CliError, ProblemAnswer, UsageRefused
from ssod.cli.common.files import publish, read_input, refuse_bad_target, sync, temporary_name
from ssod.cli.common.json_input import read_object
from ssod.cli.common.output import say, show, show_document
from ssod.cli.common.responses import Document
from ssod.cli.common.session import AsJson, session_of
from ssod.cli.common.steps import Act
from ssod.cli.common.tables import table
from ssod.cli.secret.backup_keys import IdentityFile, Key, PassphraseFile, ShareFiles, keys_to_open, open_with
from ssod.cli.server.check import DEFAULT_CONFIGURATION, load

SQLITE = "sqlite:///"

Backup = Annotated[Path, typer.Argument(metavar="BACKUP", readable=False, help="The backup of the master secret.")]
CopyUrl = Annotated[
    str,
    typer.Option(
        "--database", metavar="URL", help="The restored copy: sqlite:////FILE, or postgresql+psycopg://USER@/NAME?host=..."
    ),
]


class _Application(Document, frozen=True):
    name: str
    values: int
    opened: int


class _Proof(Document, frozen=True):
    environment_id: str
    schema_revision: str
    current_key_id: str
    values: int
    opened: int
    applications: list[_Application]


class _Taken(Document, frozen=True):
    epoch: int
    removed_servers: list[str]
    moved_mappings: int


class _Refusal(Document, frozen=True):
    problem: str
    detail: str
    conditions: list[str]
    next_step: str | None = None


class _Answer(Document, frozen=True):
    proof: msgspec.Raw = msgspec.Raw()
    taken: msgspec.Raw = msgspec.Raw()
    refusal: _Refusal | None = None


def prove(
    *,
    backup: Backup,
    database: CopyUrl,
    passphrase_file: PassphraseFile = None,
    identity_file: IdentityFile = None,
    share_files: ShareFiles = None,
    sample: Annotated[
        int, typer.Option("--sample", min=1, metavar="N", help="How many values to decrypt for each application, kind and key.")
    ] = 100,
    as_json: AsJson = False,
) -> None:
    """Prove that a backup opens a restored copy of the SSO database. Prints counts, and never a value. Needs no ssod."""
    keys = keys_to_open(passphrase_file, identity_file, share_files)
    answer = open_with(keys, lambda key: _process("prove", backup, database, key, sample=sample))
    raw = bytes(answer.proof)
    if as_json:
        show_document(raw)
        return
    proof = msgspec.json.decode(raw, type=_Proof)
    say(f"{backup} opens the database of environment {proof.environment_id}: current key id {proof.current_key_id}")
    say(f"  it decrypts {proof.opened} of {proof.values} values; schema {proof.schema_revision}")
    show(
        table(["application", "values", "opened"], [(each.name, str(each.values), str(each.opened)) for each in proof.applications])
    )


def recover(
    context: typer.Context,
    *,
    backup: Backup,
    database: CopyUrl,
    passphrase_file: PassphraseFile = None,
    identity_file: IdentityFile = None,
    share_files: ShareFiles = None,
    principals: Annotated[
        Path | None,
        typer.Option(
            "--principals",
            metavar="FILE",
            readable=False,
            help='New names of principals as JSON: {"group:OLD": "group:NEW", ...}; `-` for standard input.',
        ),
    ] = None,
    as_json: AsJson = False,
) -> None:
    """Prepare a restored copy of the SSO database for new servers: remove the master and the old servers, and set an epoch above
    all earlier ones. Needs no ssod.
    """
    renamed = {} if principals is None else _names(principals)
    keys = keys_to_open(passphrase_file, identity_file, share_files)
    with session_of(context).journal.step(Act("the copy was changed", "ssoctl secret prove")):
        answer = open_with(keys, lambda key: _process("take over", backup, database, key, renamed=renamed))
    raw = bytes(answer.taken)
    if as_json:
        show_document(raw)
        return
    taken = msgspec.json.decode(raw, type=_Taken)
    say(f"the copy is ready for other servers: epoch {taken.epoch}, no master, no server")
    say(f"  removed: {', '.join(taken.removed_servers) or 'no server'}; mappings with another name: {taken.moved_mappings}")


def dump(
    *,
    output: Annotated[Path, typer.Option("--output", metavar="FILE", readable=False, help="The file for the copy (mode 0600).")],
    config: Annotated[
        Path, typer.Option("--config", metavar="FILE", readable=False, help="The configuration file with the URL of the database.")
    ] = DEFAULT_CONFIGURATION,
) -> None:
    """Copy an SQLite database in a consistent state, while it is being used. For PostgreSQL, use its own pg_dump."""
    url = load(config).database.url
    if not url.startswith(SQLITE):
        raise UsageRefused("the SSO database is a PostgreSQL", next_step="pg_dump --format=custom on its host makes a dump of it")
    refuse_bad_target(output)
    new = temporary_name(output)
    try:
        new.touch(mode=0o600, exist_ok=False)
        copy_file(Path(url.removeprefix(SQLITE)), new)
        sync(new)
        publish(new, output)
    except OSError as error:
        raise UsageRefused(f"cannot write {output}: {error.strerror}", next_step="look at the disk") from None
    finally:
        new.unlink(missing_ok=True)
    say(f"{output} is a copy of the SSO database")


def copy_file(database: Path, new: Path) -> None:
    """Copy an SQLite database in a consistent state."""
    import sqlite3

    try:
        source, target = sqlite3.connect(f"{database.absolute().as_uri()}?mode=ro", uri=True), sqlite3.connect(new)
        try:
            source.backup(target)
            # Store the copy in one file, whatever mode the original uses, because it will be moved without its journal.
            target.execute("PRAGMA journal_mode=DELETE")
        finally:
            target.close()
            source.close()
    except sqlite3.Error as error:
        raise CliError(
            f"the SSO database {database} cannot be copied: {error}", next_step="run this as its owner, which is ssod on a server"
        ) from None


def copy_url(url: str) -> str:
    """Check the URL of a restored copy. It must contain no password, because every user can read a command's arguments."""
    try:
        password, scheme = urlsplit(url).password, urlsplit(url).scheme
    except ValueError:
        password, scheme = None, ""
    if password is not None or "password=" in url:
        raise UsageRefused(
            "the URL holds a password, which was readable in the arguments of this command: change that password",
            next_step="restore the copy where this user needs no password, for example with a unix socket",
        )
    if scheme not in ("sqlite", "postgresql+psycopg"):
        raise UsageRefused(
            "--database is no URL of a database", next_step=f"write {SQLITE}/FILE or postgresql+psycopg://USER@/NAME?host=..."
        )
    if scheme == "sqlite" and not Path(url.removeprefix(SQLITE)).is_file():
        raise UsageRefused(f"there is no file {url.removeprefix(SQLITE)}", next_step="restore the copy first")
    return url


def _names(file: Path) -> dict[str, str]:
    named = read_object(file, "the new names")
    renamed = {before: after for before, after in named.items() if isinstance(after, str)}
    if len(renamed) != len(named):
        raise UsageRefused(f"{file} gives a principal no name", next_step='write {"group:OLD": "group:NEW", ...}')
    return renamed


def _process(act: str, backup: Path, database: str, key: Key, *, sample: int = 0, renamed: dict[str, str] | None = None) -> _Answer:
    """A separate process opens the backup, so that the keyring is gone when it ends."""
    content = base64.b64encode(read_input(backup, "the backup")).decode()
    request = {"act": act, "url": copy_url(database), "backup": content, "opener": key, "sample": sample, "renamed": renamed or {}}
    done = subprocess.run(
        [sys.executable, "-I", "-m", "ssod.recovery.worker"],
        input=msgspec.json.encode(request),
        stdout=subprocess.PIPE,
        check=False,
    )
    if done.returncode != 0:
        raise CliError(f"the process that opens the backup ended with status {done.returncode}", next_step="its words are above")
    answer = msgspec.json.decode(done.stdout, type=_Answer)
    if answer.refusal is not None:
        refusal = answer.refusal
        raise ProblemAnswer(
            refusal.detail, name=refusal.problem, status=409, conditions=refusal.conditions, next_step=refusal.next_step or ""
        )
    return answer
