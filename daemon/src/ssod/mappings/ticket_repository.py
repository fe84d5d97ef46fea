"""Records which single-use tickets were redeemed, so that no server accepts them again."""

from datetime import datetime, timedelta

from sqlalchemy import delete, insert, select

from ssod.db import schema as t
from ssod.db.bulk import delete_some
from ssod.db.database import Repository
from ssod.db.expiry import read_expiry_time

# Keep a row for this long after its ticket has expired. Otherwise, a server whose clock is behind could accept the ticket again.
REDEEMED_TICKET_RETENTION = timedelta(hours=1)


class TicketRepository(Repository):
    def mark_redeemed(self, identifier: bytes, expires_at: datetime, now: datetime) -> bool:
        """Record that a ticket is redeemed. Returns False if it was redeemed before. If two servers redeem it at the same moment,
        one gets VersionConflict.
        """
        with self._database.transaction() as connection:
            cutoff = read_expiry_time(connection, now) - REDEEMED_TICKET_RETENTION
            delete_some(connection, t.redeemed_ticket, t.redeemed_ticket.c.expires_at < cutoff)
            if connection.execute(select(t.redeemed_ticket.c.id).where(t.redeemed_ticket.c.id == identifier)).first():
                return False
            connection.execute(insert(t.redeemed_ticket).values(id=identifier, expires_at=expires_at))
            return True

    def unmark_redeemed(self, identifier: bytes) -> None:
        """Undo `mark_redeemed`, so that the ticket can be used again."""
        with self._database.transaction() as connection:
            connection.execute(delete(t.redeemed_ticket).where(t.redeemed_ticket.c.id == identifier))
