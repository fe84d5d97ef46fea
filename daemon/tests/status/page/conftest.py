"""A real browser with real servers: Debian's Chromium, ssod processes, and a PostgreSQL server for the tests."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from api_requests import Files
from browser_page import BrowserPage, running_browser
from databases import create_schema
from needs import require
from page_servers import FleetFactory, PageFleet, all_have_reported
from pki import Authority
from playwright.sync_api import Browser
from postgres import Postgres, running_postgres
from servers import Fleet
from waiting import wait_for


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    """Each test file has its own browser, because its event loop runs in this thread, where other tests start their own."""
    require("chromium")
    with running_browser() as started:
        yield started


@pytest.fixture
def open_page(browser: Browser) -> Iterator[Callable[..., BrowserPage]]:
    """Opens a page in a separate browser. The test fails if there were errors in the console, or requests to other servers."""
    views: list[BrowserPage] = []

    def opened(url: str, **options: Any) -> BrowserPage:
        views.append(BrowserPage(browser, url, options))
        return views[-1]

    yield opened
    for view in views:
        view.close()


@contextmanager
def _fleets(directory: Callable[[], Path], authority: Authority, postgres: Postgres) -> Iterator[FleetFactory]:
    def ready(*names: str, on: Postgres = postgres, **options: Any) -> Fleet:
        url = on.url()
        create_schema(url)
        fleet = PageFleet(directory(), authority, url)
        stack.callback(fleet.stop)
        fleet.add(*names, **options)
        fleet.make_ready()
        return fleet

    with ExitStack() as stack:
        yield ready


@pytest.fixture
def fleet(tmp_path: Path, authority: Authority, postgres: Postgres) -> Iterator[FleetFactory]:
    """Starts servers with the given names, and waits until they can encrypt."""
    with _fleets(lambda: tmp_path, authority, postgres) as make:
        yield make


@pytest.fixture(scope="module")
def healthy(tmp_path_factory: pytest.TempPathFactory, authority: Authority, postgres: Postgres) -> Iterator[Fleet]:
    """m1, m2 and s1. Each test must leave them unchanged."""
    with _fleets(lambda: tmp_path_factory.mktemp("page"), authority, postgres) as make:
        fleet = make("m1", "m2", "s1", administrators=["certificate:admin"])
        wait_for(partial(all_have_reported, fleet["s1"]), "all have reported")
        yield fleet


@pytest.fixture
def own_postgres() -> Iterator[Postgres]:
    """A PostgreSQL server that a test may stop."""
    require("postgres")
    with running_postgres() as cluster:
        yield cluster


@pytest.fixture
def issued(tmp_path: Path, authority: Authority) -> Callable[..., Files]:
    """Issues a certificate of the environment's CA for a name."""
    return lambda name: authority.issue(tmp_path, name)
