"""Lets systemd keep the local listening sockets while ssod restarts, so that callers wait in their queues.

See docs/internals/adr/0020-local-sockets-outlive-a-restart.md. Without systemd, the sockets end with this process.
"""

import contextlib
import os
import socket
from collections.abc import Iterator

from ssod.system.sd_notify import SystemdNotifier
from ssod.system.sockets import listen_tcp, listen_unix

_CONNECTION_PREFIX = "connection-"


class SocketStore:
    """The caller of `listen_*` closes the socket that it gets. That leaves systemd's copy open."""

    def __init__(self, notifier: SystemdNotifier) -> None:
        self._notifier = notifier
        self._inherited = notifier.take_stored_sockets()  # by name, until somebody asks for them
        self._names: dict[str, str] = {}  # the name of the stored socket for each path or address
        self.is_restart = bool(self._inherited)

    def listen_tcp(self, address: str) -> socket.socket:
        """Raises OSError."""
        name = f"tcp-{address.replace(':', '-')}"  # systemd separates names with colons
        return self._inherit(address, name) or self._store(address, name, listen_tcp(address))

    def listen_unix(self, path: str, mode: int) -> socket.socket:
        """Raises OSError."""
        with contextlib.suppress(FileNotFoundError):
            if listener := self._inherit(path, _name_of_socket_file(path)):
                os.chmod(path, mode)
                return listener
        listener = listen_unix(path, mode)
        return self._store(path, _name_of_socket_file(path), listener)

    def replace_unix(self, path: str, mode: int) -> socket.socket:
        """Give the path a new socket, in one step, so that it always has a listener. Raises OSError."""
        listener = listen_unix(f"{path}~", mode)
        os.replace(f"{path}~", path)
        return self._store(path, _name_of_socket_file(path), listener)

    def _inherit(self, address: str, name: str) -> socket.socket | None:
        if name in self._inherited:
            self._names[address] = name
        return self._inherited.pop(name, None)

    def _store(self, address: str, name: str, listener: socket.socket) -> socket.socket:
        if address in self._names:
            self._notifier.remove_socket(self._names[address])
        self._names[address] = name
        self._notifier.store_socket(name, listener)
        return listener

    @contextlib.contextmanager
    def keep_connection(self, name: str, connection: socket.socket) -> Iterator[None]:
        """If ssod is killed inside this context, the connection stays open for the next process. Otherwise it ends here."""
        self._notifier.store_socket(_CONNECTION_PREFIX + name, connection)
        yield
        with contextlib.suppress(OSError):
            connection.shutdown(socket.SHUT_RDWR)  # systemd notices this, and closes its copy

    def take_interrupted_connections(self) -> list[socket.socket]:
        """The connections that the previous process had inside `keep_connection`. Shut each one down."""
        return [self._inherited.pop(name) for name in list(self._inherited) if name.startswith(_CONNECTION_PREFIX)]

    def remove_file(self, path: str) -> None:
        """Delete the file of a socket at a stop. Under systemd, it stays: systemd deletes the directory unless ssod restarts."""
        if not self._notifier.is_connected:
            with contextlib.suppress(FileNotFoundError):
                os.unlink(path)

    def release_unused(self) -> None:
        """Close the inherited sockets that the configuration no longer names. Their callers get an error."""
        while self._inherited:
            name, listener = self._inherited.popitem()
            self._notifier.remove_socket(name)
            listener.close()

    def release_all(self) -> None:
        """Call this if ssod fails. It may fail at every start, and callers must then get an error instead of waiting for ever."""
        self.release_unused()
        while self._names:
            self._notifier.remove_socket(self._names.popitem()[1])


def _name_of_socket_file(path: str) -> str:
    """Name a socket after its file, not after its path: nobody can connect to it after its file was deleted or replaced."""
    status = os.stat(path)
    return f"unix-{status.st_dev}-{status.st_ino}"
