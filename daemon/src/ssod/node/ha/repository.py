"""Reads what a server regularly needs from the SSO database: the environment, the ledger and the enrolled servers."""

from sqlalchemy import select

from ssod.db import schema as t
from ssod.db.clock import SQL_NOW_SECONDS
from ssod.db.database import Repository, TableLocked
from ssod.db.environment import read_environment, read_environment_and_clock
from ssod.db.ledger import read_ledger
from ssod.db.records import EnvironmentRead
from ssod.db.servers import server_from_row


class SyncRepository(Repository):
    def read_with_servers(self, roster: str | None = None) -> EnvironmentRead:
        """Read the environment and its servers. Each server does this every few seconds. The roster is a text that changes whenever
        the list of servers changes. If the database's roster is still equal to `roster`, or if the table of the servers is locked,
        do not read the servers.
        """
        with self._database.regular_step("read"):
            return self._read(roster)

    def _read(self, roster: str | None) -> EnvironmentRead:
        # Read the environment before the servers. If the list changes in between, the next read sees a new roster. In the other
        # order, the list could stay outdated.
        with self._database.read_only_connection() as connection:
            environment, clock = read_environment_and_clock(connection)
            if any(key.key_id == environment.current_key_id and key.retired_at for key in environment.keys):
                environment = read_environment(connection)  # a rotation was committed between two statements
            self._database.require_own_environment(environment.id)
            stored = read_ledger(connection, environment)
        if environment.roster == roster:
            return EnvironmentRead(environment, stored, None, clock=clock)
        try:
            with self._database.read_only_connection() as connection:
                clock_column = SQL_NOW_SECONDS[connection.dialect.name].label("clock")
                rows = connection.execute(select(t.server, clock_column).order_by(t.server.c.name)).all()
                servers = tuple(server_from_row(connection.signer, row._mapping) for row in rows)
                return EnvironmentRead(environment, stored, servers, rows[0].clock if rows else None, clock)
        except TableLocked:
            return EnvironmentRead(environment, stored, None, clock=clock)
