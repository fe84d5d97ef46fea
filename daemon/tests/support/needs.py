"""A pytest plugin that skips a test if this machine lacks something that the test needs. The daemon and the collection share it.

Mark a test with `@pytest.mark.needs("age")`. A fixture can call `require("age")`, but its tests must not be quick (tiers.py).
The end of a run lists each reason once, with its count. With HOLDFAST_SKIPS=fail, every skip is a failure.
"""

from __future__ import annotations

import os
import shutil
import socket
import subprocess
from collections import Counter
from collections.abc import Callable, Generator
from functools import cache
from pathlib import Path
from typing import TypeVar

import pytest

Report = TypeVar("Report", pytest.TestReport, pytest.CollectReport)

# The Debian package of each program.
PACKAGES = {
    "age": "age",
    "amtool": "prometheus-alertmanager",
    "cc": "gcc",
    "chromium": "chromium",
    "curl": "curl",
    "faketime": "faketime",
    "java": "default-jdk-headless",
    "logrotate": "logrotate",
    "mkfs.ext4": "e2fsprogs",
    "nginx": "nginx-light",
    "openssl": "openssl",
    "pgbouncer": "pgbouncer",
    "postgres": "postgresql",
    "prometheus-alertmanager": "prometheus-alertmanager",
    "promtool": "prometheus",
    "rclone": "rclone",
    "softhsm2-util": "softhsm2",
    "systemd-analyze": "systemd",
    "zstd": "zstd",
}


def find_program(name: str) -> str | None:
    """The path of a program. Debian installs some programs outside the PATH of an ordinary user."""
    elsewhere = ["/usr/sbin", *map(str, Path("/usr/lib/postgresql").glob("*/bin"))]
    return shutil.which(name) or shutil.which(name, path=os.pathsep.join(elsewhere))


def _has_ipv6() -> bool:
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        return False
    return True


def _has_user_namespaces() -> bool:
    unshare = find_program("unshare")
    return unshare is not None and subprocess.run([unshare, "-Urm", "true"], capture_output=True, check=False).returncode == 0


def _has_compose() -> bool:
    """Version 1, which Debian 12 has, reads env files differently. It calls itself "docker-compose"."""
    compose = find_program("docker-compose")
    version = subprocess.run([compose, "version"], capture_output=True, check=False).stdout if compose else b""
    return version.startswith(b"Docker Compose")


def _may_create_control_groups() -> bool:
    return any(os.access(f"{place}/cgroup.procs", os.W_OK) for place in ("/sys/fs/cgroup/systemd", "/sys/fs/cgroup"))


# All other needs: how to check each one, and what to do without it.
FEATURES: dict[str, tuple[Callable[[], bool], str]] = {
    "root": (lambda: os.geteuid() == 0, "run the tests as root"),
    "control groups": (_may_create_control_groups, "mount /sys/fs/cgroup for writing"),
    "Docker Compose": (_has_compose, "install docker-compose 2 or newer, or micromamba for scripts/test"),
    "IPv6": (_has_ipv6, "give the loopback interface the address ::1"),
    "user namespaces": (_has_user_namespaces, "let this user run `unshare -Urm true`"),
}


@cache
def _advice(need: str) -> str | None:
    """How to get what is missing. None if this machine has it."""
    if need in FEATURES:
        is_here, advice = FEATURES[need]
        return None if is_here() else advice
    advice = f"apt-get install {PACKAGES[need]}"
    return None if find_program(need) else advice


def require(*needs: str) -> None:
    """Skip the present test unless this machine has all these keys of PACKAGES or FEATURES."""
    for need in needs:
        if advice := _advice(need):
            pytest.skip(f"needs {need}: {advice}")


def needs_of(item: pytest.Item) -> list[str]:
    return [need for mark in item.iter_markers("needs") for need in mark.args]


def _reason(report: pytest.TestReport | pytest.CollectReport) -> str:
    assert isinstance(report.longrepr, tuple)
    return report.longrepr[2].removeprefix("Skipped: ")


def _fail_if_skipped(report: Report) -> Report:
    if report.skipped and not hasattr(report, "wasxfail") and os.environ.get("HOLDFAST_SKIPS") == "fail":
        report.outcome, report.longrepr = "failed", f"{_reason(report)} (HOLDFAST_SKIPS=fail allows no skip)"
    return report


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "needs(NAME, ...): skipped without these programs, or without root")


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    require(*needs_of(item))


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    return _fail_if_skipped((yield))


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_make_collect_report() -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    return _fail_if_skipped((yield))


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    for reason, count in Counter(map(_reason, terminalreporter.stats.get("skipped", []))).most_common():
        terminalreporter.write_line(f"{count} skipped: {reason}", yellow=True)
