"""A plain server with a sealed cache. If it restarts while the master is lost, it can decrypt for a limited time, but never
encrypt.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from datetime import timedelta

import pytest
from keys import make_keyring, secret
from simulation import ADMIN, APP, START_TIME, Host, World

from ssod.access.revocation_repository import CertificateRepository
from ssod.common.ports import KeyringResponse
from ssod.db.records import Certificate
from ssod.errors import MasterLost, NoKeyring
from ssod.node.keyring_store import create_keyring_store
from ssod.seal.keys import SEALING_KEY_CREDENTIAL, InMemorySealingKey, SealingKeyUnavailable
from ssod.seal.sealed_file import is_sealed_cache_file

Run = Callable[[Callable[[World], Awaitable[None]]], None]

HOUR = 3600.0


async def start_with_ciphertext(world: World) -> tuple[Host, Host, str]:
    """The master, a plain server with a cache, and a ciphertext."""
    world.cache_max_age = HOUR
    m1, s1 = await world.servers("m1", "s1")
    (sealed,) = s1.encryption.encrypt(ADMIN, APP, "c", [b"value"])
    return m1, s1, sealed


async def restart_s1(world: World) -> Host:
    """Restart s1: it reads its cache first, and then contacts the database and the master."""
    restarted = world.host("s1")
    await restarted.ha.keyring_store.load()
    await restarted.ha.fetcher.refresh()
    await restarted.policy.reload()
    return restarted


def decrypts(host: Host, sealed: str) -> bool:
    return host.encryption.decrypt(ADMIN, APP, "c", [sealed]) == [b"value"]


def test_sealed_cache_decrypts_for_a_limited_time_without_the_master(run: Run) -> None:
    """Then the error contains the reason. A cache never encrypts, even if encryption without a master is allowed."""

    async def scenario(world: World) -> None:
        _, _, sealed = await start_with_ciphertext(world)
        world.network.disconnected.add("m1")
        world.clock.seconds += 600
        restarted = await restart_s1(world)
        assert decrypts(restarted, sealed)
        restarted.node.configure(restarted.node.settings._replace(encrypt_while_detached=True))
        with pytest.raises(MasterLost):
            restarted.encryption.encrypt(ADMIN, APP, "c", [b"value"])
        assert not restarted.node.health.can_encrypt
        assert "decrypting from the sealed cache until 2026-01-02T04:20:45Z, refusing to encrypt" in restarted.node.health.summary()
        world.clock.seconds += HOUR - 601
        assert decrypts(restarted, sealed)
        world.clock.seconds += 1
        with pytest.raises(NoKeyring, match=r"the sealed cache expired at .* \(sealing\.cache_max_age\)"):
            decrypts(restarted, sealed)
        assert restarted.node.key_id is None
        late = await restart_s1(world)
        with pytest.raises(NoKeyring, match="the master last confirmed the sealed cache at 2026-01-02T03:20:45Z"):
            decrypts(late, sealed)

    run(scenario)


def test_master_replaces_a_cached_keyring_that_expired_while_the_server_waited(run: Run) -> None:
    """Reading the expired keyring does not drop it, and the master's keyring does not inherit its expiry."""

    async def scenario(world: World) -> None:
        m1, _, sealed = await start_with_ciphertext(world)
        world.network.disconnected.add("m1")
        restarted = await restart_s1(world)
        world.clock.seconds += HOUR
        holder = restarted.node.keyring_holder
        assert (holder.keyring, holder.cached_until) == (None, None)
        assert holder.expiry is not None
        world.network.disconnected.clear()
        await m1.ha.node_sync.sync()
        assert await restarted.ha.fetcher.fetch(restarted.node.view.enrolled["m1"], 0)
        assert decrypts(restarted, sealed)
        assert restarted.node.health.can_encrypt

    run(scenario)


def test_expired_cached_keyring_cannot_be_made_permanent(run: Run) -> None:
    """A change that began before the expiry may finish after it."""

    async def scenario(world: World) -> None:
        await start_with_ciphertext(world)
        world.network.disconnected.add("m1")
        holder = (await restart_s1(world)).node.keyring_holder
        cached = holder.keyring
        assert cached is not None
        world.clock.seconds += HOUR
        holder.set_keyring(cached)
        assert holder.keyring is None

    run(scenario)


def test_time_limit_ends_when_the_master_confirms_the_keyring(run: Run) -> None:
    """The server then encrypts, and has no time limit if the master is lost again."""

    async def scenario(world: World) -> None:
        _, _, sealed = await start_with_ciphertext(world)
        world.network.disconnected.add("m1")
        restarted = await restart_s1(world)
        world.network.disconnected.clear()
        await restarted.ha.fetcher.refresh()
        assert restarted.node.health.can_encrypt
        assert restarted.node.keyring_holder.cached_until is None
        world.network.disconnected.add("m1")
        world.clock.seconds += 100 * HOUR
        await restarted.ha.fetcher.refresh()
        assert decrypts(restarted, sealed)

    run(scenario)


def test_confirmation_by_the_master_is_saved_once_a_minute(run: Run) -> None:
    """It is saved at once if the keyring is new."""

    async def scenario(world: World) -> None:
        m1, s1, _ = await start_with_ciphertext(world)

        def confirmed_at() -> float:
            content = s1.sealed.read()
            assert content is not None
            assert content.confirmed is not None
            return content.confirmed.at

        async def advance(seconds: float) -> None:
            world.clock.seconds += seconds
            await m1.ha.node_sync.sync()
            await s1.ha.fetcher.refresh()

        first = confirmed_at()
        await advance(59)
        assert confirmed_at() == first
        await advance(1)
        assert confirmed_at() == first + 60
        assert m1.node.keyring is not None
        world.network.answer = KeyringResponse(1, m1.node.keyring.with_secret(secret(9)), m1.node.ledger.digest)
        await advance(1)
        assert confirmed_at() == first + 61
        s1.sealed.destroy()
        await advance(60)
        assert confirmed_at() == first + 121

    run(scenario)


def test_sealed_cache_is_not_used_if_the_clock_was_turned_back(run: Run) -> None:
    """The time of use is recorded. If the clock is behind this time at a start, the cache is not used until the clock is right."""

    async def scenario(world: World) -> None:
        _, _, sealed = await start_with_ciphertext(world)
        world.network.disconnected.add("m1")
        restarted = await restart_s1(world)
        world.clock.seconds += 1800
        assert restarted.cache is not None
        await restarted.cache.record_age()
        world.clock.seconds -= 1800
        with pytest.raises(NoKeyring, match="set the clock"):
            decrypts(await restart_s1(world), sealed)
        world.clock.seconds += 1800
        right = await restart_s1(world)
        assert decrypts(right, sealed)
        world.clock.seconds += 1800
        with pytest.raises(NoKeyring):
            decrypts(right, sealed)

    run(scenario)


def remove_s1(master: Host) -> None:
    CertificateRepository(master.database).record(Certificate("s1", "s1", "1", START_TIME + timedelta(days=9)), START_TIME)
    master.servers.remove("s1", START_TIME)


def test_removed_server_destroys_its_sealed_cache(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, s1, sealed = await start_with_ciphertext(world)
        assert is_sealed_cache_file(world.root / "s1.sealed")
        world.network.disconnected.add("m1")
        restarted = await restart_s1(world)
        remove_s1(m1)
        await s1.ha.node_sync.sync()
        assert not (world.root / "s1.sealed").exists()
        await restarted.ha.node_sync.sync()
        for server in (s1, restarted):
            with pytest.raises(NoKeyring, match="s1 was removed"):
                decrypts(server, sealed)
        assert restarted.node.keyring is None
        assert restarted.node.seal.key_id is None

    run(scenario)


def test_server_learns_of_its_removal_from_the_master(run: Run) -> None:
    """This works without the database. The server then destroys its sealed cache."""

    async def scenario(world: World) -> None:
        m1, s1, _ = await start_with_ciphertext(world)
        remove_s1(m1)
        await m1.ha.node_sync.sync()
        s1.database.lost = True
        master = m1.node.view.enrolled["m1"]
        await s1.ha.fetcher.fetch(master, 0)
        assert not (world.root / "s1.sealed").exists()

    run(scenario)


def test_sealed_cache_is_destroyed_when_it_is_turned_off(run: Run) -> None:
    """The sealed copy of a standby stays."""

    async def scenario(world: World) -> None:
        _, s1, _ = await start_with_ciphertext(world)
        world.cache_max_age = 0
        path, disk = world.root / "s1.sealed", s1.ha.keyring_store._disk
        create_keyring_store(s1.node, disk, s1.warnings.append, path, lambda: pytest.fail("no key is needed"), 0)
        assert not path.exists()
        copy = world.root / "m1.sealed"
        create_keyring_store(s1.node, disk, s1.warnings.append, copy, lambda: pytest.fail("no key is needed"), 0)
        assert copy.exists()

    run(scenario)


def test_former_standby_does_not_use_its_sealed_copy_as_a_cache(run: Run) -> None:
    """Such a copy has no time of confirmation. So the server starts without a keyring until the master answers."""

    async def scenario(world: World) -> None:
        _, s1, sealed = await start_with_ciphertext(world)
        assert s1.node.keyring is not None
        s1.sealed.write(s1.node.keyring)
        world.network.disconnected.add("m1")
        with pytest.raises(NoKeyring):
            decrypts(await restart_s1(world), sealed)
        world.network.disconnected.clear()
        await restart_s1(world)
        content = s1.sealed.read()
        assert content is not None
        assert content.confirmed is not None

    run(scenario)


def test_cache_does_not_replace_a_former_standbys_copy_that_has_more_secrets(run: Run) -> None:
    async def scenario(world: World) -> None:
        _, s1, sealed = await start_with_ciphertext(world)
        assert s1.node.keyring is not None
        s1.sealed.write(s1.node.keyring.with_secrets_of(make_keyring(99, environment=s1.node.keyring.environment)))
        assert decrypts(await restart_s1(world), sealed)
        content = s1.sealed.read()
        assert content is not None
        assert secret(99).id in content.keyring.keys

    run(scenario)


def test_server_works_if_its_sealed_cache_cannot_be_used(run: Run) -> None:
    """For example, the token is missing. The reason is in the status, and the service continues."""

    class Fickle(InMemorySealingKey):
        away = False

        def seal(self, plaintext: bytes, associated: bytes) -> bytes:
            if self.away:
                raise SealingKeyUnavailable("the token is not there")
            return super().seal(plaintext, associated)

        def open(self, sealed: bytes, associated: bytes) -> bytes:
            if self.away:
                raise SealingKeyUnavailable("the token is not there")
            return super().open(sealed, associated)

    async def scenario(world: World) -> None:
        _, s1, sealed = await start_with_ciphertext(world)
        key = s1.sealed._keys[0]
        assert isinstance(key, InMemorySealingKey)
        fickle = Fickle(SEALING_KEY_CREDENTIAL, key._key, key._random)
        restarted = world.host("s1")
        restarted.sealed._keys = (fickle,)
        fickle.away = True
        await restarted.ha.keyring_store.load()
        assert "the token is not there" in restarted.warnings[0]
        await restarted.ha.fetcher.refresh()
        await restarted.policy.reload()
        assert decrypts(restarted, sealed)
        assert restarted.node.health.can_encrypt
        assert "the token is not there" in (restarted.node.seal.problem or "")
        fickle.away = False
        await restarted.ha.fetcher.refresh()
        assert restarted.node.seal.problem is None

    run(scenario)
