"""The probes that send requests to every SSO server during a scenario (probe.py), and the figures calculated from their lines."""

from __future__ import annotations

import base64
import json
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from story import Environment, PromiseBroken

APPLICATION = "probe"
PAUSE = 0.5  # seconds. A longer time without an encryption counts as a pause
# The time between two requests of a probe (seconds). With this value, four probes take a sixth of a CPU core.
PERIOD = 0.1
CALM_PERIOD = 0.4  # for scenarios that do not measure failovers
PROBE_OUTPUT = "/var/tmp/probe.jsonl"  # noqa: S108  on a test host of our own
UNIT = f"""[Unit]
After=ssod.service
[Service]
User=probe
ExecStart=python3 /usr/local/lib/probe.py {APPLICATION} probe /var/tmp/known {PROBE_OUTPUT} {{period}}
[Install]
WantedBy=multi-user.target
"""


class Probes:
    """The probes of an environment: one on each SSO server. With `at_boot`, a probe starts again whenever its host boots."""

    def __init__(self, environment: Environment, hosts: Iterable[str], period: float = PERIOD, *, at_boot: bool = False) -> None:
        self._environment = environment
        self.hosts = list(hosts)
        self._period = period
        self._at_boot = at_boot

    def start(self, application: bool = True) -> None:
        """Create the application and the probes' Unix user, and start a probe on each host."""
        env, first = self._environment, self.hosts[0]
        for host in self.hosts:
            self.equip(host)
        if application:
            body = {"enabled": True, "administrators": ["group:probe"], "fields": [{"name": "password", "masked": True}]}
            env.must_ask(first, "PUT", f"/v1/applications/{APPLICATION}", body)
        known = base64.b64encode(b"known").decode()
        value = {"application": APPLICATION, "context": "probe", "plaintext": known}
        ciphertext = env.must_ask(first, "POST", "/v1/encrypt", value, user="probe")["ciphertext"]
        for host in self.hosts:
            env.ssh(host, "cat > /var/tmp/known", stdin=ciphertext.encode())
            env.ssh(host, "cat > /etc/systemd/system/probe.service", stdin=UNIT.format(period=self._period).encode())
            env.ssh(host, f"touch {PROBE_OUTPUT} && chown probe {PROBE_OUTPUT}")
            self.run(host)

    def equip(self, host: str) -> None:
        """Install the probe and its user on a host."""
        env, here = self._environment, Path(__file__).parent
        env.ssh(host, "id -u probe >/dev/null 2>&1 || useradd --system --user-group --no-create-home probe")
        for name in ("probe.py", "ask.py"):
            env.ssh(host, f"cat > /usr/local/lib/{name}", stdin=(here / name).read_bytes())

    def run(self, host: str) -> None:
        """Start the probe of a host. It runs until it is stopped or the host loses its power."""
        self._environment.ssh(host, "systemctl enable --quiet --now probe" if self._at_boot else "systemctl start probe")

    def stop(self) -> None:
        for host in self.hosts:
            self._environment.ssh(host, "systemctl disable --quiet --now probe")

    def mark(self) -> dict[str, int]:
        """How much each probe has written so far. With this mark, `lines` reads only newer lines."""
        return {host: int(self._environment.ssh(host, f"stat --format %s {PROBE_OUTPUT}")) for host in self.hosts}

    def lines(self, host: str, after: float = 0.0, mark: dict[str, int] | None = None) -> list[dict[str, Any]]:
        """The lines of a probe for requests after a point in time. With a mark, only lines written since then."""
        start = mark[host] + 1 if mark else 1
        text = self._environment.ssh(host, f"tail --bytes +{start} {PROBE_OUTPUT}")
        whole = text[: text.rfind("\n") + 1]  # the last line may be incomplete
        return [line for line in map(json.loads, whole.splitlines()) if line["asked"] >= after]


class Seen:
    """The lines of all probes, and the figures calculated from them."""

    def __init__(self, lines: dict[str, list[dict[str, Any]]]) -> None:
        self.lines = lines

    def count(self, operation: str) -> int:
        return sum(1 for lines in self.lines.values() for line in lines if line["op"] == operation)

    def failed(self, operation: str) -> list[dict[str, Any]]:
        return [line | {"host": host} for host, lines in self.lines.items() for line in lines if line["op"] == operation and not line["ok"]]

    def first(self, host: str, operation: str, ok: bool, after: float) -> float | None:
        """When a host first answered this operation with success, or with an error if `ok` is false. Only requests after `after` count."""
        found = (line["answered"] for line in self.lines[host] if line["op"] == operation and line["ok"] is ok and line["asked"] >= after)
        return min(found, default=None)

    def last_first(self, operation: str, ok: bool, after: float, hosts: Iterable[str]) -> float:
        """The latest result of `first` among these hosts."""
        firsts = {host: self.first(host, operation, ok, after) for host in hosts}
        missing = [host for host, first in firsts.items() if first is None]
        if missing:
            raise PromiseBroken(f"no {operation} with ok={ok} was ever seen on {', '.join(missing)}")
        return max(first for first in firsts.values() if first is not None)

    def encrypts_again(self, host: str, began: float) -> float:
        """Seconds from `began` to the end of the longest pause between two successful encryptions. 0 if no pause was longer than PAUSE."""
        answered = sorted(line["answered"] for line in self.lines[host] if line["op"] == "encrypt" and line["ok"])
        pauses = [(two - one, two) for one, two in zip([began, *answered], answered, strict=False) if two >= began]
        longest, end = max(pauses, default=(0.0, began))
        return end - began if longest > PAUSE else 0.0

    def longest_pause(self, host: str, began: float) -> float:
        """The longest time between two consecutive successful encryptions, in seconds."""
        answered = sorted(line["answered"] for line in self.lines[host] if line["op"] == "encrypt" and line["ok"])
        return max((two - one for one, two in zip([began, *answered], answered, strict=False)), default=0.0)

    def epochs(self) -> list[tuple[int, str]]:
        """The host that claimed to be the active master in each epoch, in the order of the claims. Fails if two hosts claimed the same
        epoch.
        """
        claims = sorted(
            (line["asked"], line["epoch"], host)
            for host, lines in self.lines.items()
            for line in lines
            if line["op"] == "master" and line["ok"] and line["mastership"] == "active"
        )
        found: list[tuple[int, str]] = []
        for _asked, epoch, host in claims:
            if not found or found[-1] != (epoch, host):
                found.append((epoch, host))
        if found != sorted(set(found)) or len({epoch for epoch, _host in found}) != len(found):
            raise PromiseBroken(f"epochs are not in order: {found}")
        return found

    def masters_at_once(self) -> int:
        """The highest number of servers that claimed to be the active master at the same time. If two claims of a server are less
        than a second apart, the server is assumed to be the master between them.
        """
        edges: list[tuple[float, int]] = []
        for lines in self.lines.values():
            claims = sorted((line for line in lines if line["op"] == "master"), key=lambda line: line["asked"])
            for one, two in zip(claims, claims[1:], strict=False):
                active = one["ok"] and two["ok"] and one["mastership"] == two["mastership"] == "active"
                if active and two["asked"] - one["answered"] < 1.0:
                    edges += [(one["answered"], 1), (two["asked"], -1)]
        most = now = 0
        for _at, change in sorted(edges):
            now += change
            most = max(most, now)
        return most

    def first_claim(self, host: str, after: float) -> float:
        """When a host first answered that it is the active master."""
        claims = (
            line["answered"]
            for line in self.lines[host]
            if line["op"] == "master" and line["asked"] >= after and line.get("mastership") == "active"
        )
        found = min(claims, default=None)
        if found is None:
            raise PromiseBroken(f"{host} never claimed to be the master")
        return found


def acknowledged_lost(environment: Environment, seen: Seen, at: str) -> int:
    """How many values that any host acknowledged cannot be decrypted on one host now. Configurations count too."""
    kept = [line for lines in seen.lines.values() for line in lines if line["op"] == "encrypt" and line["ok"]]
    lost = 0
    for start in range(0, len(kept), 1000):
        part = kept[start : start + 1000]
        body = {"application": APPLICATION, "context": "probe", "ciphertexts": [line["ciphertext"] for line in part]}
        status, answer = environment.ask(at, "POST", "/v1/decrypt-batch", body, user="probe")
        if status != 200:
            lost += len(part)
            continue
        opened = [base64.b64decode(value).decode() for value in answer["plaintexts"]]
        lost += sum(1 for line, value in zip(part, opened, strict=True) if line["value"] != value)
    for host, lines in seen.lines.items():
        written = [line for line in lines if line["op"] == "configure" and line["ok"]]
        if not written:
            continue
        path = f"/v1/applications/{APPLICATION}/config/probe-{host}?reveal=true"
        stored = environment.must_ask(at, "GET", path, user="probe")["properties"]["password"]
        # A write without an answer may have been stored too. So the stored value is the newest acknowledged one, or a later one.
        lost += int(stored.rpartition(" ")[2]) < int(written[-1]["value"].rpartition(" ")[2])
    return lost
