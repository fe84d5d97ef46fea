"""The SQL with which a transaction locks the environment in PostgreSQL. SQLite has only one writer, and needs none of this.

The master confirms its lease with an UPDATE of the environment's row, and must not wait behind a queue of writers (ADR 3). So
transactions queue at an advisory lock. On the row itself, writers take only FOR KEY SHARE. That lets the confirmation through, and
still excludes FOR UPDATE: every change of the master or the secret.
"""

# The id of each running ssod ends with this mark. If the master's id lacks it, writers of release 0.5.0 take FOR UPDATE, and so
# delay the master's confirmation.
USES_ADVISORY_LOCK_MARK = "+queue"

# A transaction that has the lock keeps all others from writing. So it may wait only this long for other locks (milliseconds).
SHORT_LOCK_TIMEOUT = 2000

_ADVISORY_LOCK_KEY = 0x53534F45


def _lock_sql(function: str, row_lock: str) -> str:
    # The table is part of the key, because several environments can share a database.
    queue = f"SELECT pg_catalog.{function}({_ADVISORY_LOCK_KEY}, tableoid::int) FROM environment"  # noqa: S608  constants
    return f"{queue}; SELECT FROM environment {row_lock}; SET LOCAL lock_timeout = {SHORT_LOCK_TIMEOUT}"


# Excludes every other lock, and also the master's confirmation.
EXCLUSIVE_LOCK_SQL = _lock_sql("pg_advisory_xact_lock", "FOR UPDATE")
# Excludes every other lock.
WRITE_LOCK_SQL = _lock_sql("pg_advisory_xact_lock", "FOR KEY SHARE")
# Excludes the two locks above.
SHARED_LOCK_SQL = _lock_sql("pg_advisory_xact_lock_shared", "FOR KEY SHARE")
