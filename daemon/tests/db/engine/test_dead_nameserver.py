"""The first name server is dead, so each lookup of the database's name takes long. ssod must still reconnect after a restart of the
database.
"""

from __future__ import annotations

import socket
import threading
from pathlib import Path
from typing import Any

import pytest
from pki import Authority
from postgres import Postgres

from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.db.environment import EnvironmentRepository
from ssod.db.migrations import migrate


@pytest.mark.needs("postgres")
def test_restarted_database_is_reached_at_its_last_known_address(
    authority: Authority, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The driver gets the address, but still checks the certificate for the name."""
    quick, resolve = threading.Event(), socket.getaddrinfo
    quick.set()

    def look_up(host: str, *more: Any, **named: Any) -> Any:
        if host != "db":
            return resolve(host, *more, **named)
        assert quick.wait(60)
        return resolve("127.0.0.1", *more, **named)

    monkeypatch.setattr(socket, "getaddrinfo", look_up)
    cluster = Postgres(authority)
    try:
        cluster.start()
        local = cluster.url() + f"&port={cluster.port}"
        migrate(local)
        name, ca = local.partition("@/")[2].partition("?")[0], authority.write(tmp_path / "ca.pem")
        database = Database(
            create_database_engine(f"postgresql+psycopg://ssod@db:{cluster.port}/{name}?sslmode=verify-full&sslrootcert={ca}")
        )
        quick.clear()
        threading.Timer(1.5, quick.set).start()  # the first lookup succeeds after this time
        before = EnvironmentRepository(database).read()
        quick.clear()
        cluster.stop()
        cluster.start()
        assert EnvironmentRepository(database).read()[:6] == before[:6]
        database.dispose()
    finally:
        quick.set()
        cluster.remove()
