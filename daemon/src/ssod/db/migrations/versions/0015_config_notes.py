"""Adds the notes of a configuration: the dates of its fields, and whether it is a pending value."""

import sqlalchemy as sa
from alembic import op

revision = "0015"
down_revision = "0014"


def upgrade() -> None:
    # After a downgrade, people may have reset the revision, so that the older master makes snapshots.
    existing = {each["name"] for each in sa.inspect(op.get_bind()).get_columns("config")}
    for column in (sa.Column("notes", sa.Text), sa.Column("noted_version", sa.Integer), sa.Column("due_at", sa.BigInteger)):
        if column.name not in existing:
            op.add_column("config", column)
    for name, columns, condition in (
        ("ix_config_due", ["due_at"], "due_at IS NOT NULL"),
        ("ix_config_unnoted", ["version"], "noted_version IS NULL OR noted_version <> version"),
    ):
        where = sa.text(condition)
        op.create_index(name, "config", columns, postgresql_where=where, sqlite_where=where, if_not_exists=True)
