"""Reads and writes the data for decisions about access: the members of the environment-wide roles, whether SSO is disabled, and the
revoked certificates.
"""

from collections.abc import Collection, Iterable
from datetime import datetime

from sqlalchemy import Connection, delete, insert, select, update

from ssod.access.revocation_repository import read_revocations
from ssod.db import schema as t
from ssod.db.applications import read_applications
from ssod.db.changes import Change, announce_changes
from ssod.db.clock import as_utc
from ssod.db.database import Repository
from ssod.db.environment import read_environment
from ssod.db.records import AccessPolicy


def read_role_members(connection: Connection) -> dict[str, frozenset[str]]:
    members: dict[str, set[str]] = {}
    for role, principal in connection.execute(select(t.role_member.c.role, t.role_member.c.principal)):
        members.setdefault(role, set()).add(principal)
    return {role: frozenset(principals) for role, principals in members.items()}


def _read_sso_disabled_at(connection: Connection) -> datetime | None:
    disabled_at = connection.execute(select(t.environment.c.disabled_at)).scalar_one()
    return as_utc(disabled_at) if disabled_at else None


class AccessRepository(Repository):
    def read_policy(self, names: Collection[str] | None = None) -> AccessPolicy:
        """Read the data for decisions about access, together with all applications, or only with those in `names`."""
        with self._database.read_only_connection() as connection:
            return AccessPolicy(
                tuple(read_applications(connection, names) if names is None or names else ()),
                read_role_members(connection),
                _read_sso_disabled_at(connection),
                read_revocations(connection),
            )

    def replace_role_members(self, role: str, principals: Iterable[str]) -> frozenset[str]:
        with self._database.transaction() as connection:
            # let two requests at the same time run one after the other
            read_environment(connection, lock=True)
            before = read_role_members(connection).get(role, frozenset())
            connection.execute(delete(t.role_member).where(t.role_member.c.role == role))
            rows = [{"role": role, "principal": principal} for principal in sorted(set(principals))]
            if rows:
                connection.execute(insert(t.role_member), rows)
            announce_changes(connection, Change("role", name=role))
            return before

    def set_sso_disabled(self, disabled_at: datetime | None) -> datetime | None:
        """Disable SSO from `disabled_at` on, unless it is disabled already. If `disabled_at` is None, enable it. Returns when SSO
        was disabled, or None if it is enabled.
        """
        with self._database.transaction() as connection:
            statement = update(t.environment).values(disabled_at=disabled_at)
            if disabled_at is not None:
                statement = statement.where(t.environment.c.disabled_at.is_(None))
            connection.execute(statement)
            announce_changes(connection, Change("sso"))
            return _read_sso_disabled_at(connection)
