"""Shared by all tests of the daemon: a CA, a PostgreSQL server, and hypothesis without a time limit for each example.

This file imports helpers only when a test needs them, so that a test of a decision starts quickly.
"""

from __future__ import annotations

import gc
import os
import signal
import sys
from collections.abc import Iterator
from typing import TYPE_CHECKING

import pytest
import waiting
from hypothesis import HealthCheck, settings
from needs import require

if TYPE_CHECKING:
    from pki import Authority
    from postgres import Postgres

# A shell starts background programs with SIGINT ignored, and all our processes would inherit that.
if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
    signal.signal(signal.SIGINT, signal.default_int_handler)

# There is no time limit, because the machine may be busy. The examples are always the same, so that a new failure comes from a
# change in the code. HOLDFAST_FUZZ_EXAMPLES=N tries N other examples.
settings.register_profile(
    "busy",
    deadline=None,
    suppress_health_check=[HealthCheck.too_slow],
    max_examples=100,
    database=None,
    derandomize="HOLDFAST_FUZZ_EXAMPLES" not in os.environ,
)
settings.load_profile("busy")


def pytest_collection_finish() -> None:
    """Let the tests fork their servers. servers.py does not do that, because the benchmarks measure ordinary processes."""
    # Otherwise the garbage collector walks through all modules and collected tests again and again.
    gc.freeze()
    gc.set_threshold(20_000)
    if "servers" in sys.modules:
        import forked
        from servers import Server

        Server.popen = forked.Popen


def pytest_runtest_teardown(item: pytest.Item) -> None:
    """Put the seconds that the test has measured into the JUnit report."""
    item.user_properties.extend(waiting.figures)
    waiting.figures.clear()


@pytest.fixture(scope="session")
def authority() -> Authority:
    from pki import Authority

    return Authority()


@pytest.fixture(scope="session")
def postgres() -> Iterator[Postgres]:
    """PostgreSQL runs at the start of each test. A test that stops it must start it again."""
    from postgres import running_postgres

    require("postgres")
    with running_postgres() as cluster:
        yield cluster
