"""`ssoctl` on a host without ssod, with real servers. The scenario `clients` tests the parts that need systemd."""

from __future__ import annotations

import json
import os
import signal
import sqlite3
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path

import pytest
from needs import find_program
from pki import Authority
from postgres import running_postgres
from servers import FIELDS, Fleet, Server
from waiting import LIMIT, wait_for

OBEY_FILE_MODES = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] if os.geteuid() == 0 else []
CONFIG = "/v1/applications/app/config/db"


class ClientHost:
    """The host web1, with one delivery."""

    def __init__(self, root: Path, *servers: Server) -> None:
        self.root, self.file, self.plan = root, root / "app.conf", root / "deliveries.json"
        root.mkdir()
        self.certificate, key = servers[0].authority.issue(root, "web1", ssod=False)
        listed = "".join(f'[[servers]]\nname = "{each.name}"\naddress = "{each.address}"\n' for each in servers)
        self.config = root / "client.toml"
        self.config.write_text(f'certificate = "{self.certificate}"\nkey = "{key}"\nca = "{servers[0].ca}"\n{listed}')
        self.write_plan("password = @sso(app/db/password)\n")

    def write_plan(self, template: str) -> None:
        delivery = {"name": "app.conf", "template": [template], "dest": str(self.file), "owner": str(os.getuid())}
        directories = {"state_directory": str(self.root), "runtime_directory": str(self.root)}
        metrics = {"metrics_file": str(self.root / "deliver.prom")}
        self.plan.write_text(json.dumps({"revision": "1", "deliveries": [delivery], **directories, **metrics}))

    @property
    def _environment(self) -> dict[str, str]:
        return os.environ | {"SSOD_CLIENT_CONFIG": str(self.config)}

    def ssoctl(self, *arguments: str | Path, stdin: str = "") -> subprocess.CompletedProcess[str]:
        command = [*OBEY_FILE_MODES, sys.executable, "-m", "ssod.cli", *arguments]
        return subprocess.run(
            command, env=self._environment, input=stdin, capture_output=True, text=True, timeout=LIMIT, check=False
        )

    def status(self) -> subprocess.CompletedProcess[str]:
        return self.ssoctl("deliver", "status", "--file", self.plan)

    @contextmanager
    def delivering(self) -> Iterator[None]:
        with subprocess.Popen([sys.executable, "-m", "ssod.cli", "deliver", "--file", self.plan], env=self._environment) as service:
            try:
                yield
                assert service.poll() is None
            finally:
                service.kill()

    def wait_for_password(self, password: str) -> None:
        wait_for(lambda: self.file.exists() and self.file.read_text() == f"password = {password}\n", f"the file has {password}")


def allow(server: Server, *users: str) -> None:
    server.ok("PUT", "/v1/applications/app", {"enabled": True, "users": list(users), "fields": FIELDS})


def put(server: Server, password: str) -> None:
    server.ok("PUT", CONFIG, {"properties": {"password": password}})


@pytest.fixture
def servers(fleet: Callable[..., Fleet]) -> list[Server]:
    servers = fleet("m1", "s1").servers
    allow(servers[0], "certificate:web1")
    put(servers[0], "one")
    wait_for(lambda: servers[1].ok("GET", "/v1/applications/app")["users"] == ["certificate:web1"], "s1 knows the right")
    return servers


def test_commands_go_on_to_the_next_server_and_name_all_that_fail(servers: list[Server], tmp_path: Path) -> None:
    m1, s1 = servers
    host = ClientHost(tmp_path / "web1", s1, m1)
    s1.stop(signal.SIGKILL)
    assert host.ssoctl("exec", "app", "db", "--", "printenv", "PASSWORD").stdout == "one\n"
    assert host.ssoctl("decrypt", "app", "here", stdin=host.ssoctl("encrypt", "app", "here", stdin="text").stdout).stdout == "text"
    assert host.ssoctl("config", "get", "app", "missing").returncode == 4
    assert host.ssoctl("config", "put", "app", "db", "--set", "host=x").returncode == 3
    assert host.ssoctl("--socket", m1.socket, "config", "put", "app", "db", "--set", "host=x").returncode == 0
    host.config.write_text(host.config.read_text().replace('name = "m1"', 'name = "m2"'))
    refused = host.ssoctl("config", "get", "app", "db")
    assert refused.returncode == 6 and s1.address in refused.stderr and "not valid for 'm2'" in refused.stderr
    host.certificate.unlink()
    refused = host.ssoctl("config", "get", "app", "db")
    assert refused.returncode == 2 and f"{host.certificate} cannot be read" in refused.stderr


def test_check_names_a_missing_right_a_missing_field_and_a_wrong_placeholder(servers: list[Server], tmp_path: Path) -> None:
    host = ClientHost(tmp_path / "web1", servers[0])
    servers[0].ok("PUT", "/v1/applications/other", {"enabled": True, "users": ["user:other"], "fields": FIELDS})
    (host.root / "state.json").touch(0o000)  # like root's file, for another user
    assert "run this as root" in host.status().stderr
    assert host.ssoctl("deliver", "check", "--file", "-", stdin=host.plan.read_text()).returncode == 0
    for template, message in {
        "@sso(other/db/password)": "ssoctl application users other --add certificate:web1",
        "@sso(app/db/host)": "app.conf: line 1: app/db has no value for host, only for password",
        "@sso(app/gone/host)": "ssoctl config undelete app gone",
        "@sso(app/db)": "app.conf: line 1 has a wrong placeholder",
    }.items():
        host.write_plan(template)
        refused = host.ssoctl("deliver", "check", "--file", host.plan)
        assert refused.returncode == 1 and message in refused.stderr
    (tmp_path / "link").symlink_to(host.root)
    host.write_plan("@sso(app/db/password)")
    plan = json.loads(host.plan.read_text())
    plan["deliveries"].append(plan["deliveries"][0] | {"name": "twin", "dest": f"{tmp_path}/link/app.conf"})
    assert "twin: a link makes it the same file" in host.ssoctl("deliver", "check", "--file", "-", stdin=json.dumps(plan)).stderr
    (host.root / "state.json").unlink()  # so each delivery is new
    for dest, message in (host.root, "this is a directory"), (tmp_path / "link", "this is a symbolic link"):
        plan["deliveries"][1]["dest"] = str(dest)
        done = host.ssoctl("deliver", "check", "--file", "-", stdin=json.dumps(plan))
        assert (done.returncode, f"twin: {message}" in done.stderr) == (1, True)


def test_check_refuses_a_timer_as_the_unit_unless_the_delivery_has_it_already(
    servers: list[Server], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    host = ClientHost(tmp_path / "web1", servers[0])
    (tmp_path / "systemctl").write_text("#!/bin/sh\necho LoadState=loaded\n")
    (tmp_path / "systemctl").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    plan = json.loads(host.plan.read_text())
    plan["deliveries"][0]["action"] = {"verb": "restart", "unit": "app.timer"}
    for installed_unit, code in (("app.service", 1), ("app.timer", 0)):
        (host.root / "state.json").write_text(json.dumps({"deliveries": {"app.conf": {}}, "units": {installed_unit: {}}}))
        done = host.ssoctl("deliver", "check", "--file", "-", stdin=json.dumps(plan))
        assert (done.returncode, "name the service instead of app.timer" in done.stdout + done.stderr) == (code, True)


def test_status_asks_systemd_about_each_unit_once_and_can_leave_out_other_tasks(
    servers: list[Server], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    host, calls = ClientHost(tmp_path / "web1", servers[0]), tmp_path / "calls"
    (tmp_path / "systemctl").write_text(f"#!/bin/sh\necho $1 >>{calls}\nprintf 'ActiveState=active\\nSubState=running\\n'\n")
    (tmp_path / "systemctl").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    plan = json.loads(host.plan.read_text())

    def ask(files: int, units: int) -> tuple[list[str], int]:
        actions = ({"verb": "reload", "unit": f"u{number % units}.service"} for number in range(files))
        deliveries = [plan["deliveries"][0] | {"name": f"f {number}", "action": each} for number, each in enumerate(actions)]
        calls.write_text("")
        done = host.ssoctl("deliver", "status", "--json", "--file", "-", stdin=json.dumps(plan | {"deliveries": deliveries}))
        return [each["name"] for each in json.loads(done.stdout)["deliveries"]], len(calls.read_text().split())

    assert ask(50, 1)[1] == ask(5, 1)[1]
    monkeypatch.setenv("SSOD_SELECTED_DELIVERIES", "f 1\nu2.service")
    assert ask(50, 50) == ask(5, 5)
    assert ask(5, 5)[0] == ["f 1", "f 2"]


def test_file_follows_changes_through_faults(servers: list[Server], tmp_path: Path) -> None:
    m1, s1 = servers
    host = ClientHost(tmp_path / "web1", s1, m1)
    with host.delivering():
        assert host.ssoctl("deliver", "status", "--file", host.plan, "--wait", str(int(LIMIT))).returncode == 0
        assert host.file.read_text() == "password = one\n"
        assert "runs already" in host.ssoctl("deliver", "--file", host.plan).stderr
        s1.stop(signal.SIGKILL)
        put(m1, "two")
        host.wait_for_password("two")
        m1.ok("DELETE", CONFIG)
        wait_for(lambda: "failed" in host.status().stdout, "the delivery has failed")
        assert (host.status().returncode, host.file.read_text()) == (1, "password = two\n")
        put(m1, "three")
        host.wait_for_password("three")
        wait_for(lambda: host.status().returncode == 0, "the service has recorded the delivery")
    put(m1, "four")
    stopped = host.status()
    assert stopped.returncode == 1 and "behind" in stopped.stdout and "the service is stopped" in stopped.stdout
    allow(m1, "user:other")
    with host.delivering():
        wait_for(lambda: "--add certificate:web1" in (host.root / "state.json").read_text(), "the service is refused")
        allow(m1, "certificate:web1")
        host.wait_for_password("four")
        wait_for(lambda: host.status().returncode == 0, "the status is good")
        m1.stop(signal.SIGKILL)
        assert host.status().returncode == 6


def test_pending_value_is_checked_against_the_template(servers: list[Server], tmp_path: Path) -> None:
    host = ClientHost(tmp_path / "web1", servers[0])
    for password, code in (("canary", 0), ("canary;", 1)):
        servers[0].ok("PUT", f"{CONFIG}.next", {"properties": {"password": password}})
        done = host.ssoctl("deliver", "check", "--file", host.plan, "--pending", "app/db")
        assert (done.returncode, "does not fit" in done.stderr, "canary" in done.stdout + done.stderr) == (code, bool(code), False)


@pytest.mark.needs("promtool")
def test_metrics_have_the_state_and_an_expired_certificate_is_named(servers: list[Server], tmp_path: Path) -> None:
    host = ClientHost(tmp_path / "web1", servers[0])
    metrics = host.root / "deliver.prom"
    with host.delivering():
        for password, state in (("two", "current"), ("no fit", "failed")):
            put(servers[0], password)
            line = f'holdfast_delivery_state{{delivery="app.conf",state="{state}"}} 1'
            wait_for(lambda line=line: metrics.exists() and line in metrics.read_text(), f"the metrics have {state}")
        assert host.ssoctl("deliver", "retry", "--file", host.plan).returncode == 1
    subprocess.run([str(find_program("promtool")), "check", "metrics"], input=metrics.read_bytes(), check=True)
    samples = dict(line.split() for line in metrics.read_text().splitlines() if not line.startswith("#"))
    assert abs(float(samples["holdfast_delivery_last_contact_timestamp_seconds"]) - time.time()) < LIMIT
    assert float(samples["holdfast_delivery_certificate_expiry_timestamp_seconds"]) > time.time()
    assert "the service is stopped" in host.ssoctl("deliver", "retry", "--file", host.plan).stderr
    servers[0].authority.issue(host.root, "web1", ssod=False, days=-1)
    assert "this host's certificate has expired" in host.status().stdout
    Authority().issue(host.root, "web1", ssod=False)
    assert "may have missed a change of the CA" in host.status().stdout


def test_idle_service_reads_nothing_and_a_change_reads_only_its_configuration(servers: list[Server], tmp_path: Path) -> None:
    m1 = servers[0]
    host = ClientHost(tmp_path / "web1", m1)
    with host.delivering():
        host.wait_for_password("one")
        m1.ok("PUT", "/v1/applications/app/config/other", {"properties": {"password": "other"}})
        put(m1, "two")
        host.wait_for_password("two")
    assert sum("certificate:web1" in line for line in m1.audit.read_text().splitlines()) == 2


def test_refused_configuration_holds_up_no_other_one(servers: list[Server], tmp_path: Path) -> None:
    m1 = servers[0]
    m1.ok("PUT", "/v1/applications/app/config/broken", {"properties": {"password": "other"}})
    m1.stop()
    with closing(sqlite3.connect(tmp_path / "sso.db")) as database, database:
        database.execute("UPDATE config SET signature = NULL WHERE name = 'broken'")
    m1.start().refused("GET", "/v1/applications/app/config/broken?reveal=true")
    host = ClientHost(tmp_path / "web1", m1)
    plan = json.loads(host.plan.read_text())
    broken = {"name": "broken", "template": ["@sso(app/broken/password)"], "dest": str(host.root / "broken")}
    plan["deliveries"].append(plan["deliveries"][0] | broken)
    host.plan.write_text(json.dumps(plan))
    with host.delivering():
        host.wait_for_password("one")


def test_server_with_an_old_local_copy_takes_no_client_back(fleet: Callable[..., Fleet], tmp_path: Path) -> None:
    with running_postgres() as postgres:
        m1, m2 = fleet("m1", "m2", url=postgres.url()).servers
        allow(m1, "certificate:web1")
        put(m1, "old")
        m2.wait_for_copy_of_a_value()
        m2.stop()
        put(m1, "new")
        host = ClientHost(tmp_path / "web1", m2, m1)
        with host.delivering():
            host.wait_for_password("new")
        written = host.file.stat().st_mtime_ns
        m1.stop()
        postgres.stop()
        m2.start()
        wait_for(lambda: host.ssoctl("exec", "app", "db", "--", "printenv", "PASSWORD").stdout == "old\n", "m2 serves its copy")
        reads = m2.audit.read_text().count("certificate:web1")
        with host.delivering():
            # The service asks each server in turn, so by its second read it has received the first one.
            wait_for(lambda: m2.audit.read_text().count("certificate:web1") >= reads + 2, "the service has asked m2")
            postgres.start()
            wait_for(lambda: host.status().returncode == 0, "the database confirms the version")
        assert host.file.stat().st_mtime_ns == written
