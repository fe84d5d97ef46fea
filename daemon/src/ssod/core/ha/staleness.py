"""Decides whether the last report of a server is too old to be used."""

from datetime import datetime
from typing import Literal

# The state of a server. `behind`: it does not know the present master yet, or does not have the present master secret. `lost`: it
# is the master, but does not act, or the server that answers cannot reach it. `silent`: its last report is too old, or it has
# stopped asking the master. `unknown`: it has never reported.
ServerStanding = Literal["attached", "behind", "detached", "lost", "silent", "starting", "unknown"]

# Each server writes a report to the database when its state changes, and at least once a minute.
SERVER_REPORT_INTERVAL_SECONDS = 60.0
REPORT_STALE_AFTER_SECONDS = 150.0
# An attached server always has a request open at the master. If it has had none for this long, it is not attached (seconds).
MAX_KEYRING_POLL_GAP_SECONDS = 10.0


def is_report_stale(last_seen: datetime | None, now: datetime) -> bool:
    """Whether the last report of a server is too old to be used. False if the server has never reported."""
    return last_seen is not None and (now - last_seen).total_seconds() > REPORT_STALE_AFTER_SECONDS
