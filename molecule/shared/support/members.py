"""Changes the members of a scenario's cluster as a person would: by an edit of the inventory, and by the runbook."""

from __future__ import annotations

import json
import secrets
import subprocess
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

import yaml

from .cluster import Cluster
from .environment import Environment
from .probes import SLOW_PERIOD, count_lost_values, running_probes
from .report import Report
from .runbooks import runbook
from .waiting import wait_for, wait_for_no_problem

TRACES = (
    "cibadmin --query --scope configuration; corosync-cmapctl nodelist; crm_node --list; cat /etc/corosync/corosync.conf"
    " /etc/holdfast/sso-database.json /etc/postgresql/*/main/pg_ident.conf /etc/postgresql/*/main/conf.d/holdfast-cluster.conf"
)


def edit_inventory(cluster: Cluster, members: Sequence[str], *, plain: Sequence[str] = (), devices: Sequence[str] | None = None) -> None:
    """From now on, playbooks know only these members, the scenario's other hosts, and the further servers in `plain`."""
    env = cluster.env
    inventory = yaml.safe_load((env.state / "inventory.yml").read_text(encoding="utf-8"))["all"]
    groups = {name: list(group["hosts"]) for name, group in inventory["children"].items() if name != "spare"}
    groups |= {"sso_cluster": list(members), "sso_servers": [*groups["sso_servers"], *plain]}
    groups |= ({"sso_database": list(members)} if cluster.runs_database else {}) | ({} if devices is None else {"sso_quorum_device": list(devices)})
    inventory["hosts"] = {host: inventory["hosts"][host] for hosts in groups.values() for host in hosts}
    inventory["children"] = {name: {"hosts": dict.fromkeys(hosts)} for name, hosts in groups.items()}
    cluster.edited_inventory.write_text(json.dumps({"all": inventory}), encoding="utf-8")
    cluster.use_edited_inventory()


def change_fence_password(cluster: Cluster) -> None:
    """At the management controller, and in the inventory. All test hosts share it."""
    password = cluster.env.state / "redfish/password"
    old, new = password.read_text(encoding="utf-8"), secrets.token_hex(12)
    for path in (password, cluster.env.state / "inventory.yml", cluster.edited_inventory):
        path.write_text(path.read_text(encoding="utf-8").replace(old, new), encoding="utf-8")


def removal(host: str, *, is_gone: bool = False) -> list[str]:
    return ["remove_server", "-e", f"sso_removed_server={host} sso_rotate=no sso_server_is_gone={is_gone}"]


def kill_for_good(cluster: Cluster, host: str) -> None:
    """The fence device confirms that the host is off, and does not switch it on."""
    env, others = cluster.env, cluster.others(host)
    env.ssh(others[0], "crm_attribute --name stonith-action --update off && crm_resource --wait")
    env.power("off", host)
    wait_for(lambda: cluster.status(others[0]).find(f"nodes/node[@name='{host}'][@online='false'][@unclean='false']") is not None, f"{host} is fenced")
    wait_for(lambda: env.master() in others, "a remaining member is the master")
    env.wait_until_healthy([each for each in env.servers if each != host])


@contextmanager
def assert_undisturbed(cluster: Cluster, hosts: Sequence[str], *, fenced: Sequence[str] = ()) -> Iterator[None]:
    """These hosts refuse no encryption and lose no write, and only the hosts in `fenced` are fenced."""
    with running_probes(cluster.env, hosts, SLOW_PERIOD) as probes:
        recording = probes.record()
        yield
        requests = recording.read()
    assert {action.host for action in cluster.fence_actions(recording.began)} == set(fenced)
    assert requests.failed("encrypt") + requests.failed("decrypt") == []
    assert count_lost_values(cluster.env, requests, hosts[-1]) == 0
    assert requests.max_concurrent_masters() <= 1


def assert_no_trace(cluster: Cluster, host: str, members: Sequence[str]) -> None:
    for member in members:
        lines = cluster.env.ssh(member, f"{{ {TRACES}; }} | grep -v password | grep -w -e {host} -e {member}").splitlines()
        assert [line for line in lines if host in line] == []


def boot_with_late_network(env: Environment, hosts: Sequence[str]) -> None:
    """The hosts get their network only when their boot has come as far as Pacemaker."""
    began = time.time()

    def has_reached_pacemaker(host: str) -> bool:
        journal = env.state / "hosts" / host / "root/var/log/journal"
        command = ["journalctl", "--quiet", f"--directory={journal}", f"--since=@{began:.3f}", "--unit=pacemaker"]
        return bool(subprocess.run(command, check=False, capture_output=True).stdout)

    for host in hosts:
        env.power("on", host, "--no-wait")
        env.power("cut", host)
    wait_for(lambda: all(map(has_reached_pacemaker, hosts)), "the hosts have booted")
    for host in hosts:
        env.power("join", host)


def assert_stay_out(cluster: Cluster, *hosts: str) -> None:
    """Boot members that were removed while they were off. They cannot know that when Corosync starts."""
    env, began = cluster.env, time.time()
    master, has_stopped = env.master(), "test -e /etc/corosync/holdfast-removed && ! pgrep --exact corosync >/dev/null && echo yes"
    boot_with_late_network(env, hosts)
    for host in hosts:
        wait_for(lambda host=host: env.ssh(host, has_stopped, check=False), f"{host} stops its cluster")
        assert env.ssh(host, "systemctl show --value --property ExecMainStartTimestampMonotonic pacemaker") == "0\n"
        assert env.ssh(host, "systemctl start corosync 2>/dev/null; pgrep --exact 'corosync|pacemakerd|postgres'", check=False) == ""
        assert env.server(host)["mastership"] == "passive"
    assert cluster.master_and_standby()[0] == master
    assert cluster.fence_actions(began) == []


def replace_dead_master(cluster: Cluster, report: Report, new: str) -> str:
    """Follow the runbook. Returns the dead member, which has booted again at the end."""
    env, dead = cluster.env, cluster.master_and_standby()[0]
    others = cluster.others(dead)
    with assert_undisturbed(cluster, [*others, "s1"]), runbook("cluster-replace-member", env, report) as book:
        kill_for_good(cluster, dead)
        assert f"{dead} is not online in the cluster" in env.ssh(others[0], "ssoctl check-health", check=False)
        assert "sso_server_is_gone" in env.run_failing_playbook(*removal(dead)).text
        book.run(others[0], HOST=dead)
        assert_no_trace(cluster, dead, others)
        edit_inventory(cluster, [*others, new])
        book.run(new)
        assert_stay_out(cluster, dead)
    return dead


def assert_takes_over(cluster: Cluster, member: str) -> None:
    """The active member loses its power, and `member` succeeds it. A third member could too, so it gets a lower score."""
    env, old = cluster.env, cluster.master_and_standby()[0]
    assert old != member
    handicaps = [
        f'<rsc_location id="test-{name}" rsc="sso-database-clone" role="Promoted" node="{name}" score="-500"/>' for name in set(cluster.members) - {old, member}
    ]
    for each in handicaps:
        env.ssh(member, f"cibadmin --create --scope constraints --xml-text '{each}'")
    with assert_undisturbed(cluster, [*cluster.others(old), "s1"], fenced=[old]):
        env.power("off", old)
        cluster.wait_for_boot(old)
        assert cluster.master_and_standby()[0] == member
    for each in handicaps:
        env.ssh(member, f"cibadmin --delete --xml-text '{each}'")
    wait_until_health_is_ok(cluster)


def wait_until_health_is_ok(cluster: Cluster) -> None:
    def problem() -> str:
        lines = (cluster.env.ssh(host, "ssoctl check-health", check=False) or "no answer" for host in cluster.members)
        return next((line for line in lines if not line.startswith("SSO OK")), "")

    wait_for_no_problem(problem, "every member reports that its health is OK")
