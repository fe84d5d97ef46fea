"""Kills a daemon at every state change of its operations. The state changes are found by running the operations. After each kill,
the daemon starts again and must keep every promise.
"""

from __future__ import annotations

import base64
import http.client
import signal
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from crashing import CrashTrigger
from servers import IDENTITY, Fleet, Server, back_up
from waiting import LIMIT, wait_for

# The test treats an operation with more state changes than this as endless.
MAX_CRASHES = 60
CONFIGS = 3

Operation = Callable[["CrashTest"], None]


class CrashTest:
    """A master with a fuse, a standby, a plain server, and every acknowledged value."""

    def __init__(self, fleet: Fleet, fuse: CrashTrigger) -> None:
        self.fuse = fuse
        self.master, self.standby, self.plain = fleet["m1"], fleet["m2"], fleet["s1"]
        self.ciphertexts: list[str] = []
        self.configs: dict[str, str] = {}

    def write(self) -> None:
        """Write one more value of each kind through a server that is not killed. There are enough configurations for a few
        batches.
        """
        value = f"n{len(self.ciphertexts)}"
        self.ciphertexts.append(self.plain.encrypt(value.encode()))
        name = f"c{len(self.ciphertexts) % CONFIGS}"
        self.plain.ok("PUT", f"/v1/applications/app/config/{name}", {"properties": {"host": value}})
        self.configs[name] = value

    def is_settled(self) -> bool:
        status = self.master.status()
        return status["mastership"] == "active" or status["master"] is None

    def check_invariants(self) -> None:
        """Every acknowledged value can be decrypted on every server, all servers have the same keyring, and new values are
        accepted.
        """
        servers = (self.master, self.standby, self.plain)
        # A killed master acts again as soon as the database has confirmed it.
        wait_for(lambda: all(server.status()["can_encrypt"] for server in servers), "all can encrypt")
        wait_for(lambda: len({server.status()["key_id"] for server in servers}) == 1, "all hold one current secret")
        secret = self.master.ok("GET", "/v1/secret")
        assert secret["current_key_id"] == secret["backup"]["key_id"], "nothing is encrypted without a backup"
        assert self.standby.status()["sealed_key_id"] == secret["current_key_id"]
        for server in servers:
            for number, ciphertext in enumerate(self.ciphertexts):
                assert server.decrypt(ciphertext) == b"n%d" % number
            for name, value in self.configs.items():
                assert server.ok("GET", f"/v1/applications/app/config/{name}")["properties"] == {"host": value}
        self.write()


@pytest.fixture
def crash_test(fleet: Callable[..., Fleet], tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> CrashTest:
    directory = tmp_path / "fuse"
    directory.mkdir()
    monkeypatch.setenv("FUSE", str(directory))
    crash_test = CrashTest(fleet("m1", "m2", "s1"), CrashTrigger(directory))
    crash_test.master.stop()
    crash_test.master.program = (str(Path(__file__).parents[1] / "support" / "crashing.py"),)
    crash_test.master.start()
    crash_test.check_invariants()
    return crash_test


def crash_at_each_step(crash_test: CrashTest, operation: Operation, before: Operation = lambda _: None) -> list[str]:
    """Repeat `act` and kill the server one state change later each time, until all have passed. Returns the state changes.

    `before` runs at the beginning of each repetition. After each kill the server starts again, `act` is completed, and all promises
    are checked.
    """
    for count in range(1, MAX_CRASHES):
        before(crash_test)
        crash_test.fuse.arm(count)
        try:
            operation(crash_test)
        except (OSError, http.client.HTTPException):
            assert crash_test.master.process is not None
            assert crash_test.master.process.wait(LIMIT) == -signal.SIGKILL
        crash_test.fuse.disarm()
        passed = crash_test.fuse.changes
        process = crash_test.master.process
        assert process is not None
        if process.poll() is None:
            assert len(passed) < count, f"passed {passed} without being killed"
            crash_test.check_invariants()
            return passed
        assert crash_test.plain.decrypt(crash_test.ciphertexts[0]) == b"n0", "decryption goes on without the master"
        crash_test.master.stop()
        crash_test.master.start()
        wait_for(crash_test.is_settled, "it is the master again, unless it has stepped down")
        operation(crash_test)
        crash_test.check_invariants()
    raise AssertionError(f"more than {MAX_CRASHES} state changes")


def rotation(crash_test: CrashTest) -> None:
    """All steps of a rotation, as rotate_secret.yml does them. Completed steps are skipped."""
    master = crash_test.master
    rotation = master.ok("GET", "/v1/secret/rotation")
    if rotation["left"] == 0 or rotation["next"]:
        master.ok("POST", "/v1/secret/rotation/prepare", {})
        back_up(master)
        switch_secret(master)
    last: Any = None
    while True:
        last = master.ok("POST", "/v1/secret/rotation/renew", {"after": last, "limit": 2})["last"]
        if last is None:
            break
    assert master.ok("GET", "/v1/secret/rotation")["left"] == 0


def pruning(crash_test: CrashTest) -> None:
    """A program must encrypt its own stored values again before their old secrets are deleted."""
    crash_test.ciphertexts.clear()
    wait_for(
        lambda: crash_test.plain.status()["key_id"] == crash_test.master.status()["key_id"], "the server has heard of the rotation"
    )
    crash_test.write()
    crash_test.master.ok("POST", "/v1/secret/prune", {"days": 0, "count": 0})


def switch_secret(master: Server) -> None:
    """Wait until all attached servers have the next secret. They fetch it within a second."""

    def done() -> bool:
        status, answer = master.call("POST", "/v1/secret/rotation/switch", {"timeout": 5})
        assert status in (200, 409), answer
        return status == 200

    wait_for(done, "every server holds the next secret")


def backup_and_restore(crash_test: CrashTest) -> None:
    backup = back_up(crash_test.master)
    crash_test.master.sealed.unlink(missing_ok=True)
    body = {"backup": base64.b64encode(backup).decode(), "identity": str(IDENTITY)}
    crash_test.master.ok("POST", "/v1/secret/restore", body)


def activation(crash_test: CrashTest) -> None:
    """Step down, and become the master again."""
    crash_test.master.ok("POST", "/v1/master/deactivate", {})
    crash_test.master.ok("POST", "/v1/master/activate", {})


@pytest.mark.slow
def test_rotation_continues_after_a_crash_at_any_step(crash_test: CrashTest) -> None:
    """Each rotation kills the server at the next state change. All rotations use the same environment."""
    passed = crash_at_each_step(crash_test, rotation)
    for change in ("INSERT INTO next_key", "UPDATE next_key", "DELETE FROM next_key", "UPDATE config_value"):
        assert any(change in each for each in passed), f"{change} is no state change of {passed}"
    keys = crash_test.master.ok("GET", "/v1/secret")["keys"]
    assert len(keys) > len(passed), "each rotation made a secret"
    assert [key["state"] for key in keys].count("current") == 1


@pytest.mark.slow
@pytest.mark.parametrize("operation", [backup_and_restore, activation, pruning], ids=lambda operation: operation.__name__)
def test_other_operations_can_be_repeated_after_a_crash_at_any_step(crash_test: CrashTest, operation: Operation) -> None:
    """Each operation runs once for each of its state changes, and each time after a rotation. Each can be repeated."""
    assert len(crash_at_each_step(crash_test, operation, before=rotation)) >= 2
