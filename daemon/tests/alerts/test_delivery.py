"""A message is repeated until its receiver has it."""

from __future__ import annotations

import os
import signal
from pathlib import Path

import pytest
import skipping_loop
from waiting import wait_for

from ssod.alerts.delivery import MAX_RETRY_SECONDS, AlertDeliveryQueue
from ssod.alerts.exec_sink import AlertProgramSink, find_unsafe_program_reason
from ssod.common.ports import AlertDeliveryFailed


class Receiver:
    """Refuses the first messages."""

    def __init__(self, refusals: int) -> None:
        self.refusals = refusals
        self.got: list[bytes] = []

    async def __call__(self, body: bytes) -> None:
        self.got.append(body)
        if len(self.got) <= self.refusals:
            raise AlertDeliveryFailed("it answered 500")


LOST, OLD = ("SsoMasterLost", ""), ("SsoSecretOld", "")


def test_message_is_repeated_until_it_arrives() -> None:
    attempts: list[bool] = []
    queue = AlertDeliveryQueue("webhook", Receiver(refusals=200), attempts.append)

    async def scenario() -> None:
        queue.put(LOST, b"body")
        while LOST in queue:
            await queue.deliver_all()

    assert 3600 < skipping_loop.run(scenario) < 200 * MAX_RETRY_SECONDS
    assert attempts == [False] * 200 + [True]


def test_end_replaces_a_beginning_that_has_not_arrived_and_a_refused_message_holds_no_other_back() -> None:
    receiver = Receiver(refusals=1)
    queue = AlertDeliveryQueue("webhook", receiver, lambda _has_arrived: None)

    async def scenario() -> None:
        queue.put(LOST, b"firing")
        queue.put(OLD, b"other")
        await queue.deliver_all()
        queue.put(LOST, b"resolved")
        await queue.deliver_all()

    assert skipping_loop.run(scenario) == 0
    assert (receiver.got, LOST in queue) == ([b"firing", b"other", b"resolved"], False)


def write_program(path: Path, script: str) -> Path:
    path.write_text(f"#!/bin/sh\n{script}\n")
    path.chmod(0o755)
    return path


def test_program_reads_the_message_and_writes_to_standard_error(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    """Under systemd, standard error goes to the journal. So the program's output and errors both go there."""
    AlertProgramSink(str(write_program(tmp_path / "program", f"cat >{tmp_path}/got; echo said; echo complained >&2; pwd")))(b"body")
    assert (tmp_path / "got").read_bytes() == b"body"
    assert capfd.readouterr() == ("", "said\ncomplained\n/\n")


def test_program_may_ignore_the_message(tmp_path: Path) -> None:
    AlertProgramSink(str(write_program(tmp_path / "program", "exec true")))(b"x" * 1_000_000)


def test_program_inherits_no_environment_variables(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CREDENTIALS_DIRECTORY", "/run/credentials/ssod.service")
    AlertProgramSink(str(write_program(tmp_path / "program", f"env >{tmp_path}/got")))(b"")
    given = (tmp_path / "got").read_text()
    assert "PATH=/usr/local/bin:/usr/bin:/bin" in given
    assert "CREDENTIALS" not in given


def test_program_inherits_no_open_files(tmp_path: Path) -> None:
    """The program inherits no sockets and no database files."""
    with (tmp_path / "ours").open("w"):
        AlertProgramSink(str(write_program(tmp_path / "program", f"ls -l /proc/$$/fd >{tmp_path}/got")))(b"")
    assert "ours" not in (tmp_path / "got").read_text().replace(str(tmp_path / "got"), "")


def test_message_is_not_delivered_if_the_program_fails(tmp_path: Path) -> None:
    with pytest.raises(AlertDeliveryFailed, match="it ended with 3"):
        AlertProgramSink(str(write_program(tmp_path / "program", "exit 3")))(b"")


def test_hanging_program_is_killed_with_its_child_processes(tmp_path: Path) -> None:
    program = write_program(tmp_path / "program", f"sleep 1000 & echo $! >{tmp_path}/child; wait")
    with pytest.raises(AlertDeliveryFailed, match="did not end within"):
        AlertProgramSink(str(program), timeout=1.0)(b"")
    child = int((tmp_path / "child").read_text())

    def is_gone() -> bool:
        try:
            return Path(f"/proc/{child}/stat").read_text().rpartition(")")[2].split()[0] == "Z"
        except OSError:
            return True

    wait_for(is_gone, "its child was killed")


def test_program_that_other_users_can_change_is_not_started(tmp_path: Path) -> None:
    """Other users must also not be able to replace it, through its directory or a link."""
    directory = tmp_path / "directory"
    directory.mkdir(mode=0o755)
    program = write_program(directory / "program", "true")
    assert find_unsafe_program_reason(str(program)) is None
    link = tmp_path / "link"
    link.symlink_to(program)
    assert find_unsafe_program_reason(str(link)) is None
    for path, mode in ((program, 0o775), (program, 0o757), (directory, 0o777), (directory, 0o775)):
        before = path.stat().st_mode
        path.chmod(mode)
        for name in (program, link):
            assert "can be written by others" in str(find_unsafe_program_reason(str(name)))
        with pytest.raises(AlertDeliveryFailed):
            AlertProgramSink(str(program))(b"")
        path.chmod(before)
    program.chmod(0o644)
    assert "is not a file that ssod may run" in str(find_unsafe_program_reason(str(program)))
    assert "is not a file that ssod may run" in str(find_unsafe_program_reason(str(directory)))
    assert "No such file" in str(find_unsafe_program_reason(str(tmp_path / "absent")))


@pytest.mark.needs("root")
def test_a_program_of_another_user_is_not_started(tmp_path: Path) -> None:
    program = write_program(tmp_path / "program", f"touch {tmp_path}/started")
    os.chown(program, 65534, 65534)
    with pytest.raises(AlertDeliveryFailed, match="can be written by others"):
        AlertProgramSink(str(program))(b"")
    assert not (tmp_path / "started").exists()


def test_message_is_not_delivered_if_a_signal_ends_the_program(tmp_path: Path) -> None:
    with pytest.raises(AlertDeliveryFailed, match=f"it ended with -{signal.SIGTERM.value}"):
        AlertProgramSink(str(write_program(tmp_path / "program", "kill $$")))(b"")
