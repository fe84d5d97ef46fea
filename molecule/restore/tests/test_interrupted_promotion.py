"""Kills promote_master.yml again and again, each time at another point: during or after a task that changes something."""

from __future__ import annotations

from support.environment import Environment
from support.report import Report

TASK = "\nTASK ["


def active_servers(env: Environment) -> list[str]:
    return [host for host in env.servers if env.server(host)["mastership"] == "active"]


def test_killed_promotion_leaves_at_most_one_master_and_the_next_run_completes_it(env: Environment, report: Report) -> None:
    tasks = env.run_playbook("promote_master", "-e", f"sso_new_master={env.master_and_standby()[1]}").output.split(TASK)[1:]
    changing = {number for number, task in enumerate(tasks, 1) if "\nchanged: [" in task}
    points = sorted(changing | {number + 1 for number in changing})
    report.figures["promotions_killed"] = len(points)
    assert len(points) > 1
    for point in points:
        standby = env.master_and_standby()[1]
        with env.start_playbook("promote_master", "-e", f"sso_new_master={standby}") as playbook:
            playbook.wait_for_output(TASK, times=point)
        env.wait_for_modules(env.servers)
        assert len(active_servers(env)) <= 1, f"killed at task {point}"
        env.run_playbook("promote_master", "-e", f"sso_new_master={standby}")
        assert active_servers(env) == [standby], f"killed at task {point}"
