"""Only root's process in the unit gets its credential. These tests fake the kernel's answers, so that they need no root."""

from __future__ import annotations

import asyncio
import builtins
import errno
import os
import socket
import struct
import tempfile
from dataclasses import dataclass
from io import BytesIO
from typing import Any

import pytest
from simulation import FakeAudit, FakeClock
from waiting import LIMIT

from ssod.common.denial_log import DenialLog
from ssod.common.ports import Call
from ssod.errors import AuditUnavailable
from ssod.system.audit_barrier import AuditBatch, track_audit_batch
from ssod.system.sd_notify import SystemdNotifier
from ssod.system.socket_store import SocketStore
from ssod.unit_credentials.socket import OVERSIZED_REFUSAL_PAYLOAD, UnitCredentialSocket
from ssod.unit_credentials.unit_peer import identify_unit_peer

SO_PEERPIDFD = 77
PID = os.getpid()


@dataclass
class FakeKernel:
    """What it says about the process that has connected. With `pidfd_error`, it gives no descriptor of that process."""

    uid: int = 0
    pid: int = PID
    unit: str = "job.service"
    pidfd_error: int | None = None
    has_ended: bool = False

    def install(self, monkeypatch: pytest.MonkeyPatch) -> None:
        real_open, real_getsockopt = builtins.open, socket.socket.getsockopt

        def open_file(path: Any, *arguments: Any, **options: Any) -> Any:
            if path == f"/proc/{self.pid}/cgroup":
                return BytesIO(f"0::/system.slice/{self.unit}\n".encode())
            return real_open(path, *arguments, **options)

        def getsockopt(connection: socket.socket, level: int, option: int, *size: int) -> Any:
            if option == socket.SO_PEERCRED:
                return struct.pack("3i", self.pid, self.uid, 0)
            return self._pidfd() if option == SO_PEERPIDFD else real_getsockopt(connection, level, option, *size)

        monkeypatch.setattr(builtins, "open", open_file)
        monkeypatch.setattr(socket.socket, "getsockopt", getsockopt)

    def _pidfd(self) -> bytes:
        if self.pidfd_error is not None:
            raise OSError(self.pidfd_error, os.strerror(self.pidfd_error))
        return struct.pack("i", os.eventfd(int(self.has_ended)))  # it is readable when the process has ended


async def ask(audit: FakeAudit, audit_error: AuditUnavailable | None = None) -> bytes:
    """Ask for the credential `password` of job.service. Its audit line is written later, with this result."""

    async def load(call: Call, unit: str, credential: str) -> bytes:
        track_audit_batch(batch := AuditBatch())
        asyncio.get_running_loop().call_soon(batch.finish, audit_error)
        return f"{credential} of {unit} for {call.caller.name}".encode()

    server = UnitCredentialSocket(SocketStore(SystemdNotifier()), load, "t", DenialLog(audit, FakeClock()), lambda *_, **__: None)
    with tempfile.TemporaryDirectory() as directory, socket.socket(socket.AF_UNIX) as connection:  # the path must be short
        server.listen(path := f"{directory}/socket")
        server.serve()
        assert os.stat(path).st_mode & 0o777 == 0o600
        connection.bind(f"\0{os.urandom(8).hex()}/unit/job.service/password")
        connection.connect(path)
        reader, writer = await asyncio.open_unix_connection(sock=connection)
        answer = await asyncio.wait_for(reader.read(), LIMIT)
        writer.close()
        await server.stop(LIMIT)
    return answer


@pytest.mark.parametrize("kernel", [FakeKernel(), FakeKernel(pidfd_error=errno.ENOPROTOOPT)], ids=["new kernel", "old kernel"])
def test_process_of_root_in_the_unit_gets_the_credential(kernel: FakeKernel, monkeypatch: pytest.MonkeyPatch) -> None:
    kernel.install(monkeypatch)
    assert asyncio.run(ask(FakeAudit())) == b"password of job.service for unit:job.service"


@pytest.mark.parametrize(
    ("kernel", "caller"),
    [
        pytest.param(FakeKernel(uid=1000), "uid:1000", id="not root"),
        pytest.param(FakeKernel(unit="other.service"), "unit:other.service", id="another unit"),
        pytest.param(FakeKernel(pid=0), "uid:0", id="another namespace"),
        pytest.param(FakeKernel(has_ended=True), "uid:0", id="ended"),
        pytest.param(FakeKernel(pidfd_error=errno.EINVAL), "uid:0", id="ended on Linux 6.5"),
        pytest.param(FakeKernel(pid=2**30, pidfd_error=errno.ENOPROTOOPT), "uid:0", id="ended on an old kernel"),
    ],
)
def test_other_process_is_refused_and_audited(kernel: FakeKernel, caller: str, monkeypatch: pytest.MonkeyPatch) -> None:
    kernel.install(monkeypatch)
    audit = FakeAudit()
    assert asyncio.run(ask(audit)) == OVERSIZED_REFUSAL_PAYLOAD
    assert [(who, outcome) for who, _, _, outcome in audit.lines] == [(caller, "forbidden")]


def test_process_that_started_after_the_connection_belongs_to_no_unit(monkeypatch: pytest.MonkeyPatch) -> None:
    FakeKernel(pidfd_error=errno.ENOPROTOOPT).install(monkeypatch)
    with socket.socket(socket.AF_UNIX) as connection:
        assert identify_unit_peer(connection, since=-1).unit is None


def test_unit_gets_nothing_if_its_audit_line_cannot_be_written(monkeypatch: pytest.MonkeyPatch) -> None:
    FakeKernel().install(monkeypatch)
    assert asyncio.run(ask(FakeAudit(), AuditUnavailable("no space left"))) == OVERSIZED_REFUSAL_PAYLOAD
