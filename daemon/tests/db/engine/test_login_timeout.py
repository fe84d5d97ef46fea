"""A login that takes too long leaves no connection open. Otherwise, the attempts of many servers would fill up a slow database."""

from __future__ import annotations

import gc
import socket
from collections.abc import Iterator

import pytest
from sqlalchemy import select

from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.errors import DatabaseUnavailable

pytestmark = pytest.mark.medium


@pytest.fixture
def no_garbage_collection() -> Iterator[None]:
    """An idle ssod rarely collects its garbage."""
    gc.disable()
    yield
    gc.enable()


def is_closed_by_client(connection: socket.socket) -> bool:
    connection.settimeout(5)
    try:
        while connection.recv(4096):
            pass
    except TimeoutError:
        return False
    return True


@pytest.mark.usefixtures("no_garbage_collection")
def test_a_login_that_times_out_closes_its_connection() -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        database = Database(create_database_engine(f"postgresql+psycopg://ssod@127.0.0.1:{silent.getsockname()[1]}/sso"))
        with pytest.raises(DatabaseUnavailable, match="connection timeout expired"):
            database.fetch_all(select(1))
        with silent.accept()[0] as port_probe, silent.accept()[0] as login:
            assert (is_closed_by_client(port_probe), is_closed_by_client(login)) == (True, True)
