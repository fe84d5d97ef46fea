"""The client for programs that use asyncio. All tasks share one connection, and their requests run one after the other."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import AsyncIterator, Iterable, Mapping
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
from .blocking import DEFAULT_SOCKET, DEFAULT_TIMEOUT, RETRY_PAUSE
from .errors import NotUnderstood, Unavailable, Unreachable, unreachable
from .exchange import Expires, Generate, Request, Response, Watch
from .history import Kind
from .servers import Address, Failover, ReaderMemory, list_addresses

T = TypeVar("T")


class _ConnectionClosed(Exception):
    """`ssod` closed the connection before it sent any part of an answer."""


class _Session:
    """One connection to ssod. The first request opens it, and later ones use it again. If `ssod` has closed it in the meantime, it
    is opened once more.
    """

    def __init__(self, client: AsyncClient) -> None:
        self._client = client
        self._address: Address | None = next(iter(client.servers), None)
        self._streams: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None

    async def send(self, request: Request[T], extra_timeout: float = 0.0) -> Response:
        """Send a request, and return the answer. `extra_timeout` is added to the time limit (seconds). Raises Unreachable,
        NotUnderstood.
        """
        failover, answer = Failover(self._client.servers, self._address, request, self._client.memory), None
        while answer is None:
            outcome: Response | Unreachable
            try:
                outcome = await self._send_to_current(failover.request, *failover.time_limits(self._client.timeout, extra_timeout))
            except Unreachable as error:
                outcome = error
            try:
                answer = failover.handle(outcome)
            finally:
                if failover.address != self._address:
                    self.close()
                    self._address = failover.address
        return answer

    async def _send_to_current(self, request: Request[T], connect_timeout: float, time_limit: float) -> Response:
        if request.repeatable and self._streams is not None:
            try:
                return await self._exchange(request, time_limit)
            except _ConnectionClosed:
                pass  # ssod has closed the idle connection, so open a new one
        self.close()
        try:
            async with asyncio.timeout(connect_timeout):
                self._streams = await self._client.connect(self._address)
        except OSError as error:
            raise unreachable(error, connect_timeout, perhaps_done=False) from None
        try:
            return await self._exchange(request, time_limit)
        except _ConnectionClosed:
            raise Unreachable("the connection to ssod was lost", perhaps_done=True) from None

    async def _exchange(self, request: Request[T], time_limit: float) -> Response:
        assert self._streams is not None  # noqa: S101  for the type checker: `send` has created them
        reader, writer = self._streams
        is_complete = False
        try:
            async with asyncio.timeout(time_limit):
                writer.write(_encode_request(request))
                await writer.drain()
                response = await _read_response(reader)
            is_complete = True
            return response
        except ConnectionError:
            raise _ConnectionClosed from None
        except asyncio.IncompleteReadError as error:
            if not error.partial:
                raise _ConnectionClosed from None
            raise Unreachable("the connection to ssod was lost during an answer", perhaps_done=True) from None
        except OSError as error:  # this includes TimeoutError
            raise unreachable(error, time_limit, perhaps_done=True) from None
        except (ValueError, asyncio.LimitOverrunError):
            raise NotUnderstood("an answer that is not HTTP") from None
        finally:
            if not is_complete:
                self.close()  # otherwise, a late answer could be taken for the answer to the next request

    def close(self) -> None:
        if self._streams is not None:
            self._streams[1].close()
            self._streams = None


def _encode_request(request: Request[T]) -> bytes:
    lines = [f"{request.method} {request.target} HTTP/1.1", *(f"{name}: {value}" for name, value in request.headers.items())]
    return "\r\n".join([*lines, "", ""]).encode("ascii") + (request.body or b"")


async def _read_response(reader: asyncio.StreamReader) -> Response:
    head = (await reader.readuntil(b"\r\n\r\n")).decode("latin-1").split("\r\n")
    version, status, _unused = (head[0] + "  ").split(" ", 2)
    if version != "HTTP/1.1":
        raise ValueError
    headers = {}
    for line in head[1:-2]:
        name, _unused, value = line.partition(":")
        headers[name.strip().lower()] = value.strip()
    return Response(int(status), headers, await reader.readexactly(int(headers.get("content-length", "0"))))


class AsyncClient:
    """Like `Client`, with the same arguments and methods, which are awaited. Use `watch` and `changes` with `async for`."""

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
        self._lock = asyncio.Lock()

    async def __aenter__(self) -> AsyncClient:
        return self

    async def __aexit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        await self.close()

    async def close(self) -> None:
        async with self._lock:
            self._session.close()

    async def connect(self, address: Address | None = None) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        if not self.servers:
            return await asyncio.open_unix_connection(self.socket)
        host, port = address or self.servers[0]
        return await asyncio.open_connection(host, port, ssl=self.tls, server_hostname=self.server_name or host)

    async def _call(self, request: Request[T]) -> T:
        async with self._lock:
            response = await self._session.send(request)
        return request.parse(response)

    async def get_config(self, application: str, name: str, *, reveal: bool = True, version: int | None = None) -> Config:
        return await self._call(exchange.get_config(application, name, reveal=reveal, version=version))

    async def put_config(  # noqa: PLR0913  the parameters are the members of the request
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
        body = exchange.config_body(properties, generate, expires, if_version, merge=merge)
        return await self._call(exchange.put_config(application, name, body, dry_run=dry_run))

    async def expiring(self, within: str | timedelta = "30d", application: str | None = None) -> list[ExpiringValue]:
        return await self._call(exchange.expiring(within, application))

    async def get_credentials(self, application: str) -> Credentials:
        return await self._call(exchange.get_credentials(application))

    async def encrypt(self, application: str, context: str, plaintext: bytes) -> str:
        return await self._call(exchange.encrypt(application, context, plaintext))

    async def decrypt(self, application: str, context: str, ciphertext: str) -> bytes:
        return await self._call(exchange.decrypt(application, context, ciphertext))

    async def issue_ticket(self, application: str) -> Ticket:
        return await self._call(exchange.issue_ticket(application))

    async def redeem_ticket(self, application: str, ticket: str, *, sender: str | None = None) -> Credentials:
        return await self._call(exchange.redeem_ticket(application, ticket, sender))

    async def history(self, application: str, name: str, *, kind: Kind = "config") -> list[Version]:
        return await self._call(history.list_versions(application, kind, name))

    async def rollback(
        self,
        application: str,
        name: str,
        *,
        to: int | None = None,
        if_version: int | None = None,
        kind: Kind = "config",
        dry_run: bool = False,
    ) -> RestoredEntry:
        return await self._call(history.rollback(application, kind, name, to, if_version, dry_run=dry_run))

    async def undelete(self, application: str, name: str, *, kind: Kind = "config", dry_run: bool = False) -> RestoredEntry:
        return await self._call(history.undelete(application, kind, name, dry_run=dry_run))

    async def destroy(
        self, application: str, name: str, versions: Iterable[int], *, kind: Kind = "config", dry_run: bool = False
    ) -> Destroyed:
        return await self._call(history.destroy(application, kind, name, versions, dry_run=dry_run))

    async def rollback_application(self, application: str, to: datetime | str, *, dry_run: bool = False) -> RestoredApplication:
        return await self._restore_application(application, history.format_time(to), dry_run=dry_run)

    async def undelete_application(self, application: str, *, dry_run: bool = False) -> RestoredApplication:
        return await self._restore_application(application, None, dry_run=dry_run)

    async def _restore_application(self, application: str, to: str | None, *, dry_run: bool) -> RestoredApplication:
        pages, after = [], None
        while True:
            page, after = await self._call(history.restore_application(application, to, after, dry_run=dry_run))
            pages.append(page)
            if after is None:
                return history.join_pages(pages)

    async def changes(self, application: str | None = None, *, since: datetime | str | None = None) -> AsyncIterator[Change]:
        after = None
        while True:
            page, after = await self._call(history.list_changes(application, since, after))
            for change in page:
                yield change
            if after is None:
                return

    async def watch(self, application: str, name: str, *, reveal: bool = True, wait: float = 30.0) -> AsyncIterator[Config]:
        """Like Client.watch. To end it, close the iterator (contextlib.aclosing), or cancel its task."""
        line, watch = _Session(self), Watch(application, name, reveal=reveal, wait=wait)
        try:
            while True:
                try:
                    response = await line.send(watch.next_request(), watch.extra_timeout)
                    config = watch.handle(response)
                except (Unreachable, Unavailable):
                    await asyncio.sleep(RETRY_PAUSE)
                    continue
                if config is not None:
                    yield config
                elif watch.needs_pause(response):
                    await asyncio.sleep(RETRY_PAUSE)  # ssod answered without waiting for a change, so wait here
        finally:
            line.close()
