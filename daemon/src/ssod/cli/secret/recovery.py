"""Commands for copies of the SSO database: make a copy, prove that a backup of the master secret decrypts the copy, and prepare the
copy for new servers. They work without a running ssod.
"""

from __future__ import annotations

import base64
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, TypeVar

import msgspec
import typer

from ssod.cli.common.errors import CliError, UsageError
from ssod.cli.common.files import check_output_path, read_file_or_stdin
from ssod.cli.common.json_input import read_json_object
from ssod.cli.common.options import AsJson, path_argument, path_option
from ssod.cli.common.output import echo, print_indented_json, print_table
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.common.tables import build_table
from ssod.cli.common.worker import require_database_packages, run_worker
from ssod.cli.secret.backup_keys import BackupKey, IdentityFile, PassphraseFile, ShareFiles, read_backup_keys, try_backup_keys
from ssod.cli.secret.database_errors import translate_database_errors
from ssod.cli.server.check import DEFAULT_CONFIG_PATH, load_config
from ssod.schemas.recovery import TakeOverReport, VerificationReport
from ssod.system.disk import move_into_place, sync_path, temporary_path

if TYPE_CHECKING:
    from ssod.core.ha.ledger import Ledger

T = TypeVar("T")

SQLITE_URL_PREFIX = "sqlite:///"

BackupFile = Annotated[Path, path_argument("The backup of the master secret.", metavar="BACKUP")]
ConfigFile = Annotated[Path, path_option("--config", "The configuration file with the URL of the database.")]
LedgerFile = Annotated[
    Path | None, path_option("--ledger", "The ledgers of servers. Refuse data with a master secret that they have not seen.")
]
CopyUrl = Annotated[
    str,
    typer.Option(
        "--database", metavar="URL", help="The restored copy: sqlite:////FILE, or postgresql+psycopg://USER@/NAME?host=..."
    ),
]


def prove(  # noqa: PLR0913  the parameters are the flags
    *,
    backup: BackupFile,
    database: CopyUrl,
    passphrase_file: PassphraseFile = None,
    identity_file: IdentityFile = None,
    share_files: ShareFiles = None,
    sample: Annotated[
        int, typer.Option("--sample", min=1, metavar="N", help="How many values to decrypt for each application, kind and key.")
    ] = 100,
    ledger: LedgerFile = None,
    as_json: AsJson = False,
) -> None:
    """Prove that a backup opens a restored copy of the SSO database. Prints counts, and never a value. Needs no ssod."""
    keys, ledgers = read_backup_keys(passphrase_file, identity_file, share_files), ledger and read_ledger_option(ledger)
    proof = try_backup_keys(
        keys, lambda key: _run_recovery_worker("prove", backup, database, key, VerificationReport, sample=sample, ledgers=ledgers)
    )
    if as_json:
        print_indented_json(msgspec.json.encode(proof))
        return
    echo(f"{backup} opens the database of environment {proof.environment_id}: current key id {proof.current_key_id}")
    echo(f"  it decrypts {proof.opened} of {proof.values} values; schema {proof.schema_revision}")
    old = proof.old_versions
    echo(f"  it decrypts {old.opened} of {old.stored} old versions; {old.unreadable} unreadable, {old.damaged} damaged")
    rows = [(each.name, str(each.values), str(each.opened)) for each in proof.applications]
    print_table(build_table(["application", "values", "opened"], rows))


def recover(  # noqa: PLR0913  the parameters are the flags
    context: typer.Context,
    *,
    backup: BackupFile,
    database: CopyUrl,
    passphrase_file: PassphraseFile = None,
    identity_file: IdentityFile = None,
    share_files: ShareFiles = None,
    principals: Annotated[
        Path | None,
        path_option("--principals", 'New names of principals as JSON: {"group:OLD": "group:NEW", ...}; `-` for standard input.'),
    ] = None,
    adopt_rights: Annotated[
        bool, typer.Option("--adopt-rights", help="Sign the rows that have no valid signature, whoever wrote them, and list them.")
    ] = False,
    as_json: AsJson = False,
) -> None:
    """Prepare a restored copy of the SSO database for new servers: remove the master and the old servers, and set an epoch above
    all earlier ones. Needs no ssod.
    """
    renamed = {} if principals is None else _read_principal_renames(principals)
    keys = read_backup_keys(passphrase_file, identity_file, share_files)
    with get_session(context).steps.track(ChangeStep("the copy was changed", "ssoctl secret prove")):
        result = try_backup_keys(
            keys,
            lambda key: _run_recovery_worker(
                "take over", backup, database, key, TakeOverReport, renamed=renamed, adopts=adopt_rights
            ),
        )
    if as_json:
        print_indented_json(msgspec.json.encode(result))
        return
    echo(f"the copy is ready for other servers: epoch {result.epoch}, no master, no server")
    echo(f"  removed: {', '.join(result.removed_servers) or 'no server'}; renamed mappings: {result.moved_mappings}")
    for line in result.adopted:
        echo(f"  adopted: {line}")


def dump(
    *,
    output: Annotated[Path, path_option("--output", "The file for the copy (mode 0600).")],
    config: ConfigFile = DEFAULT_CONFIG_PATH,
    database: Annotated[
        str | None, typer.Option("--database", metavar="URL", help="Convert this restored copy of PostgreSQL to SQLite instead.")
    ] = None,
) -> None:
    """Copy an SQLite database in a consistent state, while it is being used. For PostgreSQL, use its own pg_dump."""
    if database is not None:
        _convert_to_sqlite(check_restored_database_url(database), output)
        return
    url = load_config(config).database.url
    if not url.startswith(SQLITE_URL_PREFIX):
        raise UsageError("the SSO database is in PostgreSQL", next_step="run pg_dump --format=custom on its host")
    check_output_path(output)
    new = temporary_path(output)
    try:
        new.touch(mode=0o600, exist_ok=False)
        copy_sqlite(Path(url.removeprefix(SQLITE_URL_PREFIX)), new)
        sync_path(new)
        move_into_place(new, output)
    except OSError as error:
        raise UsageError(f"cannot write {output}: {error.strerror}", next_step="check the disk") from None
    finally:
        new.unlink(missing_ok=True)
    echo(f"{output} is a copy of the SSO database")


def _convert_to_sqlite(url: str, output: Path) -> None:
    from ssod.db.dump import write_dump
    from ssod.db.engine import create_database_engine

    check_output_path(output)
    with translate_database_errors(), create_database_engine(url, no_timeouts=True, restored=True).connect() as connection:
        write_dump(connection, output)
    echo(f"{output} is a copy of the SSO database")


def copy_sqlite(database: Path, new: Path) -> None:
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


def check_restored_database_url(url: str) -> str:
    """Check the URL of a restored copy. It must contain no password, because every user can read a command's arguments."""
    from ssod.config import POSTGRES_URL_PREFIXES, has_password_before_host

    if has_password_before_host(url) or "password=" in url:
        raise UsageError(
            "the URL holds a password, which was readable in the arguments of this command: change that password",
            next_step="restore the copy where this user needs no password, for example with a unix socket",
        )
    if not url.startswith(("sqlite:", *POSTGRES_URL_PREFIXES)):
        raise UsageError(
            "--database is not a database URL",
            next_step=f"write {SQLITE_URL_PREFIX}/FILE or postgresql+psycopg://USER@/NAME?host=...",
        )
    if url.startswith("sqlite:") and not Path(url.removeprefix(SQLITE_URL_PREFIX)).is_file():
        raise UsageError(f"there is no file {url.removeprefix(SQLITE_URL_PREFIX)}", next_step="restore the copy first")
    return url


def _read_principal_renames(file: Path) -> dict[str, str]:
    document = read_json_object(file, "the new names")
    renamed = {before: after for before, after in document.items() if isinstance(after, str)}
    if len(renamed) != len(document):
        raise UsageError(f"{file} has a new name that is not text", next_step='write {"group:OLD": "group:NEW", ...}')
    return renamed


def read_ledger_option(file: Path) -> list[Ledger]:
    from ssod.db.ledger_file import LEDGER_READ_ERRORS, read_ledgers

    try:
        return read_ledgers(file.resolve(strict=True))
    except LEDGER_READ_ERRORS as error:
        raise UsageError(f"{file} is not a ledger: {error}", next_step="name a copy of a server's ledger.json") from None


def _run_recovery_worker(action: str, backup: Path, database: str, key: BackupKey, result_type: type[T], **options: object) -> T:
    """A separate process opens the backup, so that the keyring is gone when it ends."""
    content = base64.b64encode(read_file_or_stdin(backup, "the backup")).decode()
    request = {"act": action, "url": check_restored_database_url(database), "backup": content, "opener": key, **options}
    require_database_packages()
    return run_worker("ssod.recovery.worker", request, result_type)
