"""Kills `site.yml` between two tasks, again and again, and then lets it finish. The result must be the same as after one complete run.

`scripts/test interrupted` kills it just before a change takes effect. With HOLDFAST_INTERRUPT=all, it kills it after every task that
changed something. An interrupted run can leave changes that have not taken effect yet. The next run must complete these changes, although
it did not make them.
"""

from __future__ import annotations

import difflib
import json
import signal
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from story import PROJECT, TESTHOSTS, Environment, PromiseBroken, promise, say

HERE = Path(__file__).parent
HOST = "all1"
GROUPS = ["sso_servers", "sso_master", "sso_database", "sso_monitoring"]
HOSTS = {"warm": True, "hosts": [{"name": HOST, "release": "bookworm", "layers": ["postgresql", "monitoring", "ssod"], "groups": GROUPS}]}
WHOLE, INTERRUPTED = "mol-whole", "mol-interrupted"
SITE = "holdfast.sso.site"


class Interrupted(Environment):
    """An environment whose playbooks are killed, each time at a new point."""

    def _env(self) -> dict[str, str]:
        return super()._env() | {
            "ANSIBLE_CALLBACK_PLUGINS": str(HERE / "callback"),
            "ANSIBLE_CALLBACKS_ENABLED": "interrupt",
            "HOLDFAST_INTERRUPTED": str(self.boundaries),
        }

    @property
    def boundaries(self) -> Path:
        return self.state / "interrupted"


@contextmanager
def hosts(*names: str) -> Iterator[None]:
    """One environment with one host for each name. They are removed at the end."""
    try:
        with tempfile.NamedTemporaryFile("w", suffix=".json", encoding="utf-8") as file:
            json.dump(HOSTS, file)
            file.flush()
            made = [subprocess.Popen([str(TESTHOSTS), "up", name, "--spec", file.name], stdout=subprocess.DEVNULL) for name in names]
            promise([each.wait() for each in made] == [0] * len(made), f"there are hosts: {', '.join(names)}")
        yield
    finally:
        for name in names:
            subprocess.run([str(TESTHOSTS), "down", name], check=True, stdout=subprocess.DEVNULL)


def in_force(env: Environment) -> Any:
    """What runs on the host, without the names and addresses that differ between two environments."""
    text = env.ssh(HOST, "python3 -", stdin=(HERE / "in_force.py").read_bytes())
    return json.loads(text.replace(env.variables[HOST]["ansible_host"], "ADDRESS").replace(env.name, "ENVIRONMENT"))


def differences(one: Any, other: Any) -> list[str]:
    lines = [json.dumps(each, indent=1, sort_keys=True).splitlines() for each in (one, other)]
    return list(difflib.unified_diff(*lines, "one whole run", "interrupted", n=0, lineterm=""))


def tell() -> int:
    """Run the tests. Returns the number of kills."""
    with hosts(WHOLE, INTERRUPTED):
        groups = PROJECT / "inventories" / "standby" / "groups.yml"
        whole, env = Environment(WHOLE, groups), Interrupted(INTERRUPTED, groups)
        log = whole.new_log(SITE)
        reference = whole.start_playbook(SITE, log=log)
        while (run := env.playbook(SITE)).code == -signal.SIGKILL:
            say(f"  killed: {env.boundaries.read_text(encoding='utf-8').splitlines()[-1]}")
        kills = len(env.boundaries.read_text(encoding="utf-8").splitlines())
        if run.code != 0:
            raise PromiseBroken(f"site.yml does not finish after {kills} interruptions:\n{run.output[-4000:]}")
        promise(reference.wait() == 0, f"one complete run creates the environment ({log})")
        promise(kills > 0, f"site.yml was killed {kills} times, and then finished")
        again = env.must(SITE)
        promise(again.changed == 0, "another run changes nothing")
        found = differences(in_force(whole), in_force(env))
        promise(not found, "the result is the same as after one complete run: " + "\n".join(found))
    return kills


if __name__ == "__main__":
    tell()
