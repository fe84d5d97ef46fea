"""Changes values, asks which places have saved them, and looks into these places as their owner would."""

from __future__ import annotations

import configparser
import hashlib
import json
import os
import subprocess
from datetime import datetime, timedelta
from typing import Any

from .environment import Environment
from .hosts import HostError
from .waiting import wait_for_no_problem

BUCKET, ARCHIVE, SFTP = "s3:snapshots/holdfast", "append:archive", "sftp:snapshots"
SSH_KEY = "the SSH key of sftp"
VALUES = "/v1/applications/payroll/config"
FIELDS = [{"name": "password", "masked": True}]


def store(env: Environment, host: str, name: str, password: str) -> None:
    env.api(host, "PUT", f"{VALUES}/{name}", {"properties": {"password": password}})


def create_application(env: Environment, host: str) -> None:
    env.api(host, "PUT", VALUES.removesuffix("/config"), {"enabled": True, "users": ["group:sso-admins", "user:root"], "fields": FIELDS})


def read(env: Environment, host: str, name: str) -> str | None:
    """None if the server gives no password."""
    return env.request(host, "GET", f"{VALUES}/{name}?reveal=true")[1].get("properties", {}).get("password")


def drop_tables(env: Environment, host: str, schema: str = "public") -> None:
    """Lose all data of the SSO database. The servers are locked out meanwhile, because their reads could cause a deadlock."""
    query = f"SELECT string_agg(schemaname || '.' || tablename, ', '), min(tableowner) FROM pg_tables WHERE schemaname = '{schema}'"
    tables, owner = env.sql(host, query).split("|")
    env.sql(host, f"ALTER ROLE {owner} NOLOGIN; SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '{owner}'; DROP TABLE {tables} CASCADE")
    env.sql(host, f"ALTER ROLE {owner} LOGIN")


def snapshot_status(env: Environment, host: str) -> Any:
    """What `ssoctl snapshot status` says. Its output is kept for the search for leaks."""
    output = env.ssh(host, "ssoctl snapshot status --json", check=False)  # it fails if a place is overdue
    with (env.state / "snapshot-status.log").open("a", encoding="utf-8") as log:
        log.write(output)
    return json.loads(output)


def places(env: Environment, host: str) -> dict[str, Any]:
    return {place["name"]: place for place in snapshot_status(env, host)["places"]}


def wait_until_saved(env: Environment, host: str, *names: str) -> dict[str, Any]:
    """Wait until the status says that these places, or all, have every change. Returns all places."""
    found: dict[str, Any] = {}

    def unsaved() -> str:
        found.update(places(env, host))
        behind = [found[name] for name in names or found if not found[name]["snapshot"] or found[name]["unsaved_seconds"] is not None]
        return str(behind or "") if found else "the status has no place"

    wait_for_no_problem(unsaved, "the places have saved every change")
    return found


def spoil(snapshot: bytes, fault: str) -> bytes:
    """`altered` has a correct checksum, so that only the decryption notices it."""
    if fault == "cut off":
        return snapshot[: len(snapshot) // 2]
    first_line, _, rest = snapshot.partition(b"\n")
    rest = rest[:-100] + bytes([rest[-100] ^ 1]) + rest[-99:]
    checksum = {"damaged": first_line[-64:], "altered": hashlib.sha256(rest).hexdigest().encode()}[fault]
    return first_line[:-64] + checksum + b"\n" + rest


def later_name(name: str, size: int) -> str:
    """The name of a snapshot of the same environment that was made one second later."""
    series, taken_at, _size = name.rsplit("-", 2)
    return f"{series}-{datetime.fromisoformat(taken_at) + timedelta(seconds=1):%Y%m%dT%H%M%SZ}-{size}.snapshot"


class Storage:
    """rclone on this machine. It has its own copy of the configuration, which survives the control node's folder."""

    def __init__(self, env: Environment) -> None:
        self.config = env.state / "safe" / "rclone.conf"
        self.files = self.config.with_name("rclone.d")

    @property
    def secrets(self) -> dict[str, bytes]:
        remotes = configparser.ConfigParser(interpolation=None)
        remotes.read(self.config)
        keys = {f"the secret key of {name}": remotes[name]["secret_access_key"] for name in ("s3", "append")}
        return {name: key.encode() for name, key in keys.items()} | {SSH_KEY: (self.files / "keeper").read_bytes().splitlines()[4]}

    def rclone(self, *arguments: str, stdin: bytes = b"") -> bytes:
        command = ["rclone", f"--config={self.config}", f"--ca-cert={self.files}/ca.pem", "--retries=1", *arguments]
        done = subprocess.run(command, input=stdin, capture_output=True, env={"PATH": os.environ["PATH"]}, check=False)
        if done.returncode != 0:
            raise HostError(f"rclone {' '.join(arguments)}: {done.stderr.decode()}")
        return done.stdout

    def names(self, place: str) -> list[str]:
        return sorted(self.rclone("lsf", place).decode().split())
