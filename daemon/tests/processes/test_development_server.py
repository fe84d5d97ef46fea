"""`ssod --dev` serves at once, keeps to its own directory, and leaves nothing without one."""

from __future__ import annotations

import json
import os
import re
import signal
import sqlite3
import subprocess
import sys
import urllib.request
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from typing import NamedTuple

import forked
import pytest
from servers import OWN_USER
from waiting import LIMIT, wait_for

from ssod.client import Client

COMMAND = [sys.executable, "-m", "ssod.daemon.main", "--dev"]


class Started(NamedTuple):
    process: subprocess.Popen[str]
    variables: dict[str, str]

    def ssoctl(self, *words: str) -> str:
        done = forked.run([sys.executable, "-m", "ssod.cli", "--socket", self.variables["SSOD_SOCKET"], *words])
        assert done.returncode == 0, done.stderr
        return str(done.stdout)

    def store(self, directory: Path) -> None:
        fields = [{"name": "password", "masked": False}]
        (directory / "app.json").write_text(json.dumps({"enabled": True, "users": [OWN_USER], "fields": fields}))
        self.ssoctl("application", "put", "app", str(directory / "app.json"))
        self.ssoctl("config", "put", "app", "db", "--set", "password=kept")


@pytest.fixture
def start(tmp_path: Path) -> Iterator[Callable[..., Started]]:
    processes: list[subprocess.Popen[str]] = []
    (tmp_path / "tmp").mkdir()

    def start(*directory: Path, hangup: str = "default") -> Started:
        environment, command = os.environ | {"TMPDIR": str(tmp_path / "tmp")}, ["env", f"--{hangup}-signal=HUP", *COMMAND]
        processes.append(process := subprocess.Popen([*command, *directory], stdout=subprocess.PIPE, text=True, env=environment))
        printed = ""
        while "Ready" not in printed:
            assert process.stdout is not None
            printed += (line := process.stdout.readline())
            assert line, printed
        return Started(process, dict(re.findall(r"(\w+)=(\S+)", printed)))

    yield start
    for process in processes:
        process.kill()
        process.communicate()


def test_server_says_what_it_is_and_serves_both_apis(start: Callable[..., Started], tmp_path: Path) -> None:
    server = start()
    status = json.loads(server.ssoctl("status", "--json"))
    assert status["server"]["can_encrypt"] and "development server" in status["server"]["sentence"]
    server.store(tmp_path)
    request = urllib.request.Request(f"{server.variables['BAO_ADDR']}/v1/secret/data/app/db", headers={"X-Vault-Token": "none"})  # noqa: S310
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=LIMIT) as answer:
        assert json.load(answer)["data"]["data"] == {"password": "kept"}
    server.process.send_signal(signal.SIGHUP)
    assert server.process.wait(LIMIT) == 0
    assert list((tmp_path / "tmp").iterdir()) == [] and not Path(server.variables["SSOD_SOCKET"]).parent.exists()


def test_servers_that_start_together_have_their_own_ports_and_obey_nohup(start: Callable[..., Started]) -> None:
    with ThreadPoolExecutor(2) as pool:
        first, second = pool.map(lambda _: start(hangup="ignore"), range(2))
    assert first.variables["BAO_ADDR"] != second.variables["BAO_ADDR"]
    first.process.send_signal(signal.SIGHUP)
    first.ssoctl("status")
    assert first.process.poll() is None


def test_killed_server_leaves_no_file(start: Callable[..., Started], tmp_path: Path) -> None:
    start().process.kill()
    wait_for(lambda: not any((tmp_path / "tmp").iterdir()), "the directory is gone")


def test_directory_keeps_the_data_for_one_server_of_its_own(start: Callable[..., Started], tmp_path: Path) -> None:
    directory = tmp_path / ("a long name " * 9).strip()
    first = start(directory)
    first.store(tmp_path)
    assert "another `ssod --dev` uses" in refusal(directory)
    first.process.kill()
    first.process.wait()
    second = start(directory)
    with Client(second.variables["SSOD_SOCKET"]) as client:
        assert client.get_config("app", "db").properties == {"password": "kept"}
    second.process.terminate()
    assert second.process.wait(LIMIT) == 0
    with closing(sqlite3.connect(directory / "sso.db")) as database, database:
        database.execute(
            "INSERT INTO server (name, address, may_become_master, enrolled_at) VALUES ('m1', 'm1:7443', 1, '2027-01-01')"
        )
    assert "its database has the server m1" in refusal(directory)


def test_directory_with_other_files_stays_as_it_is(tmp_path: Path) -> None:
    (tmp_path / "keyring.sealed").write_text("real")
    tmp_path.chmod(0o750)
    assert "may have the files of a real environment" in refusal(tmp_path)
    assert ([path.name for path in tmp_path.iterdir()], tmp_path.stat().st_mode & 0o777) == (["keyring.sealed"], 0o750)


def refusal(directory: Path) -> str:
    done = forked.run([*COMMAND, str(directory)])
    assert done.returncode == 2
    return str(done.stderr)
