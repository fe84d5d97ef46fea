"""Real servers whose time of day is wrong, by libfaketime. Their boot clock stays right."""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from servers import IDENTITY, Fleet, Server
from waiting import wait_for

pytestmark = [pytest.mark.slow, pytest.mark.needs("faketime")]
CONFIG = "/v1/applications/app/config/database"


class WrongClock:
    def __init__(self, file: Path) -> None:
        self._file = file
        self.set("+0")

    def set(self, offset: str) -> None:
        self._file.with_suffix(".new").write_text(f"{offset}\n")
        self._file.with_suffix(".new").replace(self._file)

    def prepare(self, server: Server) -> None:
        server.authority.issue(server.root, server.name, days=3650)
        server.popen = subprocess.Popen  # a forked server would not load the library
        server.environment |= {
            "LD_PRELOAD": str(next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))),
            "FAKETIME_TIMESTAMP_FILE": str(self._file),
            "FAKETIME_CACHE_DURATION": "1",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            "FAKETIME_FORCE_MONOTONIC_FIX": "0",
            "NO_FAKE_STAT": "1",
        }


@pytest.fixture
def clock(tmp_path: Path) -> WrongClock:
    return WrongClock(tmp_path / "offset")


@pytest.fixture
def m1(fleet: Callable[..., Fleet], clock: WrongClock) -> Server:
    server = fleet("m1", prepare=clock.prepare)["m1"]
    wait_for(lambda: '"database"' in (server.root / "clock.json").read_text(), "m1 has recorded both clocks")
    return server


def wait_for_log(server: Server, text: str) -> None:
    wait_for(lambda: text in server.log.read_text(), f"the log says {text}")


def back_up(server: Server, place: str) -> str:
    made = server.ok("POST", "/v1/secret/backup", {"recipients": [str(IDENTITY.to_public())]})
    server.ok("POST", "/v1/secret/backup/verify", {"backup": made["backup"], "place": place})
    return str(made["about"]["made_at"])


def test_what_is_written_after_a_start_with_a_clock_that_is_ahead_does_not_stay_the_newest(m1: Server, clock: WrongClock) -> None:
    m1.stop()
    clock.set("+40d")
    m1.start()
    wait_for_log(m1, "or the database's clock has jumped ahead")
    wait_for(lambda: m1.status()["can_encrypt"], "m1 is the master again")
    m1.ok("PUT", CONFIG, {"properties": {"password": "ahead"}})
    made_ahead = back_up(m1, "ahead")
    clock.set("+0")
    wait_for_log(m1, "the database's clock has jumped back by")
    m1.ok("PUT", CONFIG, {"properties": {"password": "corrected"}})
    assert back_up(m1, "corrected") > made_ahead
    assert m1.ok("GET", "/v1/secret")["backup"]["place"] == "corrected"
    wait_for_log(m1, "now have the present time")
    changes = m1.ok("GET", "/v1/changes")["changes"]
    assert [each["version"] for each in changes if each["kind"] == "config"] == [2, 1]
    assert datetime.fromisoformat(changes[0]["time"]) < datetime.now(UTC) + timedelta(minutes=1)


def test_a_deletion_after_a_start_with_a_clock_that_is_behind_gets_the_true_time(m1: Server, clock: WrongClock) -> None:
    m1.ok("PUT", CONFIG, {"properties": {"password": "the only copy"}})
    m1.stop()
    clock.set("-6h")
    m1.start()
    wait_for_log(m1, "this host's clock has jumped back by")
    wait_for(lambda: '"is_behind":true' in (m1.root / "clock.json").read_text(), "logrotate can see it")
    m1.ok("DELETE", CONFIG)
    newest = m1.ok("GET", "/v1/changes")["changes"][0]
    assert newest["action"] == "delete"
    assert datetime.fromisoformat(newest["time"]) > datetime.now(UTC) - timedelta(minutes=10)
