"""Adds the table for records that are authenticated with the master secret, such as that of a prune."""

import sqlalchemy as sa
from alembic import op

revision = "0011"
down_revision = "0010"


def upgrade() -> None:
    op.create_table(
        "signed_record",
        sa.Column("kind", sa.String(40), primary_key=True),
        sa.Column("subject", sa.String(300), primary_key=True),
        sa.Column("at", sa.String(40), primary_key=True),
        sa.Column("tag", sa.LargeBinary, nullable=False),
        # `pg_restore --clean` with a dump of an earlier schema resets the revision, but leaves this table.
        if_not_exists=True,
    )
