"""A real ssod that cannot write its audit log refuses all requests, and every health check reports it."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import forked
import pytest
from disks import ext4_disk, fill_disk, frozen, small_disk
from servers import Fleet, Server
from waiting import timed, wait_for

from ssod.core.audit import AUDIT_ACTION_LOG_CUT


def gauge(server: Server, name: str) -> str:
    text = server.exchange("GET", "/metrics")[1].decode()
    return next(line.rpartition(" ")[2] for line in text.splitlines() if line.startswith(f"{name} "))


def check_health(server: Server) -> str:
    command = [sys.executable, "-m", "ssod.cli", "--socket", server.socket, "check-health"]
    return forked.run(command).stdout


def reported_health(server: Server) -> dict[str, Any]:
    """The server's health according to all interfaces that report it."""
    status = server.status()
    return {
        "health": server.call("GET", "/v1/health")[0],
        "status": (status["can_encrypt"], status["can_decrypt"]),
        "metrics": tuple(gauge(server, f"ssod_{name}") for name in ("can_encrypt", "can_decrypt", "audit_writable")),
        "check-health": "the audit log" in check_health(server),
    }


HEALTHY = {"health": 200, "status": (True, True), "metrics": ("1.0", "1.0", "1.0"), "check-health": False}
REFUSING = {"health": 503, "status": (False, False), "metrics": ("0.0", "0.0", "0.0"), "check-health": True}


@pytest.fixture
def master_with_log_on(fleet: Callable[..., Fleet]) -> Callable[[Path], Server]:
    """A master whose audit log is on the given disk."""

    def start(disk: Path) -> Server:
        def prepare(server: Server) -> None:
            before, server.audit = server.audit, disk / "audit.log"
            server.config.write_text(server.config.read_text().replace(str(before), str(server.audit)))

        return fleet("m1", prepare=prepare)["m1"]

    return start


@pytest.fixture
def mounts() -> Iterator[ExitStack]:
    """Disks that are removed after the servers."""
    with ExitStack() as stack:
        yield stack


@pytest.mark.needs("root")
def test_full_disk_is_reported_before_requests_fail(
    mounts: ExitStack, tmp_path: Path, master_with_log_on: Callable[[Path], Server]
) -> None:
    """There is a warning while the reserved space lasts. Then the health check reports the problem before requests are refused.
    When there is space again, everything works.
    """
    server = master_with_log_on(mounts.enter_context(small_disk(tmp_path / "disk", "17M")))
    ciphertext = server.encrypt(b"value")
    assert reported_health(server) == HEALTHY
    filler = fill_disk(server.audit.parent)
    wait_for(lambda: "has little space left" in check_health(server), "it warns")
    assert server.decrypt(ciphertext) == b"value"
    assert reported_health(server) == HEALTHY | {"check-health": True}
    os.truncate(f"{server.audit}.reserve", 0)  # the same as after 60,000 actions
    fill_disk(server.audit.parent)
    wait_for(lambda: reported_health(server) == REFUSING, "it says that it refuses")
    body = {"application": "app", "context": "context", "ciphertext": ciphertext}
    assert server.refused("POST", "/v1/decrypt", body)["type"] == "audit-unavailable"
    filler.unlink()
    assert server.decrypt(ciphertext) == b"value"
    wait_for(lambda: reported_health(server) == HEALTHY, "it is well again")


@pytest.mark.needs("root", "mkfs.ext4")
def test_frozen_disk_stops_only_audited_requests(
    mounts: ExitStack, tmp_path: Path, master_with_log_on: Callable[[Path], Server]
) -> None:
    """Requests that need no audit line are still answered, and quickly. Afterwards everything continues, and no line is missing."""
    server = master_with_log_on(mounts.enter_context(ext4_disk(tmp_path / "disk")))
    ciphertext = server.encrypt(b"value")
    with frozen(server.audit.parent), ThreadPoolExecutor(1) as pool:
        body = {"application": "app", "context": "context", "ciphertext": ciphertext}
        refused = pool.submit(server.refused, "POST", "/v1/decrypt", body)
        with timed("a request without an audit line", target=2):
            assert server.call("GET", "/v1/applications/app")[0] == 200
        assert refused.result()["type"] == "audit-unavailable"
        assert reported_health(server) == REFUSING
    wait_for(lambda: reported_health(server) == HEALTHY, "it is well again")
    assert server.decrypt(ciphertext) == b"value"
    sequences = [json.loads(line)["sequence"] for line in server.audit.read_bytes().splitlines()]
    assert sequences == list(range(1, len(sequences) + 1))


def test_deleted_audit_log_is_recreated_and_reported(fleet: Callable[..., Fleet]) -> None:
    """The next action is in a new file, after a line that reports the deletion."""
    server = fleet("m1")["m1"]
    known = len(server.audit.read_bytes().splitlines())
    server.audit.unlink()
    server.encrypt(b"value")
    lines = [json.loads(line) for line in server.audit.read_bytes().splitlines()]
    assert [(line["sequence"], line["act"]) for line in lines] == [(known + 1, AUDIT_ACTION_LOG_CUT), (known + 2, "encrypt")]
    wait_for(lambda: f"ssod knows of line {known}" in server.log.read_text(), "the deletion is logged")
    assert reported_health(server) == HEALTHY


@pytest.mark.parametrize("headers", [{}, {"Connection": "close"}], ids=["answered at once", "in its own task"])
def test_nothing_is_decrypted_if_the_audit_line_cannot_be_written(
    tmp_path: Path, master_with_log_on: Callable[[Path], Server], headers: dict[str, str]
) -> None:
    """The directory of the log is gone. The very first request is refused, although the server does not know of the problem yet."""
    directory = tmp_path / "log"
    directory.mkdir()
    server = master_with_log_on(directory)
    body = json.dumps({"application": "app", "context": "context", "ciphertext": server.encrypt(b"value")})
    directory.rename(tmp_path / "moved")
    (tmp_path / "moved" / "audit.log").unlink()
    response, content = server.exchange("POST", "/v1/decrypt", body.encode(), {"Content-Type": "application/json"} | headers)
    assert response.status == 503
    assert json.loads(content)["type"] == "urn:holdfast:problem:audit-unavailable"
