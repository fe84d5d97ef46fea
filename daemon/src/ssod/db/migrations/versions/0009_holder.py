"""Adds columns for the running ssod that is the master, and for another running ssod with the same server name, for example on a
copy of its machine. Older versions of ssod do not write these columns.
"""

import sqlalchemy as sa
from alembic import op

revision = "0009"
down_revision = "0008"


def upgrade() -> None:
    for name, kind in (
        ("holder", sa.String(253)),
        ("holder_epoch", sa.Integer),
        ("held_at", sa.Double),
        ("held_from", sa.String(64)),
        ("rival", sa.String(253)),
        ("rival_at", sa.Double),
        ("rival_from", sa.String(64)),
    ):
        op.add_column("environment", sa.Column(name, kind))
