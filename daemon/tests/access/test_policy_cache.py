"""When rights change, a server reads only the changed ones."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Collection
from dataclasses import replace
from typing import TypeVar

import pytest
from simulation import ADMIN, World

from ssod.access.authorizer import Authorizer
from ssod.access.policy_cache import PolicyCache
from ssod.access.repository import AccessRepository
from ssod.access.revocation_list import RevocationList
from ssod.applications.plan import ApplicationSpec
from ssod.applications.service import ApplicationService
from ssod.common.executor import BlockingExecutor
from ssod.core.access import RoleGrants
from ssod.db.records import AccessPolicy, Application, Revocation
from ssod.errors import ApplicationNotFound

T = TypeVar("T")
Run = Callable[[Callable[[World], Awaitable[None]]], None]


class CountingRepository(AccessRepository):
    """Counts the applications that are read."""

    read_ones = 0

    def read_policy(self, names: Collection[str] | None = None) -> AccessPolicy:
        policy = super().read_policy(names)
        self.read_ones += len(policy.applications)
        return policy


def test_changing_an_application_reads_no_other_application(run: Run) -> None:
    """Each application is read when it is created, and when this server or another one changes it. A change to a role reads
    none.
    """

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        reads, executor = CountingRepository(m1.database), BlockingExecutor(1)
        policy = PolicyCache(reads, executor, RoleGrants(frozenset({"group:admins"})), RevocationList())
        await policy.reload()
        use, before = (
            ApplicationService(
                replace(m1.context, authorizer=Authorizer(policy, m1.audit), policy=policy, executor=executor),
                m1.application_repository,
            ),
            reads.read_ones,
        )
        for contact in ("x", "y"):
            for number in range(20):
                spec = ApplicationSpec(f"a{number}", "", contact, ("user:a",), (), (), True, None, {})
                await use.put(ADMIN, spec, None, accept_loss=False, dry_run=False)
        assert reads.read_ones - before == 40
        m1.application_repository.put(Application("theirs", "", "", True, (), (), (), 0), None)
        assert (await policy.load_application("theirs")).enabled
        await policy.reload([])
        assert reads.read_ones - before == 41
        m1.application_repository.delete("theirs", with_data=False)
        await policy.reload(["theirs", "a1"])
        with pytest.raises(ApplicationNotFound):
            await policy.load_application("theirs")
        assert (await policy.load_application("a1")).contact == "y"
        executor.close()

    run(scenario)


class DelayedExecutor(BlockingExecutor):
    """Reads at once, but returns each answer only when its event is set."""

    def __init__(self) -> None:
        self.reads: asyncio.Queue[asyncio.Event] = asyncio.Queue()

    async def __call__(self, function: Callable[..., T], *arguments: object, **keywords: object) -> T:
        policy_read, policies = function(*arguments, **keywords), asyncio.Event()
        self.reads.put_nowait(policies)
        await policies.wait()
        return policy_read


@pytest.mark.parametrize(("first", "second"), [(None, ["app"]), (["app"], None), (["app"], ["app"])])
def test_slow_read_does_not_overwrite_a_newer_one(run: Run, first: list[str] | None, second: list[str] | None) -> None:
    """This also holds if one of the two reads covers everything. An application that was deleted meanwhile does not reappear."""

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        m1.application_repository.put(Application("app", "", "", True, (), (), (), 0), None)
        executor = DelayedExecutor()
        policy = PolicyCache(m1.access_repository, executor, RoleGrants(), RevocationList())

        async def begin(names: list[str] | None) -> tuple[asyncio.Task[None], asyncio.Event]:
            return asyncio.create_task(policy.reload(names)), await executor.reads.get()

        async def end(task: asyncio.Task[None], policies: asyncio.Event) -> None:
            policies.set()
            await task

        await end(*await begin(None))
        assert policy.cached_application("app") is not None
        earlier = await begin(first)
        m1.application_repository.delete("app", with_data=False)
        await end(*await begin(second))
        assert policy.cached_application("app") is None
        await end(*earlier)
        assert policy.cached_application("app") is None

    run(scenario)


def test_revocation_with_an_empty_key_does_not_apply_to_unix_users(run: Run) -> None:
    """Only an edit of the database can store one."""

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        now = m1.node.utc_now()
        m1.revocation_list.set_stored_revocations([Revocation(key="", serial="1", name="job", revoked_at=now, expires_at=now)])
        assert m1.authorizer.has_right(ADMIN.caller, "manage master", None)

    run(scenario)
