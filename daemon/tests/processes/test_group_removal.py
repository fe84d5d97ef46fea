"""A user who is removed from a group loses its rights, although the user's processes keep the group.

The callers are real processes in real control groups. ssod reads its own copies of /etc/passwd and /etc/group, so the tests change
no account of this machine. A script replaces `systemctl`. The scenario `default` has the same tests with the real systemd.
"""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from servers import FIELDS, Fleet, Server
from units import control_group
from waiting import wait_for

pytestmark = pytest.mark.needs("root", "control groups")

ALICE, READERS, OTHERS = 54401, 54402, 54403
CONFIG = "/v1/applications/app/config/in"

# For each line of its input, it sends a request and prints the status. "new" uses a new connection, "kept" always the same one,
# "child" a new child process, and "wait ETAG" waits for a change.
CALLER_SCRIPT = """
import encodings.idna, http.client, os, socket, sys
path, url, uid, gid, *groups = sys.argv[1:]
os.setgroups([int(each) for each in groups])
os.setgid(int(gid))
os.setuid(int(uid))

def connect():
    connection = http.client.HTTPConnection("localhost")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(path)
    return connection

def ask(connection, query="", headers={}):
    connection.request("GET", f"{url}?reveal=true{query}", headers=headers)
    response = connection.getresponse()
    response.read()
    print(response.status, flush=True)

kept = None
for how, *etag in map(str.split, sys.stdin):
    if how == "kept":
        ask(kept := kept or connect())
    elif how == "wait":
        ask(connect(), "&wait=60", {"If-None-Match": etag[0]})
    elif how == "new":
        ask(connect())
    elif os.fork() == 0:
        ask(connect())
        os._exit(0)
    else:
        os.wait()
"""


class Caller:
    def __init__(self, process: subprocess.Popen[str]) -> None:
        assert process.stdin is not None
        assert process.stdout is not None
        self._input, self._output = process.stdin, process.stdout

    def send(self, how: str) -> None:
        print(how, file=self._input, flush=True)

    def receive(self) -> int:
        return int(self._output.readline())

    def ask(self, how: str = "new") -> int:
        self.send(how)
        return self.receive()


class Host:
    """The accounts and units that ssod sees. At first, alice is a member of `readers`, which may read the configuration."""

    server: Server

    def __init__(self, root: Path, stack: ExitStack) -> None:
        self._root, self._stack = root, stack
        self.set_alice(primary=ALICE, is_reader=True)
        (root / "systemctl").write_text(f'#!/bin/sh\nfor unit; do :; done\nexec cat "{root}/$unit"\n')
        (root / "systemctl").chmod(0o755)

    def prepare(self, server: Server) -> None:
        mounts = " && ".join(f"mount --bind {self._root}/{name} /etc/{name}" for name in ("passwd", "group"))
        wrapper = ["unshare", "--mount", "sh", "-c", f'{mounts} && exec "$@"', "sh"]

        def popen(command: list[str], **options: Any) -> subprocess.Popen[bytes]:
            return subprocess.Popen([*wrapper, *command], **options)

        self.server, server.popen = server, popen  # type: ignore[assignment]
        server.environment["PATH"] = f"{self._root}:{os.environ['PATH']}"

    def set_alice(self, *, primary: int | None, is_reader: bool) -> None:
        """Without a primary group, alice is deleted."""
        alice = f"alice:x:{ALICE}:{primary}::/:/bin/sh\n" if primary is not None else ""
        groups = f"alice:x:{ALICE}:\nreaders:x:{READERS}:{'alice' * is_reader}\nother people:x:{OTHERS}:\n"
        for name, text in (("passwd", f"root:x:0:0::/:/bin/sh\n{alice}"), ("group", f"root:x:0:\n{groups}")):
            # Overwrite the file, because it is mounted. Never shorten it, so that ssod cannot read an empty file.
            with os.fdopen(os.open(self._root / name, os.O_WRONLY | os.O_CREAT), "w") as file:
                file.write(text.ljust(512, "\n"))

    def set_unit(self, unit: str, group: str = "", supplementary: str = "") -> None:
        (self._root / "new").write_text(f"Group={group}\nSupplementaryGroups={supplementary}\n")
        (self._root / "new").replace(self._root / unit)

    def silence_systemd(self, unit: str) -> None:
        (self._root / unit).unlink()

    def start_caller(self, unit: str, gid: int = ALICE, groups: tuple[int, ...] = (READERS,), below: str = "") -> Caller:
        """A process of alice in this unit, or in the control group `below` inside it."""
        group = self._stack.enter_context(control_group(unit)) / below
        if below:
            group.mkdir()
            self._stack.callback(group.rmdir)
        command = [sys.executable, "-I", "-c", CALLER_SCRIPT, self.server.socket, CONFIG, *map(str, (ALICE, gid, *groups))]
        process = self._stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        (group / "cgroup.procs").write_text(str(process.pid))
        return Caller(process)


@pytest.fixture
def host(tmp_path: Path, fleet: Callable[..., Fleet]) -> Iterator[Host]:
    with ExitStack() as stack:
        host = Host(tmp_path, stack)
        server = fleet("m1", prepare=host.prepare)["m1"]
        server.ok("PUT", "/v1/applications/app", {"enabled": True, "users": ["group:readers"], "fields": FIELDS})
        server.ok("PUT", CONFIG, {"properties": {"host": "h", "password": "first"}})
        yield host


def test_removed_user_is_refused_in_every_process(host: Host) -> None:
    """This includes a new child, an open connection, a waiting request, and the time after a restart of ssod."""
    host.set_unit("job.service", supplementary='"other people"')
    host.set_unit("claim.service", supplementary="readers")
    host.set_unit("user@54401.service")
    shell, waiting = host.start_caller("session-1.scope"), host.start_caller("session-1.scope")
    callers = {
        "a login": shell,
        "a login after newgrp": host.start_caller("session-2.scope", gid=READERS, groups=()),
        "a unit that got the group from its User=": host.start_caller("job.service", groups=(READERS, OTHERS)),
        "a user's unit with the name of a system unit": host.start_caller("user@54401.service", below="claim.service"),
        "a container": host.start_caller("docker-1.scope"),
    }

    def statuses(*ways: str) -> dict[str, set[int]]:
        return {name: {caller.ask(how) for how in ways} for name, caller in callers.items()}

    assert statuses("new", "child", "kept") == {name: {200} for name in callers}
    waiting.send(f"wait {host.server.exchange('GET', f'{CONFIG}?reveal=true')[0].getheader('ETag')}")
    host.set_alice(primary=ALICE, is_reader=False)
    wait_for(lambda: {caller.ask("kept") for caller in callers.values()} == {403}, "the removal takes effect")
    assert statuses("new", "child") == {name: {403} for name in callers}
    host.server.ok("PUT", CONFIG, {"properties": {"host": "h", "password": "second"}})
    assert waiting.receive() == 403
    host.server.stop()
    host.server.start()
    wait_for(lambda: host.server.status()["can_decrypt"], "ssod has its keyring")
    assert statuses("new", "child") == {name: {403} for name in callers}


def test_change_of_the_primary_group_takes_effect(host: Host) -> None:
    host.set_alice(primary=READERS, is_reader=False)
    shell = host.start_caller("session-1.scope", gid=READERS)
    assert shell.ask() == 200
    host.set_alice(primary=ALICE, is_reader=False)
    wait_for(lambda: shell.ask() == 403, "the change takes effect")


def test_deleted_user_is_refused_even_in_a_unit_that_names_the_group(host: Host) -> None:
    host.set_unit("job.service", supplementary="readers")
    job = host.start_caller("job.service")
    assert job.ask("kept") == 200
    host.set_alice(primary=None, is_reader=False)
    wait_for(lambda: job.ask("kept") == 403, "the deletion takes effect")


def test_group_counts_if_the_unit_names_it_and_the_process_has_it(host: Host) -> None:
    host.set_alice(primary=ALICE, is_reader=False)
    host.set_unit("name.service", supplementary='"other people" missing readers')
    host.set_unit("number.service", supplementary=str(READERS))
    host.set_unit("primary.service", group="readers")
    assert host.start_caller("name.service").ask("child") == 200
    assert host.start_caller("number.service").ask() == 200
    assert host.start_caller("primary.service", gid=READERS, groups=()).ask() == 200
    assert host.start_caller("name.service", groups=(OTHERS,)).ask() == 403


def test_group_that_is_removed_from_a_unit_stops_counting(host: Host) -> None:
    host.set_alice(primary=ALICE, is_reader=False)
    host.set_unit("job.service", supplementary="readers")
    job = host.start_caller("job.service")
    assert job.ask("kept") == 200
    host.set_unit("job.service")
    wait_for(lambda: job.ask("kept") == 403, "the removal takes effect")


def test_only_a_known_unit_keeps_its_groups_while_systemd_does_not_answer(host: Host) -> None:
    host.set_alice(primary=ALICE, is_reader=False)
    host.set_unit("job.service", supplementary="readers")
    job = host.start_caller("job.service")
    assert job.ask() == 200
    host.silence_systemd("job.service")

    def has_warned() -> bool:
        assert job.ask() == 200
        return "the groups of the unit job.service cannot be read" in host.server.log.read_text()

    wait_for(has_warned, "ssod asks systemd again")
    assert job.ask() == 200
    assert host.start_caller("new.service").ask() == 403
