"""Explains an error of the database or its driver: what has happened, and what to do."""

import sqlite3

from sqlalchemy.exc import CompileError, DBAPIError, SQLAlchemyError

from ssod.core.ha.hints import (
    DATABASE_LOST_RUNBOOK,
    HINT_DATABASE_NOT_LISTENING,
    HINT_FIX_DATABASE,
    HINT_RESTORE_DATABASE,
    HINT_SLOW_DATABASE,
)
from ssod.db.engine.pool import LOGIN_IS_RUNNING
from ssod.errors import SsodError


def describe_database_error(error: Exception) -> str:
    """The first line of the driver's message, without the SQL statement."""
    cause = error.orig if isinstance(error, DBAPIError) else error
    return str(cause).strip().partition("\n")[0] or type(cause).__name__


_WRONG_DB_PASSWORD_ADVICE = "write the role's password into the file that database.password_file names"  # noqa: S105  a message
_FULL_DATABASE_ADVICE = {
    "too many c": "let the database accept more connections (docs/operations/requirements.md)",
    "no more connections allowed": "set a higher max_client_conn in pgbouncer.ini",
    "connection slots are reserved": "let the database accept more connections (docs/operations/requirements.md)",
}
# What an administrator must do about an error of PostgreSQL or PgBouncer. The key is the SQLSTATE, or a part of the message. If no
# connection could be made, there is no SQLSTATE.
_DATABASE_ERROR_ADVICE = {
    "password authentication failed": _WRONG_DB_PASSWORD_ADVICE,
    "SASL authentication failed": _WRONG_DB_PASSWORD_ADVICE,
    "no password supplied": _WRONG_DB_PASSWORD_ADVICE,
    "database.password_file:": f"{_WRONG_DB_PASSWORD_ADVICE}, and let the group ssod read it",
    "sslrootcert=system:": "install the package ca-certificates, or name the file of the database's CA in sslrootcert",
    "42501": "make the role that the URL names the owner of the database, or grant it the missing rights",
    "3F000": "create a schema for the tables, and name it in the search_path of the role or of the database",
    "search_path": "create the schema, or correct the search_path (docs/reference/configuration.md)",
    "25006": "if this is the primary, set default_transaction_read_only = off for the database and the role",
    "53100": "free space on the disk of the database",
    "pooler shares its sessions": "correct pgbouncer.ini",
    "unsupported startup parameter": "set ignore_startup_parameters = options in pgbouncer.ini",
    "no answer to the first query": "if a pooler is in front of PostgreSQL, check that PostgreSQL runs, and that the pool is not full",
    **_FULL_DATABASE_ADVICE,
    "alert certificate expired": "the database refuses this host's expired certificate: run renew_certificates.yml",
    "alert certificate revoked": "the database refuses this host's revoked certificate: add the server again with add_server.yml",
    "alert unknown ca": "let the database trust the CA of this host's certificate (ssl_ca_file)",
    "certificate verify failed": (
        "renew the database's certificate if it has expired, run site.yml after pg_upgradecluster, or else correct sslrootcert"
        " in the URL"
    ),
    "does not match host name": "give the database a certificate for the host name in the URL",
    "server does not support SSL": "set ssl = on in postgresql.conf",
    "certificate authentication failed": "map this host's certificate to the role in pg_ident.conf",
    "pg_hba.conf": "allow this host in pg_hba.conf",
    "is not permitted to log in": "give the role LOGIN",
    "permission denied for database": "grant the role CONNECT on the database",
    "is not currently accepting connections": "set ALLOW_CONNECTIONS true for the database",
    "42P01": HINT_RESTORE_DATABASE,
    "no such table": HINT_RESTORE_DATABASE,
    "does not exist": f"create or restore what is missing, or correct the URL ({DATABASE_LOST_RUNBOOK})",
    "failed to resolve host": "repair the DNS, or correct the host name in the URL",
    "database or disk is full": "free space on the disk of the database",
    "unable to open database file": "put the SQLite file back, and let the user of ssod write to it and its directory",
    "readonly database": "let the user of ssod write to the SQLite file and its directory",
    "no answer to the login": HINT_SLOW_DATABASE,
}
# The same for errors that can last until ssod is restarted, because it opens a SQLite file only once.
_DB_ERROR_ADVICE_WITH_RESTART = {
    "deleted or replaced while in use": f"put the right SQLite file in its place ({DATABASE_LOST_RUNBOOK})",
    "file is not a database": f"restore the SQLite file ({DATABASE_LOST_RUNBOOK})",
    "disk image is malformed": f"restore the SQLite file ({DATABASE_LOST_RUNBOOK})",
}


def find_database_error_advice(error: SQLAlchemyError) -> str | None:
    """What an administrator of the database must do about this error. None if that is not known."""
    code = getattr(error.orig, "sqlstate", None) if isinstance(error, DBAPIError) else None
    message = describe_database_error(error)
    return next(
        (
            step
            for cause, step in (_DB_ERROR_ADVICE_WITH_RESTART | _DATABASE_ERROR_ADVICE).items()
            if cause == code or cause in message
        ),
        None,
    )


def has_outdated_plan(error: SQLAlchemyError) -> bool:
    """Whether the type of a column has changed since the statement was prepared. The message may be translated."""
    diagnosis = getattr(getattr(error, "orig", None), "diag", None)
    return diagnosis is not None and diagnosis.source_function == "RevalidateCachedQuery"


def is_busy(error: SQLAlchemyError) -> bool:
    """Whether the database takes no further connection now, although the open ones may work."""
    return any(each in describe_database_error(error) for each in (*_FULL_DATABASE_ADVICE, LOGIN_IS_RUNNING))


def database_error_next_step(error: SQLAlchemyError) -> str:
    step = find_database_error_advice(error)
    if step is None:
        return HINT_DATABASE_NOT_LISTENING if "Connection refused" in describe_database_error(error) else HINT_FIX_DATABASE
    return (
        f"{step}, then restart ssod"
        if step in _DB_ERROR_ADVICE_WITH_RESTART.values()
        else f"{step}; this server then recovers by itself"
    )


# The SQLSTATEs of a wrong statement: feature_not_supported, syntax_error, ambiguous_column, ambiguous_function, grouping_error,
# datatype_mismatch, cannot_coerce, undefined_function, invalid_column_reference, indeterminate_datatype, statement_too_complex.
_WRONG_STATEMENT_SQLSTATES = frozenset(
    {"0A000", "42601", "42702", "42725", "42803", "42804", "42846", "42883", "42P10", "42P18", "54001"}
)
# The same for errors without a SQLSTATE: those of SQLite, and of PostgreSQL's driver. A missing table or column is not listed,
# because the database may be an empty or an older one.
_WRONG_STATEMENT_MESSAGES = (
    "syntax error",
    "unrecognized token",
    "no such function",
    "wrong number of arguments",
    "ambiguous column name",
    "misuse of",
    "not currently supported",
    "too many SQL variables",
    "Expression tree is too large",
    "number of parameters must be between",
)


def find_wrong_statement_error(error: SQLAlchemyError) -> SsodError | None:
    """The error for a statement that a working database cannot run. None for all other errors."""
    message = describe_database_error(error)
    if isinstance(error, DBAPIError):
        code = getattr(error.orig, "sqlstate", None)
        is_wrong = code in _WRONG_STATEMENT_SQLSTATES if code else any(words in message for words in _WRONG_STATEMENT_MESSAGES)
    else:
        is_wrong = isinstance(error, CompileError)
    if not is_wrong:
        return None
    engine = f"SQLite {sqlite3.sqlite_version}" if isinstance(getattr(error, "orig", None), sqlite3.Error) else "the database"
    return SsodError(
        f"{engine} cannot run a statement of ssod: {message}",
        next_step="the database needs no repair; if docs/operations/requirements.md lists its version, report this as a bug",
    )
