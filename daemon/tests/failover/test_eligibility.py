"""Whether a server is fit to be the master: a score, all reasons, and a quick answer even if other parts hang."""

from __future__ import annotations

import time
from collections.abc import Awaitable, Callable
from pathlib import Path
from threading import Event

import pytest
from keys import make_keyring, secret
from simulation import ADMIN, START_TIME, Host, World
from waiting import LIMIT, report_seconds

from ssod.common.ports import HEALTH_CHECK_TIMEOUT
from ssod.core.crypto.keyring import Keyring
from ssod.db.records import EnvironmentRead
from ssod.errors import ActivationRefused, DatabaseUnavailable, InvalidValue
from ssod.failover.eligibility import ClusterScore

pytestmark = pytest.mark.medium

Run = Callable[[Callable[[World], Awaitable[None]]], None]


def test_healthy_standby_gets_the_full_score(run: Run) -> None:
    """So does the master itself. The mandate does not matter, because a member gets it only when it is promoted."""

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        m2.mandate.gone = True
        assert await m1.eligibility.cluster_score() == ClusterScore("active", True, 100, "")  # type: ignore[arg-type]
        assert await m2.eligibility.cluster_score() == ClusterScore("passive", False, 100, "")  # type: ignore[arg-type]
        assert await m2.eligibility.takeover_problems() == []

    run(scenario)


def test_server_is_fit_before_the_first_secret_exists(run: Run) -> None:
    """The first activation needs no keyring."""

    async def scenario(world: World) -> None:
        m1 = world.host("m1")
        m1.servers.enrol("m1", "m1:1", True, world.clock.now().utc)
        assert (await m1.eligibility.cluster_score()).score == 100

    run(scenario)


def use_wrong_keyring(host: Host) -> None:
    environment = host.environment.read()
    host.node.keyring_holder.set_keyring(Keyring(environment.id, 1, secret(9), backed_up=True))
    (host.root / "m2.sealed").unlink()


def drop_keyring(host: Host) -> None:
    host.node.keyring_holder.set_keyring(None)
    (host.root / "m2.sealed").unlink()


def expire_certificate(host: Host) -> None:
    host.certificate_problem = "its certificate expired"


def fill_disk(host: Host) -> None:
    host.audit.full = True


def remove_from_environment(host: Host) -> None:
    host.servers.remove(host.node.state.server, START_TIME)


@pytest.mark.parametrize(
    ("harm", "reason"),
    [
        (use_wrong_keyring, "the database needs"),
        (drop_keyring, "holds no keyring"),
        (expire_certificate, "certificate expired"),
        (fill_disk, "no space left"),
        (remove_from_environment, "not enrolled"),
    ],
)
def test_unfit_server_reports_the_reason(run: Run, harm: Callable[[Host], None], reason: str) -> None:
    """The score is 0. The reason is in the status, in the answer to the cluster, and in the error of an activation."""

    async def scenario(world: World) -> None:
        _, m2 = await world.servers("m1", "m2")
        harm(m2)
        world.network.disconnected.add("m1")  # otherwise m2 would get a missing secret from it
        world.clock.seconds += 1
        score = await m2.eligibility.cluster_score()
        assert score.score == 0
        assert reason in score.reason
        assert any(reason in each for each in await m2.eligibility.takeover_problems())
        with pytest.raises(ActivationRefused) as refusal:
            await m2.mastership.activate(ADMIN, None, dry_run=True)
        assert any(reason in each for each in refusal.value.conditions)

    run(scenario)


def test_dry_run_after_a_restore_ignores_a_missing_keyring_and_mandate(run: Run) -> None:
    """It reports all other reasons. A real activation always needs both."""

    async def scenario(world: World) -> None:
        _, m2 = await world.servers("m1", "m2")
        drop_keyring(m2)
        m2.mandate.gone = True
        world.clock.seconds += 1
        assert await m2.mastership.activate(ADMIN, None, dry_run=True, after_restore=True) == (True, [])
        expire_certificate(m2)
        remove_from_environment(m2)
        with pytest.raises(ActivationRefused) as refusal:
            await m2.mastership.activate(ADMIN, None, dry_run=True, after_restore=True)
        assert refusal.value.conditions == ("server m2 is not enrolled", "its certificate expired")
        with pytest.raises(InvalidValue):
            await m2.mastership.activate(ADMIN, None, dry_run=False, after_restore=True)

    run(scenario)


def test_unreadable_file_does_not_hide_other_problems(run: Run) -> None:
    async def scenario(world: World) -> None:
        _, m2 = await world.servers("m1", "m2")
        m2.host_checks.insert(0, Path("/dev/null/file").read_text)
        expire_certificate(m2)
        problems = await m2.eligibility.takeover_problems()
        assert problems == ["this host's disk cannot be read: Not a directory", "its certificate expired"]

    run(scenario)


def test_missing_or_damaged_sealed_copy_is_written_again(run: Run) -> None:
    """The server checks the file on disk, and does not rely on its last write. A secret that only the file has is not lost."""

    async def scenario(world: World) -> None:
        _, m2 = await world.servers("m1", "m2")
        path = world.root / "m2.sealed"
        path.unlink()
        assert (await m2.eligibility.cluster_score()).score == 100
        assert path.exists()
        path.write_bytes(b"damaged")
        assert (await m2.eligibility.cluster_score()).score == 100
        held = m2.node.keyring_for_decryption()
        m2.sealed.write(make_keyring(9, environment=held.environment))
        assert (await m2.eligibility.cluster_score()).score == 100
        sealed_keyring = m2.sealed_keyring()
        assert sealed_keyring is not None
        assert (sealed_keyring.current.id, sealed_keyring.keys.keys()) == (held.current.id, {held.current.id, secret(9).id})

    run(scenario)


def test_server_is_unfit_if_it_cannot_write_its_sealed_copy(run: Run) -> None:
    """A member that would have no keyring after a restart gets no score."""

    async def scenario(world: World) -> None:
        _, m2 = await world.servers("m1", "m2")
        path = world.root / "m2.sealed"
        path.unlink()
        path.mkdir()
        score = await m2.eligibility.cluster_score()
        assert (score.score, "missing" in score.reason) == (0, True)

    run(scenario)


def test_server_gets_a_low_score_while_the_database_is_lost(run: Run) -> None:
    """The score is higher than with a wrong keyring. The error of an activation names only the database."""

    async def scenario(world: World) -> None:
        _, m2 = await world.servers("m1", "m2")
        m2.database.lost = True
        world.clock.seconds += 1
        score = await m2.eligibility.cluster_score()
        assert (score.score, score.reason) == (10, "the cable is pulled")
        assert await m2.eligibility.takeover_problems() == []
        with pytest.raises(DatabaseUnavailable) as refusal:
            await m2.mastership.activate(ADMIN, None, dry_run=False)
        assert refusal.value.conditions == ("the SSO database cannot be reached: the cable is pulled",)
        expire_certificate(m2)
        score = await m2.eligibility.cluster_score()
        assert (score.score, score.reason) == (0, "its certificate expired; the cable is pulled")

    run(scenario)


def test_server_gets_a_low_score_while_the_database_is_read_only(run: Run) -> None:
    """Such a database answers, but would refuse the first write."""

    async def scenario(world: World) -> None:
        _, m2 = await world.servers("m1", "m2")
        m2.database.read_only = True
        assert await m2.eligibility.cluster_score() == ClusterScore("passive", True, 10, "the SSO database is read-only")  # type: ignore[arg-type]

    run(scenario)


def test_cluster_gets_an_answer_while_the_database_hangs(run: Run) -> None:
    """The server first answers with what it knows. After a while it reports that it has no recent information."""

    async def scenario(world: World) -> None:
        _, m2 = await world.servers("m1", "m2")
        release = Event()
        read_with_servers = m2.ha.sync_repository.read_with_servers

        def hanging(roster: str | None = None) -> EnvironmentRead:
            release.wait(LIMIT)
            return read_with_servers(roster)

        m2.ha.sync_repository.read_with_servers = hanging  # type: ignore[method-assign]
        try:
            world.clock.seconds += 1
            started = time.monotonic()
            assert (await m2.eligibility.cluster_score()).score == 100
            world.clock.seconds += 10
            score = await m2.eligibility.cluster_score()
            assert (score.score, "has not answered" in score.reason) == (10, True)
            report_seconds("two verdicts", time.monotonic() - started, target=2 * HEALTH_CHECK_TIMEOUT + 0.5)
        finally:
            release.set()

    run(scenario)
