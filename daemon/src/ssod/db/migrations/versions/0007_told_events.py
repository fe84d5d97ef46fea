"""Adds the table of the events that were sent to people, so that only one server sends each event. Older versions of ssod report no
events.
"""

import sqlalchemy as sa
from alembic import op

revision = "0007"
down_revision = "0006"


def upgrade() -> None:
    op.create_table(
        "told_event",
        sa.Column("event", sa.String(64), primary_key=True),
        sa.Column("subject", sa.String(253), primary_key=True),
        sa.Column("value", sa.String(40), nullable=False),
        sa.Column("began_at", sa.Double, nullable=False),
        sa.Column("ended_at", sa.Double),
    )
