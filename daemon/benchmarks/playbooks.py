"""Measures site.yml with the default settings of Ansible, side by side with an earlier commit. Its test hosts need root."""

from __future__ import annotations

import argparse
import json
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path

from figures import Figure, Limit, compared_figure, finish, log

sys.path.append(str(Path(__file__).resolve().parents[2] / "molecule" / "shared"))

from support import releases
from support.environment import Environment, Run
from support.hosts import PROJECT, TESTHOSTS, HostError

EARLIER_COMMIT = "db66aa6"
# The hosts of two shipped inventories, each with its groups.
LAYOUTS = {
    "embedded": {"sso1": ["sso_servers"]},
    "standby": {
        "m1": ["sso_servers", "sso_master", "sso_database"],
        "m2": ["sso_servers", "sso_standbys"],
        "s1": ["sso_servers"],
    },
}
CLIENTS = [f"web{number}" for number in range(1, 13)]
# How often a play repeats the task that it measures.
TASKS = 3


@contextmanager
def environment(
    name: str, layout: str, release: releases.Release, root: Path, clients: Sequence[str] = ()
) -> Iterator[Environment]:
    """Create empty hosts, and remove them at the end."""
    hosts = [
        {"name": host, "release": "trixie", "groups": groups, "layers": ["postgresql"] if "sso_database" in groups else []}
        for host, groups in (LAYOUTS[layout] | {each: ["sso_clients"] for each in clients}).items()
    ]
    spec, empty_config = root / "hosts.json", root / "ansible.cfg"
    spec.write_text(json.dumps({"hosts": hosts}))
    empty_config.touch()
    try:
        subprocess.run([str(TESTHOSTS), "up", name, "--spec", str(spec)], check=True, stdout=subprocess.DEVNULL)
        groups = release.collection / "inventories" / layout / "groups.yml"
        found = Environment(name, groups, PROJECT / "tests/hosts/inventory/hosts.yml", config=empty_config)
        found.collections = release.collections
        yield found
    finally:
        subprocess.run([str(TESTHOSTS), "down", name], check=True, stdout=subprocess.DEVNULL)


def count_tasks(run: Run) -> list[float]:
    return [run.output.count("\nTASK [")]


def measure(layout: str, earlier: releases.Release, root: Path, rounds: int) -> list[Figure]:
    log(f"inventories/{layout}")
    with ExitStack() as stack:
        both = [
            stack.enter_context(environment(f"benchmark-{name}", layout, release, root))
            for name, release in (("ours", releases.current()), ("earlier", earlier))
        ]
        first, earlier_first = (each.run_playbook("site") for each in both)
        pairs = [[each.run_playbook("site") for each in both] for _ in range(rounds)]
    if any(run.changed for pair in pairs for run in pair):
        raise HostError("a repeated run has changed something")
    (second, earlier_second), name = pairs[0], f"`inventories/{layout}`"
    ours, theirs = ([run.seconds for run in runs] for runs in zip(*pairs, strict=True))
    return [
        compared_figure(f"{name}, first run", "tasks", count_tasks(first), EARLIER_COMMIT, count_tasks(earlier_first)),
        compared_figure(f"{name}, second run", "tasks", count_tasks(second), EARLIER_COMMIT, count_tasks(earlier_second)),
        compared_figure("", "s", ours, EARLIER_COMMIT, theirs, Limit(below=0.5)),
    ]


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
    templates = [{"template": {"src": str(template), "dest": "/etc/app/rendered"}}] * TASKS
    deliveries = [{"holdfast.sso.delivery": {"template": str(template), "dest": "/etc/app/delivered"}}] * TASKS
    plays = [write_play(root / f"{number}.yml", tasks) for number, tasks in enumerate(([], templates, deliveries))]
    commands = [*((each,) for each in plays), ("site", "--limit", CLIENTS[0]), ("site", "--limit", "sso_clients")]
    with environment("benchmark-ours", "embedded", releases.current(), root, CLIENTS) as found:
        first = make_clients(found, template)
        _warm_up, *runs = ([found.run_playbook(*each) for each in commands] for _ in range(rounds + 1))
    if any(run.changed for each in runs for run in each):
        raise HostError("a repeated run has changed something")
    template_task, delivery_task = ([(each[at].seconds - each[0].seconds) / TASKS / len(CLIENTS) for each in runs] for at in (1, 2))
    client = [(every.seconds - one.seconds) / (len(CLIENTS) - 1) for *_, one, every in runs]
    new, earlier_new = ([each.seconds / len(CLIENTS)] for each in (first, earlier_first))
    return [
        compared_figure("an unchanged client", "s", client, "template", template_task, Limit(below=3)),
        compared_figure("an unchanged task delivery", "s", delivery_task, "template", template_task, Limit(below=1.5)),
        compared_figure("a new client", "s", new, releases.PREVIOUS, earlier_new, Limit(below=1)),
    ]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="only one host, and three rounds")
    parser.add_argument("--clients", action="store_true", help="measure clients and deliveries instead")
    parser.add_argument("--report", type=Path, default=PROJECT / "reports" / "benchmark-playbooks.json")
    options = parser.parse_args()
    layouts, rounds = (["embedded"], 3) if options.quick else (list(LAYOUTS), 5)
    try:
        with tempfile.TemporaryDirectory() as directory:
            root = Path(directory)
            earlier = releases.from_git(releases.PREVIOUS if options.clients else EARLIER_COMMIT, root)
            if options.clients:
                figures = measure_clients(earlier, root, rounds)
            else:
                figures = [figure for layout in layouts for figure in measure(layout, earlier, root, rounds)]
    except (HostError, subprocess.CalledProcessError) as error:
        log(str(error))
        return 2
    return finish(figures, options.report, quick=options.quick)


if __name__ == "__main__":
    sys.exit(main())
