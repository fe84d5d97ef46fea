"""Makes a connection through a pooler, such as PgBouncer, behave like a direct one, or refuses it.

ssod needs a session of its own for each connection. The session has its search_path, its time limits and its prepared statements,
and it receives notifications. In a shared session, ssod would miss that somebody has lost access, for example.
"""

import json
import secrets
from typing import Any

from sqlalchemy import Engine

from ssod.db.engine.connections import setup_time_limit

# The key in a connection's `info` for whether it leads through a pooler.
IS_POOLED_INFO_KEY = "holdfast pooled"
NOTIFICATION_TIMEOUT = 2.0  # seconds

_POOLED_SETUP_SQL = """
SELECT current_setting('holdfast.session', true), current_setting('default_transaction_read_only'),
  (SELECT count(set_config(key, value, false)) FROM json_each_text(%s::json))
"""


class SharedSession(Exception):
    def __init__(self) -> None:
        super().__init__(
            "a connection pooler shares its sessions: set pool_mode = session and server_reset_query = DISCARD ALL in pgbouncer.ini"
        )


def set_up_pooled_session(connection: Any, timeouts: dict[str, int]) -> None:
    """Set the time limits, because a pooler ignores the `options` of the login, and undo the pooler's own settings. Raises
    SharedSession if the session has lost the mark that db/engine has just set. The connection must be in autocommit mode.
    """
    mark, read_only, _unused = connection.execute(_POOLED_SETUP_SQL, [json.dumps(timeouts)]).fetchone()
    if not mark:
        raise SharedSession
    announced = connection.info.parameter_status("default_transaction_read_only")
    if announced not in (None, read_only):
        # The pooler has announced an old value. PostgreSQL announces the present one after a change.
        connection.execute("SELECT set_config('default_transaction_read_only', %s, false)", [announced])
    # PgBouncer 1.26 sets both to the values of its pool's first login. They may be outdated, and would hide each later change.
    connection.execute("RESET default_transaction_read_only; RESET search_path")


def require_notifications(listener: Any, engine: Engine) -> None:
    """Raises SharedSession unless a notification from another connection reaches `listener`, which is in autocommit mode.

    The mark is not enough here: connections that are opened at the same moment can all get an unused session.
    """
    channel = f"ssod_test_{secrets.token_hex(8)}"
    listener.execute(f"LISTEN {channel}")
    with engine.connect() as sender, setup_time_limit(sender.connection.dbapi_connection):
        sender.exec_driver_sql(f"NOTIFY {channel}")
        sender.commit()
    if not list(listener.notifies(timeout=NOTIFICATION_TIMEOUT, stop_after=1)):
        raise SharedSession
