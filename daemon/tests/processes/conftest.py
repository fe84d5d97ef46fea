"""Fleets of real ssod processes."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest
from databases import create_schema
from pki import Authority
from servers import Fleet, Server

FleetFactory = Callable[..., Fleet]


@contextmanager
def fleets(directory: Callable[[], Path], authority: Authority) -> Iterator[FleetFactory]:
    def ready(*names: str, url: str | None = None, prepare: Callable[[Server], None] | None = None) -> Fleet:
        root = directory()
        url = url or f"sqlite:///{root}/sso.db"
        create_schema(url)
        fleet = Fleet(root, authority, url)
        stack.callback(fleet.stop)
        fleet.add(*names)
        for server in fleet.servers if prepare is not None else []:
            prepare(server)
        fleet.make_ready()
        return fleet

    with ExitStack() as stack:
        yield ready


@pytest.fixture
def fleet(tmp_path: Path, authority: Authority) -> Iterator[FleetFactory]:
    """Starts servers with these names that are ready to encrypt, on SQLite or on the database of a URL. `prepare` changes each
    server before its start.
    """
    with fleets(lambda: tmp_path, authority) as make:
        yield make


@pytest.fixture(scope="module")
def shared_fleet(tmp_path_factory: pytest.TempPathFactory, authority: Authority) -> Iterator[FleetFactory]:
    """Like `fleet`, but shared by all tests of a file. Each test must leave the servers unchanged."""
    with fleets(lambda: tmp_path_factory.mktemp("fleet"), authority) as make:
        yield make
