"""Mappings, credentials and tickets while the master or the database is lost, as time passes, and without an audit log."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

import pytest
from simulation import ADMIN, START_TIME, Host, World
from timeline import Timeline

from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.db.changes import Change
from ssod.db.records import Application
from ssod.errors import (
    AuditUnavailable,
    DatabaseUnavailable,
    Forbidden,
    InvalidValue,
    MappingNotFound,
    MasterLost,
    NoKeyring,
    NotBackedUp,
    TicketRejected,
)
from ssod.mappings.service import MappingSpec
from ssod.schemas.applications import ApplicationType, Field, Flags

pytestmark = pytest.mark.medium

Run = Callable[[Callable[[World], Awaitable[None]]], None]

ALICE = Call(Caller("user:alice", frozenset({"user:alice", "group:staff"})), "t-9")
FLAGS = Flags(tickets_allowed=True, tickets_validated=False, tickets_single_use=True, ticket_timeout=60)
BANK = Application("bank", "", "", True, (), ("group:staff",), (Field("pin", masked=True),), 0, ApplicationType.INDIVIDUAL, FLAGS)


async def start_bank_servers(world: World) -> tuple[Host, Host]:
    """The master m1 and the server s1. Alice has a mapping with a PIN."""
    m1, s1 = await world.servers("m1", "s1")
    m1.application_repository.put(BANK, None)
    for host in (m1, s1):
        await host.policy.reload()
    await put(m1, credentials={"pin": "1234"})
    return m1, s1


async def put(host: Host, **spec: object) -> None:
    await host.mappings.put(ADMIN, "bank", MappingSpec("user:alice", "A", **spec), None, dry_run=False)  # type: ignore[arg-type]


async def lose_master(world: World, host: Host) -> None:
    world.network.disconnected.add("m1")
    await host.ha.fetcher.refresh()
    assert not host.node.health.can_encrypt


def test_only_new_credentials_are_refused_while_the_master_is_lost(run: Run) -> None:
    """Credentials can still be read, disabled, and used for tickets. Only encryption is refused."""

    async def scenario(world: World) -> None:
        _, s1 = await start_bank_servers(world)
        await lose_master(world, s1)
        assert (await s1.credentials.look_up_own(ALICE, "bank")).credentials == {"pin": "1234"}
        with pytest.raises(MasterLost):
            await put(s1, credentials={"pin": "5678"})
        await put(s1, credentials={"pin": "1234"})
        ticket, _ = await s1.tickets.issue(ALICE, "bank")
        assert (await s1.tickets.redeem(ADMIN, "bank", ticket, None)).credentials == {"pin": "1234"}
        await put(s1, disabled_by_administrator=True)
        with pytest.raises(Forbidden, match="disabled by an administrator"):
            await s1.credentials.look_up_own(ALICE, "bank")
        await put(s1, credentials={})

    run(scenario)


def test_secret_without_a_verified_backup_encrypts_no_ticket(run: Run) -> None:
    async def scenario(world: World) -> None:
        _, s1 = await start_bank_servers(world)
        assert s1.node.keyring is not None
        s1.node.keyring_holder.set_keyring(s1.node.keyring.with_backed_up_flag(False))
        with pytest.raises(NotBackedUp):
            await s1.tickets.issue(ALICE, "bank")

    run(scenario)


def test_ticket_works_once_on_any_server_until_it_expires(run: Run) -> None:
    """It is refused the second time, and after a minute. Each refusal is in the audit log."""

    async def scenario(world: World) -> None:
        m1, s1 = await start_bank_servers(world)
        used, expires_at = await s1.tickets.issue(ALICE, "bank")
        assert (expires_at - START_TIME).total_seconds() == world.clock.seconds + 60
        late, _ = await s1.tickets.issue(ALICE, "bank")
        await m1.tickets.redeem(ADMIN, "bank", used, "user:alice")
        with pytest.raises(TicketRejected, match="redeemed already"):
            await s1.tickets.redeem(ADMIN, "bank", used, "user:alice")
        world.clock.seconds += 60
        with pytest.raises(TicketRejected, match="expired"):
            await m1.tickets.redeem(ADMIN, "bank", late, "user:alice")
        assert m1.audit.lines[-1][1:] == ("redeem ticket", "bank", "ticket-rejected")

    run(scenario)


def test_ticket_issued_in_the_future_is_refused(run: Run) -> None:
    """The message says that a clock is ahead by more than a few seconds."""

    async def scenario(world: World) -> None:
        m1, s1 = await start_bank_servers(world)
        ticket, _ = await s1.tickets.issue(ALICE, "bank")
        world.clock.seconds -= 30
        with pytest.raises(TicketRejected, match="not yet valid"):
            await m1.tickets.redeem(ADMIN, "bank", ticket, None)

    run(scenario)


def test_credentials_are_unavailable_while_the_audit_log_is_full(run: Run) -> None:
    """They can be neither read nor changed. If an attempt could not be audited, a ticket for single use stays valid."""

    async def scenario(world: World) -> None:
        m1, _ = await start_bank_servers(world)
        ticket, _ = await m1.tickets.issue(ALICE, "bank")
        m1.audit.full = True
        for act in (
            lambda: m1.credentials.look_up_own(ALICE, "bank"),
            lambda: m1.tickets.issue(ALICE, "bank"),
            lambda: m1.tickets.redeem(ADMIN, "bank", ticket, None),
            lambda: put(m1, credentials={"pin": "9"}),
            lambda: m1.mappings.delete(ADMIN, "bank", "user:alice", dry_run=False),
            lambda: m1.mappings.put_many(ADMIN, "bank", [MappingSpec("user:bob", "B")], dry_run=False),
        ):
            with pytest.raises(AuditUnavailable):
                await act()
        m1.audit.full = False
        assert (await m1.tickets.redeem(ADMIN, "bank", ticket, None)).credentials == {"pin": "1234"}
        assert len(await m1.mappings.list_page(ADMIN, "bank", "", 10, None)) == 1

    run(scenario)


def test_bulk_load_writes_an_audit_line_for_each_mapping(run: Run) -> None:
    """There is a line for each mapping that is created or changed, and for each whose credentials were compared with the given
    ones.
    """

    async def scenario(world: World) -> None:
        m1, _ = await start_bank_servers(world)
        spec = [
            MappingSpec("user:alice", "A", credentials={"pin": "1234"}),
            *(MappingSpec(f"user:u{n}", f"U{n}") for n in range(120)),
        ]
        before = len(m1.audit.lines)
        loaded = await m1.mappings.put_many(ADMIN, "bank", spec, dry_run=False)
        assert (loaded.created, loaded.changed, loaded.unchanged) == (120, 0, 1)
        assert m1.audit.lines[before] == ("user:admin", "compare credentials", "bank/user:alice", "allowed")
        created = [("user:admin", "change mapping", f"bank/user:u{n}", "allowed") for n in range(120)]
        versions = [("user:admin", "new version", f"bank/user:u{n} version 1", "allowed") for n in range(120)]
        assert m1.audit.lines[before + 1 :] == created + versions

    run(scenario)


def test_only_cached_credentials_are_available_while_the_database_is_lost(run: Run) -> None:
    """The answer contains the age of the data. For data that was never read, there is a temporary error, and not "absent"."""

    async def scenario(world: World) -> None:
        m1, s1 = await start_bank_servers(world)
        assert (await s1.credentials.look_up_own(ALICE, "bank")).cached_at is None
        for host in (m1, s1):
            host.database.lost = True
        world.clock.seconds += 100
        found = await s1.credentials.look_up_own(ALICE, "bank")
        assert found.credentials == {"pin": "1234"}
        assert found.cached_at is not None
        assert (world.clock.now().utc - found.cached_at).total_seconds() == 100
        with pytest.raises(DatabaseUnavailable):
            await m1.credentials.look_up_own(ALICE, "bank")

    run(scenario)


def test_application_can_turn_off_the_cache_for_its_credentials(run: Run) -> None:
    """They are read from the database each time, and are not available while the database is lost."""

    async def scenario(world: World) -> None:
        m1, s1 = await start_bank_servers(world)
        m1.application_repository.put(BANK._replace(flags=Flags(credential_cache=False)), None)
        await s1.policy.reload()
        s1.feed.mark_connected()
        await s1.credentials.look_up_own(ALICE, "bank")
        await put(m1, credentials={"pin": "5678"})
        assert (await s1.credentials.look_up_own(ALICE, "bank")).credentials == {"pin": "5678"}
        s1.database.lost = True
        with pytest.raises(DatabaseUnavailable):
            await s1.credentials.look_up_own(ALICE, "bank")

    run(scenario)


def test_credentials_stay_cached_until_their_mapping_changes(run: Run) -> None:
    """The notification of the change is for the mapping's principal, or for all mappings of the application."""

    async def scenario(world: World) -> None:
        m1, s1 = await start_bank_servers(world)
        s1.feed.mark_connected()

        async def pin() -> str:
            found = await s1.credentials.look_up_own(ALICE, "bank")
            assert found.cached_at is None
            return found.credentials["pin"]

        assert await pin() == "1234"
        await put(m1, credentials={"pin": "2"})
        s1.feed.publish([Change("mapping", "bank", "user:bob"), Change("config", "bank", "user:alice"), Change("mapping", "other")])
        assert await pin() == "1234"
        s1.feed.publish([Change("mapping", "bank", "user:alice")])
        assert await pin() == "2"
        await put(m1, credentials={"pin": "3"})
        s1.feed.publish([Change("mapping", "bank")])
        assert await pin() == "3"

    run(scenario)


def test_group_application_uses_the_first_mapping_after_each_change(run: Run) -> None:
    """A new mapping with a better position is found, and a deleted one is not used any more."""

    async def scenario(world: World) -> None:
        m1, s1 = await start_bank_servers(world)
        m1.application_repository.put(BANK._replace(name="team", type=ApplicationType.GROUP), None)
        for host in (m1, s1):
            await host.policy.reload()
            host.feed.mark_connected()

        async def account_after(principal: str) -> str:
            s1.feed.publish([Change("mapping", "team", principal)])
            return (await s1.credentials.look_up_own(ALICE, "team")).external_id

        for principal, position in (("group:staff", 2), ("user:alice", 1)):
            spec = MappingSpec(principal, f"of {principal}", position, credentials={"pin": "1"})
            await m1.mappings.put(ADMIN, "team", spec, None, dry_run=False)
            assert await account_after(principal) == f"of {principal}"
        await m1.mappings.delete(ADMIN, "team", "user:alice", dry_run=False)
        assert await account_after("user:alice") == "of group:staff"
        await m1.mappings.delete(ADMIN, "team", "group:staff", dry_run=False)
        with pytest.raises(MappingNotFound):
            await account_after("group:staff")

    run(scenario)


def test_users_have_no_own_mapping_in_an_application_for_groups(run: Run) -> None:
    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        m1.application_repository.put(BANK._replace(type=ApplicationType.GROUP), None)
        await m1.policy.reload()
        for act in (
            lambda: m1.mappings.get_own(ALICE, "bank"),
            lambda: m1.mappings.put_own(ALICE, "bank", MappingSpec("user:alice", "A"), dry_run=False),
            lambda: m1.mappings.delete_own(ALICE, "bank", dry_run=False),
        ):
            with pytest.raises(InvalidValue, match="users have no mappings of their own"):
                await act()

    run(scenario)


def test_retired_secret_encrypts_no_ticket_after_a_rollback_of_the_database(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        m1.application_repository.put(BANK, None)
        await m1.policy.reload()
        retired, night = m1.node.keyring_for_decryption(), timeline.snapshot()
        await timeline.rotate(m1)
        await timeline.settle()
        timeline.restore_database(night)
        await timeline.settle()
        m1.node.keyring_holder.set_keyring(retired)
        with pytest.raises(NoKeyring, match="is retired"):
            await m1.tickets.issue(ALICE, "bank")

    run(scenario)
