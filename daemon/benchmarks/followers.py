"""Simulates servers that follow a master: `followers.py DIRECTORY ADDRESS PORT DATABASE MASTER=ADDRESS...`

At the start, they follow the first master. Each certificate in DIRECTORY is one server. The first server listens on PORT, and each
further one on the next port. When a server attaches to another master, it prints "attached", the master's name, and the time by the
monotonic clock, which is the same in all processes.

On a promotion, each server does what ssod does (daemon/pollers.py, node/ha/sync.py):
* When the database announces a change of the environment, the server reads which server is the master. It asks a new master for the
  keyring at once, without a random delay. Then it waits for the next keyring in a long poll.
* If a master refuses, the server asks again at once, and then every second.
* When it gets a notice, it reads the database, and asks the master for the keyring once more. That needs a second connection if the
  first one is busy with the long poll.

The simulated servers share this machine with the servers that are measured. So they use plain TLS connections, which need less CPU
than ssod's own client. They also share two connections to the database, and report nothing to it.
"""

from __future__ import annotations

import asyncio
import re
import sys
import time
from collections.abc import Mapping
from functools import partial
from pathlib import Path

import msgspec
import psycopg
import uvloop

from ssod import __version__
from ssod.config import TlsConfig
from ssod.core.crypto.keyring import Keyring
from ssod.db.changes import CHANGE_NOTIFY_CHANNEL, decode_changes
from ssod.system import tls

WAIT_SECONDS = 60
# If a master refuses or does not answer, ssod waits this long before it asks again.
RETRY_SECONDS = 1.0
# ssod closes a connection that it has not used for this long.
IDLE_SECONDS = 5.0

Streams = tuple[asyncio.StreamReader, asyncio.StreamWriter]


async def _message(reader: asyncio.StreamReader) -> tuple[str, bytes]:
    """The head and the body of a request or a response. Raises EOFError."""
    head = (await reader.readuntil(b"\r\n\r\n")).decode()
    length = re.search(r"(?im)^content-length: *(\d+)", head)
    return head, await reader.readexactly(int(length[1])) if length else b""


class Database:
    """The SSO database: which server is the master, and when that may have changed."""

    def __init__(self, reads: psycopg.AsyncConnection, line: psycopg.AsyncConnection) -> None:
        self._reads = reads
        self._line = line

    @classmethod
    async def connect(cls, url: str) -> Database:
        reads, line = [await psycopg.AsyncConnection.connect(url, autocommit=True) for _ in range(2)]
        await line.execute(f"LISTEN {CHANGE_NOTIFY_CHANNEL}")
        return cls(reads, line)

    async def master(self) -> str | None:
        row = await (await self._reads.execute("SELECT master FROM environment")).fetchone()
        assert row is not None
        return row[0]

    async def dispatch_notifications(self, followers: list[Follower]) -> None:
        """Let all servers read the database whenever it announces a change of the environment."""
        async for notification in self._line.notifies():
            if any(change.kind == "environment" for change in decode_changes([notification.payload])):
                await asyncio.gather(*(follower.sync() for follower in followers))


class Follower:
    def __init__(self, certificate: Path, masters: Mapping[str, str], database: Database) -> None:
        self.name = certificate.stem
        files = TlsConfig(str(certificate), str(certificate.with_suffix(".key")), str(certificate.with_name("ca.pem")))
        self.context = tls.create_server_tls_context(files)
        self._client_context = tls.create_client_tls_context(files)
        self._masters = masters
        self._database = database
        self._master: str | None = None
        self._idle: list[tuple[float, Streams]] = []
        self._attached = False
        self._keyring: Keyring | None = None
        self._epoch = 0
        self._following: asyncio.Task[None] | None = None

    async def sync(self) -> None:
        """Read the database, and follow the master that it names."""
        master = await self._database.master()
        if master == self._master:
            return
        if self._following is not None:
            self._following.cancel()
        for _, (_, writer) in self._idle:
            writer.close()
        self._idle.clear()
        self._master, self._attached = master, False
        self._following = asyncio.create_task(self._follow(master)) if master is not None else None

    async def _follow(self, master: str) -> None:
        wait = 0
        while True:
            if await self._poll(master, wait):
                wait = WAIT_SECONDS
            elif wait:
                wait = 0  # ask once more at once
            else:
                await asyncio.sleep(RETRY_SECONDS)  # nothing reports that the master is back

    async def _poll(self, master: str, wait: int) -> bool:
        """Ask the master for a newer keyring. Returns whether it has answered as the master."""
        try:
            answered = await self._fetch(master, wait)
        except (EOFError, OSError):
            answered = False
        if master != self._master:
            return False
        if answered and not self._attached:
            print("attached", master, time.monotonic(), flush=True)
        self._attached = answered
        return answered

    async def _fetch(self, master: str, wait: int) -> bool:
        """Raises EOFError, OSError."""
        reader, writer = await self._connection(master)
        try:
            etag = self._keyring.etag if self._keyring is not None else '"none"'
            writer.write(f"GET /v1/peer/keyring?wait={wait} HTTP/1.1\r\nHost: {master}\r\nIf-None-Match: {etag}\r\n\r\n".encode())
            head, body = await _message(reader)
        except BaseException:
            writer.close()
            raise
        self._idle.append((time.monotonic(), (reader, writer)))
        status = head.split()[1]
        if status == "200":
            self._keyring = Keyring.from_document(body)
            self._epoch = self._keyring.epoch
        return status in ("200", "304")

    async def _connection(self, master: str) -> Streams:
        """An idle connection to the master, or a new one."""
        while self._idle:
            since, (reader, writer) = self._idle.pop()
            if time.monotonic() - since < IDLE_SECONDS and not reader.at_eof():
                return reader, writer
            writer.close()
        host, _, port = self._masters[master].rpartition(":")
        return await asyncio.open_connection(host, int(port), ssl=self._client_context, server_hostname=master)

    async def answer(self, path: str, body: dict[str, object]) -> dict[str, object]:
        """What ssod answers to /v1/peer/notice and /v1/peer/look."""
        if path == "/v1/peer/notice":
            await self.sync()
            if self._master is not None:
                await self._poll(self._master, 0)
        key_id = self._keyring.current.id.hex() if self._keyring is not None else None
        if path == "/v1/peer/notice":
            return {"name": self.name, "attached": self._attached, "key_id": key_id, "epoch": self._epoch, "version": __version__}
        return {
            "state": "attached" if self._attached else "detached",
            "mastership": "passive",
            "epoch": self._epoch,
            "key_id": key_id,
            "version": __version__,
            "sentence": "simulated",
            "proved": self._attached if body.get("selftest") else None,
            "problem": "",
        }


async def _serve(follower: Follower, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        while True:
            head, body = await _message(reader)
            answer = msgspec.json.encode(await follower.answer(head.split()[1], msgspec.json.decode(body)))
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n" % len(answer) + answer)
            await writer.drain()
    except (EOFError, OSError):
        writer.close()


async def run(certificates: list[Path], address: str, port: int, url: str, masters: dict[str, str]) -> None:
    database = await Database.connect(url)
    followers = [Follower(certificate, masters, database) for certificate in certificates]
    for number, follower in enumerate(followers):
        await asyncio.start_server(partial(_serve, follower), address, port + number, ssl=follower.context)
        await follower.sync()
    await database.dispatch_notifications(followers)


if __name__ == "__main__":
    found = sorted(Path(sys.argv[1]).glob("more*.pem"))
    uvloop.run(run(found, sys.argv[2], int(sys.argv[3]), sys.argv[4], dict(each.split("=", 1) for each in sys.argv[5:])))
