"""A real PgBouncer in front of a PostgreSQL that has TLS."""

from __future__ import annotations

import os
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

from needs import find_program
from postgres import SUPERUSER, Postgres, free_port
from waiting import wait_for


@contextmanager
def running_pgbouncer(postgres: Postgres, **settings: object) -> Iterator[int]:
    """Yields its port. Without `settings`, it has those of docs/operations/external-database.md."""
    directory, port = postgres.directory, free_port()
    (directory / "users").write_text(f'"{SUPERUSER}" ""\n')
    defaults = {
        "listen_addr": "127.0.0.1",
        "listen_port": port,
        "unix_socket_dir": "",
        "auth_type": "trust",
        "auth_file": directory / "users",
        "client_tls_sslmode": "require",
        "client_tls_cert_file": directory / "db.pem",
        "client_tls_key_file": directory / "db.key",
        "pool_mode": "session",
        "ignore_startup_parameters": "options",
        "default_pool_size": 33,
    }
    lines = ["[databases]", f"* = host={directory} port={postgres.port}", "[pgbouncer]"]
    lines += [f"{name} = {value}" for name, value in (defaults | settings).items()]
    file = directory / "pgbouncer.ini"
    file.write_text("\n".join(lines) + "\n")
    user = ["--user", directory.owner()] if os.getuid() == 0 else []  # PgBouncer refuses to run as root
    process = subprocess.Popen([str(find_program("pgbouncer")), "--quiet", *user, str(file)])

    def is_listening() -> bool:
        assert process.poll() is None, "PgBouncer has ended"
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    try:
        wait_for(is_listening, "PgBouncer listens")
        yield port
    finally:
        process.kill()
        process.wait()
