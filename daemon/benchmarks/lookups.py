"""Measures plays for 100 hosts that use five secrets each, from lookups over mutual TLS and from a file of ansible-vault."""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from figures import Figure, Limit, compared_figure, finish, log

sys.path.append(str(Path(__file__).resolve().parents[1] / "tests" / "support"))

from holdfast import APPLICATION, Holdfast, started

PROJECT = Path(__file__).resolve().parents[2]
HOSTS = 100
NAMES = [f"secret{number}" for number in range(5)]
# The tasks of each play. Its hosts are this machine, so no time for ssh hides the lookups.
PLAYS = {
    "write a file with five secrets": [
        {"ansible.builtin.template": {"src": "app.conf.j2", "dest": "{{ playbook_dir }}/{{ inventory_hostname }}.conf"}}
    ],
    "five tasks that write one secret each": [
        {"ansible.builtin.lineinfile": {"path": "{{ inventory_hostname }}.conf", "line": f"{{{{ {name} }}}}", "create": True}}
        for name in NAMES
    ],
    "five tasks that only check one secret each": [{"ansible.builtin.assert": {"that": f"{name} == '{name}'"}} for name in NAMES],
}
# The first task that docs/guide/lookups.md recommends.
PRELOAD = {"name": "Load{{ query('holdfast.sso.config') | join }}", "ansible.builtin.debug": {"verbosity": 9}, "run_once": True}


def run(root: Path, *command: str) -> float:
    variables = {"ANSIBLE_COLLECTIONS_PATH": str(PROJECT / "collections"), "ANSIBLE_VAULT_PASSWORD_FILE": str(root / "password")}
    began = time.monotonic()
    command = (str(Path(sys.executable).with_name(command[0])), *command[1:])
    subprocess.run(command, cwd=root, env=os.environ | variables, input="", text=True, capture_output=True, check=True)
    return time.monotonic() - began


def write_inventories(root: Path, holdfast: Holdfast) -> None:
    """Both have an encrypted file: one has the secrets, the other the key of the certificate."""
    users, fields = ["certificate:client"], [{"name": "password", "masked": True}]
    holdfast.master.ok("PUT", f"/v1/applications/{APPLICATION}", {"users": users, "fields": fields})
    for name in NAMES:
        holdfast.master.ok("PUT", f"/v1/applications/{APPLICATION}/config/{name}", {"properties": {"password": name}})
    holdfast.authority.issue(root, "client", ssod=False)
    holdfast.authority.write(root / "ca.pem")
    servers = {each.name: {"ansible_host": "127.0.0.1", "sso_port": each.port} for each in (holdfast.master, holdfast.server)}
    local = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable, "ansible_pipelining": True}
    hosts = {"sso_servers": {"hosts": servers}, "web": {"hosts": {f"web{number}": {} for number in range(HOSTS)}, "vars": local}}
    lookups = {name: f"{{{{ lookup('holdfast.sso.config', '{APPLICATION}/{name}', field='password') }}}}" for name in NAMES}
    for side, variables in (("ours", lookups | {"sso_lookup_certificate": str(root)}), ("vault", {name: name for name in NAMES})):
        (root / side / "group_vars").mkdir(parents=True)
        (root / side / "hosts.yml").write_text(json.dumps(hosts))
        (root / side / "group_vars/web.yml").write_text(json.dumps(variables))
    (root / "app.conf.j2").write_text("".join(f"{name} = {{{{ {name} }}}}\n" for name in NAMES))
    (root / "password").write_text("benchmark")
    run(root, "ansible-vault", "encrypt", "client.key", "vault/group_vars/web.yml")


def measure(root: Path, name: str, rounds: int) -> list[Figure]:
    log(name)
    for play, tasks in (("play.yml", PLAYS[name]), ("preloaded.yml", [PRELOAD, *PLAYS[name]])):
        (root / play).write_text(json.dumps([{"hosts": "web", "gather_facts": False, "tasks": tasks}]))
    plain, preloaded, vault = seconds = [], [], []
    for _ in range(rounds):
        for times, side, play in zip(seconds, ("ours", "ours", "vault"), ("play.yml", "preloaded.yml", "play.yml"), strict=True):
            for path in root.glob("web*.conf"):
                path.unlink()
            times.append(run(root, "ansible-playbook", "-i", side, play))
    target = Limit(below=1.8 if "ansible.builtin.assert" in PLAYS[name][0] else 1.2)
    return [
        compared_figure(name, "s", plain, "ansible-vault", vault),
        compared_figure("the same, after a task that loads the lookups", "s", preloaded, "ansible-vault", vault, target),
    ]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="one round, and not three")
    parser.add_argument("--report", type=Path, default=PROJECT / "reports" / "benchmark-lookups.json")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory, started(Path(directory)) as holdfast:
        write_inventories(holdfast.root, holdfast)
        figures = [each for name in PLAYS for each in measure(holdfast.root, name, 1 if options.quick else 3)]
    return finish(figures, options.report, quick=options.quick)


if __name__ == "__main__":
    sys.exit(main())
