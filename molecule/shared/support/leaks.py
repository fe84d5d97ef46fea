"""Searches for secrets in places that must not contain any: outputs, journals, logs, arguments, environment variables, core files,
and the database's files. The processes of test hosts are visible in this machine's /proc, so a single search sees all their arguments.
"""

from __future__ import annotations

import base64
import io
import json
import os
import secrets
import subprocess
import sys
import tarfile
import threading
import time
from pathlib import Path
from typing import Any

from cryptography.hazmat.primitives import serialization

from . import admin_key
from .environment import Environment
from .waiting import wait_for

# Open backups with the project's own dependency here. The restore scenario tests that Debian's `age` opens them too.
# age times a short trial of scrypt. If the machine is busy at that moment, it refuses the file as too much work, so ask again, as ssod does.
OPEN_BACKUP = """
import sys, pyrage
for attempts_left in reversed(range(20)):
    try:
        sys.stdout.buffer.write(pyrage.passphrase.decrypt(open(sys.argv[1], 'rb').read(), open(sys.argv[2]).read().removesuffix('\\n')))
        break
    except pyrage.DecryptError as error:
        if not attempts_left or not str(error).startswith('Excessive work parameter'):
            raise
"""
CANARY_FILE = "/var/log/planted"
FIND_FILES = (
    "find /var/log /var/lib/ssod /etc/ssod /var/backups /var/lib/systemd/coredump /run/ssod /tmp /var/tmp -type f -size -20M"
    " ! -name probe.jsonl ! -path '/var/log/journal/*' -print0; find / -xdev -name 'core*' -type f -size -20M -path '*/tmp/*' -print0"
)


def passphrase_backups(environment: Environment) -> list[Path]:
    """The backups on the control node that are encrypted with a passphrase, the oldest first."""
    matches = [path for path in (environment.state / "control" / "backup").rglob("*.age") if b"\n-> scrypt " in path.read_bytes()[:100]]
    return sorted(matches, key=lambda path: path.stat().st_mtime)


def _admin_secrets(environment: Environment) -> dict[str, bytes]:
    """The admin key, and the key of each CA as a number and as a line of its PEM."""
    if not admin_key.key_file(environment).exists():  # release 0.5.0
        return {}
    matches = {"the admin key": admin_key.read_key(admin_key.key_file(environment))}
    for number, pem in enumerate(filter(None, (each["key"] for each in admin_key.read_state(environment)["authorities"]))):
        key: Any = serialization.load_pem_private_key(pem.encode(), None)
        matches[f"the key of CA {number}"] = key.private_numbers().private_value.to_bytes(32)
        matches[f"the key of CA {number} in PEM"] = pem.splitlines()[2].encode()
    return matches


def _secrets_in_backups(environment: Environment) -> dict[str, bytes]:
    """The present and earlier passphrases, and every key in the backups on the control node that have a passphrase."""
    passphrases = [each.encode() for each in reversed(admin_key.list_passphrases(environment))]
    matches = {f"the backups' passphrase {number}": each for number, each in enumerate(passphrases, 1)}
    backups = passphrase_backups(environment)
    assert backups, f"there is no backup below {environment.state}"
    for backup in backups:
        command = [sys.executable, "-c", OPEN_BACKUP, backup, "/dev/stdin"]
        attempts = ((each, subprocess.run(command, input=each, capture_output=True, check=False)) for each in passphrases)
        passphrase, done = next(((each, done) for each, done in attempts if done.returncode == 0), (None, None))
        assert passphrase and done, f"no passphrase opens {backup}"
        first = passphrases.index(passphrase)
        passphrases = passphrases[first:] + passphrases[:first]  # the next backup probably has this passphrase, or the one after it
        for key in json.loads(done.stdout)["keys"]:
            matches[f"the master secret {key['id']}"] = base64.b64decode(key["secret"])
    return matches


def encodings(secret: bytes) -> list[bytes]:
    """The forms of a secret to search for: its original bytes, hex and base64."""
    encoded = base64.b64encode(secret)
    return [secret, secret.hex().encode(), secret.hex().upper().encode(), encoded.rstrip(b"="), base64.urlsafe_b64encode(secret).rstrip(b"=")]


def _places_containing(secret: bytes, places: list[tuple[str, bytes]]) -> list[str]:
    return [place for place, text in places if any(encoding in text for encoding in encodings(secret))]


def _read_bytes(path: str) -> bytes:
    with open(path, "rb", buffering=0) as file:
        return file.read()


def _processes() -> list[int]:
    return [int(name) for name in os.listdir("/proc") if name.isdigit()]


def _newest_process() -> int:
    return int(_read_bytes("/proc/loadavg").split()[-1])


class LeakSearch:
    """While open, collects the arguments and environments of all processes on this machine. Tests add their own `secrets` by name.
    `homes` has, for some of these names, the one file on a host in which the secret belongs.
    """

    def __init__(self, environment: Environment) -> None:
        self._environment = environment
        self.secrets: dict[str, bytes] = {}
        self.homes: dict[str, str] = {}
        self._process_texts: set[bytes] = set()
        self._commands: set[tuple[int, bytes]] = set()
        self._stopped = threading.Event()
        self._canary = f"planted-{secrets.token_hex(16)}"
        self._thread = threading.Thread(target=self._watch, daemon=True)

    def __enter__(self) -> LeakSearch:
        self._thread.start()
        # Plant a known text that the search must find. Otherwise a search that sees nothing would look like success.
        with subprocess.Popen(["/bin/sh", "-c", "read _", self._canary], stdin=subprocess.PIPE) as process:
            wait_for(lambda: any(self._canary.encode() in text for text in list(self._process_texts)), "the search sees an argv")
            process.communicate(b"\n")
        for host in self._environment.variables:
            self._environment.ssh(host, f"logger planted {self._canary}; echo {self._canary} >{CANARY_FILE}")
        return self

    def __exit__(self, *_: object) -> None:
        self._stopped.set()
        self._thread.join()

    def _watch(self) -> None:
        """Read the arguments of a new process every 25 ms for a second, because it has the arguments of its parent at first. Read the
        arguments of older processes only once a second, to save CPU time.
        """
        new_processes: dict[int, float] = {}
        newest, last_full_scan = _newest_process(), 0.0
        while not self._stopped.wait(0.025):
            now = time.monotonic()
            before, newest = newest, _newest_process()
            # Linux gives each process the next free number, and starts again with low numbers when it has reached the highest.
            new_processes |= dict.fromkeys(range(before + 1, newest + 1) if newest >= before else _processes(), now)
            new_processes = {process: since for process, since in new_processes.items() if self._read(process) and now - since < 1}
            if now - last_full_scan >= 1:
                last_full_scan = now
                for process in _processes():
                    self._read(process)

    def _read(self, process: int) -> bool:
        """Collect the arguments and the environment of a process. False if it has ended."""
        try:
            command = _read_bytes(f"/proc/{process}/cmdline")
            if (process, command) not in self._commands:
                self._commands.add((process, command))
                self._process_texts.add(b"argv: " + command)
                self._process_texts.add(b"environment: " + _read_bytes(f"/proc/{process}/environ"))
        except OSError:
            return False
        return True

    def leaks(self) -> list[str]:
        """The name of every place that contains one of the secrets."""
        all_secrets = self.secrets | _secrets_in_backups(self._environment) | _admin_secrets(self._environment)
        places = [(text[:80].decode(errors="replace"), text) for text in list(self._process_texts)]
        places += [(log.name, log.read_bytes()) for log in self._environment.state.glob("*.log")]
        for host in self._environment.variables:
            places += self._host_contents(host)
        canary_places = {place for host in self._environment.variables for place in (f"journal of {host}", f"{host}:{CANARY_FILE}")}
        missed = canary_places - set(_places_containing(self._canary.encode(), places))
        assert not missed, f"the search does not see what was planted: {', '.join(sorted(missed))}"
        at_home = {f"{name} in {host}:{path}" for name, path in self.homes.items() for host in self._environment.variables}
        return sorted({f"{name} in {place}" for name, secret in all_secrets.items() for place in _places_containing(secret, places)} - at_home)

    def _host_contents(self, host: str) -> list[tuple[str, bytes]]:
        """Journal, logs, and every file to which a daemon may write plain text. Sealed and encrypted files are included."""
        ssh = self._environment.ssh_bytes
        places = [(f"journal of {host}", ssh(host, "journalctl --no-pager -o export"))]
        # tar also ends with an error if a file changes while it is read.
        with tarfile.open(fileobj=io.BytesIO(ssh(host, f"{{ {FIND_FILES}; }} | tar --create --null --files-from=- || true"))) as archive:
            return places + [(f"{host}:/{member.name}", archive.extractfile(member).read()) for member in archive if member.isfile()]
