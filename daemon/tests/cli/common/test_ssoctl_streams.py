"""`ssoctl` with a closed, full or missing standard stream."""

from __future__ import annotations

import os
import subprocess

import pytest
from fake_ssod import FakeSsod
from ssoctl_harness import Ssoctl
from ssoctl_samples import status_document


@pytest.mark.parametrize(("state", "code"), [("attached", 0), ("detached", 5)])
def test_status_has_its_own_exit_code_if_its_output_is_closed(fake: FakeSsod, ssoctl: Ssoctl, state: str, code: int) -> None:
    """With `set -o pipefail`, `ssoctl status | grep -q attached` must not fail with 1, which means refused."""
    fake.answers["GET /v1/status"] = status_document(state=state)
    read, write = os.pipe()
    os.close(read)
    with os.fdopen(write, "wb") as nobody:
        process = subprocess.run(
            ssoctl.command("status"), env=ssoctl.environment, stdout=nobody, stderr=subprocess.PIPE, check=False
        )
    assert (process.returncode, process.stderr) == (code, b"")


def test_status_says_that_the_disk_is_full(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/status"] = status_document()
    with open("/dev/full", "wb") as full:
        process = subprocess.run(ssoctl.command("status"), env=ssoctl.environment, stdout=full, stderr=subprocess.PIPE, check=False)
    assert process.returncode == 2
    assert process.stderr.startswith(b"ssoctl: the output cannot be written: No space left on device\n  next: ")


def test_remove_refuses_if_standard_input_is_closed(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """Some programs start their child processes without a standard input."""
    command = ["sh", "-c", 'exec "$@" <&-', "sh", *ssoctl.command("servers", "remove", "s2")]
    process = subprocess.run(command, env=ssoctl.environment, capture_output=True, text=True, check=False)
    assert (process.returncode, fake.requests) == (2, [])
    assert "add --yes" in process.stderr


def test_error_has_its_exit_code_if_nobody_reads_it(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """An example is `ssoctl servers list 2>&1 | head -1`."""
    read, write = os.pipe()
    os.close(read)
    command = ssoctl.command("servers", "list")
    with os.fdopen(write, "wb") as nobody:
        assert subprocess.run(command, env=ssoctl.environment, stdout=nobody, stderr=nobody, check=False).returncode == 2
