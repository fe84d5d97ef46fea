"""The probes that send requests to every SSO server during a scenario (on_host/probe.py), and the figures calculated from their lines."""

from __future__ import annotations

import base64
import json
import time
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from itertools import pairwise
from typing import Any, NamedTuple

from .environment import Environment
from .hosts import TOOLS
from .waiting import wait_for

APPLICATION = "probe"
PAUSE = 0.5  # seconds. A longer time without an encryption counts as a pause
# The time between two requests of a probe (seconds). With this value, four probes take a sixth of a CPU core.
PERIOD = 0.1
SLOW_PERIOD = 0.4  # for scenarios that do not measure failovers
RESTART_MARGIN = 0.2  # seconds between systemd's report that a unit stops or runs, and the effect for callers
PROBE_OUTPUT = "/var/tmp/probe.jsonl"
UNIT = f"""[Unit]
After=ssod.service
[Service]
User=probe
ExecStart=python3 {TOOLS}/probe.py {APPLICATION} probe /var/tmp/known {PROBE_OUTPUT} {{period}}
[Install]
WantedBy=multi-user.target
"""


@contextmanager
def running_probes(env: Environment, hosts: Iterable[str], period: float = PERIOD, *, at_boot: bool = False) -> Iterator[Probes]:
    """Run a probe on each host. With `at_boot`, a probe starts again whenever its host boots."""
    probes = Probes(env, list(hosts))
    first = probes.hosts[0]
    for host in probes.hosts:
        env.ssh(host, "id -u probe >/dev/null 2>&1 || useradd --system --user-group --no-create-home probe")
    application = {"enabled": True, "administrators": ["group:probe"], "fields": [{"name": "password", "masked": True}]}
    env.api(first, "PUT", f"/v1/applications/{APPLICATION}", application)
    encrypt_request = {"application": APPLICATION, "context": "probe", "plaintext": base64.b64encode(b"known").decode()}
    ciphertext = env.api(first, "POST", "/v1/encrypt", encrypt_request, user="probe")["ciphertext"]
    for host in probes.hosts:
        env.ssh(host, f"cat >/var/tmp/known && install -o probe -m 644 /dev/null {PROBE_OUTPUT}", stdin=ciphertext.encode())
        start = f"systemctl daemon-reload && {'systemctl enable --quiet probe && ' if at_boot else ''}systemctl restart probe"
        env.ssh(host, f"cat >/etc/systemd/system/probe.service && {start}", stdin=UNIT.format(period=period).encode())
    try:
        probes.wait_for_encryption()
        yield probes
    finally:
        for host in probes.hosts:
            env.ssh(host, "systemctl disable --quiet --now probe", check=False)  # a failed test may have left the host off


class Probes:
    """The running probes of an environment."""

    def __init__(self, env: Environment, hosts: list[str]) -> None:
        self.env = env
        self.hosts = hosts

    def boot(self, host: str) -> None:
        """Switch a server on, and start its probe when its ssod runs."""
        self.env.boot(host)
        self.env.ssh(host, "systemctl start probe")

    def wait_for_encryption(self) -> None:
        """Wait until every probe encrypts again. A probe that has stopped would otherwise look like one that saw no failure."""
        now = time.time()

        def has_encrypted(host: str) -> bool:
            newest = self.env.ssh(host, f"tail --lines 40 {PROBE_OUTPUT}")
            return any(line["op"] == "encrypt" and line["ok"] and line["asked"] >= now for line in _parse(newest))

        for host in self.hosts:
            wait_for(lambda host=host: has_encrypted(host), f"the probe of {host} encrypts")

    def record(self) -> Recording:
        return Recording(self)


def _parse(text: str) -> list[dict[str, Any]]:
    return [json.loads(line) for line in text.split("\n")[:-1]]  # the last line may be incomplete


class Recording:
    """The requests of the probes from now on. `began` is in seconds since 1970."""

    def __init__(self, probes: Probes) -> None:
        self._probes = probes
        self._offsets = {host: int(probes.env.ssh(host, f"stat --format %s {PROBE_OUTPUT}")) for host in probes.hosts}
        self.began = time.time()

    def read(self) -> Requests:
        """Wait until every probe encrypts. Returns the requests up to then."""
        self._probes.wait_for_encryption()
        texts = {host: self._probes.env.ssh(host, f"tail --bytes +{offset + 1} {PROBE_OUTPUT}") for host, offset in self._offsets.items()}
        return Requests({host: [line for line in _parse(text) if line["asked"] >= self.began] for host, text in texts.items()})


class Pause(NamedTuple):
    """A time in which a host encrypted nothing, in seconds since 1970. `refusals` counts the answers by their problem."""

    host: str
    began: float
    ended: float
    refusals: dict[str, int]


class Requests:
    """The lines of the probes by host, and the figures calculated from them."""

    def __init__(self, lines: dict[str, list[dict[str, Any]]]) -> None:
        self.lines = lines

    def count(self, operation: str) -> int:
        return sum(1 for lines in self.lines.values() for line in lines if line["op"] == operation)

    def failed(self, operation: str, hosts: Iterable[str] | None = None) -> list[dict[str, Any]]:
        return [line | {"host": host} for host in hosts or self.lines for line in self.lines[host] if line["op"] == operation and not line["ok"]]

    def refused(self, hosts: list[str], *, writes: bool = True) -> list[dict[str, Any]]:
        """The encryptions that failed on these hosts. With `writes`, also the changes of a configuration."""
        return self.failed("encrypt", hosts) + (self.failed("configure", hosts) if writes else [])

    def seconds_until_grace_is_reported(self, hosts: Iterable[str], began: float) -> float | None:
        """When one of these hosts first said that it is detached and still encrypts. None if none did."""
        times = (line["answered"] for host in hosts for line in self.lines[host] if "encrypting for up to" in line.get("detached", ""))
        return min((round(each - began, 2) for each in times if each >= began), default=None)

    def failed_outside(self, operation: str, restarts: Mapping[str, Iterable[tuple[float, float]]]) -> list[dict[str, Any]]:
        """The failures while the host's own ssod was not restarting. A restart ends when systemd reports the unit as ready. Shortly before
        that, ssod already answers, but has no keyring.
        """
        return [
            line
            for line in self.failed(operation)
            if not any(line["asked"] <= end + RESTART_MARGIN and line["answered"] >= start - RESTART_MARGIN for start, end in restarts[line["host"]])
        ]

    def first(self, host: str, operation: str, ok: bool, after: float) -> float | None:
        """When a host first answered this operation with success, or with an error if `ok` is false. Only requests after `after` count."""
        found = (line["answered"] for line in self.lines[host] if line["op"] == operation and line["ok"] is ok and line["asked"] >= after)
        return min(found, default=None)

    def latest_first_answer(self, operation: str, ok: bool, after: float, hosts: Iterable[str]) -> float:
        """The latest result of `first` among these hosts."""
        firsts = {host: self.first(host, operation, ok, after) for host in hosts}
        missing = [host for host, first in firsts.items() if first is None]
        assert not missing, f"no {operation} with ok={ok} was ever seen on {', '.join(missing)}"
        return max(first for first in firsts.values() if first is not None)

    def seconds_until_encrypting(self, host: str, began: float) -> float:
        """Seconds from `began` to the end of the longest pause, or of the last one with a refusal. 0 if there was no pause."""
        pauses = self.pauses(host, began)
        longest = max(pauses, key=lambda pause: pause.ended - pause.began, default=None)
        return max((pause.ended - began for pause in pauses if pause.refusals or pause is longest), default=0.0)

    def pauses(self, host: str, began: float) -> list[Pause]:
        """Every time without a successful encryption that is longer than PAUSE."""
        requests = sorted((line for line in self.lines[host] if line["op"] == "encrypt" and line["answered"] >= began), key=lambda line: line["answered"])
        found, last, refusals = [], began, Counter[str]()
        for line in requests:
            if not line["ok"]:
                refusals[str(line.get("problem"))] += 1
                continue
            if line["answered"] - last > PAUSE:
                found.append(Pause(host, last, line["answered"], dict(refusals)))
            last, refusals = line["answered"], Counter()
        return found

    def longest_pause(self, host: str, began: float) -> float:
        """The longest time between two consecutive successful encryptions, in seconds."""
        answered = sorted(line["answered"] for line in self.lines[host] if line["op"] == "encrypt" and line["ok"])
        return max((two - one for one, two in pairwise([began, *answered])), default=0.0)

    def epochs(self) -> list[int]:
        """The epochs in which a host claimed to be the active master, in the order of the claims. An epoch is listed twice if two hosts
        claimed it.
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
        return [epoch for epoch, _host in found]

    def max_concurrent_masters(self) -> int:
        """The highest number of servers that claimed to be the active master at the same time. If two claims of a server are less
        than a second apart, the server is assumed to be the master between them.
        """
        edges: list[tuple[float, int]] = []
        for lines in self.lines.values():
            claims = sorted((line for line in lines if line["op"] == "master"), key=lambda line: line["asked"])
            for one, two in pairwise(claims):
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
        claims = (line["answered"] for line in self.lines[host] if line["op"] == "master" and line["asked"] >= after and line.get("mastership") == "active")
        found = min(claims, default=None)
        assert found is not None, f"{host} never claimed to be the master"
        return found


def count_lost_values(env: Environment, requests: Requests, at: str) -> int:
    """How many values that any host acknowledged cannot be decrypted on one host now. Configurations count too."""
    acknowledged = [line for lines in requests.lines.values() for line in lines if line["op"] == "encrypt" and line["ok"]]
    lost = 0
    for start in range(0, len(acknowledged), 1000):
        batch = acknowledged[start : start + 1000]
        body = {"application": APPLICATION, "context": "probe", "ciphertexts": [line["ciphertext"] for line in batch]}
        status, answer = env.request(at, "POST", "/v1/decrypt-batch", body, user="probe")
        if status != 200:
            lost += len(batch)
            continue
        plaintexts = [base64.b64decode(value).decode() for value in answer["plaintexts"]]
        lost += sum(1 for line, value in zip(batch, plaintexts, strict=True) if line["value"] != value)
    for host, lines in requests.lines.items():
        writes = [line for line in lines if line["op"] == "configure" and line["ok"]]
        if not writes:
            continue
        path = f"/v1/applications/{APPLICATION}/config/probe-{host}?reveal=true"
        stored = env.api(at, "GET", path, user="probe")["properties"]["password"]
        # A write without an answer may have been stored too. So the stored value is the newest acknowledged one, or a later one.
        lost += int(stored.rpartition(" ")[2]) < int(writes[-1]["value"].rpartition(" ")[2])
    return lost
