"""The first play refuses distributions and closed ports of new hosts, before it changes any host. For hosts that are set up, it warns."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager

import pytest
from support.environment import Environment

pytestmark = pytest.mark.order(-2)
HEADING = "refused, and nothing was changed"


@contextmanager
def changed(env: Environment, host: str, change: str, undo: str) -> Iterator[None]:
    env.ssh(host, change)
    try:
        yield
    finally:
        env.ssh(host, undo)


def test_every_host_that_cannot_run_its_roles_is_named_at_once(env: Environment) -> None:
    """r1 has the Python of an old distribution, which cannot run any module."""
    inventory = env.state / "unfit.json"
    groups = {"sso_servers": {"r1": {"ansible_python_interpreter": "/bin/false"}}, "sso_monitoring": {"db1": {}}, "sso_quorum_device": {"s2": {}}}
    inventory.write_text(json.dumps({name: {"hosts": hosts} for name, hosts in groups.items()}))
    old = "printf 'ID=rocky\\nVERSION_ID=8.10\\nPRETTY_NAME=\"Rocky Linux 8.10\"\\n' >/run/old && mount --bind /run/old /usr/lib/os-release"
    with changed(env, "r1", old, "umount /usr/lib/os-release"), env.using(inventories=[inventory, *env.inventories]):
        run = env.run_failing_playbook("site")
    reasons = [
        "r1 runs Rocky Linux 8.10: use Debian 12 or 13",
        "which has no package of Prometheus: run your own there and set sso_monitoring_install to false",
        "s2 runs AlmaLinux 10.0 (stand-in) and is in group sso_quorum_device",
    ]
    assert [each for each in [HEADING, *reasons] if each not in run.text] == []
    assert run.changed == 0


def test_hosts_that_are_set_up_keep_working_after_an_upgrade_to_another_distribution(env: Environment) -> None:
    """The database host has no ssod. It has the packages of Enterprise Linux, so only the check runs there."""
    check = env.state / "check-platform.json"
    task = {"ansible.builtin.include_role": {"name": "holdfast.sso.common", "tasks_from": "platform"}}
    check.write_text(json.dumps([{"hosts": "db1", "become": True, "gather_facts": False, "tasks": [task]}]))
    new = "printf 'ID=fedora\\nVERSION_ID=50\\nPRETTY_NAME=Newer\\n' >/run/new && mount --bind /run/new /usr/lib/os-release"
    for host, playbook in (("m2", "site"), ("db1", check)):
        with changed(env, host, new, "umount /usr/lib/os-release"):
            run = env.run_playbook(playbook)
        assert f"[WARNING]: {host} runs Newer, on which Holdfast has not been tested" in run.text
        assert run.changes == []


def test_a_port_that_firewalld_closes_is_named_and_then_opened(env: Environment) -> None:
    env.ssh("m1", "firewall-cmd --permanent --remove-service=holdfast-ssod && firewall-cmd --reload && firewall-cmd --add-port=9999/tcp")
    warned = env.run_playbook("site", "-e", "sso_firewalld_zone=")
    assert f"[WARNING]: m2 cannot reach port 7443/tcp of m1 ({env.address('m1')}): a firewall rejects it" in warned.text
    assert "m1 runs firewalld: name the zone of the other hosts in sso_firewalld_zone" in warned.text
    in_wrong_zone = env.run_playbook("site", "-e", "sso_firewalld_zone=internal")
    assert "[WARNING]: m2 cannot reach port 7443/tcp of m1" in in_wrong_zone.text
    assert env.run_playbook("site").changes == ["holdfast.sso.server : Open the port of ssod in firewalld on m1"]
    assert "9999/tcp" in env.ssh("m1", "firewall-cmd --list-ports"), "a rule of somebody else was lost"


def test_a_port_is_closed_if_packets_are_dropped_or_rejected_like_those_for_a_port_without_a_listener(env: Environment) -> None:
    def rule(source: str, action: str) -> str:
        """Only for new connections. `ct state new` would also match those that were open before the kernel began to track them."""
        return f"ip saddr {env.address(source)} tcp dport 5432 tcp flags & (syn | ack) == syn {action};"

    table = f"table inet test {{ chain input {{ type filter hook input priority -10; {rule('m1', 'drop')} {rule('m2', 'reject')} }}; }}"
    with changed(env, "db1", f"nft '{table}'", "nft delete table inet test"):
        # The check of the ports comes first. A later task fails if it needs a new connection to the database.
        run = env.run_playbook("site", "--check", "-e", "sso_firewalld_zone=", check=False)
    port = f"cannot reach port 5432/tcp of db1 ({env.address('db1')})"
    assert [each for each in (f"[WARNING]: m1 {port}: nothing answers", f"[WARNING]: m2 {port}: a firewall rejects it") if each not in run.text] == []
    assert run.code == 0 or "the SSO database cannot be used" in run.text
    env.wait_until_healthy()


def test_a_postgresql_whose_data_has_vanished_is_not_initialized_again(env: Environment) -> None:
    """As if its volume were not mounted."""
    data = "/var/lib/pgsql/data"
    with changed(env, "db1", f"systemctl stop postgresql && mount -t tmpfs none {data}", f"umount {data} && systemctl start postgresql"):
        run = env.run_failing_playbook("site")
    assert (HEADING in run.text, "run restore_database.yml" in run.text, run.changed) == (True, True, 0)
    env.wait_until_healthy()
