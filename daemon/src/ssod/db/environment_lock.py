"""The SQL with which a transaction locks the environment in PostgreSQL. SQLite has only one writer, and needs none of this.

The master confirms its lease with an UPDATE of the environment's row, and must not wait behind a queue of writers (ADR 3). So
transactions queue at an advisory lock. On the row itself, writers take only FOR KEY SHARE. That lets the confirmation through, and
still excludes FOR UPDATE: every change of the master or the secret, and every writer of an earlier release.
"""

# Releases up to 0.4.0 re-encrypt values on the master under FOR SHARE alone, which FOR KEY SHARE does not exclude. So writers take
# FOR UPDATE unless the id of the master's running ssod ends with this mark.
USES_ADVISORY_LOCK_MARK = "+queue"

# A transaction that has the lock keeps all others from writing. So it may wait only this long for other locks (milliseconds).
SHORT_LOCK_TIMEOUT = 2000

_ADVISORY_LOCK_KEY = 0x53534F45


def _lock_sql(function: str, *row_locks: str) -> str:
    # The table is part of the key, because several environments can share a database.
    queue = f"SELECT pg_catalog.{function}({_ADVISORY_LOCK_KEY}, tableoid::int) FROM environment"  # noqa: S608  constants
    rows = [f"SELECT FROM environment {each}" for each in row_locks]
    return "; ".join([queue, *rows, f"SET LOCAL lock_timeout = {SHORT_LOCK_TIMEOUT}"])


_IS_MASTER_OLD = f"(holder_epoch = epoch AND strpos(holder, '{USES_ADVISORY_LOCK_MARK}') > 0) IS NOT TRUE"

# Excludes every other lock, and also the master's confirmation.
EXCLUSIVE_LOCK_SQL = _lock_sql("pg_advisory_xact_lock", "FOR UPDATE")
# Excludes every other lock.
WRITE_LOCK_SQL = _lock_sql("pg_advisory_xact_lock", "FOR KEY SHARE", f"WHERE {_IS_MASTER_OLD} FOR UPDATE")
# Excludes the two locks above.
SHARED_LOCK_SQL = _lock_sql("pg_advisory_xact_lock_shared", "FOR KEY SHARE")
