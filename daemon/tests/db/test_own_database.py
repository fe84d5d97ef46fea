"""`ssoctl database migrate` waits for an address that is moving, but for no other fault."""

import sqlite3

import pytest
from sqlalchemy import create_engine
from sqlalchemy.exc import OperationalError

from ssod.db.engine.port_probe import SILENT_PORT_MESSAGE
from ssod.db.own_database import connect_patiently


def test_only_a_silent_port_is_tried_again() -> None:
    failures = [SILENT_PORT_MESSAGE, SILENT_PORT_MESSAGE, "Connection refused", "not reached"]

    def fail() -> sqlite3.Connection:
        raise sqlite3.OperationalError(failures.pop(0))

    with pytest.raises(OperationalError, match="Connection refused"):
        connect_patiently(create_engine("sqlite://", creator=fail))
