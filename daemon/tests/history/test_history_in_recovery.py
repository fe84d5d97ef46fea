"""The history in a restored database, on both engines: the check counts old versions, and new names of principals apply to them."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

import pytest
from history_fixtures import OWNER, Scenario, define, load, mapping, now, roll_back, run_on_two_servers, states, write
from keys import counting_random, secret
from simulation import ADMIN, START_TIME, Host
from sqlalchemy import select, update

from ssod.core.crypto.old_version import VersionContent, old_version_place, seal_old_version
from ssod.db import schema as t
from ssod.db.database import Database
from ssod.errors import NotFound
from ssod.history.repository import read_old_version
from ssod.recovery.repository import RecoveryRepository
from ssod.recovery.service import take_over_restored_database, verify_dump_against_backup
from ssod.schemas.applications import ApplicationType
from ssod.schemas.recovery import OldVersionReport

Play = Callable[[Scenario], None]


@pytest.fixture
def play(tmp_path_factory: pytest.TempPathFactory, empty_url: str, database: Database) -> Play:
    return partial(run_on_two_servers, tmp_path_factory.mktemp("servers"), empty_url)


def recover(host: Host, renamed: dict[str, str]) -> None:
    """The backup still has the pruned secret 9."""
    keyring = host.node.keyring_for_decryption().with_secret(secret(9))
    take_over_restored_database(RecoveryRepository(host.database), keyring, renamed, counting_random(), START_TIME)


def put_under_pruned_secret(host: Host, application: str, kind: str, name: str) -> None:
    keyring = host.node.keyring_for_decryption().with_secret(secret(9)).with_current_secret(secret(9).id)
    sealed = seal_old_version(keyring, old_version_place(application, kind, name, 1), VersionContent("x"), counting_random())
    with host.database.transaction() as connection:
        row = update(t.old_version).filter_by(application=application, kind=kind, name=name, version=1)
        assert connection.execute(row.values(key_id=secret(9).id, envelope=sealed)).rowcount == 1


def old_passwords(host: Host) -> dict[tuple[str, int], str | None]:
    with host.database.read_only_connection() as connection:
        keys = connection.execute(select(t.old_version.c.name, t.old_version.c.version).filter_by(kind="mapping")).all()
        contents = {(name, version): read_old_version(connection, mapping(name), version) for name, version in keys}
    return {key: content.values["password"] if content else None for key, content in contents.items()}


async def write_passwords(host: Host, name: str, count: int) -> None:
    for number in range(count):
        await load(host, {f"user:{name}": name}, f"{name}{number + 1}")


def test_the_check_counts_unreadable_and_damaged_versions_and_succeeds(play: Play) -> None:
    async def scenario(master: Host, _: Host) -> None:
        for number in range(6):
            await write(master, "c", {"password": f"p{number}"})
        put_under_pruned_secret(master, "store", "config", "c")
        keyring = master.node.keyring_for_decryption().with_secret(secret(9))
        check = partial(verify_dump_against_backup, RecoveryRepository(master.database), "", keyring)
        assert check(2).old_versions == OldVersionReport(stored=5, opened=2, unreadable=1, damaged=0)
        with master.database.transaction() as connection:
            connection.execute(update(t.old_version).filter_by(version=2).values(envelope=b"\x01"))
        report = check(100)
        assert (report.values, report.opened, report.old_versions) == (1, 1, OldVersionReport(5, 3, 1, 1))

    play(scenario)


def test_old_versions_of_mappings_move_to_the_new_names(play: Play) -> None:
    """Two principals exchange their names. A version under a pruned secret does not become readable."""

    async def scenario(master: Host, _: Host) -> None:
        for name, count in (("ann", 3), ("bob", 2), ("eve", 2)):
            await write_passwords(master, name, count)
        put_under_pruned_secret(master, "people", "mapping", "user:ann")
        recover(master, {"user:ann": "user:bob", "user:bob": "user:ann", "user:eve": "user:new"})
        expected = {("user:bob", 1): None, ("user:bob", 2): "ann2", ("user:ann", 1): "bob1", ("user:new", 1): "eve1"}
        assert old_passwords(master) == expected
        assert await states(master, mapping("user:bob")) == {3: "current", 2: "kept", 1: "unreadable"}
        with pytest.raises(NotFound):
            await master.history.rollback(OWNER, mapping("user:eve"), 1, None, dry_run=False)
        assert (await master.history.rollback(OWNER, mapping("user:new"), 1, None, dry_run=False)).version == 3

    play(scenario)


def test_a_name_that_had_a_history_gets_only_the_new_one_and_higher_numbers(play: Play) -> None:
    """Only new servers use a recovered database. The old master would remember the deletion."""

    async def scenario(master: Host, new: Host) -> None:
        await write_passwords(master, "ann", 2)
        await write_passwords(master, "bob", 4)
        await master.mappings.delete(OWNER, "people", "user:bob", dry_run=False)
        recover(master, {"user:ann": "user:bob"})
        assert old_passwords(master) == {("user:bob", 1): "ann1"}
        assert (await new.history.rollback(OWNER, mapping("user:bob"), 1, None, dry_run=False)).version > 4

    play(scenario)


@pytest.mark.parametrize("anns_versions", [0, 1])
def test_deleted_credentials_do_not_go_to_the_new_owner_of_the_name(play: Play, anns_versions: int) -> None:
    async def scenario(master: Host, _: Host) -> None:
        for name, count in (("bob", 3), ("ann", anns_versions)):
            await write_passwords(master, name, count)
            if count:
                await master.mappings.delete(OWNER, "people", f"user:{name}", dry_run=False)
        recover(master, {"user:ann": "user:bob"})
        assert list(old_passwords(master).values()) == ["ann1"] * anns_versions

    play(scenario)


def test_an_application_comes_back_with_the_new_names(play: Play) -> None:
    async def scenario(master: Host, _: Host) -> None:
        before = now()
        await define(master, "people", type=ApplicationType.INDIVIDUAL, contact="somebody")
        await master.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        await define(master, "lost")
        await define(master, "lost", contact="somebody")
        put_under_pruned_secret(master, "lost", "application", "lost")
        recover(master, {"user:ann": "user:anna", "user:owner": "user:boss"})
        await master.policy.reload()
        for name, time in (("people", before), ("store", None)):
            await roll_back(master, name, time)
            found = await master.applications.find(name)
            assert found is not None
            assert (found.administrators, found.users, found.contact) == (("user:boss",), ("user:anna",), "")
        assert master.database.fetch_all(select(t.old_version.c.envelope).filter_by(application="lost")) == [(None,)]

    play(scenario)
