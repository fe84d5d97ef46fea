"""Starts processes on chosen CPUs, measures them, and always ends them."""

from __future__ import annotations

import contextlib
import os
import subprocess
import time
from pathlib import Path
from typing import Any

CPUS = sorted(os.sched_getaffinity(0))
SERVER_CPU, LOAD_CPU = CPUS[0], CPUS[-1]


def cpu_seconds(pid: int) -> float:
    """User and system time of all threads of a process, including those that have ended. The precision is one nanosecond."""
    # This is the clock that clock_getcpuclockid(3) returns for another process. /proc/PID/stat has a precision of only 10 ms.
    return time.clock_gettime((~pid << 3) | 2)


def family_cpu_seconds(pid: int) -> float:
    """Like `cpu_seconds`, with its children. Those that have ended count in steps of 10 ms."""
    while True:
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        ended_ticks = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[13:15]
        # If a child ends during the count, start again. Otherwise, it would be missing in both sums.
        with contextlib.suppress(OSError):
            return sum(map(cpu_seconds, [pid, *map(int, children)])) + sum(map(int, ended_ticks)) / os.sysconf("SC_CLK_TCK")


def resident_mb(pid: int, key: str = "VmRSS") -> float:
    """Resident memory in MB (10^6 bytes)."""
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) * 1024 / 1e6 for line in lines if line.startswith(key))


def peak_mb(pid: int) -> float:
    """The highest resident memory since the start of the process, or since `reset_peak`."""
    return resident_mb(pid, "VmHWM")


def reset_peak(pid: int) -> None:
    Path(f"/proc/{pid}/clear_refs").write_text("5")


def pin(pid: int, cpu: int) -> None:
    for task in os.listdir(f"/proc/{pid}/task"):
        with contextlib.suppress(ProcessLookupError):  # a thread that has just ended
            os.sched_setaffinity(int(task), {cpu})


def lower_priority(pid: int) -> None:
    for task in os.listdir(f"/proc/{pid}/task"):
        with contextlib.suppress(ProcessLookupError):  # a thread that has just ended
            os.setpriority(os.PRIO_PROCESS, int(task), 19)


@contextlib.contextmanager
def running(command: list[str], **options: Any) -> Any:
    """Run a process until the end of the block, even if the block raises."""
    process = subprocess.Popen(command, **options)
    try:
        yield process
    finally:
        process.terminate()
        try:
            process.wait(10)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
