"""Adds the state of the places for snapshots."""

import sqlalchemy as sa
from alembic import op

revision = "0014"
down_revision = "0013"


def upgrade() -> None:
    # `pg_restore --clean` with a dump of an earlier schema resets the revision, but leaves this table.
    op.create_table(
        "snapshot_place",
        sa.Column("name", sa.String(300), primary_key=True),
        sa.Column("kind", sa.String(20), nullable=False),
        sa.Column("snapshot", sa.String(200)),
        sa.Column("taken_at", sa.BigInteger),
        sa.Column("unsaved_since", sa.BigInteger),
        sa.Column("error", sa.Text),
        if_not_exists=True,
    )
