# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The role database on a real PostgreSQL in a temporary directory. A script plays systemd, with a unit like Red Hat's."""

from __future__ import annotations

import glob
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.local_hosts import make_host

pytestmark = [pytest.mark.slow, pytest.mark.needs("postgres"), pytest.mark.needs("root")]
SYSTEMCTL = """#!/bin/sh
[ "$1" != start ] || [ ! -e {root}/data/postmaster.pid ] || exit 0
case $1 in
show) echo "Environment=PGDATA={root}/data ExecStart={{ path={binaries}/postgres }}" ;;
enable) echo enabled >{root}/enabled ;;
is-enabled) cat {root}/enabled ;;
*) cd / && runuser -u postgres -- {binaries}/pg_ctl "$1" -D {root}/data -l {root}/data/out -o "-k {root}/data -c fsync=off" >/dev/null ;;
esac
"""


class Host:
    def __init__(self, root: pathlib.Path) -> None:
        self.root, self.data, self.binaries = root, root / "data", max(glob.glob("/usr/lib/postgresql/*/bin"))
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.port = free.getsockname()[1]
        root.chmod(0o755)
        self.data.mkdir()
        shutil.chown(self.data, "postgres", "postgres")
        for name, text in {"systemctl": SYSTEMCTL.format(root=root, binaries=self.binaries), "pg_lsclusters": "#!/bin/sh\n"}.items():
            (root / name).write_text(text)
            (root / name).chmod(0o755)

    def run(self, *arguments: str, included: t.Sequence[str] = (), servers: t.Sequence[str] = ("m1", "m2"), code: int = 0, **variables: t.Any) -> str:
        inventory = {"sso_database": {"hosts": {"db1": {"ansible_host": "127.0.0.1"}}}}
        inventory["sso_servers"] = {"hosts": {name: make_host(self.root / name) for name in servers}}
        tasks = [{"import_role": {"name": "holdfast.sso.database", "tasks_from": "converge", "public": False}, "when": not included}]
        tasks += [{"include_role": {"name": "holdfast.sso.database", "tasks_from": entry}} for entry in included]
        (self.root / "hosts.json").write_text(json.dumps(inventory))
        (self.root / "play.json").write_text(json.dumps([{"hosts": "db1", "connection": "local", "gather_facts": False, "tasks": tasks}]))
        variables = {
            "ansible_python_interpreter": sys.executable,
            "sso_certificate_python": sys.executable,
            "sso_control_dir": f"{self.root}/control",
            "sso_database_listen": "127.0.0.1",
            "sso_database_port": self.port,
            "_sso_database_tls": f"{self.root}/tls",
            "_sso_os": {"package_manager": "apt", "postgresql_server": "bash", "postgresql_packages": []},
        } | variables
        command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json", "-e", json.dumps(variables), *arguments]
        environment = os.environ | {"PATH": f"{self.root}:{os.environ['PATH']}", "HOME": str(self.root), "HOLDFAST_RUNNER": "false"}
        done = subprocess.run(command, cwd=self.root, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        assert done.returncode == code, done.stdout + done.stderr
        return " ".join((done.stdout + done.stderr).split())

    def sql(self, query: str, database: str = "postgres") -> str:
        psql = [f"{self.binaries}/psql", "-XAtq", f"--host={self.data}", f"--port={self.port}", f"--dbname={database}", f"--command={query}"]
        return subprocess.check_output(psql, user="postgres", cwd="/", text=True).strip()

    def list_logins(self) -> list[str]:
        return re.findall(r'(?m)^sso "(\w+)" ssod$', (self.data / "pg_ident.conf").read_text())


@pytest.fixture(scope="module")
def host() -> t.Iterator[Host]:
    with tempfile.TemporaryDirectory() as root:
        made = Host(pathlib.Path(root))
        try:
            assert "changed=0" not in made.run("--check")
            assert list(made.data.iterdir()) == []
            made.run()
            yield made
        finally:
            subprocess.run([made.root / "systemctl", "stop"], check=False)


def test_second_run_changes_nothing_in_three_tasks(host: Host) -> None:
    output = host.run()
    assert ("changed=0" in output, output.count("TASK [holdfast.sso.database :")) == (True, 3)
    assert "RUNNING HANDLER" not in output
    assert host.sql("SELECT pg_get_userbyid(datdba), datcollate, current_setting('ssl') FROM pg_database WHERE datname = 'sso'") == "ssod|C|on"
    assert ((host.root / "enabled").exists(), (host.data / "pg_hba.conf").owner(), host.list_logins()) == (True, "postgres", ["m1", "m2"])


def test_drift_is_predicted_and_repaired(host: Host) -> None:
    rules = host.data / "pg_hba.conf"
    before = rules.read_bytes() + b"# caf\xe9\n"
    rules.write_bytes(before.replace(b"host sso all all reject\n", b""))
    (host.root / "tls").chmod(0o755)
    host.sql("ALTER ROLE ssod CREATEDB; GRANT CONNECT ON DATABASE sso TO PUBLIC")
    too_much = "SELECT has_database_privilege('public', 'sso', 'CONNECT'), rolcreatedb FROM pg_roles WHERE rolname = 'ssod'"
    predicted = host.run("--check", "--diff")
    assert [each for each in ("+host sso all all reject", "NOCREATEDB", "REVOKE ALL", "0750 root postgres") if each not in predicted] == []
    assert host.sql(too_much) == "t|t"
    host.run()
    assert (host.sql(too_much), rules.read_bytes(), (host.root / "tls").stat().st_mode & 0o777) == ("f|f", before, 0o750)


def test_cluster_that_has_lost_our_settings_gets_them_back(host: Host) -> None:
    """As after pg_upgradecluster. One of them needs a restart."""
    (host.data / "conf.d/holdfast.conf").write_text(f"port = {host.port}\nlisten_addresses = ''\n")
    subprocess.run([host.root / "systemctl", "restart"], check=True)
    host.run()
    assert host.sql("SELECT current_setting('listen_addresses'), current_setting('ssl')") == "127.0.0.1|on"


def test_member_of_a_cluster_is_configured_and_reloaded_but_never_restarted(host: Host) -> None:
    started = host.sql("SELECT pg_postmaster_start_time()")
    host.run(included=["preflight", "install", "certificate", "configure", "sso_database"], _sso_database_is_member=True, sso_database_max_connections=50)
    pending = host.sql("SELECT name FROM pg_settings WHERE pending_restart")
    assert (pending, host.sql("SELECT pg_postmaster_start_time()")) == ("max_connections", started)
    host.run()


def test_setting_that_keeps_servers_out_is_refused_before_any_change(host: Host) -> None:
    host.sql("ALTER SYSTEM SET ssl = off")
    try:
        output = host.run(code=2, servers=["m1", "m2", "m3"])
    finally:
        host.sql("ALTER SYSTEM RESET ssl")
    assert (output.count("ALTER SYSTEM RESET ssl"), "changed=0" in output, host.list_logins()) == (1, True, ["m1", "m2"])


def test_certificates_keep_an_enrolled_server_until_it_is_removed_and_restart_nothing(host: Host) -> None:
    host.sql("CREATE TABLE server AS SELECT 'm2' AS name", "sso")
    started = host.sql("SELECT pg_postmaster_start_time()")
    assert "the inventory lacks m2" in host.run(included=["certificates"], servers=["m1", "m3"], sso_database_max_connections=50)
    assert (host.list_logins(), host.sql("SELECT pg_postmaster_start_time()")) == (["m1", "m2", "m3"], started)
    # The certificate of the database has the name db1, so it can log in as a server of that name.
    host.run(included=["certificates"], servers=["m1", "m2", "db1"])
    login = f"host=127.0.0.1 port={host.port} user=ssod dbname=sso sslmode=require sslcert={host.root}/tls/server.pem sslkey={host.root}/tls/server.key"
    with subprocess.Popen(["psql", "-XAt", login], user="postgres", group="postgres", stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as session:
        print("SELECT 1;", file=session.stdin, flush=True)
        assert session.stdout and session.stdout.readline() == "1\n"
        host.run(included=["certificates"], servers=["m1", "m2", "db1"], sso_removed_server="db1")
        assert (host.list_logins(), host.sql("SELECT count(*) FROM pg_stat_activity WHERE usename = 'ssod'")) == (["m1", "m2"], "0")
