"""Runs a benchmark with its own PostgreSQL, and always removes everything afterwards."""

from __future__ import annotations

import tempfile
import traceback
from collections.abc import Callable
from pathlib import Path

from figures import Figure, finish, log
from postgres import Postgres


def run(postgres: Postgres, measure: Callable[[Path], list[Figure]], report: Path, *, quick: bool) -> int:
    """Like `run_in_directory`, while this PostgreSQL runs."""

    def start_and_measure(root: Path) -> list[Figure]:
        postgres.start()
        return measure(root)

    try:
        return run_in_directory(start_and_measure, report, quick=quick)
    finally:
        postgres.remove()


def run_in_directory(measure: Callable[[Path], list[Figure]], report: Path, *, quick: bool) -> int:
    """Return the exit code: 1 if a target is missed, 2 if the measurement failed. `measure` gets a temporary directory."""
    try:
        with tempfile.TemporaryDirectory(prefix="hf-bench-") as root:
            figures = measure(Path(root))
    except AssertionError as error:
        log(str(error))
        return 2
    except KeyboardInterrupt:
        return 130
    except Exception:
        traceback.print_exc()  # an uncaught exception would give exit code 1, which means that a target was missed
        return 2
    return finish(figures, report, quick=quick)
