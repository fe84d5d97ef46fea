"""How ssod identifies the unit at the socket for credentials: by the address that systemd uses, and by the control group that the
kernel reports.
"""

from __future__ import annotations

import errno
import os
import socket
import struct
import subprocess
import time
from typing import cast

import pytest
from hypothesis import given
from hypothesis import strategies as st
from units import control_group

from ssod.errors import MalformedRequest
from ssod.system.peer_process import unit_from_cgroup
from ssod.unit_credentials.unit_peer import UnitCredentialRequest, identify_unit_peer, parse_systemd_peer_address


@pytest.mark.parametrize(
    ("address", "asked"),
    [
        (b"\0a1b2c3d4e5f60718/unit/job.service/password", UnitCredentialRequest("job.service", "password")),
        (b"\x000/unit/job@x.service/a.b-c_d", UnitCredentialRequest("job@x.service", "a.b-c_d")),
        (rb"%c1/unit/a\x2db.service/p" % 0, UnitCredentialRequest(r"a\x2db.service", "p")),
    ],
)
def test_unit_and_credential_are_read_from_the_address_of_systemd(address: bytes, asked: UnitCredentialRequest) -> None:
    """The address has the form of systemd 252 and 257."""
    assert parse_systemd_peer_address(address) == asked


@pytest.mark.parametrize(
    "address",
    [
        "",
        "/run/client.sock",
        b"",
        b"\0",
        b"1/unit/job.service/password",
        b"\0/unit/job.service/password",
        b"\0g/unit/job.service/password",
        b"\0A/unit/job.service/password",
        b"\x0011111111111111111/unit/job.service/password",
        b"\x001/user/job.service/password",
        b"\x001/unit/job.service",
        b"\x001/unit/job.service/",
        b"\x001/unit//password",
        b"\x001/unit/job.service/a/b",
        b"\x001/unit/job.service/pass word",
        b"\x001/unit/job.service/password\n",
        b"\x001/unit/job.service/password\0",
        b"\x001/unit/job\xc3\xa4.service/password",
    ],
)
def test_invalid_address_is_refused(address: bytes | str) -> None:
    """No part of it is used as a name."""
    with pytest.raises(MalformedRequest):
        parse_systemd_peer_address(address)


@given(st.binary(max_size=108) | st.text(max_size=108))
def test_random_address_is_refused_or_gives_safe_names(address: bytes | str) -> None:
    """There is no other error, and no name contains a slash or a control character."""
    try:
        asked = parse_systemd_peer_address(address)
    except MalformedRequest:
        return
    assert all(name.isascii() and name.isprintable() and "/" not in name for name in asked)


@pytest.mark.parametrize(
    ("control_groups", "unit"),
    [
        ("0::/system.slice/job.service\n", "job.service"),
        ("0::/foo.slice/foo-bar.slice/job@x.service\n", "job@x.service"),
        ("0::/system.slice/job.service/.control\n", "job.service"),
        ("0::/system.slice/_cpu.service\n", "cpu.service"),
        ("9:name=systemd:/system.slice/job.service\n8:pids:/\n1:cpu:/\n", "job.service"),
        ("9:name=systemd:/system.slice/job.service\n0::/system.slice/job.service\n", "job.service"),
        ("0::/user.slice/user-0.slice/user@0.service/app.slice/job.service\n", "user@0.service"),
        ("0::/user.slice/user-0.slice/session-1.scope\n", "session-1.scope"),
        ("0::/init.scope\n", "init.scope"),
        ("0::/\n", None),
        ("0::/system.slice\n", None),
        ("8:pids:/system.slice/job.service\n", None),
        ("", None),
        ("nonsense", None),
    ],
)
def test_unit_of_a_process_is_read_from_its_control_group(control_groups: str, unit: str | None) -> None:
    """Both versions of control groups work, alone or together. A unit of a user's own manager counts as that manager."""
    assert unit_from_cgroup(control_groups) == unit


@given(st.text())
def test_random_control_group_causes_no_error(text: str) -> None:
    """The result is a unit or None."""
    assert unit_from_cgroup(text) is None or unit_from_cgroup(text)


class Connection:
    """A connection from a process with this number. `descriptor` is what the kernel returns when ssod asks for a descriptor of this
    process: a descriptor or an error.
    """

    def __init__(self, pid: int, descriptor: int) -> None:
        self._pid = pid
        self._descriptor = descriptor

    def getsockopt(self, _level: int, option: int, _size: int) -> bytes:
        if option == socket.SO_PEERCRED:
            return struct.pack("3i", self._pid, 0, 0)
        if self._descriptor < 0:
            raise OSError(-self._descriptor, "as the kernel says")
        return struct.pack("i", os.dup(self._descriptor))


def unit_of(pid: int, descriptor: int, since: float = float("inf")) -> str | None:
    return identify_unit_peer(cast("socket.socket", Connection(pid, descriptor)), since).unit


@pytest.mark.needs("root", "control groups")
def test_process_that_reuses_a_pid_belongs_to_no_unit() -> None:
    """Linux 6.16 still returns a descriptor of the original process, and 6.5 returns EINVAL. Older versions only show when a
    process started.
    """
    before = time.clock_gettime(time.CLOCK_BOOTTIME) - 3600
    with control_group("job.service") as group, subprocess.Popen(["/bin/cat"], stdin=subprocess.PIPE) as process:
        (group / "cgroup.procs").write_text(str(process.pid))
        itself, gone = os.pidfd_open(process.pid), subprocess.Popen(["/bin/true"])
        another = os.pidfd_open(gone.pid)
        gone.wait()
        try:
            assert unit_of(process.pid, itself) == "job.service"
            assert unit_of(process.pid, another) is None
            assert unit_of(process.pid, -errno.EINVAL) is None
            assert unit_of(process.pid, -errno.ENOPROTOOPT) == "job.service"
            assert unit_of(process.pid, -errno.ENOPROTOOPT, before) is None
        finally:
            os.close(itself)
            os.close(another)
            process.communicate()
