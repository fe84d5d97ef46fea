"""Gives the time by which rows expire. Everything that deletes a row because of its age must use it."""

from datetime import UTC, datetime

from ssod.db.clock import read_database_clock
from ssod.db.signing.connection import SigningConnection


def read_expiry_time(connection: SigningConnection, now: datetime | None = None) -> datetime:
    """The database's time, or this host's time `now` if that is earlier: a server whose clock is ahead must not delete rows that
    other servers still need. After a jump of a clock, it is 1970, so that nothing is old enough.
    """
    time = datetime.fromtimestamp(read_database_clock(connection), UTC)
    host = connection.signer.state.host
    return datetime.fromtimestamp(0, UTC) if host.is_expiry_paused else min(time, now or time)
