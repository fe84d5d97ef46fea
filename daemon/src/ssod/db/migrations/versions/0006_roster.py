"""Adds the roster: a text that changes when a server is enrolled or removed. As long as it is the same, servers need not read the
list of servers again. A trigger updates it, so that this also works if an older ssod enrols a server.
"""

import sqlalchemy as sa
from alembic import op

revision = "0006"
down_revision = "0005"

# The roster changes after these operations. The other columns are the servers' reports, which change often.
EVENTS = ("INSERT", "DELETE", "UPDATE OF name, address, may_become_master")

NOTE_SQLITE = "UPDATE environment SET roster = lower(hex(randomblob(16)))"


def upgrade() -> None:
    op.add_column("environment", sa.Column("roster", sa.String(36)))
    if op.get_bind().dialect.name == "postgresql":
        # `SET search_path` stores the schema in the function. Otherwise, a restore of the data alone would not find the table.
        op.execute(
            "CREATE FUNCTION ssod_note_roster() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS "
            "$$ BEGIN UPDATE environment SET roster = gen_random_uuid(); RETURN NULL; END $$"
        )
        op.execute(
            f"CREATE TRIGGER ssod_roster AFTER {' OR '.join(EVENTS)} ON server "
            "FOR EACH STATEMENT EXECUTE FUNCTION ssod_note_roster()"
        )
        return
    for number, each in enumerate(EVENTS):
        op.execute(f"CREATE TRIGGER ssod_roster_{number} AFTER {each} ON server BEGIN {NOTE_SQLITE}; END")
