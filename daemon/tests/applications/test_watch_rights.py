"""The rights of a waiting caller are checked again before the answer."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

import pytest
from apps import MemoryTransport, create_app
from simulation import ADMIN, Host, World

from ssod.api.app import App
from ssod.applications.config_routes import ConfigRoutes
from ssod.applications.watch_routes import WatchRoutes
from ssod.common.denial_log import DenialLog
from ssod.core.access import Caller
from ssod.db.changes import Change
from ssod.db.entry_writer import WriteOptions
from ssod.db.records import Application
from ssod.schemas.applications import Field

Run = Callable[[Callable[[World], Awaitable[None]]], None]

BILLING = Application("billing", "", "", True, (), ("group:staff",), (Field("host"),), 0)
CONFIG = "/v1/applications/billing/config/prod"


class Groups:
    """Alice, and her current groups."""

    def __init__(self) -> None:
        self.now = {"group:staff"}

    def resolve_cached(self, _peer: object) -> Caller:
        return Caller("user:alice", frozenset({"user:alice", *self.now}))


def edge(host: Host, groups: Groups) -> App:
    configs = ConfigRoutes(host.context, host.configs, host.config_writer, host.history.find_former_values)
    routes = [*configs.routes(), *WatchRoutes(host.context).routes()]
    denials = DenialLog(host.audit, host.node.clock)
    return create_app(routes, groups, denials=denials, admit=host.authorizer.require_right_anywhere)


async def ask(app: App, path: str, query: str, etag: str = "") -> tuple[int, str, bytes]:
    """Returns status, ETag and body."""
    client, condition = MemoryTransport(app), f"If-None-Match: {etag}\r\n" if etag else ""
    await client.send(f"GET {path}?{query} HTTP/1.1\r\nHost: x\r\n{condition}\r\n".encode())
    await client.has_received.wait()
    client.close()
    head, _, body = client.received.partition(b"\r\n\r\n")
    return int(head.split()[1]), head.partition(b"etag: ")[2].partition(b"\r\n")[0].decode(), body


async def ready(world: World) -> tuple[Host, App, Groups]:
    (m1,) = await world.servers("m1")
    m1.application_repository.put(BILLING, None)
    await m1.policy.reload()
    await m1.config_writer.put(ADMIN, "billing", "prod", {"host": "h1"}, WriteOptions(), dry_run=False)
    m1.feed.mark_connected()
    groups = Groups()
    return m1, edge(m1, groups), groups


async def settle() -> None:
    """Let a request begin to wait. Everything that it needs before that is available in this event loop."""
    for _ in range(20):
        await asyncio.sleep(0)


async def change(host: Host) -> None:
    await host.config_writer.put(ADMIN, "billing", "prod", {"host": "h2"}, WriteOptions(), dry_run=False)
    host.feed.publish([Change("config", "billing", "prod")])


@pytest.mark.parametrize("stays", [True, False])
def test_waiting_caller_gets_a_new_value_only_if_still_in_the_group(run: Run, stays: bool) -> None:
    """A user who has left the group while waiting is refused."""

    async def scenario(world: World) -> None:
        m1, app, groups = await ready(world)
        _, etag, _ = await ask(app, CONFIG, "")
        waiting = asyncio.create_task(ask(app, CONFIG, "wait=60", etag))
        await settle()
        if not stays:
            groups.now.clear()
        await change(m1)
        status, _, body = await waiting
        assert (status, b"h2" in body) == ((200, True) if stays else (403, False))

    run(scenario)


def test_watcher_gets_no_changes_after_leaving_the_group(run: Run) -> None:
    """The request ends when its time is over."""

    async def scenario(world: World) -> None:
        m1, app, groups = await ready(world)
        cursor = m1.feed.cursor
        waiting = asyncio.create_task(ask(app, "/v1/watch", f"wait=1&after={cursor}"))
        await settle()
        groups.now.clear()
        await change(m1)
        status, _, body = await waiting
        assert (status, b"prod" in body) == (200, False)

    run(scenario)
