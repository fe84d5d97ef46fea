# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The scripts that a server runs for its directory and for the lease, with a real shell in a temporary directory."""

from __future__ import annotations

import fcntl
import os
import pathlib
import subprocess
import typing as t

import pytest
from ansible import constants as C
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import directory, lease
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import State, find_header_line, seal_state
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.admin_key import AdminKey
from waiting import wait_for

FIRST, SECOND = (seal_state(State(), AdminKey("a" * 32), number) for number in (1, 2))


class Server:
    def __init__(self, root: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.admin, self.lease, self.uptime, self._monkeypatch = root / "ssod/admin", root / "lease", root / "uptime", monkeypatch

    def start(self, script: str) -> subprocess.Popen[str]:
        for path, own in {"/etc/ssod": self.admin.parent, lease.FILE: self.lease, "/proc/uptime": self.uptime}.items():
            script = script.replace(path, str(own))
        return subprocess.Popen(["sh", "-c", script], stdout=subprocess.PIPE, text=True, umask=0o077)

    def run(self, script: str) -> str:
        process = self.start(script)
        output = process.communicate()[0]
        assert process.returncode == 0
        return output.replace(str(self.admin), directory.DIRECTORY)

    def read(self) -> dict[str, str]:
        before, files = directory.split_output(self.run(f"echo other output\n{directory.READ_SCRIPT}"))
        assert before == "other output\n"
        return files

    def write(self, files: dict[str, str], expected: str = "") -> str:
        return self.run(directory.make_write_script(files, find_header_line(expected))).strip()

    def lease_script(self, act: t.Any, run: str, uptime: int) -> str:
        self._monkeypatch.setattr(C, "DEFAULT_LOCAL_TMP", f"/tmp/{run}")
        self.uptime.write_text(f"{uptime}.73 99.10\n")
        return lease.make_script(act, f"{run}'s $(run)")


@pytest.fixture
def server(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> Server:
    return Server(tmp_path, monkeypatch)


def test_files_are_read_as_they_were_written(server: Server) -> None:
    assert server.read() == {}
    assert (server.write({"stored-1": ""}), server.read()) == (directory.STORED, {"stored-1": ""})
    files = {"host-1.pem": "-n it's $(id) `id` %s \\n\n\n{ü}\n", "backup": "{}\n", "state": FIRST}
    assert (server.write(files), server.read()) == (directory.STORED, files | {"stored-1": ""})


def test_only_a_new_admin_key_retires_the_key_for_snapshots(server: Server) -> None:
    key, snapshot_key = AdminKey("a" * 32), server.admin.with_name("snapshot-key.json")
    first, second, third = (seal_state(State(), each, number) for number, each in enumerate((key, key, key.replace("another passphrase")), 1))
    snapshot_key.parent.mkdir()
    snapshot_key.write_text("a key")
    assert (server.write({"state": first}), server.write({"state": second}, first), snapshot_key.read_text()) == ("stored", "stored", "a key")
    assert (server.write({"state": third}, second), snapshot_key.read_text()) == ("stored", '{"backup": "retired"}\n')


def test_ssod_may_read_all_but_the_backup_whatever_the_umask_is(server: Server) -> None:
    server.write({"backup": "b\n", "state": FIRST})
    modes = {path.name: path.stat().st_mode & 0o777 for path in (server.admin.parent, server.admin, *server.admin.iterdir())}
    assert modes == {"ssod": 0o755, "admin": 0o755, "backup": 0o600, "state": 0o644}


@pytest.mark.parametrize(
    ("present", "expected", "is_written"),
    [(FIRST, FIRST, True), ("damaged\n", "", True), (f"noise\n{FIRST}", FIRST, True), (FIRST, "", False), (SECOND, FIRST, False), ("", FIRST, False)],
)
def test_nothing_is_written_if_the_state_is_not_the_one_that_was_read(server: Server, present: str, expected: str, is_written: bool) -> None:
    server.write({"state": present})
    output = server.write({"host-1.pem": "new\n", "state": SECOND}, expected)
    assert output == (directory.STORED if is_written else "its state has changed during this run")
    assert server.read() == ({"host-1.pem": "new\n", "state": SECOND} if is_written else {"state": present})


def test_rest_of_a_killed_write_is_neither_read_nor_used(server: Server) -> None:
    (server.admin / ".new").mkdir(parents=True)
    (server.admin / ".new/state").write_text("half")
    assert server.read() == {}
    server.write({"host-1.pem": "new\n"})
    assert [path.name for path in server.admin.iterdir()] == ["host-1.pem"]


def test_failed_write_says_why_and_keeps_the_state(server: Server) -> None:
    server.write({"state": FIRST})
    assert "too long" in server.write({"state": SECOND, "x" * 300: "new\n"}, FIRST)
    assert server.read() == {"state": FIRST}


def test_many_records_fit_into_commands_and_come_before_the_state() -> None:
    files = {"state": FIRST} | {f"host-{number:024}.pem": "x" * 700 for number in range(500)}
    *batches, last = directory.split_into_scripts(files)
    assert (last, [name for each in batches for name in each]) == ({"state": FIRST}, list(files)[1:])
    # Linux limits one argument to 128 KiB. Without pipelining, the script is in base64.
    assert max(len(directory.make_write_script(each, "")) for each in batches) * 4 / 3 < 128 << 10
    assert directory.split_into_scripts({}) == []


def test_export_has_no_backup_and_a_damaged_one_has_nothing() -> None:
    export = directory.format_export({"state": FIRST, "backup": "secrets that may be pruned"})
    assert directory.parse_export(export) == {"state": FIRST}
    damaged = [export[:-5], b"\xff", b"[]", export.replace(b"directory 1", b"directory 2"), b'{"format": "holdfast admin directory 1", "files": 1}']
    assert list(map(directory.parse_export, damaged)) == [{}] * len(damaged)


@pytest.mark.parametrize(
    "steps",
    [
        pytest.param("a take 100, a take 101, b take 145 a, b take 146, a take 147 b", id="it expires after 45 s"),
        pytest.param("a take 100, a renew 140, b take 184 a, b take 185", id="a renewal extends it"),
        pytest.param("a take 100, a release 101, b take 101", id="a release frees it at once"),
        pytest.param("a take 100, a renew 900, b take 901 a", id="a suspended run keeps it if nobody came between"),
        pytest.param("a take 100, b take 200, a renew 201 b, a release 202 b, c take 203 b", id="a suspended run cannot take it back"),
        pytest.param("a take 100, b take 200, b release 201, a renew 202 b", id="it learns of a run that has ended since"),
        pytest.param("a take 900, b take 5", id="a lease from before a reboot does not count"),
        pytest.param("a renew 5, b take 6 a", id="a renewal brings it back after a reboot"),
    ],
)
def test_one_run_at_a_time_has_the_lease(server: Server, steps: str) -> None:
    """Each step has the run, its act, the server's uptime, and the run that keeps it out."""
    for step in steps.split(", "):
        run, act, uptime, *other = step.split()
        output = server.run(server.lease_script(act, run, int(uptime)))
        assert output.partition(" ")[2] == "".join(f"{each}'s $(run)\n" for each in other), step
    assert server.lease.stat().st_mode & 0o777 == 0o600


def test_damaged_lease_blocks_no_run(server: Server) -> None:
    server.lease.write_text("soon a somebody\n")
    assert server.run(server.lease_script("take", "b", 100)) == ""
    assert server.lease.read_text().startswith("145 b ")


def wait_until_blocked(path: pathlib.Path) -> None:
    def is_blocked() -> bool:
        return any("->" in line and f":{path.stat().st_ino} " in line for line in pathlib.Path("/proc/locks").read_text(encoding="ascii").splitlines())

    wait_for(is_blocked, f"a process waits for the lock of {path}")


def test_run_that_comes_a_moment_later_sees_the_lease(server: Server) -> None:
    with server.lease.open("w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        second = server.start(server.lease_script("take", "b", 100))
        wait_until_blocked(server.lease)
        file.write("145 a the first run\n")
    assert second.communicate()[0] == "145 the first run\n"


def test_write_that_comes_a_moment_later_sees_the_new_state(server: Server) -> None:
    server.write({"state": FIRST})
    fcntl.flock(descriptor := os.open(server.admin, os.O_RDONLY), fcntl.LOCK_EX)
    try:
        second = server.start(directory.make_write_script({"state": "of the second run"}, find_header_line(FIRST)))
        wait_until_blocked(server.admin)
        (server.admin / "state").write_text(SECOND)
    finally:
        os.close(descriptor)
    assert (second.communicate()[0], server.read()) == ("its state has changed during this run\n", {"state": SECOND})


def test_every_inventory_gives_the_lease_to_the_same_servers() -> None:
    servers = ["s2", "z-master", "s1", "standby", "member"]
    groups = {"sso_master": ["z-master"], "sso_standbys": ["standby"], "sso_cluster": ["member"]}
    orders = [lease.order_servers(groups | {"sso_servers": each}) for each in (servers, servers[::-1])]
    assert orders == [["member", "standby", "z-master", "s1", "s2"]] * 2
