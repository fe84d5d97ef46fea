"""Adds the history: the record of changes, the old versions, and the limits of each application."""

import sqlalchemy as sa
from alembic import op

revision = "0013"
down_revision = "0012"


def entry_columns() -> list[sa.Column[str] | sa.Column[int]]:
    return [
        sa.Column("application", sa.String(128), primary_key=True),
        sa.Column("kind", sa.String(20), primary_key=True),
        sa.Column("name", sa.String(300), primary_key=True),
        sa.Column("version", sa.Integer, primary_key=True, autoincrement=False),
    ]


def upgrade() -> None:
    op.add_column("application", sa.Column("history_versions", sa.Integer))
    op.add_column("application", sa.Column("history_days", sa.Integer))
    op.add_column("application", sa.Column("created_at", sa.BigInteger))
    # `pg_restore --clean` with a dump of an earlier schema resets the revision, but leaves these tables.
    op.create_table(
        "history",
        *entry_columns(),
        sa.Column("at", sa.BigInteger, primary_key=True, autoincrement=False),
        sa.Column("action", sa.String(20), nullable=False),
        sa.Column("replaced", sa.Integer),
        sa.Column("restored", sa.Integer),
        sa.Column("caller", sa.Text, nullable=False),
        sa.Column("server", sa.String(253), nullable=False),
        sa.Column("fields", sa.Text, nullable=False),
        if_not_exists=True,
    )
    op.create_index("ix_history_at", "history", ["at"], if_not_exists=True)
    op.create_index("ix_history_application_at", "history", ["application", "at"], if_not_exists=True)
    op.create_table(
        "old_version",
        *entry_columns(),
        sa.Column("key_id", sa.LargeBinary(16)),
        sa.Column("envelope", sa.LargeBinary),
        if_not_exists=True,
    )
    op.create_index("ix_old_version_key_id", "old_version", ["key_id"], if_not_exists=True)
