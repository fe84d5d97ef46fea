"""`ssoctl database`: migrates the schema of the SSO database to this version of ssod, and moves it from SQLite to PostgreSQL."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Annotated

import typer

from ssod.cli.common.errors import CliError, Temporary, UsageRefused
from ssod.cli.common.output import say
from ssod.cli.common.session import session_of
from ssod.cli.common.steps import Act
from ssod.cli.secret.recovery import SQLITE, copy_file, copy_url, dump, recover
from ssod.cli.secret.repair import repair
from ssod.cli.server.check import DEFAULT_CONFIGURATION, load

if TYPE_CHECKING:
    from ssod.config import DatabaseConfig

app = typer.Typer(
    no_args_is_help=True, help="The SSO database: its schema, copies of it, its recovery from a copy, and its repair."
)
app.command("dump")(dump)
app.command("recover")(recover)
app.command("repair")(repair)


@app.command()
def migrate(
    context: typer.Context,
    config: Annotated[
        Path, typer.Option("--config", metavar="FILE", readable=False, help="The configuration file with the URL of the database.")
    ] = DEFAULT_CONFIGURATION,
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
    where = load(config).database if database is None else _copy(database)
    # --database names a restored copy, which no server uses.
    restored = database is not None
    if only_check:
        changed = _run(where, only_check=True, stopped=stopped, restored=restored)
        say(f"the schema {'would be changed' if changed else 'is one for this version and would stay unchanged'}")
        return
    with session_of(context).journal.step(Act("the schema was changed", "ssoctl database migrate --check")):
        changed = _run(where, only_check=False, stopped=stopped, restored=restored)
    say(f"the schema {'was changed' if changed else 'is one for this version already: unchanged'}")


@app.command()
def copy(
    context: typer.Context,
    file: Annotated[Path, typer.Argument(metavar="DUMP", readable=False, help="A dump of an SQLite database. It is not changed.")],
    database: Annotated[
        str, typer.Option("--database", metavar="URL", help="The new, empty database: postgresql+psycopg://USER@/NAME?host=...")
    ],
) -> None:
    """Copy a dump of SQLite into a new PostgreSQL database, in one transaction."""
    if database.startswith(SQLITE):
        raise UsageRefused("--database is an SQLite database", next_step="name a new one of PostgreSQL")
    target = copy_url(database)
    if not file.is_file():
        raise UsageRefused(f"there is no file {file}", next_step="make one with `ssoctl database dump`")
    act = Act("the SSO database was copied", "ssoctl database migrate --check --database URL")
    # The dump can be too large for /tmp, which may be in memory.
    with TemporaryDirectory(dir="/var/tmp") as directory, session_of(context).journal.step(act), _explained():
        from ssod.db.copy import copy as copy_all
        from ssod.db.engine import connect

        copy_file(file, Path(directory) / "sso.db")
        copy_all(connect(f"{SQLITE}{directory}/sso.db"), connect(target, patient=True))
    say(f"the database has the content of {file}")


def _copy(url: str) -> DatabaseConfig:
    from ssod.config import DatabaseConfig

    return DatabaseConfig(copy_url(url))


def _run(where: DatabaseConfig, *, only_check: bool, stopped: bool, restored: bool) -> bool:
    # Import these only here: Alembic and SQLAlchemy take longer to load than any other command takes to run.
    from ssod.db.migrations import migrate as bring_up
    from ssod.db.migrations import pending

    with _explained():
        return (pending if only_check else bring_up)(where.url, where.password_file, stopped=stopped or restored, restored=restored)


@contextmanager
def _explained() -> Iterator[None]:
    """Turn the errors of a database into those of a command. The transaction was rolled back."""
    from sqlalchemy.exc import DBAPIError, OperationalError, SQLAlchemyError

    from ssod.db.database import advice, describe
    from ssod.errors import ConfigurationRefused, RestoreRefused, SchemaRefused

    try:
        yield
    except OperationalError as error:
        raise Temporary(
            f"the SSO database cannot be used: {describe(error)}; nothing was changed",
            next_step=f"{advice(error) or 'see that it runs and that this user may reach it'}, then run this again",
        ) from None
    except DBAPIError as error:
        raise CliError(f"the SSO database refused: {describe(error)}; nothing was changed", next_step=advice(error) or "") from None
    except (RestoreRefused, SchemaRefused) as error:
        raise CliError(f"{error.detail}; nothing was changed", next_step=error.next_step or "") from None
    except ConfigurationRefused as error:
        raise UsageRefused(
            f"{error.detail}; nothing was changed", conditions=error.conditions, next_step="put it there, on one line"
        ) from None
    except (SQLAlchemyError, OSError, ValueError) as error:
        # The messages of these errors can contain the URL. Their type and the setting are enough to find the problem.
        raise UsageRefused(
            f"database.url cannot be used ({type(error).__name__})",
            next_step="docs/configuration.md says how they are written; nothing was changed",
        ) from None
