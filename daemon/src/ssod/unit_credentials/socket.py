"""The socket from which systemd loads credentials of units. Each connection gets one value and nothing else."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import os
import socket
import time
from collections.abc import Awaitable, Callable, Coroutine

from ssod.api.listeners import is_deleted, listen_at_path
from ssod.common.denial_log import Denials
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.core.units import START_SECONDS
from ssod.errors import AuditUnavailable, Forbidden, SsodError
from ssod.system import audit_barrier
from ssod.unit_credentials.unit_peer import asked_in, peer_of

Give = Callable[[Call, str, str], Awaitable[bytes]]
Warn = Callable[..., None]

# How long systemd may take to read a value (seconds). It reads at once or not at all.
TAKE_SECONDS = 10.0
# The answer that refuses a credential. systemd does not accept more than 1 MiB, and so does not start the unit. There is no other
# way to refuse: with an empty answer, systemd would start the unit with an empty credential.
REFUSAL = b"\n" * (2 << 20)
MODE = 0o600  # only systemd uses the socket, as root
# While the server is not ready, check this often whether it is (seconds).
READY_PAUSE = 0.1


class CredentialsSocket:
    def __init__(
        self,
        give: Give,
        tracking_prefix: str,
        denials: Denials,
        warn: Warn,
        defect: Callable[[str, BaseException], None],
        is_starting: Callable[[], bool] = lambda: False,
        patience: float = START_SECONDS,
    ) -> None:
        """While `is_starting` is true, a request waits for up to `patience` seconds."""
        self._is_starting = is_starting
        self._patience = patience
        self._give = give
        self._denials = denials
        self._prefix = tracking_prefix
        self._numbers = itertools.count(1)
        self._warn = warn
        self._defect = defect
        self._path: str | None = None
        self._listener: socket.socket | None = None
        self._accepting: asyncio.Task[None] | None = None
        self._stopping = asyncio.Event()
        self._serving: set[asyncio.Task[None]] = set()

    def start(self, path: str) -> None:
        listener = listen_at_path(path, MODE)
        self._path, self._listener = path, listener
        self._accepting = asyncio.create_task(self._accept(path))

    async def reopen(self) -> bool:
        """Open the socket again if somebody has deleted its file. Returns whether that was necessary. Raises OSError."""
        if self._path is None or not is_deleted(self._path):
            return False
        await self._end()
        self.start(self._path)
        return True

    async def _end(self) -> None:
        if self._accepting is not None:
            self._accepting.cancel()
            await asyncio.gather(self._accepting, return_exceptions=True)
        if self._listener is not None:
            self._listener.close()

    async def stop(self) -> None:
        """Accept no more connections, and wait for the running ones. Requests that wait for the start are refused."""
        self._stopping.set()
        await self._end()
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(TAKE_SECONDS):
                while self._serving:  # a request that has waited continues in a new task
                    await asyncio.wait(self._serving)
        if self._path is not None:
            with contextlib.suppress(FileNotFoundError):
                os.unlink(self._path)

    async def _accept(self, path: str) -> None:
        while (listener := self._listener) is not None:
            await _readable(listener)
            try:
                if self._is_starting():
                    self._set_aside(listener, path)
                else:
                    self._accept_all(listener)
            except OSError as error:
                self._warn("no unit can be given a credential at the moment", reason=error.strerror)
                await asyncio.sleep(1.0)  # out of file descriptors: there is no event to wait for

    def _accept_all(self, listener: socket.socket, since: float | None = None) -> None:
        """`since` is a time at which all waiting processes had connected. The default is now."""
        with contextlib.suppress(BlockingIOError):
            while True:
                connection, address = listener.accept()
                connection.setblocking(False)
                self._keep(self._serve(connection, address, since or _since_boot()))

    def _set_aside(self, listener: socket.socket, path: str) -> None:
        """Let a request wait in the queue of its listener, and give later requests a new listener.

        Do not accept the connection yet. If ssod is killed, the kernel resets a queued connection, and the unit fails. But it
        would close an accepted one normally, and systemd would start the unit with an empty credential.
        """
        new = listen_at_path(f"{path}~", MODE)
        os.replace(f"{path}~", path)  # in one step, so that the path always has a listener
        self._listener = new
        self._keep(self._accept_later(listener, _since_boot()))

    async def _accept_later(self, listener: socket.socket, since: float) -> None:
        with listener:
            self._warn("a unit waits for a credential, because this server is not ready yet", at_most_seconds=self._patience)
            deadline = time.monotonic() + self._patience
            while self._is_starting() and not self._stopping.is_set() and time.monotonic() < deadline:
                with contextlib.suppress(TimeoutError):
                    await asyncio.wait_for(self._stopping.wait(), READY_PAUSE)
            with contextlib.suppress(OSError):  # the remaining connections are reset, so their units fail
                self._accept_all(listener, since)

    def _keep(self, work: Coroutine[None, None, None]) -> None:
        task = asyncio.create_task(work)
        self._serving.add(task)
        task.add_done_callback(self._serving.discard)

    async def _serve(self, connection: socket.socket, address: bytes | str, since: float) -> None:
        tracking_id = f"{self._prefix}-u{next(self._numbers)}"
        loop = asyncio.get_running_loop()
        with connection:
            content = await self._content(connection, address, since, tracking_id)
            # Ignore a peer that does not read the whole answer: systemd disconnects when it gets a refusal.
            with contextlib.suppress(OSError, TimeoutError):
                async with asyncio.timeout(TAKE_SECONDS):
                    await loop.sock_sendall(connection, content)

    async def _content(self, connection: socket.socket, address: bytes | str, since: float, tracking_id: str) -> bytes:
        caller = Caller("uid:unknown", frozenset())
        audit_barrier.begin()
        try:
            peer = peer_of(connection, since)
            caller = Caller(peer.name, frozenset({peer.name}))
            asked = asked_in(address)
            if peer.uid != 0 or peer.unit != asked.unit:
                raise Forbidden(
                    f"{peer.name} asked for credential {asked.credential} of {asked.unit}, and only that unit may",
                    subject=f"{asked.credential} of {asked.unit}",
                )
            value = await self._give(Call(caller, tracking_id), asked.unit, asked.credential)
            await audit_barrier.written()
            return value
        except SsodError as refusal:
            if isinstance(refusal, Forbidden):
                self._denials.note(Call(caller, tracking_id), refusal, "load unit credential")
                with contextlib.suppress(AuditUnavailable):  # refuse even if it cannot be logged
                    await audit_barrier.written()
            step = {"next": refusal.next_step} if refusal.next_step else {}
            self._warn("a unit is refused a credential", caller=caller.name, reason=refusal.detail, tracking_id=tracking_id, **step)
        except Exception as error:
            self._defect(tracking_id, error)
        return REFUSAL


def _since_boot() -> float:
    return time.clock_gettime(time.CLOCK_BOOTTIME)


async def _readable(listener: socket.socket) -> None:
    """Wait until a connection is in the queue of the listener."""
    loop, is_readable = asyncio.get_running_loop(), asyncio.Event()
    loop.add_reader(listener.fileno(), is_readable.set)
    try:
        await is_readable.wait()
    finally:
        loop.remove_reader(listener.fileno())
