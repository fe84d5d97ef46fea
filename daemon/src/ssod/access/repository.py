"""Reads and writes the data for decisions about access: the members of the environment-wide roles, whether SSO is disabled, and the
revoked certificates.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from datetime import datetime

from sqlalchemy import Connection, delete, insert, select, update

from ssod.access.revocation_repository import read_revoked
from ssod.applications.repository import read_applications
from ssod.db import schema as t
from ssod.db.changes import Change, announce
from ssod.db.environment import Database, aware, read_environment
from ssod.db.records import Standing


def read_members(connection: Connection) -> dict[str, frozenset[str]]:
    members: dict[str, set[str]] = {}
    for role, principal in connection.execute(select(t.role_member.c.role, t.role_member.c.principal)):
        members.setdefault(role, set()).add(principal)
    return {role: frozenset(principals) for role, principals in members.items()}


def _disabled_at(connection: Connection) -> datetime | None:
    moment = connection.execute(select(t.environment.c.disabled_at)).scalar_one()
    return aware(moment) if moment else None


class StandingRepository:
    def __init__(self, database: Database) -> None:
        self._database = database

    def read(self, names: Collection[str] | None = None) -> Standing:
        """Read the data for decisions about access, together with all applications, or only with those in `names`."""
        with self._database.reads() as connection:
            return Standing(
                tuple(read_applications(connection, names) if names is None or names else ()),
                read_members(connection),
                _disabled_at(connection),
                read_revoked(connection),
            )

    def put_members(self, role: str, principals: Iterable[str]) -> frozenset[str]:
        with self._database.transaction() as connection:
            # let two requests at the same time run one after the other
            read_environment(connection, lock=True)
            before = read_members(connection).get(role, frozenset())
            connection.execute(delete(t.role_member).where(t.role_member.c.role == role))
            rows = [{"role": role, "principal": principal} for principal in sorted(set(principals))]
            if rows:
                connection.execute(insert(t.role_member), rows)
            announce(connection, Change("role", name=role))
            return before

    def put_disabled(self, moment: datetime | None) -> datetime | None:
        """Disable SSO from `moment` on, unless it is disabled already. If `moment` is None, enable it. Returns when SSO was
        disabled, or None if it is enabled.
        """
        with self._database.transaction() as connection:
            statement = update(t.environment).values(disabled_at=moment)
            if moment is not None:
                statement = statement.where(t.environment.c.disabled_at.is_(None))
            connection.execute(statement)
            announce(connection, Change("sso"))
            return _disabled_at(connection)
