"""Kills each playbook that changes the environment's state: when only one of two servers has the new state, and right after both have it."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

import pytest
from support import admin_key
from support.administrators import Administrator, opens_backup, opens_new_snapshot, write_passphrases
from support.environment import Environment
from support.interrupts import kill_after_storing, kill_until_it_finishes, kill_while_storing
from support.report import Report

pytestmark = pytest.mark.incremental
HOSTS = [
    {"name": "m1", "release": "trixie", "layers": ["postgresql", "ssod"], "groups": ["sso_servers", "sso_master", "sso_database"]},
    {"name": "m2", "release": "trixie", "layers": ["ssod"], "groups": ["sso_servers", "sso_standbys"]},
]


@pytest.fixture(scope="module")
def pair(empty_environment: Callable[..., AbstractContextManager[Environment]]) -> Iterator[Environment]:
    with empty_environment("pair", HOSTS) as second:
        yield second


@pytest.fixture(scope="module")
def ann(pair: Environment) -> Administrator:
    return Administrator(pair)


@pytest.fixture(scope="module")
def bob(pair: Environment) -> Administrator:
    return Administrator(pair)


def read_sealed(env: Environment, host: str) -> bytes:
    """Empty if the server has no state."""
    return env.ssh_bytes(host, f"cat {admin_key.DIRECTORY}/state || true")


def read_authorities(env: Environment, host: str, key: Path) -> Any:
    return admin_key.open_state(read_sealed(env, host), key)["authorities"]


def read_trusted(env: Environment) -> set[str]:
    """The CAs that the servers and PostgreSQL trust, as the contents of their files."""
    return {env.ssh(host, f"cat /etc/{service}/tls/ca.pem") for host, service in (("m1", "postgresql"), ("m1", "ssod"), ("m2", "ssod"))}


def test_colleague_finishes_a_killed_first_run_with_its_key_and_its_ca(pair: Environment, ann: Administrator, bob: Administrator) -> None:
    with ann.working():
        kill_while_storing(pair, "m2", "site")
        (authority,) = read_authorities(pair, "m1", ann.folder / "admin.key.new")
        assert (ann.key_file.exists(), read_sealed(pair, "m2")) == (False, b"")
        assert not pair.host("m1").file("/etc/postgresql/tls/server.pem").exists
        kill_after_storing(pair, "m2", "site")
    bob.receive_key(ann.key_file)
    bob.run_playbook("site")
    pair.wait_until_healthy()
    assert read_trusted(pair) == {authority["pem"]}
    assert ann.run_playbook("site").changes == []
    assert ann.key_file.read_bytes() == bob.key_file.read_bytes()


def test_admin_key_stays_and_a_colleague_is_refused_while_one_server_has_the_new_state(pair: Environment, ann: Administrator, bob: Administrator) -> None:
    before = read_sealed(pair, "m2")
    with ann.working():
        kill_while_storing(pair, "m2", "change_passphrase")
    assert read_sealed(pair, "m1") != read_sealed(pair, "m2") == before
    assert ann.key_file.read_bytes() == bob.key_file.read_bytes()
    refusal = bob.run_failing_playbook("site")
    assert ("m1 has a newer state, which this admin key does not open" in refusal.text, refusal.changes) == (True, [])


def test_killed_change_loses_no_passphrase(pair: Environment, ann: Administrator, bob: Administrator, tmp_path: Path, report: Report) -> None:
    """The playbook is killed after each task that has changed something. After each kill, admin.key opens the master's backup."""
    backup, points = tmp_path / "backup.age", []
    with ann.working():
        for point in kill_until_it_finishes(pair, "change_passphrase", after_every_change=True):
            pair.wait_for_modules(pair.servers)
            backup.write_bytes(pair.ssh_bytes("m1", f"cat /var/backups/ssod/{pair.name}.age"))
            assert any(opens_backup(each, backup) for each in write_passphrases(ann.key_file, tmp_path)), point
            assert read_authorities(pair, "m1", ann.key_file) == read_authorities(pair, "m2", ann.key_file), point
            points.append(point)
    report.figures["change_passphrase_killed_at"] = points
    assert len(points) >= 5
    assert opens_new_snapshot(pair, write_passphrases(ann.key_file, tmp_path)[0])
    assert not (ann.folder / "admin.key.new").exists()
    bob.receive_key(ann.key_file)
    assert bob.run_playbook("backup_secret").changes == []


def test_old_passphrase_opens_no_snapshot_from_after_a_killed_change(pair: Environment, ann: Administrator, bob: Administrator, tmp_path: Path) -> None:
    """The master makes a snapshot as soon as it has the next secret."""
    with ann.working():
        kill_after_storing(pair, "m2", "change_passphrase")
    new, old = write_passphrases(ann.key_file, tmp_path)[:2]
    assert "is for a retired passphrase" in pair.ssh(pair.master(), "ssoctl snapshot create 2>&1", check=False)
    assert "a retired passphrase" in pair.run_failing_playbook("status", "-e", "sso_strict=true").text
    bob.receive_key(ann.key_file)
    with bob.working(), pair.start_playbook("rotate_secret") as playbook:
        playbook.wait_for_output("Back up the keyring with the next secret")
    pair.wait_for_modules(pair.servers)
    assert not opens_new_snapshot(pair, old)
    bob.run_playbook("rotate_secret")
    assert opens_new_snapshot(pair, new)


def test_new_ca_that_one_server_has_is_not_used_without_the_other(pair: Environment, ann: Administrator, bob: Administrator) -> None:
    before = read_trusted(pair)
    with ann.working():
        kill_while_storing(pair, "m2", "rotate_ca", "-e", "sso_ca_rotate=now")
    assert [len(read_authorities(pair, host, ann.key_file)) for host in pair.servers] == [2, 1]
    pair.power("off", "m2")
    try:
        refusal = bob.run_failing_playbook("renew_certificates")
    finally:
        pair.boot("m2")
    assert "an earlier run has not finished a change" in refusal.text
    assert read_trusted(pair) == before
    pair.wait_until_healthy()


def test_killed_replacement_of_the_ca_ends_with_the_ca_that_it_has_made(pair: Environment, ann: Administrator, bob: Administrator) -> None:
    _old, new = read_authorities(pair, "m1", ann.key_file)
    with bob.working():
        kill_after_storing(pair, "m2", "rotate_ca")
    ann.run_playbook("rotate_ca", "-e", "sso_ca_drop=true")
    assert [read_authorities(pair, host, ann.key_file) for host in pair.servers] == [[new], [new]]
    assert read_trusted(pair) == {new["pem"]}
    pair.wait_until_healthy()
