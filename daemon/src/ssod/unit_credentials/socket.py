"""The socket from which systemd loads credentials of units. Each connection gets one value and nothing else."""

import asyncio
import contextlib
import itertools
import socket
import time
from collections.abc import Awaitable, Callable, Coroutine

from ssod.common.denial_log import DenialLog
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.core.units import UNIT_BOOT_WAIT_SECONDS
from ssod.errors import AuditUnavailable, Forbidden, SsodError
from ssod.system import audit_barrier, log
from ssod.system.socket_store import SocketStore
from ssod.system.sockets import is_socket_file_deleted
from ssod.unit_credentials.unit_peer import identify_unit_peer, parse_systemd_peer_address

UnitCredentialLoader = Callable[[Call, str, str], Awaitable[bytes]]
WarningLogger = Callable[..., None]

# How long systemd may take to read a value (seconds). It reads at once or not at all.
CREDENTIAL_SEND_TIMEOUT_SECONDS = 10.0
# The answer that refuses a credential. systemd does not accept more than 1 MiB, and so does not start the unit. There is no other
# way to refuse: with an empty answer, systemd would start the unit with an empty credential.
OVERSIZED_REFUSAL_PAYLOAD = b"\n" * (2 << 20)
# How long a server that stops or starts waits for systemd to read a refusal (seconds).
REFUSAL_SEND_SECONDS = 2.0
CREDENTIALS_SOCKET_MODE = 0o600  # only systemd uses the socket, as root
# While the server is not ready, check this often whether it is (seconds).
SERVER_READY_POLL_SECONDS = 0.1


class UnitCredentialSocket:
    def __init__(
        self,
        store: SocketStore,
        load: UnitCredentialLoader,
        tracking_prefix: str,
        denials: DenialLog,
        warn: WarningLogger,
        is_starting: Callable[[], bool] = lambda: False,
    ) -> None:
        """While `is_starting` is true, a request waits for up to `startup_timeout` seconds."""
        self._store = store
        self._is_starting = is_starting
        self.startup_timeout = UNIT_BOOT_WAIT_SECONDS
        self._load = load
        self._denials = denials
        self._prefix = tracking_prefix
        self._numbers = itertools.count(1)
        self._warn = warn
        self._path: str | None = None
        self._listener: socket.socket | None = None
        self._accept_task: asyncio.Task[None] | None = None
        self._stopping = asyncio.Event()
        self._tasks: set[asyncio.Task[None]] = set()

    def listen(self, path: str) -> None:
        """Requests wait until `serve`."""
        self._path, self._listener = path, self._store.listen_unix(path, CREDENTIALS_SOCKET_MODE)

    def serve(self) -> None:
        assert self._path is not None  # noqa: S101
        self._accept_task = asyncio.create_task(self._accept_loop(self._path))

    async def reopen_if_deleted(self) -> bool:
        """Open the socket again if somebody has deleted its file. Returns whether that was necessary. Raises OSError."""
        if self._path is None or not is_socket_file_deleted(self._path):
            return False
        await self.close()
        self.listen(self._path)
        self.serve()
        return True

    async def close(self) -> None:
        """Accept no more connections."""
        if self._accept_task is not None:
            self._accept_task.cancel()
            await asyncio.gather(self._accept_task, return_exceptions=True)
        if self._listener is not None:
            self._listener.close()

    async def stop(self, grace: float) -> None:
        """Accept no more connections. Refuse the requests that wait for the start, or have no value within `grace` seconds."""
        self._stopping.set()
        await self.close()
        await self._wait_for_requests(grace)
        for task in self._tasks:
            task.cancel()
        await self._wait_for_requests(REFUSAL_SEND_SECONDS)
        if self._path is not None:
            self._store.remove_file(self._path)

    async def _wait_for_requests(self, seconds: float) -> None:
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                while self._tasks:  # a request that has waited continues in a new task
                    await asyncio.wait(self._tasks)

    async def _accept_loop(self, path: str) -> None:
        while (listener := self._listener) is not None:
            await _wait_for_queued_connection(listener)
            try:
                if self._is_starting():
                    self._defer_connections(listener, path)
                else:
                    self._accept_queued_connections(listener)
            except OSError as error:
                self._warn("no unit can be given a credential at the moment", reason=error.strerror)
                await asyncio.sleep(1.0)  # out of file descriptors: there is no event to wait for

    def _accept_queued_connections(self, listener: socket.socket, since: float | None = None) -> None:
        """`since` is a time at which all waiting processes had connected. The default is now."""
        with contextlib.suppress(BlockingIOError):
            while True:
                connection, address = listener.accept()
                connection.setblocking(False)
                self._start_tracked_task(self._serve_connection(connection, address, since or _seconds_since_boot()))

    def _defer_connections(self, listener: socket.socket, path: str) -> None:
        """Let a request wait in the queue of its listener, and give later requests a new listener.

        Do not accept the connection yet. If ssod is killed, the kernel resets a queued connection, and the unit fails. But it
        would close an accepted one normally, and systemd would start the unit with an empty credential.
        """
        self._listener = self._store.replace_unix(path, CREDENTIALS_SOCKET_MODE)
        self._start_tracked_task(self._accept_when_ready(listener, _seconds_since_boot()))

    async def _accept_when_ready(self, listener: socket.socket, since: float) -> None:
        with listener:
            self._warn("a unit waits for a credential, because this server is not ready yet", at_most_seconds=self.startup_timeout)
            deadline = time.monotonic() + self.startup_timeout
            while self._is_starting() and not self._stopping.is_set() and time.monotonic() < deadline:
                with contextlib.suppress(TimeoutError):
                    await asyncio.wait_for(self._stopping.wait(), SERVER_READY_POLL_SECONDS)
            with contextlib.suppress(OSError):  # the remaining connections are reset, so their units fail
                self._accept_queued_connections(listener, since)

    def _start_tracked_task(self, work: Coroutine[None, None, None]) -> None:
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _serve_connection(self, connection: socket.socket, address: bytes | str, since: float) -> None:
        tracking_id = f"{self._prefix}-u{next(self._numbers)}"
        loop = asyncio.get_running_loop()
        with connection, self._store.keep_connection(tracking_id, connection):
            try:
                content = await self._load_or_refuse(connection, address, since, tracking_id)
            except asyncio.CancelledError:  # `stop` cannot wait any longer
                content = OVERSIZED_REFUSAL_PAYLOAD
            # Ignore a peer that does not read the whole answer: systemd disconnects when it gets a refusal.
            with contextlib.suppress(OSError, TimeoutError):
                async with asyncio.timeout(CREDENTIAL_SEND_TIMEOUT_SECONDS):
                    await loop.sock_sendall(connection, content)

    async def _load_or_refuse(self, connection: socket.socket, address: bytes | str, since: float, tracking_id: str) -> bytes:
        caller = Caller("uid:unknown", frozenset())
        audit_barrier.begin_audit_tracking()
        try:
            peer = identify_unit_peer(connection, since)
            caller = Caller(peer.name, frozenset({peer.name}))
            request = parse_systemd_peer_address(address)
            if peer.uid != 0 or peer.unit != request.unit:
                raise Forbidden(
                    f"{peer.name} asked for credential {request.credential} of {request.unit}, and only that unit may",
                    subject=f"{request.credential} of {request.unit}",
                )
            value = await self._load(Call(caller, tracking_id), request.unit, request.credential)
            await audit_barrier.wait_for_audit_lines()
            return value
        except SsodError as refusal:
            if isinstance(refusal, Forbidden):
                self._denials.record(Call(caller, tracking_id), refusal, "load unit credential")
                with contextlib.suppress(AuditUnavailable):  # refuse even if it cannot be logged
                    await audit_barrier.wait_for_audit_lines()
            step = {"next": refusal.next_step} if refusal.next_step else {}
            self._warn("a unit is refused a credential", caller=caller.name, reason=refusal.detail, tracking_id=tracking_id, **step)
        except Exception as error:
            log.log_internal_error(tracking_id, error)
        return OVERSIZED_REFUSAL_PAYLOAD


def refuse_interrupted_requests(store: SocketStore) -> None:
    """Refuse the requests that the previous process had accepted when it was killed. Blocks."""
    for connection in store.take_interrupted_connections():
        with connection:
            connection.settimeout(REFUSAL_SEND_SECONDS)
            with contextlib.suppress(OSError):  # systemd disconnects when it gets a refusal
                connection.sendall(OVERSIZED_REFUSAL_PAYLOAD)
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)


def _seconds_since_boot() -> float:
    return time.clock_gettime(time.CLOCK_BOOTTIME)


async def _wait_for_queued_connection(listener: socket.socket) -> None:
    """Wait until a connection is in the queue of the listener."""
    loop, is_readable = asyncio.get_running_loop(), asyncio.Event()
    loop.add_reader(listener.fileno(), is_readable.set)
    try:
        await is_readable.wait()
    finally:
        loop.remove_reader(listener.fileno())
