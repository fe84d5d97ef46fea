"""Refuses to create or change a database that does not have the environment of this host's files. This needs no running ssod."""

import os
import time
from contextlib import suppress
from pathlib import Path

from sqlalchemy import Connection, Engine, inspect, select
from sqlalchemy.exc import OperationalError

from ssod.config import Config
from ssod.core.ha.hints import HINT_RESTORE_OR_REMOVE
from ssod.core.ha.ledger import Ledger
from ssod.core.ha.own_environment import foreign_database_error, own_environments
from ssod.db import schema as t
from ssod.db.engine import create_database_engine
from ssod.db.engine.port_probe import SILENT_PORT_MESSAGE
from ssod.db.ledger_file import LEDGER_FILE, LEDGER_READ_ERRORS, SEALED_KEYRING_FILE, read_ledgers
from ssod.errors import DatabaseSchemaRefused

MOVING_ADDRESS_SECONDS = 30.0


def require_own_database(config: Config, *, exists_elsewhere: bool = False) -> None:
    """`exists_elsewhere`: another server has a master secret. Raises DatabaseSchemaRefused, DatabaseUnavailable."""
    state = Path(config.server.state_directory)
    ledgers: list[Ledger] = []
    with suppress(*LEDGER_READ_ERRORS):  # ssod reports a damaged file, and rebuilds it
        ledgers = read_ledgers(state / LEDGER_FILE)
    own, has_keyring = own_environments(ledgers), os.path.exists(state / SEALED_KEYRING_FILE)
    if not (own or has_keyring or exists_elsewhere):
        return
    found, has_secret = _read_environment(config)
    if error := foreign_database_error(own, found):
        raise error
    # The master seals its first secret before the database names it. After a crash in between, its ledger has this environment.
    is_beginning = not exists_elsewhere and any(each.environment == found for each in ledgers)
    if not has_secret and not is_beginning:
        holder = "another server" if exists_elsewhere else "this server"
        raise DatabaseSchemaRefused(
            f"{holder} has a master secret, and the SSO database has none", next_step=HINT_RESTORE_OR_REMOVE
        )


def connect_patiently(engine: Engine) -> Connection:
    """A silent port is tried again, because a floating address may be moving. Each attempt takes more than a second."""
    deadline = time.monotonic() + MOVING_ADDRESS_SECONDS
    while True:
        try:
            return engine.connect()
        except OperationalError as error:
            if SILENT_PORT_MESSAGE not in str(error) or time.monotonic() >= deadline:
                raise


def _read_environment(config: Config) -> tuple[str | None, bool]:
    """The id of the database's environment, and whether it has a master secret."""
    engine = create_database_engine(config.database.url, config.database.password_file)
    if engine.dialect.name == "sqlite" and not os.path.exists(engine.url.database or ""):
        return None, False  # a connection would create the file
    try:
        with connect_patiently(engine) as connection:
            query = select(t.environment.c.id, t.environment.c.current_key_id)
            row = connection.execute(query).first() if inspect(connection).has_table(t.environment.name) else None
    finally:
        engine.dispose()
    return (row.id, row.current_key_id is not None) if row else (None, False)
