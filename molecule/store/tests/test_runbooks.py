"""Makes the mistakes that the runbook wrong-value describes, and runs the page."""

from __future__ import annotations

import secrets
from functools import partial

from support import runbooks
from support.environment import Environment
from support.report import Report
from support.waiting import wait_for

DEFINITION = {"enabled": True, "users": ["user:root"], "fields": [{"name": "password", "masked": True}]}


def test_runbook_undoes_each_mistake(env: Environment, report: Report) -> None:
    name = f"mistakes-{secrets.token_hex(4)}"  # with a used name, the versions would not begin at 1
    path, runbook = f"/v1/applications/{name}", partial(runbooks.runbook, env=env, report=report)

    def write(config: str, password: str) -> int:
        return int(env.api("m1", "PUT", f"{path}/config/{config}", {"properties": {"password": password}})["version"])

    def wait_until_served(config: str, password: str | None) -> None:
        def served(host: str) -> str | None:
            status, answer = env.request(host, "GET", f"{path}/config/{config}?reveal=true")
            return None if status == 404 else answer["properties"]["password"]

        wait_for(lambda: {served(host) for host in env.servers} == {password}, f"all servers serve {password} for {config}")

    env.api("m1", "PUT", path, DEFINITION)
    write("db", "right")
    write("db", "wrong")
    with runbook("wrong-value") as book:
        run = partial(book.run, "s1", APP=name, NAME="db")
        run()
        run(VERSION="1")
        wait_until_served("db", "right")

        for deleted in (f"{path}/config/db", f"{path}?with_data=true"):
            env.api("m1", "DELETE", deleted)
            wait_until_served("db", None)
            run()
            wait_until_served("db", "right")

        last_good_change = env.api("m1", "GET", f"/v1/changes?application={name}")["changes"][0]["time"]
        write("db", "from the playbook")
        write("stray", "from the playbook")
        run(TIME=last_good_change)
        wait_until_served("db", "right")
        wait_until_served("stray", None)

        leaked = write("db", "leaked")
        write("db", "new")
        run(VERSION=str(leaked))
        assert "was destroyed" in env.request("m2", "GET", f"{path}/config/db/versions/{leaked}")[1]["detail"]
    env.api("m1", "DELETE", f"{path}?with_data=true")
