"""Reaches the test hosts of one environment: their shell, their power switch, and the socket of their ssod."""

from __future__ import annotations

import http.client
import io
import json
import shlex
import socket
import subprocess
import tarfile
import unittest
from pathlib import Path
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any

from .waiting import wait_for

if TYPE_CHECKING:
    from testinfra.host import Host

PROJECT = Path(__file__).resolve().parents[3]
TESTHOSTS = PROJECT / "scripts" / "testhosts"
ON_HOST = PROJECT / "molecule" / "shared" / "on_host"
TOOLS = "/usr/local/lib"  # where the hosts have the programs of ON_HOST
SSOD_SOCKET = "/run/ssod/ssod.sock"
# A host may have no tar.
UNPACK = "import sys, tarfile; tarfile.open(fileobj=sys.stdin.buffer, mode='r|').extractall(sys.argv[1])"
SSH_FAILED = 255  # ssh's own exit code if it has no connection


class HostError(Exception):
    """A command, a request or a playbook failed."""


def parse_response(received: bytes) -> tuple[int, Any]:
    """The status and the body of an HTTP response. The body is a document if the response is JSON, and otherwise a text."""
    try:
        response = http.client.HTTPResponse(SimpleNamespace(makefile=lambda _mode: io.BytesIO(received)))
        response.begin()
        body = response.read().decode()
    except (http.client.HTTPException, ConnectionError) as error:
        raise HostError(f"the response is incomplete: {error!r}") from None
    is_json = "json" in response.getheader("Content-Type", "")
    return response.status, json.loads(body) if is_json and body else body


def as_user(user: str) -> str:
    """The beginning of a command that runs as another Unix user."""
    return f"setpriv --reuid {user} --regid {user} --init-groups"


class Hosts:
    """`variables` has the inventory's variables of each host. `state` is the directory that scripts/testhosts keeps for the environment."""

    def __init__(self, name: str, state: Path, variables: dict[str, dict[str, Any]]) -> None:
        self.name = name
        self.state = state
        self.variables = variables
        self.are_containers = not (state / "existing-hosts").exists()

    def address(self, host: str) -> str:
        variables = self.variables[host]
        return str(variables.get("testhosts_address", variables["ansible_host"]))

    # --- the shell

    def ssh_options(self, host: str) -> list[str]:
        variables = self.variables[host]
        return ["-F", "/dev/null", "-i", variables["ansible_ssh_private_key_file"], *shlex.split(variables["ansible_ssh_common_args"])]

    def _shared_ssh_options(self, host: str) -> list[str]:
        """All commands on a host share one connection, because a new one costs more than most commands. It also forwards ssod's socket."""
        options = ["ControlMaster=auto", f"ControlPath={self._control_socket(host)}", "ControlPersist=20"]
        options += ["ConnectTimeout=5", "ServerAliveInterval=2", "ServerAliveCountMax=3", "StreamLocalBindUnlink=yes"]
        forward = ["-L", f"{self._forwarded_socket(host)}:{SSOD_SOCKET}"]
        return [*self.ssh_options(host), *(word for option in options for word in ("-o", option)), *forward]

    def _control_socket(self, host: str) -> Path:
        return self.state / f"{host}.ssh"

    def _forwarded_socket(self, host: str) -> Path:
        return self.state / f"{host}.ssod"

    def host(self, name: str) -> Host:
        """The host for testinfra, which logs in as root."""
        from testinfra.host import Host  # the demo uses this class, and has no testinfra

        address = self.address(name)
        return Host.get_host(f"ssh://root@{f'[{address}]' if ':' in address else address}", ssh_extra_args=shlex.join(self._shared_ssh_options(name)))

    def ssh(self, host: str, command: str, *, check: bool = True, stdin: bytes = b"") -> str:
        """Run a shell command on a host as root. Returns its output."""
        return self.ssh_bytes(host, command, check=check, stdin=stdin).decode()

    def ssh_bytes(self, host: str, command: str, *, check: bool = True, stdin: bytes = b"") -> bytes:
        """Like `ssh`, for output that is not text."""
        reused = self._control_socket(host).exists()
        ssh = ["ssh", *self._shared_ssh_options(host), f"root@{self.address(host)}", command]
        done = subprocess.run(ssh, input=stdin, capture_output=True, check=False)
        if done.returncode == SSH_FAILED and reused:
            # The host has lost its power since the last command. Its fence device may have switched it on again.
            self._control_socket(host).unlink(missing_ok=True)
            done = subprocess.run(ssh, input=stdin, capture_output=True, check=False)
        if check and done.returncode != 0:
            raise HostError(f"on {host}: {command}: {done.stderr.decode()}{done.stdout.decode()}")
        return done.stdout

    def sql(self, host: str, statement: str, *, check: bool = True) -> str:
        """Run SQL in the SSO database as the user postgres. Returns the rows."""
        return self.ssh(host, "runuser -u postgres -- psql -XAtq -v ON_ERROR_STOP=1 -d sso", stdin=statement.encode(), check=check).strip()

    def install_tools(self) -> None:
        """Copy the programs of ON_HOST to every host."""
        archive = io.BytesIO()
        with tarfile.open(fileobj=archive, mode="w") as tar:
            for path in ON_HOST.glob("*.*"):
                tar.add(path, path.name)
        for host in self.variables:
            self.ssh(host, f"python3 -I -S -c {shlex.quote(UNPACK)} {TOOLS} && chown root: {TOOLS}/*.* && chmod a+r {TOOLS}/*.*", stdin=archive.getvalue())

    def save_journals(self, directory: Path) -> None:
        directory.mkdir(parents=True, exist_ok=True)
        for host in self.variables:
            (directory / f"{host}.journal").write_bytes(self.ssh_bytes(host, "journalctl --no-pager -o short-precise", check=False))

    # --- the power

    def power(self, verb: str, host: str, *options: str) -> None:
        """Run one of testhosts' commands off, on, stop, cut and join."""
        if not self.are_containers:
            raise unittest.SkipTest("the hosts of HOLDFAST_INVENTORY have no power switch")
        subprocess.run([TESTHOSTS, verb, self.name, host, *options], check=True, stdout=subprocess.DEVNULL)
        self._control_socket(host).unlink(missing_ok=True)
        self._forwarded_socket(host).unlink(missing_ok=True)

    def is_up(self, host: str) -> bool:
        return bool(self.ssh(host, "echo up", check=False))

    def wait_for_ssod(self, host: str) -> None:
        wait_for(lambda: self.ssh(host, "systemctl is-active ssod", check=False).strip() == "active", f"ssod of {host} runs")

    def boot(self, host: str) -> None:
        """Switch a server on, and wait for its ssod."""
        self.power("on", host)
        self.wait_for_ssod(host)

    # --- the socket of ssod

    def request(self, host: str, method: str, path: str, body: object = None, *, user: str = "root") -> tuple[int, Any]:
        """Send a request to a host's ssod as a Unix user. Returns the status and the body."""
        if (method, user) == ("GET", "root") and (response := self._get_forwarded(host, path)):
            return response
        command = f"{as_user(user)} python3 -I -S {TOOLS}/ask.py {method} {shlex.quote(path)}"
        return parse_response(self.ssh_bytes(host, command, stdin=b"" if body is None else json.dumps(body).encode()))

    def _get_forwarded(self, host: str, path: str) -> tuple[int, Any] | None:
        """Send a GET without starting a process, which saves most of the CPU time. Returns None if there is no response, or if it is 403.
        A 403 may be outdated, because the connection keeps the groups that root had when the connection was opened.
        """
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(30)
            try:
                connection.connect(str(self._forwarded_socket(host)))
                connection.sendall(f"GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n".encode())
                response = parse_response(b"".join(iter(lambda: connection.recv(65536), b"")))
            except OSError, HostError:
                return None
        return response if response[0] != 403 else None

    def api(self, host: str, method: str, path: str, body: object = None, *, user: str = "root") -> Any:
        """Send a request that must succeed. Returns the body."""
        status, document = self.request(host, method, path, body, user=user)
        if status != 200:
            raise HostError(f"{host}: {method} {path}: {status} {document}")
        return document
