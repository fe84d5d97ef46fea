"""Simulates many servers that follow a master: `fifty.py DIRECTORY MASTER ADDRESS FILE`. Creates FILE when all are attached.

Each certificate in DIRECTORY is one server. It uses ssod's own client, with the same long poll and jitter. It does not read the
database, because such reads would add no load to the master. A server prints one line when it receives a new keyring ("new 123.4"),
when a request fails ("failed ..."), when it loses the master ("lost 123.4"), and when the master answers again ("back 123.4"). The
number is the time by the monotonic clock, which is the same in all processes.
"""

from __future__ import annotations

import asyncio
import random
import sys
import time
from functools import partial
from pathlib import Path

import uvloop

from ssod.common.ports import KeyringResponse, PeerFailed
from ssod.config import TlsConfig
from ssod.db.records import ServerRecord
from ssod.node.peer_client import PeerClient
from ssod.system import tls

REFRESH_SECONDS = 60.0
# How many servers connect at the same time.
PARALLEL_STARTS = 16
_uniform = random.SystemRandom().uniform


def _master(name: str, address: str) -> ServerRecord:
    blank = dict.fromkeys(ServerRecord._fields)
    return ServerRecord(**{**blank, "name": name, "address": address, "may_become_master": True})  # type: ignore[arg-type]


def _etag(fetched: KeyringResponse) -> str:
    assert fetched.keyring is not None, "the master has no secret"
    return fetched.keyring.etag


async def fetch_first_keyring(peers: PeerClient, master: ServerRecord) -> str:
    while True:
        try:
            return _etag(await peers.fetch_keyring(master, None, 0))
        except PeerFailed as error:
            print("failed", error, flush=True)
            await asyncio.sleep(1)  # as ssod does, before it asks again


async def follow(peers: PeerClient, master: ServerRecord, etag: str) -> None:
    # The first wait has a random length. So the requests are spread evenly, like those of servers that were started one by one.
    wait = _uniform(0, REFRESH_SECONDS)
    attached = True
    while True:
        try:
            fetched = await peers.fetch_keyring(master, etag, wait)
        except PeerFailed as error:
            print("failed", error, flush=True)
            if attached:
                print("lost", time.monotonic(), flush=True)
            attached, wait = False, 0.0
            await asyncio.sleep(1)  # as ssod does, before it asks again
            continue
        if not attached:
            attached = True
            print("back", time.monotonic(), flush=True)
        if fetched.keyring is not None:
            etag = fetched.keyring.etag
            print("new", time.monotonic(), flush=True)
        wait = REFRESH_SECONDS * _uniform(0.9, 1.1)


def _clients(directory: Path) -> list[PeerClient]:
    ca = str(directory / "ca.pem")
    files = [TlsConfig(str(each), str(each.with_suffix(".key")), ca) for each in sorted(directory.glob("more*.pem"))]
    return [PeerClient(partial(tls.create_client_tls_context, each)) for each in files]


async def run(directory: Path, name: str, address: str, attached: Path) -> None:
    master, gate = _master(name, address), asyncio.Semaphore(PARALLEL_STARTS)
    clients = _clients(directory)
    left = len(clients)

    async def attach(peers: PeerClient) -> None:
        nonlocal left
        async with gate:
            etag = await fetch_first_keyring(peers, master)
        left -= 1
        if left == 0:
            await asyncio.to_thread(attached.touch)
        await follow(peers, master, etag)

    await asyncio.gather(*map(attach, clients))


if __name__ == "__main__":
    uvloop.run(run(Path(sys.argv[1]), sys.argv[2], sys.argv[3], Path(sys.argv[4])))
