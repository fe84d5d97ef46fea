"""Edits that work around the signatures gain nothing. security/test_edited_rows.py has the plain edits, with real servers."""

from __future__ import annotations

import os
from collections.abc import Callable
from typing import Any

import pytest
from keys import make_keyring
from rights_fixtures import BOB, adopt, fill, put_application, put_value, read_value
from simulation import ADMIN, START_TIME, Host, World
from simulation_fixtures import Run
from timeline import Timeline, drain

from ssod.applications.plan import ApplicationSpec
from ssod.core.crypto.keyring import Keyring
from ssod.core.crypto.signature import seal_signature
from ssod.core.rights import RowId, Signature, Verdict
from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.tables import ROLE_MEMBERS, SERVERS, SignedTable
from ssod.errors import DatabaseRolledBack, Forbidden, InvalidValue, NoKeyring, SsoDisabled
from ssod.recovery.repository import RecoveryRepository
from ssod.schemas.applications import Field

pytestmark = pytest.mark.medium

TIME = f"{START_TIME:%Y-%m-%d %H:%M:%S.%f}"
BOB_AS_ADMINISTRATOR = {"role": "sso_administrator", "principal": "user:bob"}


def sign(keyring: Keyring, table: SignedTable, row: dict[str, Any]) -> bytes:
    return seal_signature(keyring, table.row_id(row), Signature(1 << 60, table.hash_content(row)), os.urandom)


def copy_application(timeline: Timeline) -> Callable[[], object]:
    """Returns a function that puts the present row of `store` back."""
    (row,) = timeline.sql("SELECT users, signature FROM application WHERE name = 'store'")
    return lambda: timeline.sql("UPDATE application SET users = ?, signature = ? WHERE name = 'store'", *row)


class TrustingSigner(RowSigner):
    """The forged server is not our program, and serves the real servers although it cannot check their enrolments."""

    def inspect(self, *_: object, **__: object) -> Verdict:
        return Verdict()


def forge_server(timeline: Timeline, own: Keyring, *, as_master: bool) -> Host:
    """Start `mx`, whose enrolment is signed with its own secret. It has a certificate of ssod."""
    row = {"name": "mx", "address": "mx:7443", "may_become_master": True, "enrolled_at": START_TIME}
    insert = "INSERT INTO server (name, address, may_become_master, enrolled_at, signature) VALUES ('mx', 'mx:7443', 1, ?, ?)"
    timeline.sql(insert, TIME, sign(own, SERVERS, row))
    if as_master:
        timeline.stop("m1")
        timeline.sql("UPDATE environment SET master = 'mx', epoch = 9, confirmed_at = NULL, confirmed_epoch = NULL")
        timeline.sql("UPDATE environment SET current_key_id = ?", own.current.id)
        timeline.sql("UPDATE master_key SET key_id = ?, canary = ?", own.current.id, own.current.make_canary(os.urandom))
    mx = timeline.world.host("mx")
    mx.database.new_signer = lambda: TrustingSigner(mx.node.rights)  # type: ignore[method-assign]
    mx.node.keyring_holder.set_keyring(own)
    return mx


@pytest.mark.parametrize("as_master", [False, True], ids=["as a peer", "as the master"])
def test_a_standby_takes_no_secret_from_a_server_that_has_signed_its_own_enrolment(run: Run, as_master: bool) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, m2 = await timeline.begin("m1", "m2")
        real, own = m1.node.held_key_ids, make_keyring(9, environment=m1.node.environment_id)
        mx = forge_server(timeline, own, as_master=as_master)
        for _ in range(2):
            await mx.ha.node_sync.sync()
            await mx.ha.ledger_sync.pull(mx.node.view.listed["m2"])
            await timeline.poll(m2)
        assert ("has none of this server's secrets" in m2.node.health.summary()) == as_master
        assert (m2.node.held_key_ids, mx.node.held_key_ids) == (real, [own.current.id.hex()])

    run(scenario)


def test_a_server_without_a_keyring_follows_a_master_that_has_signed_its_own_enrolment(run: Run) -> None:
    """This is a limit that SECURITY.md states: such a server can check only the certificate."""

    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, _ = await timeline.begin("m1", "s1")
        own = make_keyring(9, environment=m1.node.environment_id)
        timeline.stop("s1")  # before the forged master notifies it
        await forge_server(timeline, own, as_master=True).ha.node_sync.sync()
        await drain()
        assert own.current.id.hex() in (await timeline.start("s1")).node.held_key_ids

    run(scenario)


def test_a_signature_under_an_unknown_secret_does_not_enable_sso(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, s1 = await timeline.begin("m1", "s1")
        await fill(m1)
        await m1.sso.set_enabled(ADMIN, enabled=False)
        timeline.sql("UPDATE environment SET disabled_at = NULL, signature = ?", b"\1" + bytes(100))
        timeline.sql("INSERT INTO master_key VALUES (?, x'00', ?, ?)", bytes(16), TIME, TIME)
        await timeline.settle()
        for host in (m1, s1):
            with pytest.raises(SsoDisabled):
                await read_value(host)

    run(scenario)


def test_an_environment_gets_no_second_first_secret(run: Run) -> None:
    """It would sign every enrolment."""

    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        timeline.sql("UPDATE master_key SET retired_at = ?", TIME)
        timeline.sql("UPDATE environment SET current_key_id = NULL")
        with pytest.raises(DatabaseRolledBack, match="has seen one"):
            await m1.secret.generate(ADMIN)

    run(scenario)


@pytest.mark.parametrize("column", ["users", "administrators", "fields", "flags"])
@pytest.mark.parametrize("content", ['["\\ud800"]', "5", '{"user:bob": 1}', "null"])
def test_a_malformed_application_is_rejected_and_can_be_written_again(run: Run, column: str, content: str) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        await fill(m1)
        timeline.sql(f"UPDATE application SET {column} = ? WHERE name = 'store'", content)  # noqa: S608  constants
        await m1.policy.reload()
        with pytest.raises(Forbidden):
            await read_value(m1, BOB)
        assert [row.name for row in await adopt(m1, dry_run=True)] == ["store"]
        assert await adopt(m1) == []
        await put_application(m1, "store", "user:bob")
        assert await read_value(m1, BOB) == "first"

    run(scenario)


def test_a_withdrawal_counts_although_the_rights_cannot_be_read(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, s1 = await timeline.begin("m1", "s1")
        await fill(m1)
        await m1.roles.replace_members(ADMIN, "sso_administrator", ["user:bob"], dry_run=False)
        await timeline.settle()
        await put_application(m1, "store", "user:ann")
        await m1.roles.replace_members(ADMIN, "sso_administrator", [], dry_run=False)
        timeline.sql("ALTER TABLE role_member RENAME TO hidden")
        await m1.rights_monitor.apply_news()
        await s1.ha.fetcher.refresh()
        await s1.rights_monitor.apply_news()
        with pytest.raises(Forbidden):
            await read_value(s1, BOB)
        assert not s1.authorizer.has_right(BOB.caller, "manage secret", None)
        assert s1.policy.cached_application("erp") is not None

    run(scenario)


def test_the_right_guess_of_a_value_is_rejected_like_a_wrong_one(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        await fill(m1)
        await put_value(m1, "4711")
        timeline.sql("UPDATE config_value SET envelope = ?", b"4711")
        assert [row.cause for row in await adopt(m1, dry_run=True)] == ["altered"]

    run(scenario)


def test_a_pruned_secret_signs_nothing_although_the_database_lists_it_again(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, m2 = await timeline.begin("m1", "m2")
        stolen = m1.node.keyring_for_decryption()
        await timeline.rotate(m1)
        (key,) = timeline.sql("SELECT * FROM master_key WHERE key_id = ?", stolen.current.id)
        assert await timeline.prune(m1) == [stolen.current.id]
        timeline.sql("INSERT INTO master_key VALUES (?, ?, ?, ?)", *key)
        signature = sign(stolen, ROLE_MEMBERS, BOB_AS_ADMINISTRATOR)
        timeline.sql("INSERT INTO role_member VALUES (?, ?, ?)", *BOB_AS_ADMINISTRATOR.values(), signature)
        await timeline.settle()
        await m1.rotation.re_encrypt(ADMIN, None, 10)
        for host in (m1, m2):
            await timeline.poll(host)
            assert stolen.current.id.hex() in host.node.held_key_ids
            with pytest.raises(NoKeyring, match="pruned"):
                await host.secret.read_environment(BOB)
            assert host.node.rights.problems == {RowId("role_member", ("sso_administrator", "user:bob")): "unchecked"}

    run(scenario)


def test_a_forged_type_is_not_signed_by_a_change_that_names_no_type(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        await fill(m1)
        timeline.sql("UPDATE application SET type = 'host_group' WHERE name = 'erp'")
        spec = ApplicationSpec("erp", "", "", (), ("user:ann",), (Field("x"),), True, None, {})
        with pytest.raises(InvalidValue, match="may be forged"):
            await m1.applications.put(ADMIN, spec, None, accept_loss=False, dry_run=False)

    run(scenario)


def test_an_older_row_cannot_hide_a_user_from_a_change(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        await put_application(m1, "store", "user:ann", "user:carl")
        without_bob = copy_application(timeline)
        await fill(m1)
        with_bob = copy_application(timeline)
        without_bob()
        await put_application(m1, "store", "user:ann")
        with_bob()
        await m1.policy.reload()
        with pytest.raises(Forbidden):
            await read_value(m1, BOB)

    run(scenario)


def test_a_recovery_does_not_renew_a_withdrawn_right(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        await m1.roles.replace_members(ADMIN, "sso_auditor", ["user:ann", "user:bob"], dry_run=False)
        night = timeline.snapshot()
        await m1.roles.replace_members(ADMIN, "sso_auditor", ["user:ann"], dry_run=False)
        await drain()
        timeline.restore_database(night)
        database = Database(create_database_engine(world.url))
        keyring, renamed = m1.node.keyring_for_decryption(), {"user:ann": "user:anna"}
        RecoveryRepository(database).reset_for_new_servers(keyring, renamed, lambda _old, _new, value: value, START_TIME)
        database.dispose()
        assert m1.access_repository.read_policy().members == {"sso_auditor": {"user:anna"}}

    run(scenario)
