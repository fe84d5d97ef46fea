"""What an upgrade of the distribution leaves behind. The hosts have only one version of PostgreSQL and of Python, so the tests imitate it.

They leave an old installation on the host, so this file comes after test_interrupted_site.py, which compares the host's files.
"""

from __future__ import annotations

from support.environment import Environment
from support.waiting import wait_for

HOST = "all1"


def test_site_follows_pg_upgradecluster(env: Environment) -> None:
    retired = "# This cluster was upgraded to a newer major version.\n\nmanual\n"
    try:
        env.ssh(HOST, "cd /etc/postgresql && rm */main/conf.d/holdfast*.conf && systemctl restart postgresql && mkdir /tmp/old && cp -a */main /tmp/old")
        env.ssh(HOST, f"mv /tmp/old /etc/postgresql/14 && cd /etc/postgresql/14/main && printf '{retired}' >start.conf")
        env.ssh(HOST, "install -d -o postgres /var/lib/postgresql/14/main")
        env.ssh(HOST, "pg_conftool 14 main set data_directory /var/lib/postgresql/14/main && pg_conftool 14 main set port 5439")
        assert len(env.ssh(HOST, "pg_lsclusters --no-header").splitlines()) == 2
        wait_for(lambda: "pg_upgradecluster" in env.ssh(HOST, "ssoctl status", check=False), "the status names the cause")
        env.run_playbook("site")
    finally:
        env.ssh(HOST, "rm -rf /etc/postgresql/14 /var/lib/postgresql/14")
    env.wait_until_healthy()


def test_site_repairs_a_server_whose_python_is_gone(env: Environment) -> None:
    env.ssh(HOST, "systemctl stop ssod && cd /opt/ssod && old=$(readlink current) && mv $old ${old%-py*}-py3.10 && ln -sfn ${old%-py*}-py3.10 current")
    env.ssh(HOST, "ln -sfn /usr/bin/python3.10 /opt/ssod/current/bin/python")
    assert "is gone, as after an upgrade of the distribution" in env.ssh(HOST, "ssoctl status 2>&1", check=False)
    env.run_playbook("site")
    env.wait_until_healthy()
