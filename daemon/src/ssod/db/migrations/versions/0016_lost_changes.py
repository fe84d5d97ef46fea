"""Adds the numbers of the changes, and the table for the changes that a restore has lost."""

import sqlalchemy as sa
from alembic import op

revision = "0016"
down_revision = "0015"


def _change_columns(*, is_stamp_in_key: bool) -> list[sa.Column[object]]:
    return [
        sa.Column("kind", sa.String(20), primary_key=True),
        sa.Column("key1", sa.String(300), primary_key=True),
        sa.Column("key2", sa.String(300), primary_key=True),
        sa.Column("stamp", sa.BigInteger, primary_key=is_stamp_in_key, nullable=False, autoincrement=False),
        sa.Column("effect", sa.String(20), nullable=False),
        sa.Column("application", sa.String(128), nullable=False),
        sa.Column("writer", sa.String(32), nullable=False),
        sa.Column("commit_number", sa.BigInteger, nullable=False),
        sa.Column("version", sa.Integer, nullable=False),
        sa.Column("value_count", sa.Integer, nullable=False),
        sa.Column("caller", sa.Text, nullable=False),
        sa.Column("server", sa.String(253), nullable=False),
    ]


def upgrade() -> None:
    # `pg_restore --clean` of an older dump leaves these tables. Their counts would hide what that restore has lost.
    for name in ("writer", "latest_change"):
        op.drop_table(name, if_exists=True)
    op.create_table("writer", sa.Column("id", sa.String(32), primary_key=True), sa.Column("commits", sa.BigInteger, nullable=False))
    op.create_table("latest_change", *_change_columns(is_stamp_in_key=False))
    op.create_table(
        "lost_change",
        *_change_columns(is_stamp_in_key=True),
        sa.Column("identity", sa.BigInteger),
        sa.Column("content", sa.LargeBinary),
        sa.Column("status", sa.String(20), nullable=False),
        sa.Column("rank", sa.BigInteger, nullable=False),
        sa.Column("tag", sa.LargeBinary),
        sa.Column("went_back", sa.Boolean, nullable=False),
        sa.Column("decided_at", sa.BigInteger),
        if_not_exists=True,
    )
    for name in ("latest_change", "lost_change"):
        op.create_index(f"ix_{name}_number", name, ["writer", "commit_number", "kind", "key1", "key2"], if_not_exists=True)
    op.create_index("ix_lost_change_status", "lost_change", ["status", "application"], if_not_exists=True)
