"""What a server assumes about its master and its keyring, with a simulated clock and interrupted connections."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from datetime import UTC, datetime, timedelta
from functools import partial

import pytest
from keys import make_keyring, secret
from simulation import ADMIN, APP, START_TIME, BlockedCall, World
from sqlalchemy import event, text
from waiting import LIMIT

from ssod.applications.encryption import MIN_MASTER_PROBE_GAP_SECONDS
from ssod.common.ports import KeyringResponse
from ssod.core.crypto.keyring import Keyring
from ssod.core.ha.lease import DaemonInstance
from ssod.core.ha.staleness import SERVER_REPORT_INTERVAL_SECONDS
from ssod.core.ha.state import DETACH_GRACE_SECONDS, MASTER_LEASE_SECONDS, Mastership
from ssod.db.records import BackupRecord, ServerReport
from ssod.errors import ActivationRefused, MasterLost, MastershipUnconfirmed, NotMaster
from ssod.node.ha.sync import MAX_DATABASE_VIEW_AGE

REPORT = ServerReport(True, "ab" * 16, None, 1, "9.9.9")

Run = Callable[[Callable[[World], Awaitable[None]]], None]


def test_a_server_fetches_the_keyring_of_the_master(run: Run) -> None:
    """The server is attached, has the same key, and can encrypt. A standby has sealed the keyring, and a plain server has not."""

    async def scenario(world: World) -> None:
        m1, m2, s1 = await world.servers("m1", "m2", "s1")
        for host in (m2, s1):
            assert host.node.is_attached
            assert host.node.key_id == m1.node.key_id
            assert host.node.health.can_encrypt
        sealed_keyring = m2.sealed_keyring()
        assert sealed_keyring is not None
        assert sealed_keyring.current.id.hex() == m1.node.key_id
        assert s1.sealed_keyring() is None

    run(scenario)


def test_keyring_of_an_older_epoch_is_refused(run: Run) -> None:
    """A server that has seen epoch 2 neither uses nor seals the keyring of an older master, and reports where it came from."""

    async def scenario(world: World) -> None:
        m1, m2, s1 = await world.servers("m1", "m2", "s1")
        old = m1.node.keyring
        assert old is not None
        await m2.mastership.activate(ADMIN, None, dry_run=False)
        assert s1.node.state.epoch == 2
        await m1.ha.fetcher.refresh()
        held, sealed = s1.node.keyring, m1.sealed_keyring()
        world.network.answer = KeyringResponse(1, old, m1.node.ledger.digest)
        for host in (s1, m1):
            await host.ha.fetcher.refresh()
            assert not host.node.is_attached
            assert "epoch 1, older than epoch 2" in host.node.state.reason
        assert s1.node.keyring is held
        assert sealed is not None
        assert m1.sealed_keyring().epoch == sealed.epoch == 2  # type: ignore[union-attr]

    run(scenario)


@pytest.mark.parametrize("how", ["another environment", "without the canary's key"])
@pytest.mark.parametrize("database", ["reachable", "lost"])
def test_a_keyring_that_does_not_fit_the_database_is_refused(run: Run, how: str, database: str) -> None:
    """Environment and canaries are checked before the keyring is used."""

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        held, environment = s1.node.keyring, m1.environment.read()
        stranger = make_keyring(9) if how == "another environment" else Keyring(environment.id, 1, secret(9), backed_up=True)
        world.network.answer = KeyringResponse(1, stranger, m1.node.ledger.digest)
        s1.database.lost = database == "lost"
        await s1.ha.fetcher.refresh()
        assert not s1.node.is_attached
        assert "keyring" in s1.node.state.reason
        assert s1.node.keyring is held

    run(scenario)


def test_server_without_the_database_takes_a_newer_keyring_that_fits(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        assert m1.node.keyring is not None
        newer = m1.node.keyring.with_secret(secret(9))
        world.network.answer = KeyringResponse(1, newer, m1.node.ledger.digest)
        s1.database.lost = True
        await s1.ha.fetcher.refresh()
        assert s1.node.is_attached
        assert s1.node.keyring_for_decryption().etag == newer.etag

    run(scenario)


def test_paused_master_checks_the_database_before_it_acts(run: Run) -> None:
    """The clock alone shows that its confirmation is too old. With the first check it becomes the master again, or steps down."""

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        world.clock.seconds += MASTER_LEASE_SECONDS + 0.1
        assert m1.node.mastership is Mastership.UNCONFIRMED
        assert not m1.node.health.can_encrypt
        for use in (m1.node.require_master, m1.node.keyring_for_encryption):
            with pytest.raises(MastershipUnconfirmed):
                use()
        with pytest.raises(MastershipUnconfirmed):
            await m1.keyrings.serve_keyring(ADMIN, "m2", None, 0)
        await m1.ha.node_sync.sync()
        assert m1.node.mastership is Mastership.ACTIVE

        world.clock.seconds += MASTER_LEASE_SECONDS + 0.1
        await m2.mastership.activate(ADMIN, None, dry_run=False)
        with pytest.raises(NotMaster):
            await m1.keyrings.serve_keyring(ADMIN, "m2", None, 0)
        assert m1.node.mastership is Mastership.PASSIVE
        assert any("It has stepped down" in each.text for each in m1.log_messages)

    run(scenario)


def test_master_without_the_database_stops_encrypting_after_a_time_limit(run: Run) -> None:
    """It acts until its last confirmation is too old. After that, it still decrypts, but encryption is refused as unconfirmed. When
    the database is back, it acts again.
    """

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        (sealed,) = m1.encryption.encrypt(ADMIN, APP, "c", [b"value"])
        m1.database.lost = True
        world.clock.seconds += MASTER_LEASE_SECONDS - 1
        await m1.ha.node_sync.sync()
        assert m1.node.health.can_encrypt
        world.clock.seconds += 2
        await m1.ha.node_sync.sync()
        assert m1.node.mastership is Mastership.UNCONFIRMED
        with pytest.raises(MastershipUnconfirmed, match="the cable is pulled"):
            m1.node.keyring_for_encryption()
        assert m1.encryption.decrypt(ADMIN, APP, "c", [sealed]) == [b"value"]
        m1.database.lost = False
        await m1.ha.node_sync.sync()
        assert m1.node.health.can_encrypt

    run(scenario)


def test_server_stops_encrypting_when_a_refresh_is_overdue(run: Run) -> None:
    """It needs no message from another server for this."""

    async def scenario(world: World) -> None:
        _, s1 = await world.servers("m1", "s1")
        world.clock.seconds += 60 * 1.1 + DETACH_GRACE_SECONDS
        assert s1.node.health.can_encrypt
        world.clock.seconds += 0.1
        with pytest.raises(MasterLost, match="master m1 not seen for"):
            s1.node.keyring_for_encryption()

    run(scenario)


def test_detached_server_sends_one_request_to_the_master_for_all_callers(run: Run) -> None:
    """If many callers want to encrypt at the same time, the master gets a single request. All callers are served when it
    answers.
    """

    async def scenario(world: World) -> None:
        _, s1 = await world.servers("m1", "s1")
        world.network.disconnected.add("m1")
        await s1.ha.fetcher.refresh()
        assert not s1.node.is_attached
        world.network.fetches.clear()
        for _ in range(3):
            with pytest.raises(MasterLost):
                await s1.encryption.keyring_for_encryption()
        assert world.network.fetches == ["m1"], "one question within the pause between two"

        world.network.disconnected.clear()
        world.clock.seconds += MIN_MASTER_PROBE_GAP_SECONDS + 0.01
        world.network.fetches.clear()
        keyrings = await asyncio.gather(*(s1.encryption.keyring_for_encryption() for _ in range(20)))
        assert all(keyring is s1.node.keyring for keyring in keyrings)
        assert s1.node.is_attached
        assert world.network.fetches == ["m1"], "twenty that ask at once share one question"

    run(scenario)


def test_server_attaches_to_the_new_master_while_the_old_one_hangs(run: Run) -> None:
    """It attaches as soon as it is notified, although it still waits for the old master's answer."""

    async def scenario(world: World) -> None:
        m1, m2, s1 = await world.servers("m1", "m2", "s1")
        world.network.silent.add("m1")
        hopeless = asyncio.create_task(s1.ha.fetcher.refresh())
        await world.network.is_waiting.wait()
        await m1.mastership.deactivate(ADMIN, dry_run=False)
        await m2.mastership.activate(ADMIN, None, dry_run=False)
        assert s1.node.is_attached
        assert s1.node.state.master == "m2"
        assert not hopeless.done()
        hopeless.cancel()

    run(scenario)


def test_servers_are_read_again_only_if_they_may_have_changed(run: Run) -> None:
    """Otherwise the load on the database would grow with the square of the number of servers."""

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        reads: list[str] = []
        for host in (m1, s1):
            await host.ha.node_sync.sync_if_stale(reports=True)
            event.listen(host.database.engine, "before_cursor_execute", lambda _c, _k, statement, *_: reads.append(statement))

        def of_servers() -> int:
            count = sum("FROM server" in each for each in reads)
            assert reads, "nothing was asked at all"
            reads.clear()
            return count

        for _ in range(5):
            for host in (m1, s1):
                await host.ha.heartbeat.force_report()
                await host.ha.fetcher.refresh()
        assert of_servers() == 0
        assert m1.node.view.enrolled.keys() == s1.node.view.enrolled.keys() == {"m1", "s1"}

        m1.servers.enrol("s2", "s2:7443", False, world.clock.now().utc)
        for host in (m1, s1):
            reads.clear()
            await host.ha.node_sync.sync()
            assert of_servers() == 1
            assert "s2" in host.node.view.enrolled

        # The reports of other servers are read only on request.
        world.clock.seconds += MAX_DATABASE_VIEW_AGE
        s1.servers.store_report("m1", REPORT)
        await s1.ha.node_sync.sync_if_stale(reports=True)
        assert of_servers() == 1
        assert s1.node.view.enrolled["m1"].version == REPORT.version

        s1.database.lost = True
        await s1.ha.node_sync.sync()
        s1.database.lost = False
        reads.clear()
        await s1.ha.node_sync.sync()
        assert of_servers() == 1, "it may have come back as an older copy"

    run(scenario)


def test_restarted_standby_decrypts_with_its_sealed_copy(run: Run) -> None:
    """This needs no contact to other servers. The standby also has the epoch, and never accepts an older one. A plain server has no
    sealed copy.
    """

    async def scenario(world: World) -> None:
        m1, m2, s1 = await world.servers("m1", "m2", "s1")
        sealed = m1.encryption.encrypt(ADMIN, APP, "c", [b"value"])
        world.network.disconnected |= {"m1", "m2", "s1"}
        restarted, plain = world.host("m2"), world.host("s1")
        for old in (m2, s1):
            old.close()
        for host in (restarted, plain):
            await host.ha.keyring_store.load()
            await host.ha.fetcher.refresh()
            await host.policy.reload()
        assert restarted.encryption.decrypt(ADMIN, APP, "c", sealed) == [b"value"]
        assert restarted.node.state.epoch == 1
        assert not restarted.node.health.can_encrypt
        assert plain.node.keyring is None

    run(scenario)


def test_altered_sealed_copy_is_reported_and_not_used(run: Run) -> None:
    """After a flipped bit, there is a warning, and the server has no keyring."""

    async def scenario(world: World) -> None:
        await world.servers("m1", "m2")
        file = world.root / "m2.sealed"
        content = bytearray(file.read_bytes())
        content[-1] ^= 1
        file.write_bytes(content)
        restarted = world.host("m2")
        await restarted.ha.keyring_store.load()
        assert restarted.node.keyring is None
        assert "does not open with this host's sealing key" in restarted.warnings[0]

    run(scenario)


@pytest.mark.parametrize("how", ["another secret", "an altered canary"])
def test_server_without_a_keyring_does_not_use_a_sealed_copy_that_fails_the_canaries(run: Run, how: str) -> None:
    """The server has read the database before it opens the copy. The copy is undamaged, and names the right environment."""

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        environment = m1.environment.read()
        if how == "another secret":
            m2.sealed.write(Keyring(environment.id, 1, secret(9), backed_up=True))
        else:
            (canary,) = environment.canaries.values()
            with m1.database.transaction() as connection:
                connection.execute(text("UPDATE master_key SET canary = :c"), {"c": canary[:-1] + bytes([canary[-1] ^ 1])})
        m2.node.keyring_holder.set_keyring(None)
        await m2.ha.node_sync.sync()
        assert m2.sealed_keyring() is not None
        assert m2.node.keyring is None

    run(scenario)


def test_master_without_its_sealed_copy_warns_once(run: Run) -> None:
    """It reads the database every second, and the journal must stay readable."""

    async def scenario(world: World) -> None:
        await world.servers("m1")
        (world.root / "m1.sealed").unlink()
        restarted = world.host("m1")
        for _ in range(3):
            await restarted.ha.node_sync.sync()
        assert len(restarted.warnings) == 1
        assert "cannot act as one: this host holds no keyring" in restarted.warnings[0]

    run(scenario)


def test_slow_read_of_the_reports_counts_although_a_later_read_overtakes_it(run: Run) -> None:
    """The later read leaves out the reports, because the roster has not changed."""

    async def scenario(world: World) -> None:
        m1, _ = await world.servers("m1", "s1")
        m1.servers.store_report("s1", REPORT)
        m1.database.hold = database = BlockedCall()
        slow = asyncio.create_task(m1.ha.node_sync.sync(reports=True))
        await database.wait_until_blocked()
        await m1.ha.node_sync.sync(is_retry=True)
        database.release()
        await slow
        assert m1.node.view.enrolled["s1"].version == REPORT.version

    run(scenario)


def test_overtaken_read_returns_only_when_the_later_read_is_applied(run: Run) -> None:
    """The caller has recorded a backup, and must be able to encrypt. The later read waits for a slow disk."""

    async def scenario(world: World) -> None:
        m1 = world.host("m1")
        m1.servers.enrol("m1", "m1:7443", True, START_TIME)
        await m1.mastership.activate(ADMIN, None, dry_run=False)
        await m1.secret.generate(ADMIN)
        backup = BackupRecord("a" * 64, m1.node.keyring_for_decryption().current.id, START_TIME, "m1:/backup", "passphrase")
        m1.secret_repository.record_backup("m1", m1.node.state.epoch, backup)
        m1.database.hold = database = BlockedCall()
        m1.sealed.write = disk = BlockedCall(m1.sealed.write)  # type: ignore[method-assign]

        async def read_and_check() -> bool:
            await m1.ha.node_sync.sync()
            return m1.node.health.can_encrypt

        overtaken = asyncio.create_task(read_and_check())
        await database.wait_until_blocked()
        later = asyncio.create_task(m1.ha.node_sync.sync(is_retry=True))
        await disk.wait_until_blocked()
        database.release()
        await asyncio.wait([overtaken], timeout=0.3)  # time enough to return too early
        disk.release()
        assert await overtaken
        await later

    run(scenario)


def test_state_that_changes_back_during_a_slow_report_is_reported(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        s1.servers.store_report = database = BlockedCall(s1.servers.store_report)  # type: ignore[method-assign]
        world.network.disconnected.add("m1")
        detaching = asyncio.create_task(s1.ha.fetcher.refresh_now())
        await database.wait_until_blocked()
        world.network.disconnected.clear()
        attaching = asyncio.create_task(s1.ha.fetcher.fetch(s1.node.view.enrolled["m1"], 0))
        await s1.node.wait_for_change(LIMIT)
        database.release()
        await asyncio.gather(detaching, attaching)
        await m1.ha.node_sync.sync(reports=True)
        assert m1.node.view.enrolled["s1"].attached

    run(scenario)


def test_every_server_reports_once_a_minute(run: Run) -> None:
    """This includes the master and a detached server, even if nothing has changed. A server that does not report counts as dead."""

    async def scenario(world: World) -> None:
        hosts = await world.servers("m1", "s1")
        world.network.disconnected.add("m1")
        await hosts[1].ha.fetcher.refresh()
        assert not hosts[1].node.is_attached

        reports: list[str] = []
        for host in hosts:
            host.servers.store_report = partial(_record_report, host.servers.store_report, reports)  # type: ignore[method-assign]

        async def read(seconds: float) -> list[str]:
            """The servers that have reported since the last call."""
            reports.clear()
            world.clock.seconds += seconds
            for host in hosts:
                await host.ha.node_sync.sync()
            return reports

        assert await read(SERVER_REPORT_INTERVAL_SECONDS) == ["m1", "s1"]
        assert await read(SERVER_REPORT_INTERVAL_SECONDS - 1) == []
        assert await read(1) == ["m1", "s1"]

    run(scenario)


def _record_report(report: Callable[..., None], reports: list[str], name: str, *arguments: object) -> None:
    reports.append(name)
    report(name, *arguments)


@pytest.mark.parametrize("minutes", [-10, 0, 10])
def test_age_of_a_report_does_not_depend_on_the_clocks_of_servers(run: Run, minutes: int) -> None:
    """The database's clock decides, and not that of the reporting or of the reading server."""

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        await s1.ha.heartbeat.force_report()
        world.clock.start_time = datetime.now(UTC) + timedelta(minutes=minutes, seconds=-world.clock.seconds)
        await m1.ha.node_sync.sync(reports=True)
        last_seen = m1.node.view.enrolled["s1"].last_seen
        assert last_seen is not None
        assert abs(world.clock.now().utc - last_seen) < timedelta(seconds=60)

    run(scenario)


def test_simultaneous_reports_do_not_disturb_each_other(run: Run) -> None:
    """Each check has something new to report, and waits until another one has finished."""

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        await asyncio.gather(*(m1.ha.heartbeat.force_report() for _ in range(20)))
        assert m1.node.state.database_error is None

    run(scenario)


def test_clone_of_the_master_does_not_act_as_master(run: Run) -> None:
    """It does not report with the master's name either, and cannot end its mastership. Both servers report the conflict."""

    async def scenario(world: World) -> None:
        original = world.host("m1", DaemonInstance("original"))
        await world.make_ready([original])
        clone = world.host("m1", DaemonInstance("clone"))
        await clone.ha.keyring_store.load()
        for host in (clone, original, clone, original):
            world.clock.seconds += 1
            await host.ha.node_sync.sync()
        assert original.node.mastership is Mastership.ACTIVE
        assert clone.node.mastership is Mastership.PASSIVE
        assert "another running ssod is the master as m1" in clone.node.health.summary()
        assert "another running ssod calls itself m1 too" in original.node.health.summary()
        await clone.policy.reload()
        assert not (await clone.mastership.deactivate(ADMIN, dry_run=False)).changed
        with pytest.raises(ActivationRefused):
            await clone.mastership.activate(ADMIN, None, dry_run=False)
        await original.ha.node_sync.sync()
        assert original.node.mastership is Mastership.ACTIVE

    run(scenario)
