"""A change on one server reaches the programs on the others."""

from __future__ import annotations

import json
import time
from typing import NamedTuple

import pytest
from support.environment import Environment
from support.hosts import TOOLS
from support.leaks import LeakSearch
from support.people import Person, digest, random_value
from support.report import Report
from support.waiting import wait_for

WATCH_LOG = "/var/tmp/watched.jsonl"
MAPPING = "/v1/applications/bank/mappings/user:hf-alice"


def test_watching_program_gets_a_new_value(env: Environment, store: dict[str, str], leak_search: LeakSearch, report: Report) -> None:
    def seen_at(value: str) -> float | None:
        lines = map(json.loads, env.ssh("s1", f"cat {WATCH_LOG}").splitlines())
        return next((line["at"] for line in lines if line["digests"]["password"] == digest(value)), None)

    def write(value: str) -> float:
        body = {"properties": {"host": "sftp.example.com", "password": value}}
        response = Person(env, "anna").send("m1", "PUT", "/v1/applications/files/config/transfer", body)
        assert response.status == 200
        return response.at

    changed = random_value()
    leak_search.secrets["the changed value"] = changed.encode()
    watch = f"systemd-run --quiet --unit=watcher --uid=hf-alice /opt/ssod/current/bin/python {TOOLS}/watch.py {WATCH_LOG}"
    env.ssh("s1", f"install -o hf-alice /dev/null {WATCH_LOG} && {watch}")
    wait_for(lambda: seen_at(store["password"]), "the watcher has the current value")
    written = write(changed)
    seen = wait_for(lambda: seen_at(changed), "the watcher has the new value")
    env.ssh("s1", "systemctl stop watcher")
    write(store["password"])
    report.seconds("change_seen_after", max(0.0, seen - written), target=1)


class Switch(NamedTuple):
    """`off` and `on` are the bodies that an administrator sends to `path`. While it is off, servers refuse with `problem`."""

    problem: str
    administrator: str
    path: str
    off: object
    on: object


@pytest.mark.parametrize(
    "switch",
    [
        Switch("sso-disabled", "adam", "/v1/sso", {"enabled": False}, {"enabled": True}),
        Switch("mapping-disabled", "anna", MAPPING, *({"external_id": "A1", "disabled_by_administrator": disabled} for disabled in (True, False))),
    ],
    ids=["sso", "mapping"],
)
def test_disabling_takes_effect_on_every_server(switch: Switch, env: Environment, alice: Person, report: Report) -> None:
    problem, administrator, path, off, on = switch

    def all_answer(status: int, problem: str) -> bool:
        responses = (alice.send(host, "GET", "/v1/applications/bank/credentials") for host in ("m2", "s1"))
        return all((response.status, response.problem) == (status, problem) for response in responses)

    assert all_answer(200, "")
    disabled = Person(env, administrator).send("m1", "PUT", path, off)
    assert disabled.status == 200
    wait_for(lambda: all_answer(403, problem), "the other servers refuse")
    seconds = time.time() - disabled.at
    assert Person(env, administrator).send("m1", "PUT", path, on).status == 200
    wait_for(lambda: all_answer(200, ""), "the credentials are available again")
    report.seconds(f"{problem}_seen_after", seconds, target=5)
