"""The master on its own Pacemaker cluster: two members and a quorum device. Tests every fault that can hit the active host."""

from __future__ import annotations

import json
import re

import incidents
from failover import Failover
from faults import issue_again
from leaks import Watch
from story import PROJECT, Environment, promise, wait_for

MEMBERS = ["c1", "c2"]
# A setting that requires a restart of every server.
CHANGED = ("-e", "sso_refresh_interval=50")

env = Environment(
    "mol-cluster", PROJECT / "inventories" / "cluster" / "groups.yml", PROJECT / "molecule" / "cluster" / "inventory" / "hosts.yml"
)
story = Failover(env, MEMBERS, [*MEMBERS, "s1"], with_database=False)


def configuration() -> str:
    """The cluster's stored configuration, with the newer names for roles."""
    return in_new_words(env.ssh("c1", "cibadmin --query --scope configuration"))


def in_new_words(text: str) -> str:
    return text.replace('role="Master"', 'role="Promoted"').replace('role="Slave"', 'role="Unpromoted"')


def keep_in_older_schema() -> None:
    """Make the configuration look like that of a cluster that was created with an older Pacemaker. The older schema lacks the new names for
    roles.
    """
    cib = env.ssh("c1", "cibadmin --query")
    older = re.sub('validate-with="[^"]*"', 'validate-with="pacemaker-3.6"', cib)
    older = re.sub(' epoch="([0-9]+)"', lambda epoch: f' epoch="{int(epoch[1]) + 1}"', older, count=1)
    env.ssh("c1", "cibadmin --replace --xml-pipe", stdin=older.encode())


def restart_database(_old: str, _other: str) -> None:
    """Restart PostgreSQL by hand. In this scenario it has its own host, where no cluster restarts it."""
    wait_for(lambda: not env.must_ask("s1", "GET", "/v1/status")["database"]["reachable"], "s1 misses the database", 30)
    env.ssh("db1", "systemctl restart 'postgresql@*'")


def refused(reason: str, *arguments: str, playbook: str = "holdfast.sso.site") -> None:
    """Run a playbook that must fail with this reason."""
    run = env.playbook(playbook, *arguments)
    promise(run.code != 0 and reason in " ".join(run.output.split()), f"refused, and the reason says: {reason}")


def bad_input() -> None:
    """Input that cannot work is refused before any change, or leads to an error message without harm."""
    before, epoch = configuration(), story.server("s1")["epoch"]
    standby = next(host for host in MEMBERS if host != story.master())

    by_hand = env.ssh(standby, "ssoctl master activate 2>&1", check=False)
    promise("managed by the cluster" in by_hand, "a member that is activated by hand refuses, and reports that the cluster manages mastership")
    refused("still manages the master", "-e", "sso_topology=standby_promotion")
    refused("not a member of the cluster", "-e", "sso_new_master=s1", playbook="holdfast.sso.promote_master")
    silent = {"ip": "127.0.0.1", "ipport": 1, "username": "u", "password": "p", "systems_uri": "/{{ inventory_hostname }}"}
    refused("does not answer", "--check", "-e", json.dumps({"sso_fence_parameters": silent}))
    promise(configuration() == before and story.server("s1")["epoch"] == epoch, "the refusals changed nothing")


def unfit() -> None:
    """A member whose certificate has expired is not promoted and reports the reason. The next run of site.yml renews the certificate, and
    restarts the master last.
    """
    master = story.master()
    standby = next(host for host in MEMBERS if host != master)
    issue_again(env, standby, -1)
    wait_for(lambda: "expired" in " ".join(story.server(standby)["unfit"]), "the member reports that its certificate has expired", 20)
    score = f"attrd_updater --query --name master-sso-master --node {standby}"
    wait_for(lambda: 'value="-1"' in env.ssh(master, score), "the cluster does not promote it", 20)
    refused("certificate expired", "-e", f"sso_new_master={standby}", playbook="holdfast.sso.promote_master")

    epoch = story.server(master)["epoch"]
    site = env.must("holdfast.sso.site", *CHANGED)
    restarted = re.findall(r"Restart ssod\] \*+\nchanged: \[(?:\S+ -> )?(\w+)", site.output)
    story.settle()
    promise(restarted[-1] == master and set(restarted) == {*MEMBERS, "s1"}, f"members are restarted one by one, the master last: {restarted}")
    promise(story.server(master)["mastership"] == "active" and story.server(master)["epoch"] == epoch, "the master stays active in the same epoch")
    promise(story.server(standby)["unfit"] == [], "the member has a new certificate, and is fit")


def removed() -> None:
    """The master is removed from the cluster and added again. The rest of the cluster is not affected."""
    story.settle()
    with_master = configuration()
    env.must("holdfast.sso.remove_cluster_master")
    without = configuration()
    promise("sso-master" not in without and "sso-fence-c1" in without, "only the master is removed")
    agent = "/usr/lib/ocf/resource.d/holdfast/sso-master"
    env.ssh("c1", f"cat >{agent} && chmod 755 {agent}", stdin=(PROJECT / "ocf" / "sso-master").read_bytes())
    tested = env.ssh("c1", f"ocf-tester -n sso-master {agent} 2>&1; rm {agent}", check=False)
    promise("passed all tests" in tested, f"the agent passes ocf-tester: {tested.strip().splitlines()[-1]}")
    other = '<primitive id="sso-master-address" class="ocf" provider="pacemaker" type="Dummy"/>'
    env.ssh("c1", f"cibadmin --create --scope resources --xml-text '{other}'")
    refused("existing resource of the same name", "--check", *CHANGED)
    env.ssh("c1", f"cibadmin --delete --xml-text '{other}'")
    keep_in_older_schema()
    # Use the changed settings. Otherwise site.yml would restart the plain servers while there is no master.
    site = env.must("holdfast.sso.site", "--diff", *CHANGED)
    promise("sso-master-clone" in site.output and site.changed > 0, "site.yml brings it back, and shows the difference")
    story.settle()
    promise(sorted(configuration().split()) == sorted(with_master.split()), "the cluster is configured as it was")


with Watch(env) as watch:
    second = env.must("holdfast.sso.site")
    promise(second.changed == 0, f"a second site.yml changes nothing {second.changes}")
    story.settle()
    bad_input()
    unfit()

story.tell(lambda: story.database_killed(lambda: "db1", restart_database))
removed()
incidents.tell(story)
story.end("cluster", watch)
