"""Measures the playbooks with the default settings of Ansible, side by side with the previous release. Its test hosts need root."""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
import tempfile
from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path

from figures import Figure, Limit, compared_figure, finish, log
from msgspec.structs import replace

sys.path.append(str(Path(__file__).resolve().parents[2] / "molecule" / "shared"))

from support import admin_key, releases
from support.environment import Environment, Run
from support.hosts import PROJECT, TESTHOSTS, HostError
from support.probes import Probes, running_probes
from support.waiting import wait_for

# The hosts of the shipped inventories, each with its groups.
LAYOUTS = {
    "embedded": {"sso1": ["sso_servers"]},
    "standby": {"m1": ["sso_master"], "m2": ["sso_standbys"], "db1": ["sso_database"], "web1": ["spare"], "s1": ["spare"]},
    "cluster": {name: ["sso_cluster", "sso_database"] for name in ("c1", "c2", "c3")},
}
LAYERS = {"sso_database": "postgresql", "sso_cluster": "pacemaker"}
CLIENTS = [f"web{number}" for number in range(1, 21)]
# How often a play repeats the task that it measures.
TASKS = 3
NO_SLOWER = Limit(below=1)
# The figures that `compare_all` compares. A limit for seconds is one for the ratio to the previous release.
TARGETS = {
    ("a standby's promotion", "tasks"): Limit(below=11),
    ("a standby's promotion", "lines"): Limit(below=51),
    ("a standby's promotion, until the first encryption", "s"): NO_SLOWER,
    ("a standby's promotion", "s"): NO_SLOWER,
    ("`status.yml` with the master off", "s"): NO_SLOWER,
    ("an unchanged `site.yml`", "tasks"): Limit(below=31),
    ("an unchanged `site.yml`", "s"): Limit(below=0.5),
    ("a first `site.yml`", "tasks"): Limit(below=56),
    ("a first `site.yml`", "s"): Limit(below=0.6),
    ("`rotate_secret.yml`", "s"): NO_SLOWER,
    ("`backup_secret.yml`", "s"): NO_SLOWER,
    ("`drill.yml`", "s"): NO_SLOWER,
    ("`add_server.yml`", "s"): NO_SLOWER,
    ("`recover.yml` for one host", "tasks"): Limit(below=71),
    ("`recover.yml` for one host", "s"): NO_SLOWER,
    ("an unchanged cluster", "s"): NO_SLOWER,
    ("a client's disk", "MB"): Limit(below=61),
}
Samples = dict[tuple[str, str], list[float]]


@contextmanager
def environment(
    name: str, layout: str, release: releases.Release, root: Path, clients: Sequence[str] = ()
) -> Iterator[Environment]:
    """Create empty hosts, and remove them at the end."""
    hosts = [
        {"name": host, "release": "trixie", "groups": groups, "layers": [LAYERS[each] for each in groups if each in LAYERS]}
        for host, groups in (LAYOUTS[layout] | {each: ["sso_clients"] for each in clients}).items()
    ]
    spec, empty_config = root / "hosts.json", root / "ansible.cfg"
    spec.write_text(json.dumps({"hosts": hosts, "redfish": layout == "cluster"}))
    empty_config.touch()
    try:
        subprocess.run([str(TESTHOSTS), "up", name, "--spec", str(spec)], check=True, stdout=subprocess.DEVNULL)
        groups = release.collection / "inventories" / layout / "groups.yml"
        found = Environment(name, groups, PROJECT / "tests/hosts/inventory/hosts.yml", config=empty_config)
        found.collections = release.collections
        # Each environment begins with empty caches. Ansible has bytecode, as after `pip install`.
        variables = {"all": {"vars": {"sso_wheelhouse": str(root / name / "wheelhouse")}}}
        (own := found.state / "wheelhouse.json").write_text(json.dumps(variables))
        found.inventories.append(own)
        found.environ |= {
            "PIP_CACHE_DIR": str(root / name / "pip"),
            "PYTHONDONTWRITEBYTECODE": "",
            "PYTHONPYCACHEPREFIX": str(root / "bytecode"),
            "ANSIBLE_SSH_CONTROL_PATH_DIR": str(found.state / "cp"),
        }
        yield found
    finally:
        subprocess.run([str(TESTHOSTS), "down", name], check=True, stdout=subprocess.DEVNULL)


def run_anew(found: Environment, playbook: str, *arguments: str) -> Run:
    """Run a playbook without open ssh connections, like a command that somebody types after a pause."""
    for socket in found.state.glob("cp/*"):
        subprocess.run(["ssh", "-F", os.devnull, "-S", str(socket), "-O", "exit", "unused"], capture_output=True, check=False)
    return found.run_playbook(playbook, *arguments)


def record(samples: Samples, name: str, run: Run) -> None:
    samples[name, "s"].append(run.seconds)
    samples[name, "tasks"].append(run.output.count("\nTASK ["))
    samples[name, "lines"].append(run.output.count("\n"))


def promote_after_power_cut(found: Environment, probes: Probes, samples: Samples) -> None:
    """m1 loses its power, and m2 replaces it. Afterwards, m1 is the master again."""
    recording = probes.record()
    found.power("off", "m1")
    wait_for(lambda: found.status("m2")["environment"]["master_confirmed_seconds"] > 10, "the master's lease has ended")
    record(samples, "`status.yml` with the master off", run_anew(found, "status"))
    run = run_anew(found, "promote_master", "-e", "sso_new_master=m2")
    record(samples, "a standby's promotion", run)
    encrypted = recording.read().latest_first_answer("encrypt", True, run.started, ["m2"])
    samples["a standby's promotion, until the first encryption", "s"].append(encrypted - run.started)
    found.power("on", "m1")
    found.wait_until_healthy()
    found.run_playbook("promote_master", "-e", "sso_new_master=m1")


def measure_client_disk(found: Environment) -> float:
    (inventory := found.state / "client.json").write_text(json.dumps({"sso_clients": {"hosts": {"web1": None}}}))
    found.inventories.append(inventory)
    found.run_playbook("site", "--limit", "web1")
    return int(found.ssh("web1", "du -sm /opt/ssod").split()[0])


def add_server(found: Environment) -> Run:
    (inventory := found.state / "server.json").write_text(json.dumps({"sso_servers": {"hosts": {"s1": None}}}))
    found.inventories.append(inventory)
    return run_anew(found, "add_server", "-e", "sso_new_server=s1")


def record_recovery(release: releases.Release, root: Path, samples: Samples) -> None:
    """Each environment has one host. The second one is empty, and gets the files of the first."""
    with (
        environment("benchmark-lost", "embedded", release, root) as lost,
        environment("benchmark-new", "embedded", release, root) as new,
    ):
        lost.run_playbook("site")
        lost.run_playbook("backup_environment")
        backups = lost.state / "control/backup"
        dump = max(backups.rglob("database.sqlite"))
        variables = {
            "sso_recover_dump": str(dump),
            "sso_recover_secret": str(dump.with_name("secret.age")),
            "sso_backup_passphrase_file": str(admin_key.write_passphrase(lost, root / "passphrase")),
            "sso_wheelhouse": str(root / lost.name / "wheelhouse"),
        }
        record(samples, "`recover.yml` for one host", run_anew(new, "recover", "-e", json.dumps(variables)))


def repeat_site(found: Environment, *arguments: str) -> Run:
    run = run_anew(found, "site", *arguments)
    if run.changed:
        raise HostError(f"a repeated run has changed something: {run.changes}")
    return run


def measure_recovery(earlier: releases.Release, root: Path, rounds: int) -> list[Figure]:
    ours: Samples = defaultdict(list)
    theirs: Samples = defaultdict(list)
    for release, samples in [(releases.current(), ours), (earlier, theirs)] * rounds:
        record_recovery(release, root, samples)
    return compare_all(ours, theirs)


def measure_cluster(earlier: releases.Release, root: Path, rounds: int) -> list[Figure]:
    ours: Samples = defaultdict(list)
    theirs: Samples = defaultdict(list)
    for release, samples in ((releases.current(), ours), (earlier, theirs)):
        with environment("benchmark-cluster", "cluster", release, root) as found:
            found.run_playbook("site")
            for _ in range(rounds):
                record(samples, "an unchanged cluster", repeat_site(found))
    return compare_all(ours, theirs)


def measure_standby(earlier: releases.Release, root: Path, rounds: int) -> list[Figure]:
    """Both releases take turns, so that a change of the machine's load affects both."""
    ours: Samples = defaultdict(list)
    theirs: Samples = defaultdict(list)
    with ExitStack() as stack:
        both = [
            (stack.enter_context(environment(f"benchmark-{name}", "standby", release, root)), samples)
            for name, release, samples in (("ours", releases.current(), ours), ("earlier", earlier, theirs))
        ]
        log("site.yml")
        for found, samples in both:
            found.run_playbook("site", "--check")  # writes the bytecode
            subprocess.run(["rm", "-r", str(root / found.name)], check=True)
            record(samples, "a first `site.yml`", run_anew(found, "site"))
        for found, samples in both * rounds:
            record(samples, "an unchanged `site.yml`", repeat_site(found))
        for playbook in ("rotate_secret", "backup_secret", "drill"):
            log(f"{playbook}.yml")
            for found, samples in both * rounds:
                found.ssh("m1", "ssoctl snapshot create")  # the drill opens the newest one
                record(samples, f"`{playbook}.yml`", run_anew(found, playbook))
        log("status.yml and promote_master.yml")
        for found, samples in both * rounds:
            found.install_tools()
            with running_probes(found, ["m2"], period=0.05) as probes:
                promote_after_power_cut(found, probes, samples)
        log("add_server.yml, and a client")
        for found, samples in both:
            record(samples, "`add_server.yml`", add_server(found))
            samples["a client's disk", "MB"].append(measure_client_disk(found))
    return compare_all(ours, theirs)


def compare_all(ours: Samples, theirs: Samples) -> list[Figure]:
    return [compare(*key, ours[key], theirs[key], target) for key, target in TARGETS.items() if key in ours]


def compare(name: str, unit: str, ours: list[float], theirs: list[float], target: Limit) -> Figure:
    if unit == "s":
        return compared_figure(name, unit, ours, releases.PREVIOUS, theirs, target)
    figure = compared_figure(name, unit, ours, releases.PREVIOUS, theirs)
    return replace(figure, target=target, met=target.met(figure.ours.median))


def write_play(path: Path, tasks: list[dict[str, object]]) -> Path:
    play = {"hosts": "sso_clients", "gather_facts": False, "vars": {"ansible_ssh_pipelining": True}, "tasks": tasks}
    path.write_text(json.dumps([play]))
    return path


def make_clients(found: Environment, template: Path) -> Run:
    """Give each client one delivery."""
    found.run_playbook("site", "--limit", "sso1")
    application = {"enabled": True, "users": [f"certificate:{each}" for each in CLIENTS], "fields": [{"name": "password"}]}
    found.ssh("sso1", "ssoctl application put app -", stdin=json.dumps(application).encode())
    found.ssh("sso1", "ssoctl config put app db --ask password", stdin=b"p\n")
    variables = {"sso_deliveries": [{"template": str(template), "dest": "/etc/app/listed"}]}
    (inventory := found.state / "deliveries.json").write_text(json.dumps({"sso_clients": {"vars": variables}}))
    found.inventories.append(inventory)
    return found.run_playbook("site", "--limit", "sso_clients")


def measure_clients(earlier: releases.Release, root: Path, rounds: int) -> list[Figure]:
    """The time of a client is that of site.yml for all clients, less that for one. Both kinds of task use pipelining."""
    log(f"{len(CLIENTS)} clients")
    (template := root / "app.j2").write_text("{{ inventory_hostname }} @sso(app/db/password)\n")
    with environment("benchmark-earlier", "embedded", earlier, root, CLIENTS) as found:
        earlier_first = make_clients(found, template)
        earlier_again = [repeat_site(found, "--limit", "sso_clients").seconds for _ in range(rounds)]
    templates = [{"template": {"src": str(template), "dest": "/etc/app/rendered"}}] * TASKS
    deliveries = [{"holdfast.sso.delivery": {"template": str(template), "dest": "/etc/app/delivered"}}] * TASKS
    plays = [write_play(root / f"{number}.yml", tasks) for number, tasks in enumerate(([], templates, deliveries))]
    commands = [*((each,) for each in plays), ("site", "--limit", CLIENTS[0]), ("site", "--limit", "sso_clients")]
    with environment("benchmark-ours", "embedded", releases.current(), root, CLIENTS) as found:
        first = make_clients(found, template)
        again = [repeat_site(found, "--limit", "sso_clients").seconds for _ in range(rounds)]
        _warm_up, *runs = ([found.run_playbook(*each) for each in commands] for _ in range(rounds + 1))
    if any(run.changed for each in runs for run in each):
        raise HostError("a repeated run has changed something")
    template_task, delivery_task = ([(each[at].seconds - each[0].seconds) / TASKS / len(CLIENTS) for each in runs] for at in (1, 2))
    client = [(every.seconds - one.seconds) / (len(CLIENTS) - 1) for *_, one, every in runs]
    new, earlier_new = ([each.seconds / len(CLIENTS)] for each in (first, earlier_first))
    return [
        compared_figure("an unchanged client", "s", client, "template", template_task, Limit(below=3)),
        compared_figure("an unchanged task delivery", "s", delivery_task, "template", template_task, Limit(below=1.5)),
        compared_figure(f"{len(CLIENTS)} unchanged clients", "s", again, releases.PREVIOUS, earlier_again, NO_SLOWER),
        compared_figure("a new client", "s", new, releases.PREVIOUS, earlier_new, NO_SLOWER),
    ]


PARTS = {"standby": measure_standby, "recovery": measure_recovery, "cluster": measure_cluster, "clients": measure_clients}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("part", choices=PARTS, help="the hosts to measure on")
    parser.add_argument("--quick", action="store_true", help="one round, and not five")
    parser.add_argument("--report", type=Path, default=PROJECT / "reports" / "benchmark-playbooks.json")
    options = parser.parse_args()
    try:
        with tempfile.TemporaryDirectory() as directory:
            root = Path(directory)
            earlier = releases.from_git(releases.PREVIOUS, root)
            figures = PARTS[options.part](earlier, root, 1 if options.quick else 5)
    except (HostError, subprocess.CalledProcessError) as error:
        log(str(error))
        return 2
    return finish(figures, options.report, quick=options.quick)


if __name__ == "__main__":
    sys.exit(main())
