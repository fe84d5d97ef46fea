"""Activation, deactivation and creation of secrets: all conditions must hold, the audit line comes first, and only one runs at a
time.
"""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Awaitable, Callable

import pytest
from simulation import ADMIN, APP, NOBODY, BlockedCall, Host, World
from waiting import timed

from ssod.common.executor import BlockingExecutor
from ssod.core.ha.state import MAX_HANDOVER_SECONDS, Mastership
from ssod.db.database import TableLocked
from ssod.errors import (
    ActivationRefused,
    AuditUnavailable,
    DatabaseUnavailable,
    Forbidden,
    MasterLost,
    MasterSecretExists,
    NotBackedUp,
    NotMaster,
)

Run = Callable[[Callable[[World], Awaitable[None]]], None]


def test_promoted_server_replaces_the_old_master_on_every_server(run: Run) -> None:
    """When the call returns, the notified servers have the new epoch. Activating the master again changes nothing."""

    async def scenario(world: World) -> None:
        m1, m2, s1 = await world.servers("m1", "m2", "s1")
        changed, replies = await m2.mastership.activate(ADMIN, 1, dry_run=False)
        assert changed
        assert {each.name: (each.attached, each.epoch) for each in replies} == dict.fromkeys(("m2", "s1"), (True, 2))
        await m1.ha.fetcher.refresh()
        for host in (m1, m2, s1):
            assert host.node.state.master == "m2"
            assert host.node.health.can_encrypt
        assert [host.node.mastership for host in (m1, m2, s1)] == [Mastership.PASSIVE, Mastership.ACTIVE, Mastership.PASSIVE]
        assert await m2.mastership.activate(ADMIN, None, dry_run=False) == (False, [])

    run(scenario)


def test_server_that_has_attached_to_a_new_master_gets_no_notice(run: Run) -> None:
    async def scenario(world: World) -> None:
        _, m2, _, _ = await world.servers("m1", "m2", "s1", "s2")
        world.network.disconnected |= {"s1", "s2"}
        with m2.ha.followers.track_attached("s1"):
            _, replies = await m2.mastership.activate(ADMIN, 1, dry_run=False)
        assert {each.name: each.attached for each in replies} == {"m2": True, "s1": True, "s2": False}

    run(scenario)


def test_a_refused_activation_names_every_failed_condition_and_changes_nothing(run: Run) -> None:
    """So an operator can solve all problems at once."""

    async def scenario(world: World) -> None:
        m1, _ = await world.servers("m1", "m2")
        stranger = world.host("s9")
        stranger.certificate_problem = "its certificate expired"
        with pytest.raises(ActivationRefused) as refusal:
            await stranger.mastership.activate(ADMIN, 7, dry_run=False)
        conditions = refusal.value.conditions
        for part in ("may_become_master is false", "certificate expired", "s9 is not enrolled", "holds no keyring", "epoch 7 was"):
            assert sum(part in each for each in conditions) == 1
        assert len(conditions) == 5
        stored = m1.environment.read()
        assert (stored.master, stored.epoch) == ("m1", 1)
        assert stranger.audit.lines == []

    run(scenario)


def test_dry_run_changes_neither_the_master_nor_the_audit_log(run: Run) -> None:
    """This holds for an activation and for a deactivation."""

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        lines = list(m1.audit.lines)
        assert await m2.mastership.activate(ADMIN, None, dry_run=True) == (True, [])
        assert (await m1.mastership.deactivate(ADMIN, dry_run=True))[:2] == (True, True)
        assert (m1.environment.read().master, m1.audit.lines, m2.audit.lines) == ("m1", lines, [])

    run(scenario)


def test_requests_are_refused_while_the_audit_log_is_full(run: Run) -> None:
    """Encryption, decryption, promotion and requests for the keyring are refused before anything happens."""

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        sealed = m1.encryption.encrypt(ADMIN, APP, "c", [b"value"])
        for host in (m1, m2):
            host.audit.full = True
        with pytest.raises(AuditUnavailable):
            m1.encryption.encrypt(ADMIN, APP, "c", [b"value"])
        with pytest.raises(AuditUnavailable):
            m1.encryption.decrypt(ADMIN, APP, "c", sealed)
        with pytest.raises(ActivationRefused, match="nothing was changed") as refusal:
            await m2.mastership.activate(ADMIN, None, dry_run=False)
        assert refusal.value.conditions == ("no space left",)
        with pytest.raises(AuditUnavailable):
            await m1.keyrings.serve_keyring(ADMIN, "m2", None, 0)
        assert m1.environment.read().master == "m1"

    run(scenario)


def test_two_activations_at_once_leave_one_master(run: Run) -> None:
    """Both callers learn the result, and the database names only one master."""

    async def scenario(world: World) -> None:
        m1, m2, m3 = await world.servers("m1", "m2", "m3")
        outcomes = await asyncio.gather(
            *(host.mastership.activate(ADMIN, 1, dry_run=False) for host in (m2, m3)), return_exceptions=True
        )
        acting = [host.node.state.server for host in (m1, m2, m3) if host.node.mastership is Mastership.ACTIVE]
        assert acting == [m1.environment.read().master]
        assert sum(isinstance(each, tuple) for each in outcomes) == 1

    run(scenario)


def hold_third_read(host: Host) -> BlockedCall:
    repository = host.ha.sync_repository
    repository.read_with_servers = held = BlockedCall(repository.read_with_servers, 3)  # type: ignore[method-assign]
    return held


def hold_first_confirmation(host: Host) -> BlockedCall:
    repository = host.ha.mastership_repository
    repository.confirm_mastership = held = BlockedCall(repository.confirm_mastership)  # type: ignore[method-assign]
    return held


@pytest.mark.parametrize("hold", [hold_third_read, hold_first_confirmation])
def test_activation_waits_while_a_restarted_master_resumes(run: Run, hold: Callable[[Host], BlockedCall]) -> None:
    """The restarted master stays the master, and the epoch does not increase. This also holds if another regular check has
    overtaken the check that the activation started.
    """

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        m1.close()
        restarted = world.host("m1")
        await restarted.ha.keyring_store.load()
        restarted.database.hold = first_read = BlockedCall()
        resuming = hold(restarted)
        activating = asyncio.create_task(restarted.mastership.activate(ADMIN, None, dry_run=False))
        await first_read.wait_until_blocked()
        regular = asyncio.create_task(restarted.ha.node_sync.sync())
        await resuming.wait_until_blocked()
        first_read.release()
        await asyncio.wait([activating], timeout=0.5)  # time enough to begin a new epoch by mistake
        resuming.release()
        await regular
        assert await activating == (False, [])
        assert (restarted.node.mastership, restarted.node.state.epoch) == (Mastership.ACTIVE, 1)

    run(scenario)


def test_servers_still_decrypt_after_the_master_is_deactivated(run: Run) -> None:
    """They encrypt only for a short time, in which the next master is expected. The next activation does not have to wait."""

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        sealed = m1.encryption.encrypt(ADMIN, APP, "c", [b"value"])
        assert (await m1.mastership.deactivate(ADMIN, dry_run=False))[:2] == (True, True)
        assert (await m1.mastership.deactivate(ADMIN, dry_run=False))[:2] == (False, True)
        with pytest.raises(NotMaster):
            m1.node.require_master()
        await m2.ha.fetcher.refresh()
        for host in (m1, m2):  # their next master is expected soon
            assert host.node.health.can_encrypt
            assert not host.node.is_attached
        world.clock.seconds += MAX_HANDOVER_SECONDS
        for host in (m1, m2):
            with pytest.raises(MasterLost, match="no server is the master"):
                host.node.keyring_for_encryption()
        assert m2.encryption.decrypt(ADMIN, APP, "c", sealed) == [b"value"]
        assert m2.environment.read().earlier_master_confirmed is None, "the next master would have to wait"
        with timed("m2 becomes the master", target=3):
            await m2.mastership.activate(ADMIN, None, dry_run=False)
        assert m2.node.health.can_encrypt

    run(scenario)


def test_new_secret_does_not_encrypt_before_its_backup(run: Run) -> None:
    """The master seals it before the database names it. A request for another one is refused."""

    async def scenario(world: World) -> None:
        m1 = world.host("m1")
        m1.servers.enrol("m1", "m1:1", True, world.clock.now().utc)
        with pytest.raises(NotMaster):
            await m1.secret.generate(ADMIN)
        await m1.mastership.activate(ADMIN, None, dry_run=False)
        environment = await m1.secret.generate(ADMIN)
        m1.application_repository.put(APP, None)
        sealed_keyring = m1.sealed_keyring()
        assert sealed_keyring is not None
        assert sealed_keyring.current.id == environment.current_key_id
        await m1.policy.reload()
        with pytest.raises(NotBackedUp):
            m1.encryption.encrypt(ADMIN, APP, "c", [b"value"])
        with pytest.raises(MasterSecretExists):
            await m1.secret.generate(ADMIN)

    run(scenario)


def test_caller_without_a_role_is_refused(run: Run) -> None:
    """This happens before the audit log, the database or the keyring is used."""

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        lines = list(m1.audit.lines)
        for act in (
            lambda: m1.mastership.activate(NOBODY, None, dry_run=False),
            lambda: m1.mastership.deactivate(NOBODY, dry_run=False),
            lambda: m1.secret.generate(NOBODY),
            lambda: m1.secret.read_environment(NOBODY),
            lambda: m1.secret.backup(NOBODY, None, [], None),
            lambda: m1.secret.distribute(NOBODY, None, 1),
        ):
            with pytest.raises(Forbidden):
                await act()
        for use in (m1.encryption.encrypt, m1.encryption.decrypt):
            with pytest.raises(Forbidden):
                use(NOBODY, APP, "c", [])  # type: ignore[operator]
        assert m1.audit.lines == lines

    run(scenario)


def test_blocked_database_call_times_out() -> None:
    """If a database host is frozen, the caller still gets an answer. The thread may hang as long as necessary."""
    release = threading.Event()

    async def scenario() -> None:
        executor = BlockingExecutor(timeout=0.1)
        with pytest.raises(DatabaseUnavailable, match=r"has not answered for 0\.1 s"):
            await executor(release.wait)
        release.set()
        assert await executor(lambda: "again") == "again"
        executor.close()

    asyncio.run(scenario())


def test_queued_call_reports_the_lock_that_blocks_the_threads() -> None:
    """The database answers, so this does not count as silence, which would close all connections."""
    queued, release = threading.Event(), threading.Event()
    silent: list[float] = []

    def wait_for_lock() -> None:
        queued.wait()
        raise TableLocked("the SSO database is locked", next_step="see who holds the lock")

    def late(seconds: float) -> OSError:
        silent.append(seconds)
        return OSError()

    async def scenario() -> None:
        executor = BlockingExecutor(1, 0.5, late)
        calls = asyncio.gather(executor(wait_for_lock), executor(release.wait), executor(list), return_exceptions=True)
        asyncio.get_running_loop().call_soon(queued.set)  # after the three calls have begun
        answers = await calls
        release.set()
        executor.close()
        assert [getattr(each, "next_step", None) for each in answers] == ["see who holds the lock"] * 3
        assert not silent

    asyncio.run(scenario())


def test_slow_database_call_is_reported_while_it_runs() -> None:
    reported = threading.Event()

    async def scenario() -> None:
        executor = BlockingExecutor(timeout=1, on_slow=reported.set)
        assert await executor(reported.wait, 1)
        executor.close()

    asyncio.run(scenario())


@pytest.mark.parametrize("expected_epoch", [0, 2], ids=["older", "newer"])
def test_standby_does_not_take_over_for_another_epoch(run: Run, expected_epoch: int) -> None:
    """The master that the standby has watched is not the master of the present epoch."""

    async def scenario(world: World) -> None:
        _, m2 = await world.servers("m1", "m2")
        assert (
            await m2.mastership.take_over(ADMIN, expected_epoch, "lost", lambda: pytest.fail("m2 writes to the database")) is None
        )

    run(scenario)
