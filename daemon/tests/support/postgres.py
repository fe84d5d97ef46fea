"""A real PostgreSQL server for the tests: Debian's programs, an unprivileged user, and a unix socket in a temporary directory.

With TLS, it also listens on a port of 127.0.0.1. It can have a standby and fail over to it.
"""

from __future__ import annotations

import contextlib
import itertools
import os
import pwd
import random
import re
import shutil
import signal
import socket
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path

import psycopg
from pki import Authority
from waiting import LIMIT, wait_for

SUPERUSER = "ssod"
# These settings are not crash-safe, because the tests store no data that matters.
SETTINGS = ("dynamic_shared_memory_type=mmap", "fsync=off", "full_page_writes=off", "max_connections=100")


def binaries() -> Path:
    """The programs in HOLDFAST_POSTGRESQL, or else of the newest PostgreSQL that Debian has installed, or else on the path."""
    if directory := os.environ.get("HOLDFAST_POSTGRESQL"):
        return Path(directory)
    found = sorted(Path("/usr/lib/postgresql").glob("*/bin/postgres"), key=lambda path: int(path.parts[-3]))
    on_path = shutil.which("postgres")
    if found:
        return found[-1].parent
    assert on_path is not None, "no PostgreSQL is installed: apt-get install postgresql"
    return Path(on_path).parent


@cache
def major_version() -> int:
    described = subprocess.check_output([binaries() / "postgres", "--version"], text=True)  # postgres (PostgreSQL) 17.10 (...)
    return int(re.split(r"\D", described.split()[2])[0])


# Linux gives ports from 32768 on to outgoing connections. A server that listened there could lose its port while it restarts.
_PORTS = range(20000, 32768)
_BLOCK = 64
_reservations: list[socket.socket] = []


def _own_ports() -> Iterator[int]:
    """Ports that no other test process uses, even while their server is stopped.

    A process reserves a block of ports with an abstract unix socket. All users share these names, and the kernel frees them.
    """
    blocks = list(_PORTS[:-_BLOCK:_BLOCK])
    random.SystemRandom().shuffle(blocks)  # hypothesis seeds the usual generator
    for first in blocks:
        reservation = socket.socket(socket.AF_UNIX)
        try:
            reservation.bind(f"\0holdfast-test-ports-{first}")
        except OSError:
            reservation.close()
            continue
        _reservations.append(reservation)
        yield from range(first, first + _BLOCK)


_unused = _own_ports()


def free_port() -> int:
    """A port that nobody uses, and that this function has not returned before."""
    for port in _unused:
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind(("127.0.0.1", port))
            return port
    raise AssertionError(f"all ports in {_PORTS} are taken")


def _unprivileged() -> str | None:
    """The user for PostgreSQL, which refuses to run as root. None if the tests do not run as root."""
    if os.getuid() != 0:
        return None
    try:
        return pwd.getpwnam("postgres").pw_name
    except KeyError:
        return "nobody"


class Postgres:
    """One PostgreSQL cluster. `url` creates a new, empty database in it. With `of`, it is a standby of that cluster. With
    `durable_in`, it lies below that directory, and syncs its writes.
    """

    def __init__(self, tls: Authority | None = None, *, of: Postgres | None = None, durable_in: Path | None = None) -> None:
        parent = durable_in or ("/dev/shm" if os.path.isdir("/dev/shm") else "/tmp")
        self.directory = Path(tempfile.mkdtemp(prefix="hf-pg-", dir=parent))
        self._bin = binaries()
        self._user = _unprivileged()
        self._prefix: list[str] = []
        if self._user is not None:
            entry = pwd.getpwnam(self._user)
            os.chown(self.directory, entry.pw_uid, entry.pw_gid)
            self._prefix = ["/usr/bin/setpriv", f"--reuid={entry.pw_uid}", f"--regid={entry.pw_gid}", "--clear-groups"]
        self._data = self.directory / "data"
        self._log = self.directory / "log"
        self._process: subprocess.Popen[bytes] | None = None
        self._numbers = itertools.count(1)
        self.port = 5432
        self._settings = [*SETTINGS, "listen_addresses="]
        if tls is not None:
            self.port = free_port()
            certificate, key = tls.issue(self.directory, "db")
            if self._user is not None:
                for path in (certificate, key):
                    shutil.chown(path, self._user)
            self._settings = [*SETTINGS, "listen_addresses=127.0.0.1", f"port={self.port}", "ssl=on"]
            self._settings += [f"ssl_cert_file={certificate}", f"ssl_key_file={key}", "wal_receiver_timeout=2s"]
        if durable_in is not None:
            self._settings += ["fsync=on", "full_page_writes=on"]
        if of is not None:
            source = f"host={of.directory} port={of.port} user={SUPERUSER}"
            self._run("pg_basebackup", "-D", str(self._data), "-d", source, "-X", "stream", "-c", "fast", "-R", "--no-sync")
            return
        self._run("initdb", "-D", str(self._data), "-U", SUPERUSER, "-A", "trust", "-E", "UTF8", "--locale=C", "--no-sync")

    def dump(self, name: str, file: Path) -> None:
        """Dump a database with PostgreSQL's own tool, as an operator would."""
        self._as_client("pg_dump", "--format=custom", f"--file={file}", name)

    def restored(self, file: Path) -> str:
        """The URL of a new database with the content of a dump."""
        url = self.url()
        self._as_client("pg_restore", "--single-transaction", f"--dbname={url.partition('@/')[2].partition('?')[0]}", str(file))
        return url

    def put_back(self, name: str, file: Path) -> None:
        """Restore a dump over a database that is in use, while no server can connect."""
        self.execute(f"ALTER DATABASE {name} ALLOW_CONNECTIONS false")
        self.execute(f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '{name}'")  # noqa: S608  our own name
        self.execute(f"ALTER DATABASE {name} RENAME TO restoring")  # under this name, no server can connect
        self.execute("ALTER DATABASE restoring ALLOW_CONNECTIONS true")
        self.restore_into("restoring", file, "--single-transaction")
        self.execute(f"ALTER DATABASE restoring RENAME TO {name}")

    def restore_into(self, name: str, file: Path, *options: str) -> None:
        """Replace the tables of a database by those of a dump. Its connections stay open."""
        self._as_client("pg_restore", "--clean", "--if-exists", *options, f"--dbname={name}", str(file))

    def _as_client(self, program: str, *arguments: str) -> None:
        where = [f"--host={self.directory}", f"--port={self.port}", f"--username={SUPERUSER}"]
        done = subprocess.run([str(self._bin / program), *where, *arguments], capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr

    def _run(self, program: str, *arguments: str) -> None:
        done = subprocess.run(
            [*self._prefix, str(self._bin / program), *arguments], cwd=self.directory, capture_output=True, text=True, check=False
        )
        assert done.returncode == 0, done.stderr

    def start(self) -> None:
        settings = [part for setting in self._settings for part in ("-c", setting)]
        with self._log.open("ab") as log:
            self._process = subprocess.Popen(
                [*self._prefix, str(self._bin / "postgres"), "-D", str(self._data), "-k", str(self.directory), *settings],
                cwd=self.directory,
                stdout=log,
                stderr=log,
            )
        wait_for(self._answers, "PostgreSQL answers")

    def _answers(self) -> bool:
        assert self._process is not None
        assert self._process.poll() is None, self._log.read_text()
        try:
            self.execute("SELECT 1")
        except psycopg.OperationalError:
            return False
        return True

    def stop(self) -> None:
        """Stop the server at once, as a power failure would. Committed data is still there at the next start."""
        if self._process is not None:
            self._process.send_signal(signal.SIGQUIT)
            self._process.wait(LIMIT)
            self._process = None

    def promote(self) -> None:
        """Make the standby the primary."""
        self._run("pg_ctl", "promote", "-D", str(self._data), "-t", "60")

    def demote(self) -> None:
        """Restart the primary as a standby."""
        self.stop()
        (self._data / "standby.signal").touch()
        self.start()

    def remove(self) -> None:
        self.stop()
        shutil.rmtree(self.directory)

    def process_ids(self) -> list[int]:
        """The main process, and then its children."""
        assert self._process is not None
        pid = self._process.pid
        return [pid, *map(int, Path(f"/proc/{pid}/task/{pid}/children").read_text().split())]

    def _signal_children(self, number: int) -> None:
        """Call this only while the main process is frozen, because it starts and removes children all the time."""
        for child in self.process_ids()[1:]:
            os.kill(child, number)

    def freeze(self) -> None:
        """The server neither answers nor refuses connections, like a host that has disappeared."""
        assert self._process is not None
        self._process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self._process.pid, os.WSTOPPED | os.WNOWAIT)
        self._signal_children(signal.SIGSTOP)

    def thaw(self) -> None:
        assert self._process is not None
        self._signal_children(signal.SIGCONT)
        self._process.send_signal(signal.SIGCONT)

    def execute(self, statement: str, database: str = "postgres") -> None:
        directory = str(self.directory)
        with psycopg.connect(host=directory, port=self.port, dbname=database, user=SUPERUSER, autocommit=True) as connection:
            connection.execute(statement)  # type: ignore[call-overload]

    def value(self, question: str) -> object:
        """The single value of a query with one row."""
        with psycopg.connect(host=str(self.directory), port=self.port, dbname="postgres", user=SUPERUSER) as connection:
            row = connection.execute(question).fetchone()  # type: ignore[call-overload]
            return row[0] if row else None

    @contextmanager
    def session(self) -> Iterator[Callable[[str], object]]:
        """Like `value`, on one connection. It still works when logins do not."""
        with psycopg.connect(host=str(self.directory), port=self.port, dbname="postgres", user=SUPERUSER, autocommit=True) as own:

            def run(statement: str) -> object:
                cursor = own.execute(statement)  # type: ignore[call-overload]
                return cursor.fetchone()[0] if cursor.description else None

            yield run

    def url(self) -> str:
        """The URL of a new, empty database."""
        name = f"sso{next(self._numbers)}"
        self.execute(f"CREATE DATABASE {name}")
        return self._url(name)

    def scratch_url(self) -> str:
        """The URL of a database that the next caller empties. This is faster than a new one, for tests that need it only for a
        short time.
        """
        self.execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
        return self._url("postgres")

    def _url(self, name: str) -> str:
        # libpq ignores `sslmode` on a unix socket, but ssod's configuration always requires it.
        return f"postgresql+psycopg://{SUPERUSER}@/{name}?host={self.directory}&sslmode=verify-full"


@contextmanager
def running_postgres(tls: Authority | None = None, *, of: Postgres | None = None) -> Iterator[Postgres]:
    """A running PostgreSQL server. Everything is removed afterwards."""
    cluster = Postgres(tls, of=of)
    try:
        cluster.start()
        yield cluster
    finally:
        cluster.remove()
