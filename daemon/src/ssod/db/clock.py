"""Reads the database's clock. All servers use this clock for times that they compare, because their own clocks may differ."""

import time
from datetime import UTC, datetime, timedelta
from typing import Any

from sqlalchemy import ColumnElement, Connection, Double, literal_column

_EPOCH, _MICROSECOND = datetime.fromtimestamp(0, UTC), timedelta(microseconds=1)

# The present time in seconds since 1970, for each kind of database.
SQL_NOW_SECONDS = {
    "postgresql": literal_column("extract(epoch FROM clock_timestamp())::double precision", Double),
    "sqlite": literal_column("(julianday('now') - 2440587.5) * 86400.0", Double),
}

# The present time as a timestamp. For SQLite, pad the seconds to six decimal places, as SQLAlchemy does.
SQL_NOW_TIMESTAMP: dict[str, ColumnElement[Any]] = {
    "postgresql": literal_column("clock_timestamp()"),
    "sqlite": literal_column("strftime('%Y-%m-%d %H:%M:%f000', 'now')"),
}


def read_database_clock(connection: Connection) -> float:
    return float(connection.exec_driver_sql(f"SELECT {SQL_NOW_SECONDS[connection.dialect.name].name}").scalar_one())


def read_database_microseconds(connection: Connection) -> int:
    # SQLite runs on this host, and its own clock has only milliseconds.
    return time.time_ns() // 1000 if connection.dialect.name == "sqlite" else int(read_database_clock(connection) * 1_000_000)


def to_microseconds(moment: datetime) -> int:
    return (moment - _EPOCH) // _MICROSECOND


def from_microseconds(microseconds: int) -> datetime:
    return _EPOCH + microseconds * _MICROSECOND


def as_utc(moment: datetime) -> datetime:
    """Convert a time from the database to UTC. SQLite stores no time zone."""
    return moment.astimezone(UTC) if moment.tzinfo else moment.replace(tzinfo=UTC)
