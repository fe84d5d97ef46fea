# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The role writes its files in a temporary directory. A script plays systemd, and a small server plays Prometheus."""

from __future__ import annotations

import json
import os
import pathlib
import subprocess
import sys
import threading
import typing as t
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
from ansible_collections.holdfast.sso.plugins.modules._monitoring import list_unreached
from ansible_collections.holdfast.sso.tests.unit.support.rig import Outcome, run_module

SECRET = "https://hooks.example.com/canary"
TARGETS = [{"labels": {"server": "m1"}, "health": "up"}, {"labels": {"server": "m2"}, "health": "down", "scrapeUrl": "https://m2", "lastError": "refused"}]
SYSTEMCTL = """#!/bin/sh
cd "${0%/*}"
case $1 in
is-enabled) echo enabled ;;
is-active) echo active ;;
restart) sha256sum "$PWD/it.d/holdfast.conf" >stamp.started; sha256sum "$PWD/rules.yml" >stamp.reloaded; echo "$1" >>calls ;;
reload) sha256sum "$PWD/rules.yml" >stamp.reloaded; echo "$1" >>calls ;;
esac
"""


class Prometheus(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"data": {"activeTargets": TARGETS}}).encode())


@pytest.fixture
def converge(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[t.Callable[..., Outcome]]:
    (tmp_path / "systemctl").write_text(SYSTEMCTL)
    (tmp_path / "systemctl").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    unit = {"dropin": f"{tmp_path}/it.d/holdfast.conf", "files": [f"{tmp_path}/rules.yml"], "stamp": f"{tmp_path}/stamp"}
    with HTTPServer(("127.0.0.1", 0), Prometheus) as server:
        wanted = {"directory": str(tmp_path), "user": "root", "units": {"it": unit}, "servers": ["m1"], "scrape_seconds": 1}
        wanted["address"] = f"127.0.0.1:{server.server_port}"

        def run(rules: str = "good", dropin: str = "first", **options: t.Any) -> Outcome:
            files = [{"path": unit["files"][0], "content": rules, "check": ["grep", "good", "%s"]}, {"path": unit["dropin"], "content": dropin, "check": []}]
            return run_module("_monitoring", state="present", wanted=wanted, files=files, **options)

        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}).start()
        yield run
        server.shutdown()


@pytest.mark.medium
@pytest.mark.needs("root")
def test_service_is_restarted_or_reloaded_for_what_it_has_not_read(tmp_path: pathlib.Path, converge: t.Callable[..., Outcome]) -> None:
    assert (converge().changed, converge().changed) == (True, False)
    assert {"prepared": "reload it"} in converge("good too", check=True)["diff"]
    assert {"prepared": "restart it"} in converge(dropin="second", check=True)["diff"]
    assert (tmp_path / "calls").read_text() == "restart\n"
    (tmp_path / "rules.yml").write_text("good too")  # as by an interrupted run
    assert converge("good too")["diff"] == [{"prepared": "reload it"}]
    assert (tmp_path / "calls").read_text() == "restart\nreload\n"


@pytest.mark.medium
@pytest.mark.needs("root")
def test_nothing_is_written_if_a_check_fails(tmp_path: pathlib.Path, converge: t.Callable[..., Outcome]) -> None:
    assert "does not accept the new" in converge("bad")["msg"]
    assert [*tmp_path.rglob("*.yml"), *tmp_path.rglob("*.conf")] == []


def test_servers_that_prometheus_does_not_reach_are_named_with_the_reason() -> None:
    assert list_unreached(["m3", "m2", "m1"], TARGETS) == ["m2 (https://m2): refused", "m3 (no target yet): not asked yet"]


@pytest.mark.slow
@pytest.mark.needs("amtool", "root")
@pytest.mark.parametrize(
    ("receiver", "fault"),
    [
        ({"name": "operators on call", "webhook_configs": [{"url": SECRET}]}, ""),
        ({"webhook_config": [{"url": SECRET}]}, "field webhook_config not found"),
        ({"webhook_configs": SECRET}, "cannot unmarshal !!str ******** into"),
    ],
)
def test_mistake_in_the_receiver_is_named_and_its_secrets_are_not(tmp_path: pathlib.Path, receiver: dict[str, t.Any], fault: str) -> None:
    role = pathlib.Path(__file__).resolve().parents[4] / "roles/monitoring"
    files = [str(role / path) for path in ("defaults/main.yml", "vars/main.yml")]
    tasks = [{"holdfast.sso._monitoring": {"state": state}} for state in ("prepared", "present")]
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "vars_files": files, "tasks": tasks}]))
    variables = {"sso_monitoring_directory": f"{tmp_path}/ours", "sso_alertmanager_receiver": receiver, "ansible_python_interpreter": sys.executable}
    variables |= {"_sso_monitoring_units": {}, "_sso_monitoring_user": "root", "_sso_os": {"package_manager": "apt"}}
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "mon1,", "-c", "local", "play.json", "-e", "@variables.json", "--diff", "-vvv"]
    (tmp_path / "variables.json").write_text(json.dumps(variables))
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    output = " ".join(done.stdout.split())
    assert done.returncode == (2 if fault else 0), output
    assert (f"does not accept sso_alertmanager_receiver: yaml: unmarshal errors: line 9: {fault}" in output) == bool(fault), output
    assert "canary" not in done.stdout + done.stderr
    assert fault or SECRET in (tmp_path / "ours/alertmanager.yml").read_text()
