"""`ssoctl database restore`: fills the SSO database of this server from a dump. restore_database.yml runs it."""

import os
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Annotated

import typer

from ssod.cli.common.errors import UsageError
from ssod.cli.common.files import require_unused_path
from ssod.cli.common.options import path_argument, path_option
from ssod.cli.common.output import echo
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.secret.database_errors import translate_database_errors
from ssod.cli.secret.recovery import SQLITE_URL_PREFIX, ConfigFile, LedgerFile, copy_sqlite, read_ledger_option
from ssod.cli.server.check import DEFAULT_CONFIG_PATH, load_config


def restore(
    context: typer.Context,
    *,
    file: Annotated[Path, path_argument("A dump of SQLite, such as that of a snapshot. It is not changed.", metavar="DUMP")],
    config: ConfigFile = DEFAULT_CONFIG_PATH,
    ledger: LedgerFile = None,
    replace: Annotated[
        Path | None, path_option("--replace", "If the database has data, save it in this new file, and replace it.")
    ] = None,
    as_master: Annotated[bool, typer.Option("--as-master", help="This server is the master, and stays it.")] = False,
) -> None:
    """Fill this server's SSO database from a dump, in one transaction. restore_database.yml runs this as the user of ssod."""
    from ssod.core.ha.own_environment import own_environments
    from ssod.db.engine import create_database_engine
    from ssod.db.ledger_file import LEDGER_FILE, LEDGER_READ_ERRORS, read_ledgers, write_ledgers
    from ssod.db.refill import Refill, check_dump, refill_database, set_damaged_sqlite_aside

    settings, own = load_config(config), []
    state, url = Path(settings.server.state_directory), settings.database.url
    if not file.is_file():
        raise UsageError(f"there is no file {file}", next_step="make one with `ssoctl snapshot unpack`")
    if not state.is_dir() or state.stat().st_uid != os.geteuid():
        raise UsageError(f"{state} does not belong to this user", next_step="run this as the user of ssod")
    if replace is not None:
        require_unused_path(replace, "name a new file")
    with suppress(*LEDGER_READ_ERRORS):  # then only --ledger counts
        own = read_ledgers(state / LEDGER_FILE)
    refill = Refill(own + (read_ledger_option(ledger) if ledger else []), replace, settings.server.name if as_master else None)
    step = ChangeStep("the SSO database was restored", "ssoctl status")
    # The dump can be too large for /tmp, which may be in memory.
    with TemporaryDirectory(dir="/var/tmp") as directory, get_session(context).steps.track(step), translate_database_errors():
        copy_sqlite(file, Path(directory, "dump"))
        dump = create_database_engine(f"{SQLITE_URL_PREFIX}{directory}/dump")
        known = check_dump(dump, refill.ledgers)
        if not own_environments(own):
            # No other server talks to a new one yet. Without their ledgers, it would give the keyring to a removed server.
            write_ledgers(state / LEDGER_FILE, [known])
        is_aside = url.startswith(SQLITE_URL_PREFIX) and set_damaged_sqlite_aside(Path(url.removeprefix(SQLITE_URL_PREFIX)), refill)
        target = create_database_engine(url, settings.database.password_file, no_timeouts=True)
        result = refill_database(dump, target, known, refill)
        target.dispose()
    if is_aside or result.has_saved:
        echo(f"the replaced data is in {replace}")
    echo(f"the SSO database has the content of {file}, in epoch {result.epoch}")
    echo(f"next: {'' if as_master else 'run promote_master.yml, and then '}run `ssoctl database repair` on the master")
