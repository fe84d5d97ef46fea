"""Notices that the operating system or ICU may sort text differently than when PostgreSQL built its indexes."""

from sqlalchemy import text

from ssod.db.database import Database

# Earlier versions of PostgreSQL do not record the version of a database's collation. The collation C has none.
_FIRST_VERSION = (15,)
_VERSIONS_SQL = text(
    "SELECT quote_ident(datname), datcollversion, pg_database_collation_actual_version(oid) FROM pg_database"
    " WHERE datname = current_database()"
)


def find_collation_problem(database: Database) -> str | None:
    """A sentence that names the repair, or None. Raises DatabaseUnavailable."""
    if database.dialect_name != "postgresql":
        return None
    with database.read_only_connection() as connection:
        if (connection.dialect.server_version_info or ()) < _FIRST_VERSION:
            return None
        name, built_with, present = connection.execute(_VERSIONS_SQL).one()
    if built_with is None or built_with == present:
        return None
    return (
        f"the collation of the SSO database has changed from version {built_with} to {present or 'none'}, so its indexes may miss rows:"
        f" run `REINDEX DATABASE {name}` and then `ALTER DATABASE {name} REFRESH COLLATION VERSION` in it"
        " (docs/operations/snapshots.md)"
    )
