"""`ssoctl mapping load` with a real ssod: a fault in the middle of a file, an interruption, and the final result."""

from __future__ import annotations

import signal
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import forked
import pytest
from servers import OWN_GROUP, Fleet, Server
from waiting import wait_for

COUNT = 4500
MAPPINGS = "/v1/applications/people/mappings"


@pytest.fixture
def m1(fleet: Callable[..., Fleet]) -> Server:
    server = fleet("m1")["m1"]
    fields = [{"name": "password", "masked": True}]
    body = {"type": "individual", "enabled": True, "users": [OWN_GROUP], "fields": fields}
    server.ok("PUT", "/v1/applications/people", body)
    return server


def write(file: Path, broken: int | None = None) -> Path:
    """Write one mapping for each line. Line number `broken` uses the account of another one."""
    lines = ["principal,external_id,password"]
    lines += [f"user:u{n:05},A{0 if n == broken else n},secret-{n}" for n in range(COUNT)]
    file.write_text("\n".join([*lines, ""]))
    file.chmod(0o600)
    return file


def command(server: Server, file: Path) -> list[str]:
    return [sys.executable, "-m", "ssod.cli", "--socket", server.socket, "mapping", "load", "people", str(file)]


def load(server: Server, file: Path) -> tuple[int, str, str]:
    done = forked.run(command(server, file))
    return done.returncode, done.stdout, done.stderr


def stored(server: Server) -> list[Any]:
    found: list[Any] = []
    after = ""
    while after is not None:
        page = server.ok("GET", f"{MAPPINGS}?after={after}")
        found += page["mappings"]
        after = page["next"]
    return found


@pytest.mark.slow
def test_load_continues_after_a_faulty_line_is_corrected(m1: Server, tmp_path: Path) -> None:
    """All complete batches before the faulty line are stored, but nothing of its own batch. The second run loads the rest."""
    file = write(tmp_path / "people.csv", broken=2345)
    code, _, told = load(m1, file)
    assert code == 1
    assert f"{file}:2347: user:u02345: A0 is the account of user:u00000" in told
    assert "the 2000 mappings before it are loaded" in told
    assert len(stored(m1)) == 2000
    code, out, _ = load(m1, write(file))
    assert code == 0
    assert "2500 created, 0 changed, 0 unchanged, 2000 were loaded before" in out
    found = stored(m1)
    assert [each["external_id"] for each in found] == [f"A{n}" for n in range(COUNT)]
    assert all(each["enabled"] and each["fields"] == ["password"] for each in found)
    assert "0 created, 0 changed, 4500 unchanged" in load(m1, file)[1]
    assert "secret-" not in m1.log.read_text() + m1.audit.read_text() + told


@pytest.mark.slow
def test_interrupted_load_continues_when_it_is_repeated(m1: Server, tmp_path: Path) -> None:
    """After Ctrl-C, only complete batches are stored. The same command loads the rest."""
    file = write(tmp_path / "people.csv")
    progress = tmp_path / "people.csv.progress"
    process = subprocess.Popen(command(m1, file), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    wait_for(progress.exists, "the first batch is loaded")
    process.send_signal(signal.SIGINT)
    _, told = process.communicate(timeout=60)
    if process.returncode == 0:  # it ended before the signal arrived
        assert len(stored(m1)) == COUNT
        return
    assert process.returncode == 130
    assert "mappings of" in told and "are loaded" in told
    assert len(stored(m1)) in {1000, 2000, 3000, 4000, COUNT}  # the current batch may also be stored
    assert load(m1, file)[0] == 0
    assert len(stored(m1)) == COUNT
    assert not progress.exists()


def test_mappings_ignore_outer_spaces_and_certificate_case(m1: Server) -> None:
    """People type additional spaces and capital letters, but mean the same account and the same program."""
    body = {"external_id": "A1", "credentials": {"password": "x"}}
    assert m1.ok("PUT", f"{MAPPINGS}/certificate:BILLING.example", body)["principal"] == "certificate:billing.example"
    assert m1.ok("GET", f"{MAPPINGS}/certificate:Billing.example")["external_id"] == "A1"
    assert m1.ok("PUT", f"{MAPPINGS}/certificate:billing.Example", body)["changes"]["mapping"] == []
    status, refusal = m1.call("PUT", f"{MAPPINGS}/user:bob", {"external_id": "A1 "})
    assert (status, refusal["type"].rpartition(":")[2]) == (409, "external-id-taken")
    assert m1.call("PUT", f"{MAPPINGS}/user:bob", {"external_id": " "})[0] == 422
    load = {"mappings": [{"principal": "user:bob", "external_id": "B"}, {"principal": "user:carol", "external_id": "B "}]}
    assert m1.call("POST", f"{MAPPINGS}/load", load)[0] == m1.call("POST", f"{MAPPINGS}/load?dry_run=true", load)[0] == 409
    m1.ok("DELETE", f"{MAPPINGS}/certificate:BILLING.example")
