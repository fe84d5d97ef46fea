"""Adds a signature to each table that decides access."""

import sqlalchemy as sa
from alembic import op

revision = "0012"
down_revision = "0011"


def upgrade() -> None:
    # `environment` is first, because other transactions lock it first.
    for table in ("environment", "server", "certificate", "role_member", "application", "unit_credential", "config", "mapping"):
        op.add_column(table, sa.Column("signature", sa.LargeBinary))
