"""Adds tables for automatic takeovers: past takeovers, pauses, and the reports of the standbys. Older versions of ssod do not take
over automatically.
"""

import sqlalchemy as sa
from alembic import op

revision = "0010"
down_revision = "0009"


def upgrade() -> None:
    op.create_table(
        "takeover",
        sa.Column("epoch", sa.Integer, primary_key=True, autoincrement=False),
        sa.Column("server", sa.String(253), nullable=False),
        sa.Column("earlier", sa.String(253), nullable=False),
        sa.Column("reason", sa.Text, nullable=False),
        sa.Column("lost_at", sa.Double, nullable=False),
        sa.Column("at", sa.Double, nullable=False),
        sa.Column("acted_at", sa.Double),
    )
    op.create_table(
        "takeover_pause",
        sa.Column("reason", sa.String(200), primary_key=True),
        sa.Column("by", sa.String(300), nullable=False),
        sa.Column("since", sa.Double, nullable=False),
        sa.Column("until", sa.Double),
    )
    op.create_table(
        "takeover_standby",
        sa.Column("server", sa.String(253), primary_key=True),
        sa.Column("rank", sa.Integer, nullable=False),
        sa.Column("after", sa.Double),
        sa.Column("unfit", sa.JSON, nullable=False),
        sa.Column("at", sa.Double, nullable=False),
    )
