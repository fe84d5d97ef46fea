"""Show the main job with three servers on this machine, as the present user. Started by `scripts/demo local`."""

import contextlib
import ctypes
import json
import os
import pwd
import secrets
import signal
import subprocess
import sys
import textwrap
import time
from pathlib import Path

from ssod.cli.common.client import SocketTransport
from ssod.cli.common.errors import SsodUnreachable
from ssod.db.migrations import migrate
from ssod.dev.certificates import write_certificates
from ssod.dev.files import CONFIG_FILE, write_config
from ssod.errors import SsodError
from ssod.system.scratch import scratch_directory

PROJECT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(PROJECT / "molecule" / "shared"))

from support.waiting import WaitTimeout, wait_for

NAMES = ("m1", "s1", "s2")
READ = "config get billing database --reveal"
PR_SET_PDEATHSIG = 1


class DemoFailed(Exception):
    pass


def print_title(text: str) -> None:
    print(f"\n\033[1m{text}\033[0m", flush=True)


def die_with_parent(number: int = signal.SIGKILL) -> None:
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, number)


class Servers:
    """The demo's three ssod processes. They share one SQLite database. On several hosts, they would share PostgreSQL."""

    def __init__(self, root: Path) -> None:
        self._root = root
        self._processes: dict[str, subprocess.Popen[bytes]] = {}
        self._hosts: dict[str, dict[str, str]] = {}
        for name in NAMES:
            (root / name).mkdir()
        write_certificates({name: root / name for name in NAMES})
        migrate(f"sqlite:///{root}/sso.db")
        (root / "passphrase").write_text(secrets.token_urlsafe(24))

    def start(self, name: str, *, may_become_master: bool) -> None:
        directory = self._root / name
        address = write_config(directory, name, self._root / "sso.db", sockets=directory, may_become_master=may_become_master)
        self._hosts[name] = {"address": address, "socket": str(directory / "ssod.sock")}
        command = [sys.executable, "-m", "ssod.daemon.main", "--config", str(directory / CONFIG_FILE)]
        with (directory / "log").open("ab") as log:
            self._processes[name] = subprocess.Popen(command, stdout=log, stderr=log, preexec_fn=die_with_parent)  # noqa: PLW1509  no threads

    def kill(self, *names: str) -> None:
        for name in names or tuple(self._processes):
            self._processes[name].kill()
            self._processes.pop(name).wait()

    def state(self, name: str) -> str:
        """Return the state that this server reports, such as `attached`, or "" while it starts."""
        if self._processes[name].poll() is not None:
            raise DemoFailed(f"{name} has ended: {(self._root / name / 'log').read_text()}")
        with contextlib.suppress(SsodUnreachable):
            status, body = SocketTransport(Path(self._hosts[name]["socket"])).exchange("GET", "/v1/status", b"", 15, None)
            return str(json.loads(body)["server"]["state"]) if status == 200 else ""
        return ""

    def ssoctl(self, name: str, command: str, *, succeeds: bool = True) -> str:
        print(f"[{name}]$ ssoctl {command}", flush=True)
        words = [sys.executable, "-m", "ssod.cli", "--socket", self._hosts[name]["socket"], *command.split()]
        done = subprocess.run(words, input="a value", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        print(textwrap.indent(done.stdout.rstrip(), "    "), flush=True)
        if (done.returncode == 0) is not succeeds:
            raise DemoFailed(f"`ssoctl {command}` on {name} has ended with exit code {done.returncode}")
        return done.stdout

    def run_playbook(self, name: str) -> None:
        shared = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable, "reader": pwd.getpwuid(os.geteuid()).pw_name}
        shared |= {"backup_file": str(self._root / "master-secret.age"), "passphrase_file": str(self._root / "passphrase")}
        (self._root / "hosts.json").write_text(json.dumps({"all": {"hosts": self._hosts, "vars": shared}}))
        command = [sys.executable, "-m", "ansible", "playbook", "-i", str(self._root / "hosts.json"), f"samples/local/{name}"]
        environment = os.environ | {"ANSIBLE_HOME": str(self._root / "ansible"), "ANSIBLE_REMOTE_TMP": str(self._root / "ansible")}
        # Ansible refuses a terminal that does not block, so it gets a pipe.
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        with subprocess.Popen(command, env=environment, text=True, preexec_fn=die_with_parent, **streams) as run:  # noqa: PLW1509  no threads
            try:
                for line in filter(str.strip, run.stdout or ()):
                    print(f"    {line.rstrip().rstrip('* ')}", flush=True)
            except KeyboardInterrupt:
                run.terminate()  # it then ends its workers
                run.wait()
                raise
        if run.returncode != 0:
            raise DemoFailed(f"samples/local/{name} has failed")


def show(servers: Servers) -> None:
    print_title("Start three SSO servers on this machine")
    for name in NAMES:
        servers.start(name, may_become_master=name == "m1")
    wait_for(lambda: all(map(servers.state, NAMES)), "the servers answer")
    print_title("Generate, back up and distribute the master secret, and store a password (samples/local/set_up.yml)")
    servers.run_playbook("set_up.yml")
    print_title("Every server reads the password")
    before = servers.ssoctl("s2", READ)
    print_title("The master m1 is killed. Reading goes on, and encrypting is refused")
    servers.kill("m1")
    wait_for(lambda: servers.state("s2") == "detached", "s2 notices")
    servers.ssoctl("s2", READ)
    servers.ssoctl("s2", "encrypt billing demo", succeeds=False)
    print_title("s1 restarts as a server that may become the master. It had the master secret only in memory, so it has none now")
    servers.kill("s1")
    servers.start("s1", may_become_master=True)
    wait_for(lambda: servers.state("s1"), "s1 answers")
    servers.ssoctl("s1", READ, succeeds=False)
    print_title("Restore the master secret on s1, and promote it (samples/local/promote.yml)")
    servers.run_playbook("promote.yml")
    print_title("The password is the same, and encrypting works again")
    if servers.ssoctl("s1", READ) != before:
        raise DemoFailed("s1 reads another value")
    servers.ssoctl("s2", "encrypt billing demo")
    servers.ssoctl("s2", "status")


def main() -> None:
    started = time.monotonic()
    os.umask(0o077)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    die_with_parent(signal.SIGTERM)
    # The path of a socket must be short, and TMPDIR may not be.
    with scratch_directory("holdfast-demo-", "/tmp") as root:
        servers = Servers(root)
        try:
            show(servers)
        finally:
            servers.kill()
    print_title(f"Done in {time.monotonic() - started:.0f} s. The servers and their files are gone")
    print(f"    {Path(sys.executable).with_name('ssod')} --dev     start a server to try things yourself (docs/guide/laptop.md)")


if __name__ == "__main__":
    try:
        main()
    except (DemoFailed, SsodError, WaitTimeout) as error:
        sys.exit(f"error: {error}")
    except KeyboardInterrupt:
        sys.exit("interrupted: the servers and their files are gone")
