"""Runs a module of ssod as a separate process, so that the keys that it opens are gone when it ends."""

import subprocess
import sys
from collections.abc import Mapping
from importlib.util import find_spec
from typing import TypeVar

import msgspec

from ssod.cli.common.errors import CliError, ProblemError, UsageError
from ssod.schemas.worker import WorkerAnswer, WorkerError

T = TypeVar("T")


def require_database_packages() -> None:
    """Raise ModuleNotFoundError on a client, where a worker that opens a database would end with a traceback."""
    if find_spec("sqlalchemy") is None:
        raise ModuleNotFoundError(name="sqlalchemy")


def run_worker(module: str, request: Mapping[str, object], result_type: type[T]) -> T:
    """Raises ProblemError if the worker refuses the request."""
    try:
        content = msgspec.json.encode(request)
    except UnicodeEncodeError:
        raise UsageError("an argument is not valid UTF-8", next_step="use another name") from None
    command = [sys.executable, "-I", "-m", module]
    process = subprocess.run(command, input=content, stdout=subprocess.PIPE, check=False)  # noqa: S603  our own module
    if process.returncode != 0:
        raise CliError(f"the process {module} ended with status {process.returncode}", next_step="see its messages above")
    return WorkerAnswer.decode(process.stdout).unwrap(result_type, _to_problem)


def _to_problem(error: WorkerError) -> ProblemError:
    return ProblemError(error.detail, name=error.problem, status=409, conditions=error.conditions, next_step=error.next_step or "")
