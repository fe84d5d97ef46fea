"""Turns the errors of a database into those of a command."""

from collections.abc import Iterator
from contextlib import contextmanager

from ssod.cli.common.errors import CliError, TemporaryError, UsageError


@contextmanager
def translate_database_errors() -> Iterator[None]:
    """After each of these errors, the transaction was rolled back."""
    from sqlalchemy.exc import DBAPIError, OperationalError, SQLAlchemyError

    from ssod.db.error_advice import describe_database_error, find_database_error_advice, find_wrong_statement_error
    from ssod.errors import ConfigurationRefused, SsodError

    try:
        try:
            yield
        except SQLAlchemyError as error:
            raise find_wrong_statement_error(error) or error from None
    except OperationalError as error:
        raise TemporaryError(
            f"the SSO database cannot be used: {describe_database_error(error)}; the command had no effect",
            next_step=f"{find_database_error_advice(error) or 'check that it is running and that this user has access'}, then run this again",
        ) from None
    except DBAPIError as error:
        raise CliError(
            f"the SSO database refused: {describe_database_error(error)}; the command had no effect",
            next_step=find_database_error_advice(error) or "",
        ) from None
    except ConfigurationRefused as error:
        raise UsageError(
            f"{error.detail}; the command had no effect", conditions=error.conditions, next_step="put it there, on one line"
        ) from None
    except SsodError as error:
        raise CliError(f"{error.detail}; the command had no effect", next_step=error.next_step or "") from None
    except (SQLAlchemyError, OSError, ValueError) as error:
        # The messages of these errors can contain the URL. Their type and the setting are enough to find the problem.
        raise UsageError(
            f"database.url cannot be used ({type(error).__name__})",
            next_step="docs/reference/configuration.md describes its format; the command had no effect",
        ) from None
