"""Opens listening sockets, and asks the kernel about them."""

import contextlib
import errno
import os
import select
import socket
from collections.abc import Callable

# How many connections may wait until ssod accepts them. The kernel may set a lower limit. After a restart of the master, all
# servers connect at once. If the queue is full, a server tries again seconds later.
LISTEN_BACKLOG = 4096


def listen_tcp(address: str, socket_factory: Callable[[int, int], socket.socket] = socket.socket) -> socket.socket:
    """Create a listening socket. `[::]` means every address of this host, including IPv4. It means only IPv4 if the kernel has no
    IPv6.
    """
    host, _unused, port = address.rpartition(":")
    host = host.strip("[]")
    try:
        listener = socket_factory(socket.AF_INET6 if ":" in host else socket.AF_INET, socket.SOCK_STREAM)
    except OSError as error:
        if host != "::" or error.errno != errno.EAFNOSUPPORT:
            raise
        host = "0.0.0.0"  # noqa: S104
        listener = socket_factory(socket.AF_INET, socket.SOCK_STREAM)
    try:
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        if host == "::":
            listener.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
        listener.bind((host, int(port)))
        listener.listen(LISTEN_BACKLOG)
        listener.setblocking(False)
    except BaseException:
        listener.close()
        raise
    return listener


def is_socket_file_deleted(path: str) -> bool:
    """Whether the file of a socket is gone. Nobody can connect then."""
    return not os.path.exists(path)


def listen_unix(path: str, mode: int) -> socket.socket:
    """Create a listening unix socket. It replaces one that an earlier ssod has left there."""
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
    try:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)
        listener.bind(path)
        os.chmod(path, mode)
        listener.listen(LISTEN_BACKLOG)
        listener.setblocking(False)
    except BaseException:
        listener.close()
        raise
    return listener


def has_peer_closed(connection: socket.socket) -> bool:
    """Whether the other end of a unix socket is closed completely, and not only for sending."""
    events = select.poll()
    events.register(connection.fileno(), select.POLLHUP)
    return bool(events.poll(0))
