"""Decides whether this version of ssod can use the schema of a database. An older ssod reads the table `tolerance` of a newer
schema, so never change the columns of this table.
"""

from typing import NamedTuple

from sqlalchemy import Connection, inspect, select, text

from ssod import __version__
from ssod.db.schema import REVISION, tolerance
from ssod.errors import DatabaseSchemaRefused


class SchemaVersion(NamedTuple):
    """What a database says about its schema. `revision` is None if the database is empty. `oldest` is the schema revision of the
    oldest ssod that can use the database. `version` is the version of the ssod that last updated the schema. `oldest` and
    `version` are None before revision 0005.
    """

    revision: str | None
    oldest: str | None = None
    version: str | None = None

    @property
    def is_behind(self) -> bool:
        """Whether the schema is older than this version of ssod. Revisions can be compared as texts, because they all have four
        digits.
        """
        return self.revision is None or self.revision < REVISION


def read_stored_schema_version(connection: Connection) -> SchemaVersion:
    inspector = inspect(connection)
    revision = None
    if inspector.has_table("alembic_version"):
        revision = connection.execute(text("SELECT version_num FROM alembic_version")).scalar()
    if not inspector.has_table(tolerance.name):
        return SchemaVersion(revision)
    row = connection.execute(select(tolerance)).one_or_none()
    return SchemaVersion(revision) if row is None else SchemaVersion(revision, row.oldest, row.version)


def find_schema_incompatibility(
    stored: SchemaVersion, *, version: str = __version__, revision: str = REVISION
) -> DatabaseSchemaRefused | None:
    """Why ssod with this `version` and schema `revision` cannot use this database, or None."""
    if stored.revision is None or stored.revision < revision:
        return DatabaseSchemaRefused(
            f"the SSO database has schema {stored.revision or 'none'}, and ssod {version} needs {revision}",
            next_step="run `ssoctl database migrate` of this version, or site.yml of its release",
        )
    if stored.revision == revision or (stored.oldest is not None and stored.oldest <= revision):
        return None
    by = f"ssod {stored.version}" if stored.version else "a newer ssod"
    return DatabaseSchemaRefused(
        f"the SSO database has schema {stored.revision}, by {by}; no ssod works on it that is older than schema"
        f" {stored.oldest or stored.revision}, and this is ssod {version}, of schema {revision}",
        next_step=f"install {by} again, by site.yml of its release; docs/operations/upgrade.md says what else there is",
    )
