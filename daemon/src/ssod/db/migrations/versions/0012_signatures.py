"""Adds a signature to each table that decides access."""

import sqlalchemy as sa
from alembic import op
from sqlalchemy.exc import OperationalError

revision = "0012"
down_revision = "0011"

TABLES = ("environment", "server", "certificate", "role_member", "application", "unit_credential", "config", "mapping")
LOCK_ATTEMPTS = 40
LOCK_NOT_AVAILABLE = "55P03"


def lock_tables(connection: sa.Connection) -> None:
    """Running servers lock these tables in several orders. Give way before PostgreSQL ends one of their requests as a deadlock."""
    for attempt in range(1, LOCK_ATTEMPTS + 1):
        try:
            with connection.begin_nested():
                before = connection.scalar(sa.text("SHOW lock_timeout"))
                connection.execute(sa.text("SET LOCAL lock_timeout = 100"))
                connection.execute(sa.text(f"LOCK TABLE {', '.join(TABLES)}"))
                connection.execute(sa.select(sa.func.set_config("lock_timeout", before, True)))
                return
        except OperationalError as error:
            if getattr(error.orig, "sqlstate", None) != LOCK_NOT_AVAILABLE or attempt == LOCK_ATTEMPTS:
                raise


def upgrade() -> None:
    if op.get_bind().dialect.name == "postgresql":
        lock_tables(op.get_bind())
    for table in TABLES:
        op.add_column(table, sa.Column("signature", sa.LargeBinary))
