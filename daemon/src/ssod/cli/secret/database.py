"""`ssoctl database`: migrates the schema of the SSO database to this version of ssod, and moves it from SQLite to PostgreSQL."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Annotated

import typer

from ssod.cli.common.errors import CliError, TemporaryError, UsageError
from ssod.cli.common.options import path_argument
from ssod.cli.common.output import echo
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.secret.recovery import SQLITE_URL_PREFIX, ConfigFile, check_restored_database_url, copy_sqlite, dump, recover
from ssod.cli.secret.repair import repair
from ssod.cli.server.check import DEFAULT_CONFIG_PATH, load_config

if TYPE_CHECKING:
    from ssod.config import DatabaseConfig

app = typer.Typer(no_args_is_help=True, help="Migrate, copy, recover and repair the SSO database.")
app.command("dump")(dump)
app.command("recover")(recover)
app.command("repair")(repair)


@app.command()
def migrate(
    context: typer.Context,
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
) -> None:
    """Change the schema of the database to that of this version of ssod. A newer schema stays as it is if this version can use it.

    The last word of the output is `changed` or `unchanged`.
    """
    target_config = load_config(config).database if database is None else _database_config_for_copy(database)
    # --database names a restored copy, which no server uses.
    restored = database is not None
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
    with TemporaryDirectory(dir="/var/tmp") as directory, get_session(context).steps.track(step), _translate_database_errors():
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

    with _translate_database_errors():
        return (is_pending if only_check else bring_up)(
            target_config.url, target_config.password_file, stopped=stopped or restored, restored=restored
        )


@contextmanager
def _translate_database_errors() -> Iterator[None]:
    """Turn the errors of a database into those of a command. The transaction was rolled back."""
    from sqlalchemy.exc import DBAPIError, OperationalError, SQLAlchemyError

    from ssod.db.database import describe_database_error, find_database_error_advice
    from ssod.errors import ConfigurationRefused, DatabaseSchemaRefused, RestoreRefused

    try:
        yield
    except OperationalError as error:
        raise TemporaryError(
            f"the SSO database cannot be used: {describe_database_error(error)}; nothing was changed",
            next_step=f"{find_database_error_advice(error) or 'check that it is running and that this user has access'}, then run this again",
        ) from None
    except DBAPIError as error:
        raise CliError(
            f"the SSO database refused: {describe_database_error(error)}; nothing was changed",
            next_step=find_database_error_advice(error) or "",
        ) from None
    except (RestoreRefused, DatabaseSchemaRefused) as error:
        raise CliError(f"{error.detail}; nothing was changed", next_step=error.next_step or "") from None
    except ConfigurationRefused as error:
        raise UsageError(
            f"{error.detail}; nothing was changed", conditions=error.conditions, next_step="put it there, on one line"
        ) from None
    except (SQLAlchemyError, OSError, ValueError) as error:
        # The messages of these errors can contain the URL. Their type and the setting are enough to find the problem.
        raise UsageError(
            f"database.url cannot be used ({type(error).__name__})",
            next_step="docs/reference/configuration.md describes its format; nothing was changed",
        ) from None
