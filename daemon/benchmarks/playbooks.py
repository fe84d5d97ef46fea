"""Measures site.yml with the default settings of Ansible, side by side with an earlier commit. Its test hosts need root."""

from __future__ import annotations

import argparse
import json
import subprocess
import sys
import tempfile
from collections.abc import Iterator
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


@contextmanager
def environment(name: str, layout: str, release: releases.Release, root: Path) -> Iterator[Environment]:
    """Create empty hosts, and remove them at the end."""
    hosts = [
        {"name": host, "release": "trixie", "groups": groups, "layers": ["postgresql"] if "sso_database" in groups else []}
        for host, groups in LAYOUTS[layout].items()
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


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="only one host, and three rounds")
    parser.add_argument("--report", type=Path, default=PROJECT / "reports" / "benchmark-playbooks.json")
    options = parser.parse_args()
    layouts, rounds = (["embedded"], 3) if options.quick else (list(LAYOUTS), 5)
    try:
        with tempfile.TemporaryDirectory() as directory:
            earlier = releases.from_git(EARLIER_COMMIT, Path(directory))
            figures = [figure for layout in layouts for figure in measure(layout, earlier, Path(directory), rounds)]
    except (HostError, subprocess.CalledProcessError) as error:
        log(str(error))
        return 2
    return finish(figures, options.report, quick=options.quick)


if __name__ == "__main__":
    sys.exit(main())
