"""Real servers, after PostgreSQL or a server's disk was put back to an earlier moment."""

from __future__ import annotations

import base64
import json
import shutil
import signal
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from postgres import Postgres
from servers import IDENTITY, Fleet, Server, back_up
from waiting import LIMIT, wait_for

from ssod.db.engine import create_database_engine
from ssod.db.migrations import migrate, upgrade

EMPTY = {"application": "app", "context": "context", "plaintext": ""}


class Snapshot:
    """A dump of the database, and a copy of each server's state."""

    def __init__(self, fleet: Fleet, postgres: Postgres) -> None:
        self._postgres, self._copy = postgres, fleet.root / "night"
        self._name = fleet.url.partition("@/")[2].partition("?")[0]
        for server in fleet.servers:
            (self._copy / server.name).mkdir(parents=True)
            for file in (server.sealed, server.root / "ledger.json"):
                if file.exists():
                    shutil.copy(file, self._copy / server.name)
        postgres.dump(self._name, self._copy / "dump")

    def restore_database(self) -> None:
        self._postgres.put_back(self._name, self._copy / "dump")

    def restore_disk(self, server: Server) -> None:
        server.stop(signal.SIGKILL)
        shutil.copytree(self._copy / server.name, server.root, dirs_exist_ok=True)


def rotate(fleet: Fleet) -> tuple[str, bytes]:
    """Returns the new key id, and a backup in which it is the current one."""
    master = fleet.servers[0]
    master.ok("POST", "/v1/secret/rotation/prepare", {})
    back_up(master)
    master.ok("POST", "/v1/secret/rotation/switch", {})
    new = master.status()["key_id"]
    wait_for(lambda: all(each.status()["key_id"] == new for each in fleet.servers), "every server uses the new secret")
    return new, back_up(master)


def restore(server: Server, backup: bytes, **options: bool) -> Any:
    body = {"backup": base64.b64encode(backup).decode(), "identity": str(IDENTITY), **options}
    return server.ok("POST", "/v1/secret/restore", body)


def reported_losses(server: Server) -> list[str]:
    return list((server.ok("GET", "/v1/status")["rollback"] or {"lost": []})["lost"])


def ssoctl(server: Server, *arguments: str) -> tuple[int, str]:
    command = [sys.executable, "-m", "ssod.cli", "--socket", server.socket, *arguments]
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=LIMIT)
    return done.returncode, done.stdout + done.stderr


def test_master_and_database_go_back_to_before_a_rotation_and_a_removal(fleet: Callable[..., Fleet], postgres: Postgres) -> None:
    servers = fleet("m1", "m2", "s1", "s2", url=postgres.url())
    m1, m2, s1, s2 = servers.servers
    snapshot = Snapshot(servers, postgres)
    new, _ = rotate(servers)
    today = s1.encrypt(b"today")
    s2.stop()
    m1.ok("DELETE", "/v1/servers/s2")
    wait_for(lambda: '"subject":"s2"' in (m2.root / "ledger.json").read_text(), "m2 has stored the revocation")
    for server in (m2, s1):
        server.stop(signal.SIGKILL)
    snapshot.restore_disk(m1)
    snapshot.restore_database()
    for server in (m2, m1, s1, s2):
        server.start()
    expected = [f"the rotation to secret {new}", "the revocation of s2", "the removal of server s2"]
    for server in (m1, m2, s1):
        wait_for(
            lambda server=server: reported_losses(server) == expected and server.status()["key_id"] == new,
            f"{server.name} notices it",
        )
        assert server.decrypt(today) == b"today"
        assert server.refused("POST", "/v1/encrypt", EMPTY)["type"] == "database-rolled-back"
    assert s2.ok("POST", "/v1/refresh", {})["server"]["held_key_ids"] == []
    assert b"\nssod_database_losses 3.0" in s1.exchange("GET", "/metrics")[1]
    code, health = ssoctl(s1, "check-health")
    assert (code, "ssoctl database repair" in health) == (2, True)
    assert "would write back the revocation of s2" in ssoctl(m1, "database", "repair", "--dry-run")[1]
    code, output = ssoctl(m1, "database", "repair")
    assert (code, output.splitlines()[1:4]) == (0, [f"  wrote back {each}" for each in expected])
    assert [each["name"] for each in m1.ok("GET", "/v1/servers")["servers"]] == ["m1", "m2", "s1"]
    wait_for(lambda: s1.status()["can_encrypt"] and not reported_losses(s1), "s1 encrypts again")
    s1.ok("PUT", "/v1/applications/app/config/c", {"properties": {"host": "h"}})
    assert list(m1.ok("GET", "/v1/secret/rotation")["values"]) == [new]
    code, output = ssoctl(m1, "database", "repair")
    assert (code, output.split()[-1]) == (0, "unchanged")
    assert "repair database" in [json.loads(line)["act"] for line in m1.audit.read_text().splitlines()]


def test_backup_that_is_newer_than_everything_else_brings_its_rotation_back(
    fleet: Callable[..., Fleet], postgres: Postgres
) -> None:
    servers = fleet("m1", url=postgres.url())
    m1, snapshot = servers["m1"], Snapshot(servers, postgres)
    new, backup = rotate(servers)
    snapshot.restore_disk(m1)
    snapshot.restore_database()
    m1.start()
    wait_for(lambda: m1.status()["can_encrypt"], "m1 acts, and knows of no rotation")
    restore(m1, backup)
    assert m1.refused("POST", "/v1/encrypt", EMPTY)["type"] == "database-rolled-back"
    assert m1.ok("POST", "/v1/master/activate", {})["changed"]
    assert (m1.status()["key_id"], m1.status()["can_encrypt"]) == (new, True)


def test_restore_on_a_standby_undoes_a_prune_on_request(fleet: Callable[..., Fleet], postgres: Postgres) -> None:
    servers = fleet("m1", "m2", "s1", url=postgres.url())
    m1, m2, s1 = servers.servers
    kept_by_a_program = s1.encrypt(b"old")
    new, _ = rotate(servers)
    m1.ok("POST", "/v1/secret/prune", {"days": 0, "count": 0})
    wait_for(lambda: all(each.status()["held_key_ids"] == [new] for each in servers.servers), "every server has dropped it")
    body = {"backup": base64.b64encode(servers.backup).decode(), "identity": str(IDENTITY)}
    assert "--undo-prunes" in str(m2.refused("POST", "/v1/secret/restore", body))
    assert m2.status()["held_key_ids"] == [new]
    restore(m2, servers.backup, keep_prunes=False)
    wait_for(lambda: all(len(each.status()["held_key_ids"]) == 2 for each in servers.servers), "every server has it again")
    assert s1.decrypt(kept_by_a_program) == b"old"
    assert [(each.status()["key_id"], reported_losses(each)) for each in servers.servers] == [(new, [])] * 3


@pytest.mark.parametrize("has_missed_it", [False, True])
def test_restore_keeps_a_prune_and_names_the_secret(fleet: Callable[..., Fleet], has_missed_it: bool) -> None:
    servers = fleet("m1", "m2")
    m1, m2 = servers.servers
    new, backup = rotate(servers)
    ledger = (m2.root / "ledger.json").read_bytes()
    m1.ok("POST", "/v1/secret/prune", {"days": 0, "count": 0})
    wait_for(lambda: m2.status()["held_key_ids"] == [new], "m2 has dropped it")
    m1.stop()
    m2.stop()
    m2.sealed.unlink()
    if has_missed_it:
        (m2.root / "ledger.json").write_bytes(ledger)
    m2.start()
    restored = restore(m2, backup)
    m2.ok("POST", "/v1/master/activate", {})
    secret = m2.ok("GET", "/v1/secret")
    assert (secret["held_key_ids"], len(secret["pruned_key_ids"])) == ([new], 1)
    assert (restored["key_ids"], restored["left_out_key_ids"]) == ([new], secret["pruned_key_ids"])


@pytest.mark.slow
@pytest.mark.parametrize("survivor", ["m1", "m2"])
def test_lost_change_of_master_repairs_itself(fleet: Callable[..., Fleet], postgres: Postgres, survivor: str) -> None:
    """The survivor is the master in the restored database, or the master of the lost epoch."""
    automatic = 'promotion = "automatic"\ntakeover_after = 6'
    servers = fleet("m1", "m2", "s1", url=postgres.url(), prepare=lambda server: server.configure("master", automatic))
    snapshot, s1 = Snapshot(servers, postgres), servers["s1"]
    servers["m2"].ok("POST", "/v1/master/activate", {})
    wait_for(lambda: all(each.status()["epoch"] == 2 for each in servers.servers), "every server has seen epoch 2")
    servers["m1" if survivor == "m2" else "m2"].stop(signal.SIGKILL)
    snapshot.restore_database()
    wait_for(lambda: s1.status()["epoch"] == 3 and s1.status()["can_encrypt"], "s1 follows a new master")
    status = s1.ok("GET", "/v1/status")
    assert (status["server"]["master"], status["rollback"]) == (survivor, None)
    last = wait_for(lambda: s1.ok("GET", "/v1/status")["takeovers"]["last"], "s1 has read the takeover")
    assert last["reason"] == "the SSO database had gone back from epoch 2 to epoch 1"


def test_dump_of_the_previous_schema_can_be_migrated_again(postgres: Postgres, tmp_path: Path) -> None:
    """pg_restore removes only the tables that are in the dump."""
    url = postgres.url()
    name, engine = url.partition("@/")[2].partition("?")[0], create_database_engine(url)
    upgrade(engine, "0010")
    engine.dispose()
    postgres.dump(name, tmp_path / "dump")
    assert migrate(url)
    postgres.put_back(name, tmp_path / "dump")
    assert migrate(url)
