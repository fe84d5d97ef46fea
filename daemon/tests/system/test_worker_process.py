"""A worker answers each line with one line, and ends with its input."""

from __future__ import annotations

import subprocess
import sys

from ssod.schemas.worker import WorkerAnswer

WORKER = """
import sys
from ssod.errors import InvalidValue, Refused, StaleEpoch
from ssod.system.worker_process import serve_requests

def handle(word):
    if word == "stale":
        raise StaleEpoch(1, 2, "m2")
    if word == "unexpected":
        raise InvalidValue("a defect")
    return word + "\\n"

serve_requests(str, handle, errors=(Refused,), on_end=lambda: print("ended", file=sys.stderr))
"""


def run_worker(requests: bytes) -> subprocess.CompletedProcess[bytes]:
    return subprocess.run([sys.executable, "-c", WORKER], input=requests, capture_output=True, check=False)


def test_worker_continues_after_an_error_that_it_has_answered() -> None:
    done = run_worker(b'"stale"\n"last line without an end"')
    refused, answered = map(WorkerAnswer.decode, done.stdout.splitlines())
    assert refused.error is not None
    assert (refused.error.problem, refused.error.stale_epoch) == ("stale-epoch", (1, 2, "m2"))
    assert answered.unwrap(str, AssertionError) == "last line without an end\n"
    assert (done.returncode, done.stderr) == (0, b"ended\n")


def test_unexpected_error_ends_the_worker_with_a_traceback() -> None:
    done = run_worker(b'"unexpected"\n"next"\n')
    assert (done.returncode, done.stdout) == (1, b"")
    assert b"InvalidValue: a defect" in done.stderr
