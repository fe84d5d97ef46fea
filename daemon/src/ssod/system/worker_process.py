"""The main loop of a worker: a separate process for work that would block `ssod`, or whose keys must not stay in memory.

A worker reads one request of JSON from each line of standard input, and answers it with one line (schemas/worker.py). So keys and
passphrases go through a pipe, never through argv or the environment. It ends when its input ends, for example if `ssod` ends.
"""

import os
import sys
from collections.abc import Callable
from contextlib import suppress
from typing import Any, NoReturn

import msgspec

from ssod.errors import SsodError, StaleEpoch
from ssod.schemas.worker import WorkerAnswer, WorkerError
from ssod.system.memory import protect_memory

ErrorClasses = tuple[type[SsodError], ...]


def serve_requests(
    request_type: object,
    handle: Callable[[Any], object],
    *,
    errors: ErrorClasses = (SsodError,),
    on_end: Callable[[], None] = lambda: None,
) -> NoReturn:
    """Answer each request with what `handle` returns, or with one of the `errors`. Any other exception ends the process."""
    protect_memory()
    try:
        for line in sys.stdin.buffer:
            answer = _answer(handle, msgspec.json.decode(line, type=request_type), errors)
            with suppress(BrokenPipeError):  # the caller has ended in the meantime
                sys.stdout.buffer.write(msgspec.json.encode(answer) + b"\n")
                sys.stdout.buffer.flush()
    except KeyboardInterrupt:  # ssoctl reports it
        sys.exit(130)
    on_end()
    # Exit at once. A normal exit would first delete all Python modules, which takes up to a fifth of this process's CPU time.
    os._exit(0)


def _answer(handle: Callable[[Any], object], request: object, errors: ErrorClasses) -> WorkerAnswer:
    try:
        return WorkerAnswer(msgspec.Raw(msgspec.json.encode(handle(request))))
    except errors as error:
        stale_epoch = (error.ours, error.database, error.master) if isinstance(error, StaleEpoch) else None
        return WorkerAnswer(error=WorkerError(error.problem, error.detail, error.next_step, error.conditions, stale_epoch))


def lower_priority(niceness: int) -> None:
    with suppress(OSError):  # if the priority cannot be changed, continue with the present one
        os.nice(niceness)
