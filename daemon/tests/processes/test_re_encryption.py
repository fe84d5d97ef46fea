"""The process for re-encryption exists only while it is needed, and has a low priority."""

from __future__ import annotations

import os
import signal
from collections.abc import Callable

from servers import Fleet, Server
from waiting import wait_for

from ssod.rotation.worker import RE_ENCRYPTION_NICENESS
from ssod.rotation.worker_client import WORKER_IDLE_TIMEOUT_SECONDS


def worker_pids(server: Server) -> list[int]:
    """The process ids of this ssod's re-encryption."""
    assert server.process is not None
    with open(f"/proc/{server.process.pid}/task/{server.process.pid}/children") as children:
        return [int(child) for child in children.read().split()]


def renew(server: Server) -> None:
    assert server.ok("POST", "/v1/secret/rotation/renew", {"after": None, "limit": 10})["renewed"] == 0


def test_re_encryption_runs_in_its_own_temporary_process(fleet: Callable[..., Fleet]) -> None:
    """All batches use the same process. If it dies, a new one starts. It ends afterwards. Other programs have priority for the
    CPU.
    """
    server = fleet("m1")["m1"]
    renew(server)
    (first,) = worker_pids(server)
    assert os.getpriority(os.PRIO_PROCESS, first) == min(os.getpriority(os.PRIO_PROCESS, 0) + RE_ENCRYPTION_NICENESS, 19)
    renew(server)
    assert worker_pids(server) == [first]
    os.kill(first, signal.SIGKILL)
    wait_for(lambda: not worker_pids(server), "it has died")
    renew(server)
    (second,) = worker_pids(server)
    assert second != first
    wait_for(lambda: not worker_pids(server), "nobody asks any more", WORKER_IDLE_TIMEOUT_SECONDS + 5)
