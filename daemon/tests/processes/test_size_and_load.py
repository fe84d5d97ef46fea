"""A real server with PostgreSQL, on a starved host, with a very large configuration, after an interrupted deletion, and idle."""

from __future__ import annotations

import signal
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import cast

import forked
import pytest
from postgres import Postgres
from servers import OWN_GROUP, Fleet, Server
from waiting import wait_for

FIELDS = [f"f{number}" for number in range(10)]
PEOPLE = {"type": "individual", "enabled": True, "users": [OWN_GROUP], "fields": [{"name": each} for each in FIELDS]}
END_CONNECTION = """
CREATE FUNCTION end_connection() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(1); RETURN OLD;
END $$;
CREATE TRIGGER end_connection BEFORE DELETE ON mapping FOR EACH ROW WHEN (OLD.external_id = 'A199') EXECUTE FUNCTION end_connection()
"""


@pytest.fixture
def database(postgres: Postgres) -> tuple[str, str]:
    """The URL and the name."""
    url = postgres.url()
    return url, url.partition("@/")[2].partition("?")[0]


@pytest.fixture
def m1(fleet: Callable[..., Fleet], database: tuple[str, str]) -> Server:
    server = fleet("m1", url=database[0])["m1"]
    server.ok("PUT", "/v1/applications/people", PEOPLE)
    return server


def ssoctl(server: Server, *words: object, code: int = 0) -> str:
    done = forked.run([sys.executable, "-m", "ssod.cli", "--socket", server.socket, *map(str, words)])
    assert done.returncode == code, done.stderr
    return " ".join((done.stdout + done.stderr).split())


def load(server: Server, count: int, value: str) -> str:
    rows = [["principal", "external_id", *FIELDS], *([f"user:u{n:04}", f"A{n}", *[value] * len(FIELDS)] for n in range(count))]
    file = server.root / "people.csv"
    file.write_text("".join(",".join(row) + "\n" for row in rows))
    return ssoctl(server, "mapping", "load", "people", file)


@contextmanager
def tenth_of_a_core(server: Server) -> Iterator[None]:
    has_ended = threading.Event()

    def throttle() -> None:
        while not has_ended.wait(0.02):
            server.send(signal.SIGSTOP)
            has_ended.wait(0.18)
            server.send(signal.SIGCONT)

    thread = threading.Thread(target=throttle)
    thread.start()
    try:
        yield
    finally:
        has_ended.set()
        thread.join()


@pytest.mark.slow
def test_bulk_jobs_end_with_a_tenth_of_a_core(m1: Server, tmp_path: Path) -> None:
    load(m1, 1000, "first")
    ssoctl(m1, "export", "--output", tmp_path / "export.yml")
    with tenth_of_a_core(m1):
        assert "1000 changed" in load(m1, 1000, "second")
        ssoctl(m1, "application", "delete", "people", "--with-data", "--yes")
        ssoctl(m1, "application", "undelete", "people")
        ssoctl(m1, "import", tmp_path / "export.yml", "--replace")
    assert "1000 unchanged" in load(m1, 1000, "first")


def test_interrupted_deletion_is_named_until_it_is_repeated(m1: Server, postgres: Postgres, database: tuple[str, str]) -> None:
    load(m1, 200, "value")
    postgres.execute(END_CONNECTION, database[1])
    deletion, sentence = ("application", "delete", "people", "--with-data", "--yes"), "application people is partly deleted"
    assert sentence in ssoctl(m1, *deletion, code=5)
    postgres.execute("DROP TRIGGER end_connection ON mapping", database[1])
    wait_for(lambda: m1.ok("GET", "/v1/status")["database"]["reachable"], "the server has a connection")
    assert sentence in ssoctl(m1, "application", "show", "people")
    assert "PARTLY DELETED" in ssoctl(m1, "application", "list")
    assert sentence in ssoctl(m1, "status")
    assert sentence in " ".join(m1.ok("GET", "/v1/page")["concerns"])
    stranger = m1.authority.issue(m1.root, "stranger", ssod=False)
    (hidden,) = m1.call("GET", "/v1/status", files=stranger)[1]["unfinished_deletions"]
    assert "people" not in hidden
    ssoctl(m1, *deletion)
    assert m1.ok("GET", "/v1/status")["unfinished_deletions"] == []


@pytest.mark.slow
def test_export_with_a_configuration_above_the_limit_can_be_imported(m1: Server, tmp_path: Path) -> None:
    """Such a configuration is from an earlier release. This test puts it together from the exports of its halves."""
    names, path, file = [f"f{number}" for number in range(22)], "/v1/applications/large/config/c", tmp_path / "export.yml"
    m1.ok("PUT", "/v1/applications/large", {"enabled": True, "users": [OWN_GROUP], "fields": [{"name": each} for each in names]})
    halves = []
    for half in (names[:11], names[11:]):
        m1.ok("PUT", path, {"properties": dict.fromkeys(half, "x" * (1 << 20))})
        halves.append(m1.ok("GET", "/v1/export"))
    whole = halves[0]["configs"][0]
    whole["ciphertexts"] |= halves[1]["configs"][0]["ciphertexts"]
    m1.ok("POST", "/v1/import?replace=true", {"format": halves[0]["format"], "configs": [whole]})
    ssoctl(m1, "export", "--output", file)
    m1.ok("DELETE", path)
    ssoctl(m1, "import", file)
    assert m1.ok("GET", path)["properties"] == dict.fromkeys(names, "x" * (1 << 20))


def test_open_status_page_needs_no_new_logins(m1: Server, postgres: Postgres, database: tuple[str, str]) -> None:
    """A loop of the server may need a connection at the same moment, so a few logins are fine."""
    sessions = f"SELECT array_agg(pid) FROM pg_stat_activity WHERE datname = '{database[1]}'"  # noqa: S608  our own name
    seen: set[int] = set()
    with postgres.session() as session:
        for _ in range(60):
            m1.ok("GET", "/v1/page")
            seen.update(cast("list[int]", session(sessions)))
    assert len(seen) < 12
