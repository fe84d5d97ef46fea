"""The answer of every worker process (system/worker_process.py).

The format may change with any build, because a process always starts its workers from its own installation.
"""

from collections.abc import Callable
from typing import TypeVar

import msgspec

T = TypeVar("T")


class WorkerError(msgspec.Struct, frozen=True):
    """The parts of an SsodError. `stale_epoch` has the arguments of StaleEpoch, if it is that error."""

    problem: str
    detail: str
    next_step: str | None
    conditions: tuple[str, ...]
    stale_epoch: tuple[int, int, str | None] | None = None


class WorkerAnswer(msgspec.Struct, frozen=True):
    result: msgspec.Raw = msgspec.Raw(b"null")
    error: WorkerError | None = None

    @staticmethod
    def decode(line: bytes) -> "WorkerAnswer":
        return msgspec.json.decode(line, type=WorkerAnswer)

    def unwrap(self, result_type: type[T], to_exception: Callable[[WorkerError], Exception]) -> T:
        """Return the result, or raise what `to_exception` makes of the error."""
        if self.error is not None:
            raise to_exception(self.error)
        return msgspec.json.decode(self.result, type=result_type)
