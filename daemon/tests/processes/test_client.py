"""`ssod.client` with a real ssod: its answers, errors and connection, and the examples in its documentation."""

from __future__ import annotations

import asyncio
import os
import re
import socket
import ssl
import threading
import uuid
from collections.abc import Callable, Iterator
from datetime import datetime
from pathlib import Path
from typing import Any

import pytest
from api_requests import CANARY
from servers import FIELDS, Fleet, Server, client_context

from ssod.client import (
    ApplicationNotFound,
    AsyncClient,
    BadRequest,
    Change,
    CiphertextRejected,
    Client,
    Config,
    ConfigNotFound,
    HoldfastError,
    NotAllowed,
    Problem,
    RollbackIncomplete,
    RollbackRefused,
    TicketRejected,
    Unreachable,
    VersionConflict,
    VersionNotFound,
    WrittenConfig,
)

DOCUMENTATION = Path(__file__).parents[3] / "docs" / "guide" / "python-client.md"


@pytest.fixture(scope="module")
def ready(shared_fleet: Callable[..., Fleet]) -> Fleet:
    made = shared_fleet("m1")
    m1 = made["m1"]
    m1.ok(
        "PUT",
        "/v1/applications/billing",
        {"fields": [{"name": "host"}, {"name": "password", "masked": True}], "enabled": True, "users": ["certificate:job"]},
    )
    return made


@pytest.fixture
def m1(ready: Fleet) -> Server:
    server = ready["m1"]
    put(server, "db1", CANARY)
    return server


def put(server: Server, host: str, password: str, name: str = "prod") -> None:
    server.ok("PUT", f"/v1/applications/billing/config/{name}", {"properties": {"host": host, "password": password}})


class BlockingAdapter:
    """An AsyncClient with the interface of a Client, so that the same tests work for both."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        self._loop = asyncio.new_event_loop()
        self._client = AsyncClient(*arguments, **options)

    def __enter__(self) -> BlockingAdapter:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._loop.run_until_complete(self._client.close())
        self._loop.run_until_complete(self._loop.shutdown_asyncgens())
        self._loop.close()

    def watch(self, *arguments: Any, **options: Any) -> Iterator[Config]:
        iterator = self._client.watch(*arguments, **options)
        while True:
            yield self._loop.run_until_complete(anext(iterator))

    def changes(self, *arguments: Any, **options: Any) -> list[Change]:
        async def collect() -> list[Change]:
            return [each async for each in self._client.changes(*arguments, **options)]

        return self._loop.run_until_complete(collect())

    def __getattr__(self, name: str) -> Callable[..., Any]:
        method = getattr(self._client, name)
        return lambda *arguments, **options: self._loop.run_until_complete(method(*arguments, **options))


ClientFactory = Callable[..., Any]


@pytest.fixture(params=[Client, BlockingAdapter], ids=["sync", "async"])
def make(request: pytest.FixtureRequest) -> ClientFactory:
    return request.param  # type: ignore[no-any-return]


@pytest.fixture
def client(make: ClientFactory, m1: Server) -> Iterator[Any]:
    with make(m1.socket) as made:
        yield made


def test_client_reads_a_configuration_with_or_without_masked_values(client: Any) -> None:
    """Printing the configuration shows no values."""
    config = client.get_config("billing", "prod")
    assert config.properties == {"host": "db1", "password": CANARY}
    assert (config.application, config.name, config.masked, config.cached_at) == ("billing", "prod", ("password",), None)
    assert CANARY not in repr(config) + str(config)
    assert client.get_config("billing", "prod", reveal=False).properties == {"host": "db1"}


@pytest.mark.parametrize("value", [b"", b"\0\xff\n", bytes(300_000)])
def test_decrypted_value_is_identical_to_the_original(client: Any, value: bytes) -> None:
    """The size does not matter."""
    assert client.decrypt("billing", "place", client.encrypt("billing", "place", value)) == value


def test_client_gets_credentials_directly_or_with_a_ticket(make: ClientFactory, m1: Server, tmp_path: Path) -> None:
    """If configured, a ticket works only once. Printing it shows nothing secret."""
    job = {
        "tls": client_context(m1.ca, m1.authority.issue(tmp_path, "job")),
        "address": ("127.0.0.1", m1.port),
        "server_name": "m1",
    }
    erp = "/v1/applications/erp"
    flags = {"tickets_allowed": True, "tickets_single_use": True}
    wanted = {"type": "individual", "enabled": True, "users": ["certificate:job"], "fields": FIELDS, "flags": flags}
    m1.ok("PUT", erp, wanted)
    m1.ok("PUT", f"{erp}/mappings/certificate:job", {"external_id": "JOB1", "credentials": {"password": CANARY}})
    with make(**job) as client, make(m1.socket) as program:
        mine = client.get_credentials("erp")
        assert (mine.external_id, mine.credentials) == ("JOB1", {"password": CANARY})
        ticket = client.issue_ticket("erp")
        assert program.redeem_ticket("erp", ticket.ticket, sender="certificate:job") == mine
        with pytest.raises(TicketRejected, match="redeemed"):
            program.redeem_ticket("erp", ticket.ticket, sender="certificate:job")
        with pytest.raises(NotAllowed):
            program.get_credentials("erp")
        assert CANARY not in repr(mine)
        assert ticket.ticket not in repr(ticket)


def test_client_raises_a_specific_exception_for_each_error(client: Any) -> None:
    """The exception depends on the error's name, or on its status. It contains the next step and the tracking id."""
    with pytest.raises(ConfigNotFound) as absent:
        client.get_config("billing", "a/b ü")
    assert absent.value.tracking_id
    assert "'a/b ü'" in absent.value.detail
    with pytest.raises(ApplicationNotFound):
        client.encrypt("nothing", "place", b"")
    with pytest.raises(CiphertextRejected):
        client.decrypt("billing", "elsewhere", client.encrypt("billing", "place", b""))
    with pytest.raises(Problem) as unnamed:
        client.encrypt("billing", "", b"")
    assert (unnamed.value.problem, unnamed.value.status) == ("malformed-request", 400)


def test_client_reads_brings_back_and_destroys_old_versions(client: Any, m1: Server) -> None:
    name = uuid.uuid4().hex
    put(m1, "db1", CANARY, name)
    put(m1, "db1", "mistyped", name)
    assert client.get_config("billing", name, version=1).properties["password"] == CANARY
    assert client.rollback("billing", name, dry_run=True).version == 2
    with pytest.raises(VersionConflict):
        client.rollback("billing", name, if_version=1)
    restored = client.rollback("billing", name)
    assert (restored.restored, restored.version, restored.fields) == (1, 3, ("password",))
    m1.ok("DELETE", f"/v1/applications/billing/config/{name}")
    assert client.undelete("billing", name).version == 3
    assert client.destroy("billing", name, [1]).same_values == (3,)
    with pytest.raises(VersionNotFound):
        client.rollback("billing", name, to=1)
    with pytest.raises(RollbackRefused):
        client.destroy("billing", name, [3])
    versions = client.history("billing", name)
    assert [(each.version, each.state) for each in versions] == [(3, "current"), (2, "kept"), (1, "destroyed")]
    assert (versions[1].written.server, versions[1].destroyed) == ("m1", None)


def test_client_follows_the_pages_of_a_rollback_and_of_changes(client: Any, m1: Server) -> None:
    name = uuid.uuid4().hex
    path, principals = f"/v1/applications/{name}", [f"user:u{n:04}" for n in range(1001)]
    m1.ok("PUT", path, {"type": "individual", "fields": FIELDS})
    for part in (principals[:1000], principals[1000:]):
        m1.ok("POST", f"{path}/mappings/load", {"mappings": [{"principal": each, "external_id": each} for each in part]})
    changes = list(client.changes(name))
    assert sorted(each.name for each in changes[:-1]) == principals
    assert list(client.changes(name, since=changes[0].time)) == changes[:1]
    m1.ok("DELETE", f"{path}?with_data=true")
    result = client.undelete_application(name)
    assert result.is_complete and result.changes and [each.name for each in result.entries] == principals
    assert client.history(name, "user:u1000", kind="mapping")[0].state == "current"
    created = datetime.fromisoformat(changes[-1].time)
    assert [each.action for each in client.rollback_application(name, created).entries] == ["delete"] * 1001
    with pytest.raises(BadRequest):
        client.rollback_application(name, created.replace(tzinfo=None))


def test_client_raises_if_a_rollback_skips_an_entry(client: Any, m1: Server) -> None:
    name = uuid.uuid4().hex
    m1.ok("PUT", f"/v1/applications/{name}", {"fields": FIELDS})
    client.put_config(name, "db", {"password": "right"})
    time = next(iter(client.changes(name))).time
    for config in ("db", "later"):
        client.put_config(name, config, {"password": "wrong"})
    client.destroy(name, "db", [1])
    with pytest.raises(HoldfastError, match=r"1 skipped\. The first: db: version 1 was destroyed") as raised:
        client.rollback_application(name, time)
    assert isinstance(raised.value, RollbackIncomplete)
    assert [each.action for each in raised.value.result.entries] == ["skip", "delete"]


def test_client_over_tls_has_the_rights_of_its_certificate(make: ClientFactory, m1: Server, tmp_path: Path) -> None:
    """The client has the name and the rights of its certificate, and uses a persistent connection."""
    for name, allowed in (("job", True), ("stranger", False)):
        tls = client_context(m1.ca, m1.authority.issue(tmp_path, name))
        with make(address=("127.0.0.1", m1.port), tls=tls, server_name="m1") as client:
            for _ in range(3):
                if allowed:
                    assert client.get_config("billing", "prod").properties["host"] == "db1"
                else:
                    with pytest.raises(NotAllowed, match="certificate:stranger"):
                        client.get_config("billing", "prod")


def test_client_refuses_a_server_with_another_name(make: ClientFactory, m1: Server, tmp_path: Path) -> None:
    """Over TCP, the client also refuses to work without TLS."""
    tls = client_context(m1.ca, m1.authority.issue(tmp_path, "job"))
    with make(address=("127.0.0.1", m1.port), tls=tls, server_name="m2") as client, pytest.raises(Unreachable):
        client.get_config("billing", "prod")
    with pytest.raises(ValueError, match="TLS"):
        make(address=("127.0.0.1", m1.port))


def test_client_reconnects_after_a_restart_of_ssod(client: Any, m1: Server) -> None:
    """The client opens a new connection. While ssod does not listen, there is a clear error."""
    assert client.get_config("billing", "prod").version
    m1.stop()
    with pytest.raises(Unreachable) as nobody:
        client.get_config("billing", "prod")
    assert not nobody.value.perhaps_done
    m1.start()
    assert client.get_config("billing", "prod").properties["host"] == "db1"
    m1.stop()
    m1.start()
    assert client.get_config("billing", "prod").properties["host"] == "db1"


def test_watch_returns_new_values_even_after_a_restart(client: Any, m1: Server) -> None:
    """The watch has its own thread, so the client can be used at the same time."""
    put(m1, "first", "1", "watched")
    values = client.watch("billing", "watched", wait=2)
    assert next(values).properties == {"host": "first", "password": "1"}
    put(m1, "second", "2", "watched")
    assert next(values).properties == {"host": "second", "password": "2"}
    m1.stop()
    m1.start()
    put(m1, "third", "3", "watched")
    assert next(values).properties == {"host": "third", "password": "3"}
    m1.ok("DELETE", "/v1/applications/billing/config/watched")
    with pytest.raises(ConfigNotFound):
        next(values)
    assert client.get_config("billing", "prod").properties["host"] == "db1"


def test_threads_and_forks_may_share_a_client(m1: Server) -> None:
    """Each gets the answer to its own request."""
    client = Client(m1.socket)
    wrong: list[object] = []

    def ask(number: int) -> None:
        for round_ in range(20):
            value = b"%d-%d" % (number, round_)
            if client.decrypt("billing", "c", client.encrypt("billing", "c", value)) != value:
                wrong.append(value)

    threads = [threading.Thread(target=ask, args=(number,)) for number in range(6)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert wrong == []
    child = os.fork()
    if child == 0:
        try:
            ask(100)
        finally:
            os._exit(len(wrong))
    ask(200)
    assert os.waitpid(child, 0)[1] == 0
    assert wrong == []


def test_cancelled_request_leaves_no_answer_for_the_next_one(m1: Server) -> None:
    """The connection is closed, because the next request would otherwise read the outstanding answer."""

    async def story() -> None:
        client = AsyncClient(m1.socket)
        for pause in (0.0, 0.0001, 0.0005, 0.001, 0.002, 0.005):
            asking = asyncio.create_task(client.encrypt("billing", "c", b"given up"))
            await asyncio.sleep(pause)  # cancel at different points of the exchange
            asking.cancel()
            await asyncio.gather(asking, return_exceptions=True)
            assert (await client.get_config("billing", "prod")).properties["host"] == "db1"
        await client.close()

    asyncio.run(story())


def test_client_writes_and_generates(client: Any) -> None:
    name = uuid.uuid4().hex
    assert client.put_config("billing", name, {"host": "h"}, generate=["password"], dry_run=True).added == ("host", "password")
    assert client.put_config("billing", name, generate={"password": {"length": 6, "characters": "digits"}}).version == 1
    assert client.put_config("billing", name, {"host": "h"}, generate=["password"], merge=True).added == ("host",)
    assert re.fullmatch(r"\d{6}", client.get_config("billing", name).properties["password"])
    with pytest.raises(VersionConflict):
        client.put_config("billing", name, {}, if_version=1)
    assert client.put_config("billing", name, {"host": "i"}, if_version=2) == WrittenConfig(3, (), ("host",), ("password",))


def test_client_goes_on_to_the_server_that_answers_and_stays_there(make: ClientFactory, m1: Server, tmp_path: Path) -> None:
    with socket.create_server(("127.0.0.1", 0)) as frozen, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        servers = [frozen.getsockname(), closed.getsockname(), m1.address]
        with make(servers=servers, tls=client_context(m1.ca, m1.authority.issue(tmp_path, "job"))) as client:
            assert [client.get_config("billing", "prod").properties["host"] for _ in range(2)] == ["db1", "db1"]
        frozen.setblocking(False)
        frozen.accept()[0].close()
        with pytest.raises(BlockingIOError):
            frozen.accept()


def test_the_examples_of_the_documentation_work(m1: Server) -> None:
    """The test runs every block of docs/guide/python-client.md in order, with this server's socket."""
    put(m1, "db1", CANARY)
    blocks = re.findall(r"```python\n(.*?)```", DOCUMENTATION.read_text(), re.DOTALL)
    assert len(blocks) >= 7
    reconnected: list[tuple[str, str]] = []

    class Enough(Exception):
        pass

    def reconnect(host: str, password: str) -> None:
        reconnected.append((host, password))
        raise Enough

    here: dict[str, Any] = {"reconnect": reconnect}
    for block in blocks:
        exec(block.replace("Client()", f"Client({m1.socket!r})"), here)  # noqa: S102  our own documentation
    assert here["connect_to"] == ("db1", CANARY)
    assert here["keep"](b"value").startswith("hf1.")
    assert here["region"]() == "everywhere"
    with pytest.raises(Enough):
        here["follow"]()
    assert reconnected == [("db1", CANARY)]
    assert here["host"] == "db1"
    put(m1, "db1", "mistyped")
    assert here["undo_last_change"]()[0].endswith(" current")
    assert m1.ok("GET", "/v1/applications/billing/config/prod?reveal=true")["properties"]["password"] == CANARY
    assert len(m1.ok("GET", "/v1/applications/billing/config/test?reveal=true")["properties"]["password"]) == 32
    assert isinstance(here["ssl"].create_default_context(), ssl.SSLContext)
