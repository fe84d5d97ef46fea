"""`ssoctl database`: migrates the schema of the SSO database to this version of ssod, and moves it from SQLite to PostgreSQL."""

from __future__ import annotations

from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Annotated

import typer

from ssod.cli.common.errors import UsageError
from ssod.cli.common.options import path_argument
from ssod.cli.common.output import echo
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.secret.database_errors import translate_database_errors
from ssod.cli.secret.recovery import SQLITE_URL_PREFIX, ConfigFile, check_restored_database_url, copy_sqlite, dump, recover
from ssod.cli.secret.repair import repair
from ssod.cli.secret.restore_database import restore
from ssod.cli.server.check import DEFAULT_CONFIG_PATH, load_config

if TYPE_CHECKING:
    from ssod.config import DatabaseConfig

app = typer.Typer(no_args_is_help=True, help="Migrate, copy, restore, recover and repair the SSO database.")
app.command("dump")(dump)
app.command("recover")(recover)
app.command("restore")(restore)
app.command("repair")(repair)


@app.command()
def migrate(
    context: typer.Context,
    *,
    config: ConfigFile = DEFAULT_CONFIG_PATH,
    database: Annotated[
        str | None,
        typer.Option("--database", metavar="URL", help="Migrate this restored copy instead of the database in the configuration."),
    ] = None,
    only_check: Annotated[bool, typer.Option("--check", help="Only report whether the schema would change.")] = False,
    stopped: Annotated[
        bool,
        typer.Option("--stopped", help="Migrate even if an older ssod could not use the new schema. First stop every older ssod."),
    ] = False,
    existing: Annotated[
        bool, typer.Option("--existing", help="Refuse a database without a master secret, because another server has one.")
    ] = False,
) -> None:
    """Change the schema of the database to that of this version of ssod. A newer schema stays as it is if this version can use it.

    The last word of the output is `changed` or `unchanged`.
    """
    # --database names a restored copy, which no server uses.
    restored = database is not None
    if database is None:
        settings = load_config(config)
        target_config = settings.database
        with translate_database_errors():
            from ssod.db.own_database import require_own_database

            require_own_database(settings, exists_elsewhere=existing)
    else:
        target_config = _database_config_for_copy(database)
    if only_check:
        changed = _migrate_or_check_schema(target_config, only_check=True, stopped=stopped, restored=restored)
        echo(f"the schema {'would be changed' if changed else 'fits this version and would stay unchanged'}")
        return
    with get_session(context).steps.track(ChangeStep("the schema was changed", "ssoctl database migrate --check")):
        changed = _migrate_or_check_schema(target_config, only_check=False, stopped=stopped, restored=restored)
    echo(f"the schema {'was changed' if changed else 'already fits this version: unchanged'}")


@app.command()
def copy(
    context: typer.Context,
    file: Annotated[Path, path_argument("A dump of an SQLite database. It is not changed.", metavar="DUMP")],
    database: Annotated[
        str, typer.Option("--database", metavar="URL", help="The new, empty database: postgresql+psycopg://USER@/NAME?host=...")
    ],
) -> None:
    """Copy a dump of SQLite into a new PostgreSQL database, in one transaction."""
    if database.startswith(SQLITE_URL_PREFIX):
        raise UsageError("--database is an SQLite database", next_step="name a new PostgreSQL database")
    target = check_restored_database_url(database)
    if not file.is_file():
        raise UsageError(f"there is no file {file}", next_step="make one with `ssoctl database dump`")
    step = ChangeStep("the SSO database was copied", "ssoctl database migrate --check --database URL")
    # The dump can be too large for /tmp, which may be in memory.
    with TemporaryDirectory(dir="/var/tmp") as directory, get_session(context).steps.track(step), translate_database_errors():
        from ssod.db.copy import copy_database as copy_all
        from ssod.db.engine import create_database_engine

        copy_sqlite(file, Path(directory) / "sso.db")
        copy_all(create_database_engine(f"{SQLITE_URL_PREFIX}{directory}/sso.db"), create_database_engine(target, no_timeouts=True))
    echo(f"the database has the content of {file}")


def _database_config_for_copy(url: str) -> DatabaseConfig:
    from ssod.config import DatabaseConfig

    return DatabaseConfig(check_restored_database_url(url))


def _migrate_or_check_schema(target_config: DatabaseConfig, *, only_check: bool, stopped: bool, restored: bool) -> bool:
    # Import these only here: Alembic and SQLAlchemy take longer to load than any other command takes to run.
    from ssod.db.migrations import is_pending
    from ssod.db.migrations import migrate as bring_up

    with translate_database_errors():
        return (is_pending if only_check else bring_up)(
            target_config.url, target_config.password_file, stopped=stopped or restored, restored=restored
        )
