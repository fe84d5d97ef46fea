"""A plain server with a sealed cache. If it restarts while the master is lost, it can decrypt for a limited time, but never
encrypt.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from datetime import timedelta

import pytest
from keys import secret
from simulation import ADMIN, APP, START_TIME, Host, World

from ssod.access.revocation_repository import CertificateRepository
from ssod.common.ports import KeyringResponse
from ssod.db.records import Certificate
from ssod.errors import MasterLost, NoKeyring
from ssod.node.keyring_store import create_sealing
from ssod.seal.keys import CREDENTIAL, InMemoryKey, SealUnavailable
from ssod.seal.sealed_file import is_cache

Run = Callable[[Callable[[World], Awaitable[None]]], None]

HOUR = 3600.0


async def with_a_value(world: World) -> tuple[Host, Host, str]:
    """The master, a plain server with a cache, and a ciphertext."""
    world.cache_max_age = HOUR
    m1, s1 = await world.servers("m1", "s1")
    (sealed,) = s1.encryption.encrypt(ADMIN, APP, "c", [b"value"])
    return m1, s1, sealed


async def restarted(world: World) -> Host:
    """Restart s1: it reads its cache first, and then contacts the database and the master."""
    again = world.host("s1")
    await again.ha.keyring_store.load()
    await again.ha.fetcher.refresh()
    await again.authorizer.reload()
    return again


def opens(host: Host, sealed: str) -> bool:
    return host.encryption.decrypt(ADMIN, APP, "c", [sealed]) == [b"value"]


def test_sealed_cache_decrypts_for_a_limited_time_without_the_master(run: Run) -> None:
    """Then the error contains the reason. A cache never encrypts, even if encryption without a master is allowed."""

    async def story(world: World) -> None:
        _, _, sealed = await with_a_value(world)
        world.network.disconnected.add("m1")
        world.clock.seconds += 600
        again = await restarted(world)
        assert opens(again, sealed)
        again.node.configure(again.node.settings._replace(encrypt_while_detached=True))
        with pytest.raises(MasterLost):
            again.encryption.encrypt(ADMIN, APP, "c", [b"value"])
        assert not again.node.health.can_encrypt
        assert "decrypting from the sealed cache until 2026-01-02T04:20:45Z, refusing to encrypt" in again.node.health.summary()
        world.clock.seconds += HOUR - 601
        assert opens(again, sealed)
        world.clock.seconds += 1
        with pytest.raises(NoKeyring, match=r"the sealed cache expired at .* \(sealing\.cache_max_age\)"):
            opens(again, sealed)
        assert again.node.key_id is None
        late = await restarted(world)
        with pytest.raises(NoKeyring, match="the master last confirmed the sealed cache at 2026-01-02T03:20:45Z"):
            opens(late, sealed)

    run(story)


def test_master_replaces_a_cached_keyring_that_expired_while_the_server_waited(run: Run) -> None:
    """Reading the expired keyring does not drop it, and the master's keyring does not inherit its expiry."""

    async def story(world: World) -> None:
        m1, _, sealed = await with_a_value(world)
        world.network.disconnected.add("m1")
        again = await restarted(world)
        world.clock.seconds += HOUR
        holder = again.node.keyring_holder
        assert (holder.keyring, holder.cached_until, holder.is_cached) == (None, None, True)
        world.network.disconnected.clear()
        await m1.ha.node_sync.sync()
        assert await again.ha.fetcher.fetch(again.node.view.enrolled["m1"], 0)
        assert opens(again, sealed)
        assert again.node.health.can_encrypt

    run(story)


def test_expired_cached_keyring_cannot_be_made_permanent(run: Run) -> None:
    """A change that began before the expiry may finish after it."""

    async def story(world: World) -> None:
        await with_a_value(world)
        world.network.disconnected.add("m1")
        holder = (await restarted(world)).node.keyring_holder
        cached = holder.keyring
        assert cached is not None
        world.clock.seconds += HOUR
        holder.use(cached)
        assert holder.keyring is None

    run(story)


def test_time_limit_ends_when_the_master_confirms_the_keyring(run: Run) -> None:
    """The server then encrypts, and has no time limit if the master is lost again."""

    async def story(world: World) -> None:
        _, _, sealed = await with_a_value(world)
        world.network.disconnected.add("m1")
        again = await restarted(world)
        world.network.disconnected.clear()
        await again.ha.fetcher.refresh()
        assert again.node.health.can_encrypt
        assert again.node.keyring_holder.cached_until is None
        world.network.disconnected.add("m1")
        world.clock.seconds += 100 * HOUR
        await again.ha.fetcher.refresh()
        assert opens(again, sealed)

    run(story)


def test_confirmation_by_the_master_is_saved_once_a_minute(run: Run) -> None:
    """It is saved at once if the keyring is new."""

    async def story(world: World) -> None:
        m1, s1, _ = await with_a_value(world)

        def written() -> float:
            kept = s1.sealed.read()
            assert kept is not None
            assert kept.confirmed is not None
            return kept.confirmed.at

        async def a_while(seconds: float) -> None:
            world.clock.seconds += seconds
            await m1.ha.node_sync.sync()
            await s1.ha.fetcher.refresh()

        first = written()
        await a_while(59)
        assert written() == first
        await a_while(1)
        assert written() == first + 60
        assert m1.node.keyring is not None
        world.network.answer = KeyringResponse(1, m1.node.keyring.with_secret(secret(9)))
        await a_while(1)
        assert written() == first + 61
        s1.sealed.destroy()
        await a_while(60)
        assert written() == first + 121

    run(story)


def test_sealed_cache_is_not_used_if_the_clock_was_turned_back(run: Run) -> None:
    """The time of use is recorded. If the clock is behind this time at a start, the cache is not used until the clock is right."""

    async def story(world: World) -> None:
        _, _, sealed = await with_a_value(world)
        world.network.disconnected.add("m1")
        again = await restarted(world)
        world.clock.seconds += 1800
        assert again.cache is not None
        await again.cache.record_age()
        world.clock.seconds -= 1800
        with pytest.raises(NoKeyring, match="set the clock"):
            opens(await restarted(world), sealed)
        world.clock.seconds += 1800
        right = await restarted(world)
        assert opens(right, sealed)
        world.clock.seconds += 1800
        with pytest.raises(NoKeyring):
            opens(right, sealed)

    run(story)


def remove_s1(master: Host) -> None:
    CertificateRepository(master.database).record(Certificate("s1", "s1", "1", START_TIME + timedelta(days=9)), START_TIME)
    master.servers.remove("s1", START_TIME)


def test_removed_server_destroys_its_sealed_cache(run: Run) -> None:
    """A running server keeps the keyring in its memory, unless that keyring came only from the cache."""

    async def story(world: World) -> None:
        m1, s1, sealed = await with_a_value(world)
        assert is_cache(world.root / "s1.sealed")
        world.network.disconnected.add("m1")
        again = await restarted(world)
        remove_s1(m1)
        await s1.ha.node_sync.sync()
        assert not (world.root / "s1.sealed").exists()
        assert opens(s1, sealed)
        await again.ha.node_sync.sync()
        with pytest.raises(NoKeyring, match="this server was removed from the environment, and its sealed cache is destroyed"):
            opens(again, sealed)
        assert again.node.seal.key_id is None

    run(story)


def test_server_learns_of_its_removal_from_the_master(run: Run) -> None:
    """This works without the database. The server then destroys its sealed cache."""

    async def story(world: World) -> None:
        m1, s1, _ = await with_a_value(world)
        remove_s1(m1)
        await m1.ha.node_sync.sync()
        s1.database.lost = True
        master = m1.node.view.enrolled["m1"]
        await s1.ha.fetcher.fetch(master, 0)
        assert not (world.root / "s1.sealed").exists()

    run(story)


def test_sealed_cache_is_destroyed_when_it_is_turned_off(run: Run) -> None:
    """The sealed copy of a standby stays."""

    async def story(world: World) -> None:
        _, s1, _ = await with_a_value(world)
        world.cache_max_age = 0
        path, disk = world.root / "s1.sealed", s1.ha.keyring_store._disk
        create_sealing(s1.node, disk, s1.warnings.append, path, lambda: pytest.fail("no key is needed"), 0)
        assert not path.exists()
        copy = world.root / "m1.sealed"
        create_sealing(s1.node, disk, s1.warnings.append, copy, lambda: pytest.fail("no key is needed"), 0)
        assert copy.exists()

    run(story)


def test_former_standby_does_not_use_its_sealed_copy_as_a_cache(run: Run) -> None:
    """Such a copy has no time of confirmation. So the server starts without a keyring until the master answers."""

    async def story(world: World) -> None:
        _, s1, sealed = await with_a_value(world)
        assert s1.node.keyring is not None
        s1.sealed.write(s1.node.keyring)
        world.network.disconnected.add("m1")
        with pytest.raises(NoKeyring):
            opens(await restarted(world), sealed)
        world.network.disconnected.clear()
        await restarted(world)
        kept = s1.sealed.read()
        assert kept is not None
        assert kept.confirmed is not None

    run(story)


def test_server_works_if_its_sealed_cache_cannot_be_used(run: Run) -> None:
    """For example, the token is missing. The reason is in the status, and the service continues."""

    class Fickle(InMemoryKey):
        away = False

        def seal(self, plaintext: bytes, associated: bytes) -> bytes:
            if self.away:
                raise SealUnavailable("the token is not there")
            return super().seal(plaintext, associated)

        def open(self, sealed: bytes, associated: bytes) -> bytes:
            if self.away:
                raise SealUnavailable("the token is not there")
            return super().open(sealed, associated)

    async def story(world: World) -> None:
        _, s1, sealed = await with_a_value(world)
        key = s1.sealed._keys[0]
        assert isinstance(key, InMemoryKey)
        fickle = Fickle(CREDENTIAL, key._key, key._random)
        again = world.host("s1")
        again.sealed._keys = (fickle,)
        fickle.away = True
        await again.ha.keyring_store.load()
        assert "the token is not there" in again.warnings[0]
        await again.ha.fetcher.refresh()
        await again.authorizer.reload()
        assert opens(again, sealed)
        assert again.node.health.can_encrypt
        assert "the token is not there" in (again.node.seal.problem or "")
        fickle.away = False
        await again.ha.fetcher.refresh()
        assert again.node.seal.problem is None

    run(story)
