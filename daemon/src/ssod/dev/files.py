"""Prepares the directory of a development server. It never uses a file of a real environment."""

import errno
import fcntl
import os
import socket
import sqlite3
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from pathlib import Path

import msgspec
import tomli_w

from ssod.db.migrations import migrate
from ssod.dev.certificates import write_certificates
from ssod.errors import ConfigurationRefused
from ssod.system.disk import write_atomically
from ssod.system.nss import get_unix_user
from ssod.system.scratch import scratch_directory

SERVER_NAME = "holdfast-dev"
MARK_FILE = "holdfast-dev"
CONFIG_FILE = "ssod.toml"
DATABASE_FILE = "sso.db"
OPENBAO_PORT = 8200
# The path of a unix socket has at most 107 bytes, and that of the longer one ends with /credentials.sock.
MAX_SOCKET_DIRECTORY_BYTES = 90


@contextmanager
def open_directory(given: str) -> Iterator[Path]:
    """Lock the directory, prepare its certificates, configuration and database, and yield the path of ssod.toml.

    Without a `given` directory, all files are removed at the end. Raises ConfigurationRefused, OSError.
    """
    with ExitStack() as stack:
        directory = Path(given).expanduser().resolve() if given else stack.enter_context(scratch_directory("ssod-dev-"))
        stack.callback(os.close, _claim(directory))
        is_short = len(bytes(directory)) <= MAX_SOCKET_DIRECTORY_BYTES
        sockets = directory if is_short else stack.enter_context(scratch_directory("ssod-dev-", "/tmp"))  # noqa: S108  a private one below it
        (sockets / MARK_FILE).touch()  # the lookups look for it there
        if not (directory / "ca.pem").exists():
            write_certificates({SERVER_NAME: directory})
        # Each start writes it again, so an edit cannot lead to another database or address.
        port = _reserve_port(stack.enter_context(socket.socket(socket.AF_UNIX)))
        write_config(directory, SERVER_NAME, directory / DATABASE_FILE, sockets=sockets, openbao_port=port)
        migrate(f"sqlite:///{directory / DATABASE_FILE}")
        yield directory / CONFIG_FILE


def _claim(directory: Path) -> int:
    """Create and lock the directory, and return the descriptor that holds the lock. Refuse a directory with foreign files."""
    if not str(directory).isprintable() or set(str(directory)) & set("?%"):
        raise ConfigurationRefused(
            f"{directory} has a character that the URL of a database cannot have", next_step="name another one"
        )
    if directory.is_file():
        raise ConfigurationRefused(f"{directory} is a file", next_step="name a directory, or none")
    directory.mkdir(parents=True, exist_ok=True)
    if reason := _find_foreign_files(directory):
        raise ConfigurationRefused(
            f"--dev refuses {directory}, because it may have the files of a real environment: {reason}",
            next_step="name an empty directory, or none",
        )
    directory.chmod(0o700)
    descriptor = os.open(directory / MARK_FILE, os.O_RDWR | os.O_CREAT, 0o600)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        os.close(descriptor)
        raise ConfigurationRefused(
            f"another `ssod --dev` uses {directory}", next_step="stop it, or name another directory"
        ) from None
    return descriptor


def _find_foreign_files(directory: Path) -> str:
    if directory.stat().st_uid != os.geteuid():
        return "it belongs to another user"
    if not (directory / MARK_FILE).exists():
        return "it is not empty, and `ssod --dev` has not made it" if any(directory.iterdir()) else ""
    if links := [path.name for path in directory.iterdir() if path.is_symlink()]:
        return f"{links[0]} is a link"
    # The query fails if the first start has not got so far. `migrate` reports a damaged file.
    with suppress(sqlite3.Error), closing(sqlite3.connect(f"{(directory / DATABASE_FILE).as_uri()}?mode=ro", uri=True)) as database:
        if other := database.execute("SELECT name FROM server WHERE name != ?", [SERVER_NAME]).fetchone():
            return f"its database has the server {other[0]}"
    return ""


def _reserve_port(lock: socket.socket) -> int:
    """Return a free port for the OpenBao API, and reserve it against other development servers.

    Two servers that start together would find the same port free. Only one can give its `lock` the name of that port.
    """
    port = find_free_port(OPENBAO_PORT)
    while True:
        try:
            lock.bind(f"\0ssod-dev-{port}")
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                raise
            port = find_free_port()
        else:
            return port


def find_free_port(preferred: int = 0) -> int:
    try:
        with socket.create_server(("127.0.0.1", preferred)) as probe:
            return int(probe.getsockname()[1])
    except OSError:
        if not preferred:
            raise
        return find_free_port()


def write_config(
    directory: Path, name: str, database: Path, *, sockets: Path, may_become_master: bool = True, openbao_port: int = 0
) -> str:
    """Write the ssod.toml of a development server, and return the server's address.

    The present user is the only administrator. Raises ConfigurationRefused, OSError.
    """
    if (user := get_unix_user(os.geteuid())) is None:
        raise ConfigurationRefused(f"uid {os.geteuid()} has no name, so it can have no rights", next_step="add it to /etc/passwd")
    address = f"127.0.0.1:{find_free_port()}"
    sections: dict[str, dict[str, object]] = {
        "server": {
            "name": name,
            "development": True,
            "address": address,
            "listen": address,
            "may_become_master": may_become_master,
            "state_directory": directory,
            "socket": sockets / "ssod.sock",
            "credentials_socket": sockets / "credentials.sock",
        },
        "database": {"url": f"sqlite:///{database}"},
        "tls": {
            "certificate": directory / "server.pem",
            "key": directory / "server.key",
            "ca": directory / "ca.pem",
            "server_keys": directory / "server-keys",
        },
        "sealing": {"provider": "file", "token": directory / "token.toml"},
        "access": {"sso_administrators": [f"user:{user.name}"]},
        "audit": {"file": directory / "audit.log", "journal": "nothing"},
        "local_api": {"listen": f"127.0.0.1:{openbao_port}" if openbao_port else ""},
    }
    write_atomically(directory / CONFIG_FILE, tomli_w.dumps(msgspec.to_builtins(sections, enc_hook=str)).encode())
    return address
