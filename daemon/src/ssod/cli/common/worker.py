"""Runs a module of ssod as a separate process, so that the keys that it opens are gone when it ends."""

import subprocess
import sys
from collections.abc import Mapping
from typing import TypeVar

import msgspec

from ssod.cli.common.errors import CliError, ProblemError, UsageError
from ssod.schemas.recovery import RecoveryErrorDetails

T = TypeVar("T")


def run_worker(module: str, request: Mapping[str, object], answer_type: type[T]) -> T:
    try:
        content = msgspec.json.encode(request)
    except UnicodeEncodeError:
        raise UsageError("an argument is not valid UTF-8", next_step="use another name") from None
    command = [sys.executable, "-I", "-m", module]
    process = subprocess.run(command, input=content, stdout=subprocess.PIPE, check=False)  # noqa: S603  our own module
    if process.returncode != 0:
        raise CliError(f"the process {module} ended with status {process.returncode}", next_step="see its messages above")
    return msgspec.json.decode(process.stdout, type=answer_type)


def raise_refusal(refusal: RecoveryErrorDetails | None) -> None:
    if refusal is not None:
        raise ProblemError(
            refusal.detail, name=refusal.problem, status=409, conditions=refusal.conditions, next_step=refusal.next_step or ""
        )
