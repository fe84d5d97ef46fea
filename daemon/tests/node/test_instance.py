"""A new ssod replaces the previous one on its host at once only if that process has certainly ended."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from ssod.core.ha.lease import DaemonInstance
from ssod.node.instance import register_daemon_instance

REGISTER_SCRIPT = """
import sys
from pathlib import Path
from ssod.node.instance import register_daemon_instance
print(register_daemon_instance(Path(sys.argv[1]), sys.argv[2], Path(sys.argv[3])).previous_id, flush=True)
input()
"""


@pytest.fixture
def boot(tmp_path: Path) -> Path:
    file = tmp_path / "boot"
    file.write_text("one\n")
    return file


def start_process(path: Path, name: str, boot: Path) -> subprocess.Popen[str]:
    """A running process that has registered itself."""
    command = [sys.executable, "-c", REGISTER_SCRIPT, str(path), name, str(boot)]
    return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


def read_previous_id(process: subprocess.Popen[str]) -> str:
    assert process.stdout is not None
    return process.stdout.readline().strip()


def test_start_recognizes_that_the_previous_process_has_ended(tmp_path: Path, boot: Path) -> None:
    """This is uncertain while the old process runs, for a copy of its directory, and after a reboot, because a clone of the machine
    may also have booted.
    """
    path = tmp_path / "instance"
    with start_process(path, "first", boot) as first:
        assert read_previous_id(first) == "None"
        shutil.copy(path, tmp_path / "copy")
        assert register_daemon_instance(path, "second", boot) == DaemonInstance("second")
        assert register_daemon_instance(tmp_path / "copy", "clone", boot) == DaemonInstance("clone")
        first.kill()
    with start_process(path, "third", boot) as third:
        assert read_previous_id(third) == "first"
        third.kill()
    boot.write_text("two\n")
    assert register_daemon_instance(path, "fourth", boot) == DaemonInstance("fourth")


def test_unit_can_give_the_boot_id_that_its_sandbox_hides(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SSOD_BOOT_ID", "one")
    with start_process(tmp_path / "instance", "first", tmp_path / "hidden") as first:
        assert read_previous_id(first) == "None"
        first.kill()
    assert register_daemon_instance(tmp_path / "instance", "second", tmp_path / "hidden") == DaemonInstance("second", "first")


def test_unreadable_instance_file_is_replaced(tmp_path: Path, boot: Path) -> None:
    """Nothing is known about the previous process, but the next start can read the new entry."""
    path = tmp_path / "instance"
    path.write_text("torn{")
    with start_process(path, "first", boot) as first:
        assert read_previous_id(first) == "None"
        first.kill()
    assert register_daemon_instance(path, "second", boot) == DaemonInstance("second", "first")


def test_missing_directory_does_not_prevent_the_start(tmp_path: Path, boot: Path) -> None:
    """Only resuming the role of master takes longer."""
    assert register_daemon_instance(tmp_path / "nowhere" / "instance", "first", boot) == DaemonInstance("first")
