"""Each process that holds keys locks its memory and cannot be dumped. If the host does not allow that, the status says so."""

from __future__ import annotations

import os
import pty
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from preload import build_library
from servers import Fleet, Server
from waiting import LIMIT, wait_for

from ssod.cli.common.key_commands import KEY_COMMANDS
from ssod.cli.main import COMMAND_LOCATIONS, build_cli
from ssod.system.memory import cgroup_forbids_swap

SSOCTL = [sys.executable, "-m", "ssod.cli", "--socket"]
# The files in /proc/PID belong to the user and group of the process only while it can be dumped. Otherwise they belong to root.
WITH_ANOTHER_GROUP = ["setpriv", "--regid=54321", "--clear-groups"]
WITHOUT_LOCKING = ["prlimit", "--memlock=65536:65536", "setpriv", "--bounding-set=-ipc_lock"]

# A test must not turn swap on for the whole machine. So this host has swap while the file in $SWAP exists.
SWAP_SOURCE = """
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <unistd.h>
int sysinfo(struct sysinfo *info) {
    int failed = syscall(SYS_sysinfo, info);
    info->totalswap = access(getenv("SWAP"), F_OK) == 0;
    return failed;
}
"""


@pytest.fixture
def swap(tmp_path: Path) -> dict[str, str]:
    return {"LD_PRELOAD": str(build_library(tmp_path, SWAP_SOURCE)), "SWAP": str(tmp_path / "swap")}


def started_with(wrapper: list[str], environment: dict[str, str]) -> Callable[[Server], None]:
    def popen(command: list[str], **options: Any) -> subprocess.Popen[bytes]:
        return subprocess.Popen([*wrapper, *command], **options)

    def prepare(server: Server) -> None:
        server.popen, server.environment = popen, environment  # type: ignore[assignment]

    return prepare


def is_protected(pid: int) -> bool:
    """Whether the process cannot be dumped, and all its private memory is locked."""
    smaps = Path(f"/proc/{pid}/smaps")
    flags = [line.split() for line in smaps.read_text().splitlines() if line.startswith("VmFlags:")]
    writable = [each for each in flags if "wr" in each and "sh" not in each]
    return bool(writable) and all("lo" in each for each in writable) and smaps.stat().st_gid == 0


@pytest.mark.needs("root", "cc")
def test_ssod_is_protected_on_a_host_with_swap(fleet: Callable[..., Fleet], swap: dict[str, str]) -> None:
    Path(swap["SWAP"]).touch()
    server = fleet("m1", prepare=started_with(WITH_ANOTHER_GROUP, swap))["m1"]
    assert server.process is not None
    assert is_protected(server.process.pid)
    assert server.status()["memory_problem"] == ""


@pytest.mark.needs("root")
@pytest.mark.parametrize(
    "command",
    [
        [sys.executable, "-I", "-m", "ssod.secret.age_process"],
        [sys.executable, "-I", "-m", "ssod.rotation.worker"],
        [sys.executable, "-I", "-m", "ssod.recovery.worker"],
        [sys.executable, "-I", "-m", "ssod.snapshots.worker"],
        [*SSOCTL, "absent.sock", "secret", "backup", "--passphrase-file", "-", "--output", "backup.age"],
    ],
    ids=["backup", "re-encryption", "recovery", "snapshots", "ssoctl"],
)
def test_process_is_protected_before_it_reads_a_key(command: list[str], tmp_path: Path) -> None:
    with subprocess.Popen([*WITH_ANOTHER_GROUP, *command], stdin=subprocess.PIPE, cwd=tmp_path) as process:
        try:
            wait_for(lambda: is_protected(process.pid), "the process is protected while it waits for its input")
        finally:
            process.kill()


@pytest.mark.needs("root", "cc")
def test_status_warns_while_keys_can_reach_swap(fleet: Callable[..., Fleet], swap: dict[str, str]) -> None:
    """A host without swap gets no warning. The server works in both cases."""
    server = fleet("m1", prepare=started_with(WITHOUT_LOCKING, swap))["m1"]

    def reports() -> list[str]:
        health = [*SSOCTL, server.socket, "check-health", "--certificate-days", "0"]
        return [
            server.status()["sentence"],
            server.ok("POST", "/v1/look", {})["servers"][0]["sentence"],
            subprocess.run(health, capture_output=True, text=True, check=False).stdout,
            server.log.read_text(),
        ]

    assert not any("swap" in report for report in reports())
    assert b"ssod_memory_protected 1.0" in server.exchange("GET", "/metrics")[1]
    Path(swap["SWAP"]).touch()
    wait_for(lambda: server.status()["memory_problem"], "ssod notices the swap")
    assert all("keys can reach swap" in report for report in reports())
    assert b"ssod_memory_protected 0.0" in server.exchange("GET", "/metrics")[1]
    assert server.decrypt(server.encrypt(b"value")) == b"value"
    Path(swap["SWAP"]).unlink()
    wait_for(lambda: not server.status()["memory_problem"], "ssod notices that the swap is off")


@pytest.mark.needs("root", "cc")
@pytest.mark.parametrize(("wrapper", "warns"), [(WITHOUT_LOCKING, True), ([], False)])
def test_ssoctl_warns_at_a_terminal_if_keys_can_reach_swap(
    wrapper: list[str], warns: bool, swap: dict[str, str], tmp_path: Path
) -> None:
    Path(swap["SWAP"]).touch()
    ours, terminal = pty.openpty()
    try:
        command = [*wrapper, *SSOCTL, "absent.sock", "original", "key", "--output", "key"]
        subprocess.run(command, stdout=terminal, stderr=terminal, env=os.environ | swap, cwd=tmp_path, timeout=LIMIT, check=True)
        assert (b"keys can reach swap" in os.read(ours, 4096)) == warns
    finally:
        os.close(ours)
        os.close(terminal)


def test_every_command_that_reads_a_key_is_protected() -> None:
    options = {"--passphrase-file", "--identity-file", "--identity", "--share-file", "--pin-file"}
    commands = {
        (group_name, name): {option for parameter in command.params for option in parameter.opts}
        for group_name, group in build_cli(*COMMAND_LOCATIONS).commands.items()
        for name, command in getattr(group, "commands", {"": group}).items()
    }
    assert {words for words, has in commands.items() if has & options} <= KEY_COMMANDS <= commands.keys()


@pytest.mark.parametrize(
    ("membership", "limits", "forbids"),
    [
        ("0::/system.slice/ssod.service", {"system.slice/ssod.service": "0"}, True),
        ("0::/system.slice/ssod.service", {"system.slice/ssod.service": "max", "system.slice": "0"}, True),
        ("0::/", {"": "0"}, True),  # a container
        ("0::/system.slice/ssod.service", {"system.slice/ssod.service": "max", "system.slice/other.service": "0"}, False),
        ("0::/system.slice/ssod.service", {"system.slice/ssod.service": "4096"}, False),
        ("0::/system.slice/ssod.service", {}, False),  # no memory controller, or no swap accounting
        ("4:memory:/system.slice/ssod.service", {"system.slice/ssod.service": "0"}, False),
    ],
)
def test_control_group_protects_only_with_a_swap_limit_of_zero(
    membership: str, limits: dict[str, str], forbids: bool, tmp_path: Path
) -> None:
    (tmp_path / "cgroup").write_text(f"{membership}\n")
    for group, limit in limits.items():
        (tmp_path / group).mkdir(parents=True, exist_ok=True)
        (tmp_path / group / "memory.swap.max").write_text(f"{limit}\n")
    assert cgroup_forbids_swap(tmp_path / "cgroup", tmp_path) == forbids
