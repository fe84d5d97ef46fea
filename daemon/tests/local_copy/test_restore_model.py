"""Random histories of changes, restores and faults on three servers, compared with an oracle (support/restore_oracle.py).

HOLDFAST_RESTORE_SEEDS=FIRST-LAST runs other seeds.
"""

from __future__ import annotations

import itertools
import os
import time
import traceback
from collections.abc import Sequence
from pathlib import Path

import pytest
from offline_fixtures import Site, run_on_site
from restore_model import Model, Step, choose_steps

STEPS = 40
# After a failure, look for a shorter list of steps for this long (seconds).
SHORTENING_SECONDS = 120


def seeds() -> list[object]:
    if wanted := os.environ.get("HOLDFAST_RESTORE_SEEDS"):
        first, _, last = wanted.partition("-")
        return list(range(int(first), int(last or first) + 1))
    return [1, *(pytest.param(each, marks=pytest.mark.slow) for each in (2, 3, 4, 5, 9, 2208, 3323, 3447))]


def find_failure(root: Path, steps: Sequence[Step]) -> tuple[int, str] | None:
    """How many steps have run, and what was wrong."""
    done = 0

    async def scenario(site: Site) -> None:
        nonlocal done
        model = Model(site)
        await model.begin()
        for step in steps:
            done += 1
            await model.run(step)
        await model.finish()

    root.mkdir()
    try:
        run_on_site(root, scenario)
    except AssertionError as error:
        return done, "".join(traceback.format_exception(error, limit=-1))
    return None


def shorten(root: Path, steps: list[Step], problem: str) -> tuple[list[Step], str]:
    runs, deadline, size = itertools.count(), time.monotonic() + SHORTENING_SECONDS, len(steps)
    while size := size // 2:
        for start in reversed(range(0, len(steps), size)):
            fewer = steps[:start] + steps[start + size :]
            if time.monotonic() < deadline and (failure := find_failure(root / str(next(runs)), fewer)):
                steps, problem = fewer[: failure[0]], failure[1]
    return steps, problem


@pytest.mark.parametrize("seed", seeds())
def test_nobody_goes_back_or_loses_a_value_without_a_decision(tmp_path: Path, seed: int) -> None:
    steps = choose_steps(seed, STEPS)
    if failure := find_failure(tmp_path / "all", steps):
        steps, problem = shorten(tmp_path, steps[: failure[0]], failure[1])
        pytest.fail(f"seed {seed}: {problem}\nafter {steps}", pytrace=False)
