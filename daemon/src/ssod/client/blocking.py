"""The client for programs without asyncio. All threads share one connection, and their requests run one after the other."""

from __future__ import annotations

import http.client
import os
import socket
import ssl
import threading
import time
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from datetime import datetime, timedelta
from types import TracebackType
from typing import TypeVar

from . import exchange, history
from .answers import (
    Change,
    Config,
    Credentials,
    Destroyed,
    ExpiringValue,
    RestoredApplication,
    RestoredEntry,
    Ticket,
    Version,
    WrittenConfig,
)
from .errors import Unavailable, Unreachable, unreachable
from .exchange import Expires, Generate, Request, Response, Watch
from .history import Kind
from .servers import Address, Failover, ReaderMemory, list_addresses

T = TypeVar("T")

DEFAULT_SOCKET = "/run/ssod/ssod.sock"
# The time limit for an answer (seconds).
DEFAULT_TIMEOUT = 15.0
# While ssod cannot be reached, `watch` tries again after this time (seconds).
RETRY_PAUSE = 1.0


class _Connection(http.client.HTTPConnection):
    def __init__(self, client: Client, address: Address | None, timeout: float) -> None:
        super().__init__("ssod", timeout=timeout)
        self._client = client
        self._address = address

    def connect(self) -> None:
        client, address = self._client, self._address
        sock = socket.socket(socket.AF_UNIX) if address is None else socket.create_connection(address, self.timeout)
        try:
            sock.settimeout(self.timeout)
            if address is None:
                sock.connect(client.socket)
            else:
                sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                sock = client._start_tls(sock, address)
        except BaseException:
            sock.close()
            raise
        self.sock = sock


class _Session:
    """One connection to ssod. The first request opens it, and later ones use it again. If `ssod` has closed it in the meantime, it
    is opened once more.
    """

    def __init__(self, client: Client) -> None:
        self._client = client
        self._address: Address | None = next(iter(client.servers), None)
        self._connection: _Connection | None = None
        self._pid = 0

    def send(self, request: Request[T], extra_timeout: float = 0.0) -> Response:
        """Send a request, and return the answer. `extra_timeout` is added to the time limit (seconds). Raises Unreachable."""
        failover, answer = Failover(self._client.servers, self._address, request, self._client.memory), None
        while answer is None:
            outcome: Response | Unreachable
            try:
                outcome = self._send_to_current(failover.request, *failover.time_limits(self._client.timeout, extra_timeout))
            except Unreachable as error:
                outcome = error
            try:
                answer = failover.handle(outcome)
            finally:
                if failover.address != self._address:
                    self.close()
                    self._address = failover.address
        return answer

    def _send_to_current(self, request: Request[T], connect_timeout: float, time_limit: float) -> Response:
        # After a fork, the child process must not use the connection of its parent.
        reusable = self._connection if request.repeatable and self._pid == os.getpid() else None
        if reusable is not None:
            with suppress(ConnectionError, http.client.BadStatusLine):  # ssod has closed the idle connection
                return self._exchange(reusable, request, time_limit)
        self.close()
        connection = _Connection(self._client, self._address, connect_timeout)
        try:
            connection.connect()
        except OSError as error:
            raise unreachable(error, connect_timeout, perhaps_done=False) from None
        self._connection, self._pid = connection, os.getpid()
        try:
            return self._exchange(connection, request, time_limit)
        except (ConnectionError, http.client.BadStatusLine) as error:
            raise Unreachable(f"the connection to ssod was lost: {type(error).__name__}", perhaps_done=True) from None

    def _exchange(self, connection: _Connection, request: Request[T], time_limit: float) -> Response:
        try:
            connection.sock.settimeout(time_limit)
            connection.putrequest(request.method, request.target, skip_host=True, skip_accept_encoding=True)
            for name, value in request.headers.items():
                connection.putheader(name, value)
            connection.endheaders(request.body)
            response = connection.getresponse()
            headers = {name.lower(): value for name, value in response.getheaders()}
            body = response.read()
            if response.will_close:  # ssod stops, or has a new certificate
                self.close()
            return Response(response.status, headers, body)
        except BaseException as error:
            self.close()  # otherwise, a late answer could be taken for the answer to the next request
            if isinstance(error, ConnectionError | http.client.BadStatusLine) or not isinstance(
                error, OSError | http.client.HTTPException
            ):
                raise
            raise unreachable(error, time_limit, perhaps_done=True) from None

    def move_to_next_server(self) -> None:
        servers = self._client.servers
        if self._address is not None and len(servers) > 1:
            self.close()
            self._address = servers[(servers.index(self._address) + 1) % len(servers)]

    def close(self) -> None:
        if self._connection is not None:
            self._connection.close()
            self._connection = None


class Client:
    """Connects to `ssod` on this host, through its unix socket. To use other servers, set `tls`, and `servers` or one `address`.
    The connection then uses mutual TLS. The client goes on to the next server after a failed connection or a 503, and stays there.
    It prefers a server that has its database. It raises Outdated instead of returning an older configuration than before.

    Threads may share a client; their requests run one after the other. Every method raises subclasses of HoldfastError.
    """

    def __init__(
        self,
        socket: str = DEFAULT_SOCKET,
        *,
        address: tuple[str, int] | None = None,
        servers: Iterable[str | tuple[str, int]] | None = None,
        tls: ssl.SSLContext | None = None,
        server_name: str | None = None,
        timeout: float = DEFAULT_TIMEOUT,
    ) -> None:
        self.servers = list_addresses(address, servers, has_tls=tls is not None)
        self.socket = socket
        self.address = address
        self.tls = tls
        self.server_name = server_name or (address[0] if address else None)
        self.timeout = timeout
        self.memory = ReaderMemory()
        self._session = _Session(self)
        self._lock = threading.Lock()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        self.close()

    def close(self) -> None:
        with self._lock:
            self._session.close()

    def _start_tls(self, connection: socket.socket, address: Address) -> ssl.SSLSocket:
        assert self.tls is not None  # noqa: S101  for the type checker: with an address, `tls` is required
        return self.tls.wrap_socket(connection, server_hostname=self.server_name or address[0])

    def _call(self, request: Request[T]) -> T:
        with self._lock:
            response = self._session.send(request)
        return request.parse(response)

    def get_config(self, application: str, name: str, *, reveal: bool = True, version: int | None = None) -> Config:
        """Return a configuration, including masked values such as passwords. The audit log records this. With `reveal=False`,
        masked values are left out. Only administrators may ask for a `version`, which can raise VersionNotFound.
        """
        return self._call(exchange.get_config(application, name, reveal=reveal, version=version))

    def put_config(  # noqa: PLR0913  the parameters are the members of the request
        self,
        application: str,
        name: str,
        properties: Mapping[str, str] | None = None,
        *,
        generate: Generate = (),
        expires: Expires | None = None,
        merge: bool = False,
        if_version: int | None = None,
        dry_run: bool = False,
    ) -> WrittenConfig:
        """Replace a configuration. With `merge`, or without `properties`, the other fields keep their values. The server makes a
        random value for each field in `generate` that has none. Raises VersionConflict, ConfigDeleted.
        """
        body = exchange.config_body(properties, generate, expires, if_version, merge=merge)
        return self._call(exchange.put_config(application, name, body, dry_run=dry_run))

    def expiring(self, within: str | timedelta = "30d", application: str | None = None) -> list[ExpiringValue]:
        """List the values that expire within this time, or have expired, in all applications that the caller may list."""
        return self._call(exchange.expiring(within, application))

    def get_credentials(self, application: str) -> Credentials:
        """Return the caller's own credentials. Raises MappingNotFound, MappingDisabled, NoCredentials."""
        return self._call(exchange.get_credentials(application))

    def encrypt(self, application: str, context: str, plaintext: bytes) -> str:
        """Encrypt a value. Raises Detached if the server has lost the master, and cannot encrypt at the moment."""
        return self._call(exchange.encrypt(application, context, plaintext))

    def decrypt(self, application: str, context: str, ciphertext: str) -> bytes:
        """Decrypt a value. Raises CiphertextRejected, UnknownKeyId."""
        return self._call(exchange.decrypt(application, context, ciphertext))

    def issue_ticket(self, application: str) -> Ticket:
        """Return a ticket for the caller. Another program can redeem it to get the caller's credentials."""
        return self._call(exchange.issue_ticket(application))

    def redeem_ticket(self, application: str, ticket: str, *, sender: str | None = None) -> Credentials:
        """Return the credentials of the user who requested the ticket. If the application validates tickets, `sender` must name
        this user. Raises TicketRejected.
        """
        return self._call(exchange.redeem_ticket(application, ticket, sender))

    def history(self, application: str, name: str, *, kind: Kind = "config") -> list[Version]:
        """Return the versions of a configuration, newest first. With `kind="mapping"`, `name` is a principal."""
        return self._call(history.list_versions(application, kind, name))

    def rollback(
        self,
        application: str,
        name: str,
        *,
        to: int | None = None,
        if_version: int | None = None,
        kind: Kind = "config",
        dry_run: bool = False,
    ) -> RestoredEntry:
        """Make a new version from the version `to`, or else from the one before. Raises VersionNotFound, RollbackRefused."""
        return self._call(history.rollback(application, kind, name, to, if_version, dry_run=dry_run))

    def undelete(self, application: str, name: str, *, kind: Kind = "config", dry_run: bool = False) -> RestoredEntry:
        """Bring back a deleted configuration or mapping. Raises VersionNotFound, RollbackRefused."""
        return self._call(history.undelete(application, kind, name, dry_run=dry_run))

    def destroy(
        self, application: str, name: str, versions: Iterable[int], *, kind: Kind = "config", dry_run: bool = False
    ) -> Destroyed:
        """Remove old versions for good. Older backups still contain them. Raises VersionNotFound, RollbackRefused."""
        return self._call(history.destroy(application, kind, name, versions, dry_run=dry_run))

    def rollback_application(self, application: str, to: datetime | str, *, dry_run: bool = False) -> RestoredApplication:
        """Undo all changes after this time, which needs a zone. Raises RollbackIncomplete if it skips something. After another
        error, call it again to do the rest.
        """
        return self._restore_application(application, history.format_time(to), dry_run=dry_run)

    def undelete_application(self, application: str, *, dry_run: bool = False) -> RestoredApplication:
        """Bring back a deleted application with its data. Its errors are those of `rollback_application`."""
        return self._restore_application(application, None, dry_run=dry_run)

    def _restore_application(self, application: str, to: str | None, *, dry_run: bool) -> RestoredApplication:
        pages, after = [], None
        while True:
            page, after = self._call(history.restore_application(application, to, after, dry_run=dry_run))
            pages.append(page)
            if after is None:
                return history.join_pages(pages)

    def changes(self, application: str | None = None, *, since: datetime | str | None = None) -> Iterator[Change]:
        """Yield the changes of one application or of all, newest first."""
        after = None
        while True:
            page, after = self._call(history.list_changes(application, since, after))
            yield from page
            if after is None:
                return

    def watch(self, application: str, name: str, *, reveal: bool = True, wait: float = 30.0) -> Iterator[Config]:
        """Yield the present configuration, and then each new version, within a second of the change. This never ends by itself.

        If ssod restarts or loses its database, `watch` waits and continues. It raises other errors, such as NotAllowed or NotFound.
        It has its own connection, so you can use this client at the same time.
        """
        session, watch = _Session(self), Watch(application, name, reveal=reveal, wait=wait)
        try:
            while True:
                try:
                    response = session.send(watch.next_request(), watch.extra_timeout)
                    config = watch.handle(response)
                except (Unreachable, Unavailable):
                    time.sleep(RETRY_PAUSE)
                    continue
                if config is not None:
                    yield config
                elif watch.needs_pause(response):
                    time.sleep(RETRY_PAUSE)  # ssod answered without waiting for a change, so wait here
        finally:
            session.close()
