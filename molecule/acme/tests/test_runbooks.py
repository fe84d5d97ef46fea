"""Runs the runbook for a certificate that was not renewed."""

from __future__ import annotations

from functools import partial

from support import runbooks
from support.certbot import renew, renewal_problem, served_serial, wait_until_served
from support.environment import Environment
from support.probes import Probes
from support.report import Report
from support.waiting import wait_for


def test_new_key_of_ssod_is_refused_until_a_playbook_announces_it(env: Environment, probes: Probes, report: Report) -> None:
    runbook, recording = partial(runbooks.runbook, env=env, report=report), probes.record()
    old, new = served_serial(env, "m1"), renew(env, "m1", "--new-key")
    assert "--reuse-key" in wait_for(lambda: renewal_problem(env, "m1"), "m1 reports the new key")
    assert served_serial(env, "m1") == old
    with runbook("certificate-not-renewed") as book:
        book.run("m1")
        book.run("m1")
    wait_until_served(env, "m1", new)
    wait_for(lambda: not renewal_problem(env, "m1"), "the report has ended")
    assert [line for lines in recording.read().lines.values() for line in lines if not line["ok"]] == []
