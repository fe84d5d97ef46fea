"""A steady writer on the plain server (on_host/writer.py), and the search for its acknowledged writes in the database."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import pairwise
from typing import NamedTuple

from .environment import Environment
from .hosts import TOOLS
from .waiting import wait_for

HOST, APPLICATION, OUTPUT = "s1", "writer", "/var/tmp/writer.jsonl"


class Write(NamedTuple):
    """The times are in seconds since 1970."""

    asked: float
    answered: float
    name: str
    is_acknowledged: bool


class Writer:
    def __init__(self, env: Environment) -> None:
        self.env = env

    def writes(self) -> list[Write]:
        return [Write(*json.loads(line)) for line in self.env.ssh(HOST, f"cat {OUTPUT}").split("\n")[:-1]]  # the last line may be incomplete

    def acknowledged(self, since: float = 0) -> list[Write]:
        return [each for each in self.writes() if each.is_acknowledged and each.asked >= since]

    def wait_for_writes(self, count: int = 1) -> None:
        now = time.time()
        wait_for(lambda: len(self.acknowledged(now)) >= count, "writes are acknowledged")

    def longest_pause(self) -> float:
        """The longest time between two acknowledged writes, in seconds."""
        return max(later.answered - earlier.answered for earlier, later in pairwise(self.acknowledged()))

    def seconds_until_steady(self, began: float) -> float:
        """Seconds from `began` until the writer had its last refusal behind it. On a full disk, some writes succeed in between."""
        refused = max((each.answered for each in self.writes() if not each.is_acknowledged), default=None)
        return 0.0 if refused is None else self.acknowledged(refused)[0].answered - began

    def lost(self, primary: str) -> list[str]:
        """Ask the database itself, because a server would answer from its local copy."""
        names = [each.name for each in self.acknowledged()]
        stored = set(self.env.sql(primary, "SELECT name FROM config").split())
        return [name for name in names if name not in stored]


@contextmanager
def running_writer(env: Environment) -> Iterator[Writer]:
    env.api(HOST, "PUT", f"/v1/applications/{APPLICATION}", {"enabled": True, "users": ["user:root"], "fields": [{"name": "password", "masked": True}]})
    env.ssh(HOST, f": >{OUTPUT} && systemd-run --quiet --collect --unit writer -p StandardOutput=append:{OUTPUT} python3 {TOOLS}/writer.py {APPLICATION}")
    try:
        writer = Writer(env)
        writer.wait_for_writes()
        yield writer
    finally:
        env.ssh(HOST, "systemctl stop writer", check=False)
