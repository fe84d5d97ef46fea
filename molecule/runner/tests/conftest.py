from __future__ import annotations

import shutil

import pytest
from support.environment import Environment
from support.jobs import Jobs


@pytest.fixture(scope="session")
def jobs(env: Environment) -> Jobs:
    shutil.rmtree(env.state / "awx", ignore_errors=True)
    jobs = Jobs(env, env.state / "awx")
    jobs.make_archive("--archive", jobs.archive.name, "--python", "3.13")
    return jobs
