"""An SSO environment on test hosts: its inventory, the playbooks that run against it, and the state of its servers.

The demo and the benchmarks use this file too, so it must not import pytest.
"""

from __future__ import annotations

import json
import logging
import os
import re
import signal
import subprocess
import sys
import time
import tomllib
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Any

from .hosts import PROJECT, HostError, Hosts
from .waiting import wait_for, wait_for_no_problem

log = logging.getLogger(__name__)


def state_directory(name: str) -> Path:
    return Path(os.environ.get("HOLDFAST_TESTHOSTS_STATE", "/var/lib/holdfast-testhosts")) / name


@dataclass(frozen=True, repr=False)
class Run:
    """A finished playbook run. `started` is in seconds since 1970."""

    code: int
    output: str
    started: float
    seconds: float

    @property
    def text(self) -> str:
        """The output without the line breaks that Ansible puts into long messages."""
        return " ".join(self.output.split())

    @property
    def changed(self) -> int:
        """The number of tasks that changed something, on all hosts."""
        return sum(int(count) for count in re.findall(r"^\S+\s+: ok=\d+\s+changed=(\d+)", self.output, re.MULTILINE))

    @property
    def changes(self) -> list[str]:
        """The names of the tasks that changed something, with their hosts."""
        task, changes = "", []
        for line in self.output.splitlines():
            if header := re.match(r"(?:TASK|RUNNING HANDLER) \[(.*)\] \*", line):
                task = header[1]
            elif changed := re.match(r"changed: \[(.*)\]", line):
                changes.append(f"{task} on {changed[1]}")
        return changes

    def __repr__(self) -> str:
        return f"Run(code={self.code}, changes={self.changes})"


@dataclass(frozen=True)
class RunningPlaybook:
    process: subprocess.Popen[str]
    log: Path

    @property
    def output(self) -> str:
        return self.log.read_text(encoding="utf-8", errors="replace")

    def require_running(self) -> None:
        if self.process.poll() is not None:
            raise HostError(f"the playbook ended too early: {self.output[-3000:]}")

    def wait_for_output(self, text: str, times: int = 1) -> None:
        """A playbook may take long to get there. So the time limit begins again whenever it prints something."""
        size = 0

        def has_printed() -> bool:
            self.require_running()
            return self.log.stat().st_size > size

        while self.output.count(text) < times:
            wait_for(has_printed, f"the playbook goes on to {text!r}", interval=0.01)
            size = self.log.stat().st_size
        self.require_running()

    def log_tasks(self) -> None:
        """Log the name of each task as it begins, until the playbook ends."""
        with self.log.open(encoding="utf-8", errors="replace") as lines:
            while self.process.poll() is None:
                for task in re.findall(r"^TASK \[(?:.* : )?(.*)\]", lines.read(), re.MULTILINE):
                    log.info("  %s", task)
                time.sleep(0.2)  # between two checks of the output


class Environment(Hosts):
    """Playbooks read `inventories` in order. The inventory that scripts/testhosts writes is added as the last one, so it wins."""

    def __init__(self, name: str, *inventories: Path, config: Path = PROJECT / "ansible.cfg", log_tasks: bool = False) -> None:
        state = state_directory(name)
        self.inventories = [*inventories, state / "inventory.yml"]
        # Where playbooks come from: this checkout, unless the variable names an installed copy.
        self.collections = Path(os.environ.get("HOLDFAST_COLLECTIONS") or PROJECT / "collections")
        self.environ = {"ANSIBLE_CONFIG": str(config)}
        self._log_tasks = log_tasks
        self.groups: dict[str, Any] = json.loads(self.inventory("--list"))
        super().__init__(name, state, self.groups["_meta"]["hostvars"])
        self.servers = sorted(self._members("sso_servers"))

    def _members(self, group: str) -> set[str]:
        definition = self.groups.get(group, {})
        return set(definition.get("hosts", [])).union(*(self._members(child) for child in definition.get("children", [])))

    @contextmanager
    def using(self, *, inventories: list[Path] | None = None, collections: Path | None = None) -> Iterator[None]:
        """Inside this context, playbooks read other inventories, or come from another collection."""
        previous = self.inventories, self.collections
        self.inventories, self.collections = inventories or self.inventories, collections or self.collections
        try:
            yield
        finally:
            self.inventories, self.collections = previous

    @contextmanager
    def at_home(self, home: Path) -> Iterator[None]:
        """Inside this context, playbooks run on a laptop with this home directory. It shares only the built packages, and the settings of pip."""
        (home / ".config").mkdir(parents=True, exist_ok=True)
        for name in (".cache", ".config/pip"):
            if not (home / name).is_symlink():
                (home / name).symlink_to(Path.home() / name)
        previous, self.environ = self.environ, self.environ | {"HOME": str(home)}
        try:
            yield
        finally:
            self.environ = previous

    # --- Ansible

    def _process_environment(self) -> dict[str, str]:
        inherited = {name: value for name, value in os.environ.items() if not name.startswith(("MOLECULE_", "ANSIBLE_", "PYTEST_"))}
        overrides = {
            "ANSIBLE_COLLECTIONS_PATH": str(self.collections),
            "ANSIBLE_NOCOLOR": "1",
            "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
            "PYTHONUNBUFFERED": "1",
        }
        return inherited | overrides | self.environ

    def _inventory_options(self) -> list[str]:
        return [word for inventory in self.inventories for word in ("-i", str(inventory))]

    def inventory(self, *arguments: str) -> str:
        """Run ansible-inventory. Returns its output."""
        command = ["ansible-inventory", *self._inventory_options(), *arguments]
        return subprocess.check_output(command, cwd=PROJECT, env=self._process_environment(), stdin=subprocess.DEVNULL, text=True)

    @contextmanager
    def start_tool(self, *command: str, out: IO[str], stop: signal.Signals = signal.SIGKILL) -> Iterator[subprocess.Popen[str]]:
        """Run one of Ansible's tools. If it still runs at the end of the context, it and its workers get the signal `stop`."""
        process = subprocess.Popen(
            command,
            cwd=PROJECT,
            env=self._process_environment(),
            stdin=subprocess.DEVNULL,  # Ansible refuses a standard input that another process made non-blocking
            stdout=out,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
        )
        try:
            yield process
        finally:
            if process.poll() is None:
                os.killpg(process.pid, stop)
                process.wait()

    @contextmanager
    def start_playbook(self, playbook: str | Path, *arguments: str, stop: signal.Signals = signal.SIGKILL) -> Iterator[RunningPlaybook]:
        """Run a file, or a playbook of the collection such as `site`. Its output is kept for the search for leaks."""
        name = playbook.stem if isinstance(playbook, Path) else playbook
        path = self.state / f"{len(list(self.state.glob('*.log'))) + 1:02d}-{name}.log"
        log.info("ansible-playbook %s %s", name, " ".join(arguments))
        command = ["ansible-playbook", *self._inventory_options(), str(playbook) if isinstance(playbook, Path) else f"holdfast.sso.{name}", *arguments]
        with path.open("w", encoding="utf-8") as out, self.start_tool(*command, out=out, stop=stop) as process:
            yield RunningPlaybook(process, path)

    def run_playbook(self, playbook: str | Path, *arguments: str, check: bool = True) -> Run:
        """Run a playbook to its end. With `check`, it must succeed."""
        started, began = time.time(), time.monotonic()
        with self.start_playbook(playbook, *arguments, stop=signal.SIGTERM) as running:
            if self._log_tasks:
                running.log_tasks()
            running.process.wait()
        run = Run(running.process.returncode, running.output, started, time.monotonic() - began)
        log.info("  took %.1f s, exit code %d, changed=%d", run.seconds, run.code, run.changed)
        if check and run.code != 0:
            raise HostError(f"{playbook} failed:\n{run.output[-6000:]}")
        return run

    def run_failing_playbook(self, playbook: str | Path, *arguments: str) -> Run:
        """Run a playbook that must fail."""
        run = self.run_playbook(playbook, *arguments, check=False)
        if run.code == 0:
            raise HostError(f"{playbook} was not refused:\n{run.output[-6000:]}")
        log.info("  %s", run.text.partition("PLAY RECAP")[0][-600:])
        return run

    def wait_for_modules(self, hosts: Iterable[str]) -> None:
        """Wait until no module runs on the hosts. The module that a killed playbook was waiting for runs to its end."""
        running = "pgrep --full 'python3 [&]& sleep 0|[A]nsiballZ' || true"
        for host in hosts:
            wait_for(lambda host=host: not self.ssh(host, running).strip(), f"the modules of the killed playbook have ended on {host}")

    # --- the state of the servers

    def status(self, host: str) -> Any:
        return self.api(host, "GET", "/v1/status")

    def server(self, host: str) -> Any:
        return self.status(host)["server"]

    def master(self) -> str:
        """The master, as the last server knows it."""
        return str(self.server(self.servers[-1])["master"])

    def settings(self, host: str) -> dict[str, Any]:
        """The content of a server's ssod.toml."""
        return tomllib.loads(self.ssh(host, "cat /etc/ssod/ssod.toml"))

    def last_restart(self, host: str) -> tuple[float, float]:
        """When ssod was last stopped, and when it ran again, in seconds since 1970. Test hosts share the clocks of this machine."""
        unit = self.host(host).service("ssod").systemd_properties
        offset = time.time() - time.monotonic()
        return int(unit["ActiveExitTimestampMonotonic"]) / 1e6 + offset, int(unit["ActiveEnterTimestampMonotonic"]) / 1e6 + offset

    def rejected_rows(self, host: str) -> list[str]:
        """The lines of a server's audit log that report a row without a valid signature."""
        return [line for line in self.ssh(host, "cat /var/log/ssod/audit.log").splitlines() if "reject row" in line]

    def encryption_refusal(self, host: str) -> Any:
        """The problem with which a server refuses. None if it encrypts."""
        status, problem = self.request(host, "POST", "/v1/selftest", {})
        return problem if status == 503 else None

    def health_problem(self, hosts: Iterable[str] | None = None) -> str:
        """Why the servers are not healthy. Empty if all are attached to one master, encrypt with one secret, and every standby could take over."""
        try:
            servers = {host: self.server(host) for host in hosts or self.servers}
        except HostError as error:
            return str(error)[:200]
        for host, server in servers.items():
            if not server["can_encrypt"] or server["state"] != "attached":
                return f"{host}: {server['sentence']}"
            if server["may_become_master"] and (server["unfit"] or server["sealed_key_id"] != server["key_id"]):
                return f"{host} could not take over: {server['unfit'] or 'its sealed copy is out of date'}"
        views = {host: (server["master"], server["epoch"], server["key_id"]) for host, server in servers.items()}
        return "" if len(set(views.values())) == 1 else f"the servers disagree: {views}"

    def wait_until_healthy(self, hosts: Iterable[str] | None = None) -> None:
        wait_for_no_problem(lambda: self.health_problem(hosts), "the servers are healthy")

    def master_and_standby(self) -> tuple[str, str]:
        """Wait until the servers are healthy. Returns the master and the first standby."""
        self.wait_until_healthy()
        master = self.master()
        return master, next(host for host in self.servers if host != master and self.server(host)["may_become_master"])
