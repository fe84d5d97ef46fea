"""Real servers whose database has lost its data: they begin no other environment, and `ssoctl database restore` fills it."""

from __future__ import annotations

import json
import signal
import sqlite3
import subprocess
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

import pytest
from postgres import Postgres
from servers import Fleet, Server, back_up
from snapshot_fixtures import create, set_password, ssoctl, unpack, with_snapshots
from waiting import wait_for

from ssod.db.migrations import migrate

VALUE = "/v1/applications/app/config/database?reveal=true"
EMPTY_SCHEMA = "DROP SCHEMA public CASCADE; CREATE SCHEMA public"


def name_of(url: str) -> str:
    return url.partition("@/")[2].partition("?")[0]


def saved_dump(master: Server) -> Path:
    """The dump in a snapshot that has the password `saved`."""
    set_password(master, "saved")
    name, _ = create(master)
    unpack(master.root / "snapshots" / name, output := master.root.parent / "unpacked")
    return output / "database.sqlite"


def restore(server: Server, dump: Path, *options: str | Path) -> subprocess.CompletedProcess[str]:
    return ssoctl("database", "restore", dump, "--config", server.config, *options)


def wait_for_password(server: Server, password: str) -> None:
    wait_for(lambda: server.call("GET", VALUE)[1].get("properties") == {"password": password}, f"{server.name} has the password")


def count_rows(dump: Path, table: str) -> int:
    with closing(sqlite3.connect(dump)) as database:
        return len(database.execute(f"SELECT * FROM {table}").fetchall())  # noqa: S608  our own name


def test_servers_refuse_an_emptied_database_until_it_is_restored(fleet: Callable[..., Fleet], postgres: Postgres) -> None:
    servers = fleet("m1", "s1", url=postgres.url(), prepare=with_snapshots())
    m1, s1 = servers.servers
    dump, key_id = saved_dump(m1), m1.status()["key_id"]
    newest = m1.ok("GET", "/v1/snapshots/status")["places"][0]["snapshot"]
    postgres.execute(EMPTY_SCHEMA, name_of(servers.url))
    for server in (m1, s1):  # s1 has only its ledger
        refused = ssoctl("database", "migrate", "--config", server.config)
        assert (refused.returncode, "is empty" in refused.stderr, "restore_database.yml" in refused.stderr) == (1, True, True)
    m1.stop()
    m1.start()
    for command in ("status", "check-health"):
        shown = ssoctl(command, server=m1).stdout
        assert ("docs/runbooks/database-lost.md" in shown, newest in shown) == (True, True), shown

    migrate(servers.url)  # as a host without a ledger would
    for server in (m1, s1):
        wait_for(lambda server=server: "another environment" in str(server.ok("GET", "/v1/status")["database"]), "it is noticed")
        assert server.refused("GET", "/v1/applications")["type"] == "database-unavailable"
        assert ssoctl("check-health", server=server).returncode != 0
    assert m1.call("PUT", "/v1/servers/m1", {"address": m1.address, "may_become_master": True})[0] == 503
    assert m1.call("POST", "/v1/master/activate", {})[0] != 200
    assert m1.call("POST", "/v1/secret/generate", {})[0] != 200
    assert m1.status()["key_id"] == key_id

    assert restore(m1, dump).returncode == 0
    m1.ok("POST", "/v1/master/activate", {})
    wait_for_password(s1, "saved")
    wait_for(lambda: s1.status()["can_encrypt"], "s1 encrypts again")


def test_database_with_data_is_replaced_only_after_it_is_saved(fleet: Callable[..., Fleet], postgres: Postgres) -> None:
    servers = fleet("m1", "s1", url=postgres.url(), prepare=with_snapshots())
    m1, s1 = servers.servers
    dump, replaced = saved_dump(m1), servers.root / "replaced.sqlite"
    m1.ok("POST", "/v1/secret/rotation/prepare", {})
    back_up(m1)
    m1.ok("POST", "/v1/secret/rotation/switch", {})
    set_password(m1, "later")
    wait_for_password(s1, "later")
    refused = restore(m1, dump)
    assert (refused.returncode, "the SSO database has data" in refused.stderr) == (1, True)
    wait_for_password(m1, "later")

    for file, saved, password in ((dump, replaced, "saved"), (replaced, servers.root / "undone.sqlite", "later")):
        done = restore(m1, file, "--replace", saved, "--as-master")
        assert done.returncode == 0, done.stderr
        epoch = m1.ok("GET", "/v1/status")["environment"]["epoch"]
        wait_for(lambda epoch=epoch: (m1.status()["mastership"], m1.status()["epoch"]) == ("active", epoch), "m1 stays the master")
        assert ssoctl("database", "repair", "--newer-rows", "keep", server=m1).returncode == 0
        wait_for_password(s1, password)
        wait_for(lambda: s1.status()["can_encrypt"], "s1 encrypts again")


@pytest.mark.parametrize(
    ("absent", "is_frozen"),
    [(["m1"], False), (["m3"], False), (["m1", "m3", "s1"], True)],
    ids=["master boots", "standby boots without its master", "site was only cut off"],
)
def test_servers_that_have_missed_a_restore_refuse_the_old_database(
    fleet: Callable[..., Fleet], postgres: Postgres, absent: list[str], is_frozen: bool
) -> None:
    servers = fleet(*sorted({"m1", "m2", *absent}), url=postgres.url(), prepare=with_snapshots())
    m2, dump, new_database = servers["m2"], saved_dump(servers["m1"]), f'url = "{postgres.url()}"'
    returning = [servers[name] for name in absent]
    for server in returning:
        wait_for_password(server, "saved")
        server.wait_for_copy_of_a_value()
    for server in servers.servers:
        server.send(signal.SIGSTOP) if is_frozen and server in returning else server.stop()
    m2.configure("database", new_database)
    assert restore(m2, dump).returncode == 0
    m2.start().ok("POST", "/v1/master/activate", {})
    set_password(m2, "later")
    epoch = m2.status()["epoch"]

    for server in returning:
        server.send(signal.SIGCONT) if is_frozen else server.start_until_ready()
    for server in returning:
        assert server.name == "m1" or server.call("POST", "/v1/master/activate", {})[0] != 200
        wait_for(lambda server=server: "m2 uses another one" in str(server.ok("GET", "/v1/status")["database"]), "it is noticed")
        assert server.exchange("GET", VALUE)[0].getheader("holdfast-provisional")
        assert "site.yml" in server.refused("DELETE", "/v1/applications/app/config/database")["next"]
        assert server.refused("POST", "/v1/master/repair", {})["type"] == "database-unavailable"
        shown = ssoctl("status", server=server).stdout
        assert ("site.yml" in shown, "repair" in shown) == (True, False), shown
    assert (m2.status()["mastership"], m2.status()["epoch"]) == ("active", epoch)

    late = returning[0]
    for server in (m2, late):
        server.stop()
    assert "m2 uses another one" in str(late.start().refused("POST", "/v1/master/activate", {}))
    late.stop()
    late.configure("database", new_database)
    wait_for_password(late.start(), "later")
    wait_for(lambda: not (late.root / "newer-database.json").exists(), "the refusal is forgotten")


def test_server_that_the_dump_lacks_refuses_the_old_database_until_all_go_back(
    fleet: Callable[..., Fleet], postgres: Postgres
) -> None:
    servers = fleet("m1", url=postgres.url(), prepare=with_snapshots())
    dump = saved_dump(servers["m1"])
    servers.add("m2")
    m1, m2 = servers.servers
    m2.start().enrol(through=m1)
    wait_for(lambda: m2.status()["can_encrypt"], "m2 has the keyring")
    servers.stop()
    m1.configure("database", f'url = "{postgres.url()}"')
    assert restore(m1, dump).returncode == 0
    m1.start()
    m2.start()
    wait_for((m2.root / "newer-database.json").exists, "it is noticed")
    servers.stop()
    m2.remove_local_copy()
    m2.start()
    m1.configure("database", f'url = "{servers.url}"')
    m1.start()
    m2.ok("POST", "/v1/master/activate", {})


def test_removed_master_that_returns_with_its_database_serves_nothing(fleet: Callable[..., Fleet], postgres: Postgres) -> None:
    servers = fleet("m1", "m2", url=postgres.url(), prepare=with_snapshots())
    m1, m2 = servers.servers
    dump = saved_dump(m1)
    servers.stop()
    m2.configure("database", f'url = "{postgres.url()}"')
    assert restore(m2, dump).returncode == 0
    m2.start().ok("POST", "/v1/master/activate", {})
    m2.ok("DELETE", "/v1/servers/m1")
    m1.start()
    wait_for(lambda: "this server was removed" in str(m1.ok("GET", "/v1/status")["database"]), "it is noticed")
    assert m1.call("PUT", VALUE.partition("?")[0], {"properties": {"password": "lost"}})[0] == 503
    wait_for(lambda: m1.call("GET", VALUE)[0] == 503 and not m1.status()["can_encrypt"], "m1 serves nothing")
    assert m2.status()["can_encrypt"]


def test_damaged_database_is_saved_with_all_its_rows(fleet: Callable[..., Fleet], postgres: Postgres) -> None:
    servers = fleet("m1", url=postgres.url(), prepare=with_snapshots())
    dump, replaced = saved_dump(servers["m1"]), servers.root / "replaced.sqlite"
    damage = "ALTER TABLE config DROP CONSTRAINT config_pkey CASCADE; INSERT INTO config SELECT * FROM config; DROP TABLE history"
    postgres.execute(damage, name_of(servers.url))
    done = restore(servers["m1"], dump, "--replace", replaced)
    assert done.returncode == 0, done.stderr
    assert (count_rows(replaced, "config"), count_rows(replaced, "config_value")) == (2, 1)


@pytest.mark.parametrize("content", [None, b"no database" * 1000], ids=["deleted", "damaged"])
def test_lost_sqlite_file_is_restored(fleet: Callable[..., Fleet], content: bytes | None) -> None:
    servers = fleet("m1", prepare=with_snapshots())
    m1, file, replaced = servers["m1"], servers.root / "sso.db", servers.root / "replaced.sqlite"
    dump = saved_dump(m1)
    m1.stop()
    for part in servers.root.glob("sso.db*"):
        part.unlink()
    if content is None:
        assert "restore_database.yml" in ssoctl("database", "migrate", "--config", m1.config).stderr
        assert not file.exists()
    else:
        file.write_bytes(content)
        assert "has data" in restore(m1, dump).stderr
    assert restore(m1, dump, "--replace", replaced).returncode == 0
    assert (replaced.read_bytes() if replaced.exists() else None) == content
    m1.start().ok("POST", "/v1/master/activate", {})
    wait_for_password(m1, "saved")


def test_new_server_learns_the_ledgers_and_removes_a_removed_server(fleet: Callable[..., Fleet]) -> None:
    servers = fleet("m1", "s1", prepare=with_snapshots())
    m1, dump = servers["m1"], saved_dump(servers["m1"])
    m1.ok("DELETE", "/v1/servers/s1")
    m1.stop()
    new = Server(servers.root, servers.authority, "m2", f"sqlite:///{servers.root}/new.db")
    assert "the servers have no environment" in restore(new, dump).stderr
    assert "another server has a master secret" in ssoctl("database", "migrate", "--existing", "--config", new.config).stderr
    assert restore(new, dump, "--ledger", m1.root / "ledger.json").returncode == 0
    (ledger,) = json.loads((new.root / "ledger.json").read_text())["ledgers"]
    assert [each["name"] for each in ledger["revocations"]] == ["s1"]
    assert (count_rows(dump, "server"), count_rows(servers.root / "new.db", "server")) == (2, 1)


def test_tables_of_another_program_are_never_dropped(fleet: Callable[..., Fleet]) -> None:
    servers = fleet("m1", prepare=with_snapshots())
    dump, file = saved_dump(servers["m1"]), servers.root / "other.db"
    with closing(sqlite3.connect(file)) as other:
        other.executescript("CREATE TABLE alembic_version AS SELECT '3f9c01d2' AS version_num; CREATE TABLE server AS SELECT 1")
    servers["m1"].configure("database", f'url = "sqlite:///{file}"')
    assert "another program" in restore(servers["m1"], dump, "--replace", servers.root / "replaced.sqlite").stderr
    assert count_rows(file, "server") == 1
