"""Runs ansible-rulebook on the control node. It receives alerts, and runs the collection's playbook for a lost master."""

from __future__ import annotations

import json
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import yaml

from .environment import Environment
from .waiting import wait_for

RULEBOOK = "holdfast.sso.promote_lost_master"
LISTENER = "control"
PORT = 5005


class Listener:
    """The control node as a host of the group sso_event_listener: its certificate, and the rulebook that it runs."""

    def __init__(self, env: Environment) -> None:
        self._env = env
        self.directory = env.state / "control" / "events"
        self.question_file = env.state / "asked.txt"
        self.options: list[str] = []  # of the last run of event_listener.yml
        self._log = env.state / "rulebook.log"
        self.address = self._own_address(env.address("db1"))
        inventory = env.state / "listener.yml"
        host = {
            "ansible_host": self.address,
            "ansible_ssh_private_key_file": env.variables["db1"]["ansible_ssh_private_key_file"],  # group_vars/all.yml takes sso_environment from this path
            "sso_event_directory": str(self.directory),
        }
        # The webhook of every server also reports to this listener, so that the listener receives everything at least twice.
        webhook_variables = {"sso_event_webhook": f"https://{self.address}:{PORT}/hook", "sso_event_webhook_ca": "/etc/ssod/tls/ca.pem"}
        groups = {"sso_event_listener": {"hosts": {LISTENER: host}}, "sso_servers": {"vars": webhook_variables}}
        inventory.write_text(json.dumps(groups), encoding="utf-8")
        env.inventories.append(inventory)

    @staticmethod
    def _own_address(peer_address: str) -> str:
        """This machine's address on the network bridge of the hosts."""
        (route,) = json.loads(subprocess.run(["ip", "-json", "route", "get", peer_address], check=True, capture_output=True).stdout)
        return str(route["prefsrc"])

    def prepare(self, mode: str, grace: int) -> None:
        """Do what a person does once: create the certificate and the variables. Also write the inventory as one directory, because the
        rulebook requires that.
        """
        settings = {"sso_event_mode": mode, "sso_event_grace": grace, "sso_event_notify": ["tee", "--append", str(self.question_file)]}
        self.options = ["-e", json.dumps(settings)]
        self._env.run_playbook("event_listener", *self.options)
        inventory = self._env.state / "inventory-of-the-listener"
        inventory.mkdir(exist_ok=True)
        self._env.inventory("--list", "--yaml", "--output", str(inventory / "hosts.yml"))

    @contextmanager
    def listening(self) -> Iterator[None]:
        """Run the rulebook inside this context."""
        command = ["--rulebook", RULEBOOK, "--inventory", str(self._env.state / "inventory-of-the-listener")]
        command += ["--vars", str(self.directory / "variables.yml"), "--print-events"]
        with self._log.open("w", encoding="utf-8") as out, self._env.start_tool("ansible-rulebook", *command, out=out, stop=signal.SIGTERM) as process:
            wait_for(lambda: self.post({"nothing": True}) == 0 or process.poll() is not None, "the rulebook listens")
            assert process.poll() is None, self.output()
            yield

    def post(self, message: dict[str, Any], *, certificate: bool = True) -> int:
        """Post a message to the listener. Returns curl's exit code."""
        tls = self.directory / "tls"
        client_options = ["--cert", str(tls / "server.pem"), "--key", str(tls / "server.key")] if certificate else []
        command = ["curl", "--silent", "--fail", "--cacert", str(tls / "ca.pem"), *client_options, "--json", json.dumps(message)]
        return subprocess.run([*command, f"https://{self.address}:{PORT}/alerts"], check=False, capture_output=True).returncode

    def alert(self) -> dict[str, Any]:
        """The part of Alertmanager's message that the rulebook reads."""
        labels = {"alertname": "SsoMasterLost", "environment": self.variables()["sso_environment"]}
        return {"status": "firing", "commonLabels": labels, "groupKey": "by hand"}

    def variables(self) -> dict[str, Any]:
        variables: dict[str, Any] = yaml.safe_load((self.directory / "variables.yml").read_text(encoding="utf-8"))
        return variables

    def output(self) -> str:
        return self._log.read_text(encoding="utf-8")

    def finished_runs(self) -> int:
        """How many playbook runs of the rulebook have ended."""
        return self.output().count("PLAY RECAP")

    def open_promotions(self) -> list[Path]:
        return sorted(self.directory.glob("open-*.txt"))
