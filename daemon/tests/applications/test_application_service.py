"""Changes to applications: who may make them, what is planned, and what is refused."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import replace
from typing import TypeVar

import pytest
from simulation import ADMIN, NOBODY, Host, World

from ssod.applications.plan import ApplicationSpec
from ssod.applications.repository import ApplicationRepository
from ssod.applications.service import ApplicationService
from ssod.common.executor import BlockingExecutor
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.db.entry_writer import WriteOptions
from ssod.db.records import Application, ApplicationUsage, ApplicationUsageCounts
from ssod.errors import (
    ApplicationDisabled,
    ApplicationIncomplete,
    ApplicationInUse,
    ApplicationNotFound,
    AuditUnavailable,
    DatabaseUnavailable,
    Forbidden,
    InvalidValue,
    VersionConflict,
    WouldLoseData,
)
from ssod.schemas.applications import ApplicationType, Field, Plan

T = TypeVar("T")
Run = Callable[[Callable[[World], Awaitable[None]]], None]

OWNER = Call(Caller("user:owner", frozenset({"user:owner", "group:owners"})), "t-3")
USER = Call(Caller("user:alice", frozenset({"user:alice"})), "t-4")
FIELDS = (Field("host"), Field("password", masked=True))
PAYROLL = ApplicationSpec("payroll", "", "", ("group:owners",), ("user:alice",), FIELDS, True, None, {})


async def put(
    host: Host,
    spec: ApplicationSpec,
    call: Call = ADMIN,
    *,
    version: int | None = None,
    accept: bool = False,
    dry_run: bool = False,
) -> tuple[Application, Plan]:
    return await host.applications.put(call, spec, version, accept_loss=accept, dry_run=dry_run)


async def host_with_config(world: World) -> Host:
    """A server with the application and one configuration."""
    (m1,) = await world.servers("m1")
    await put(m1, PAYROLL)
    await m1.config_writer.put(ADMIN, "payroll", "in", {"host": "h", "password": "p"}, WriteOptions(), dry_run=False)
    return m1


def test_application_administrator_may_change_only_its_users(run: Run) -> None:
    """If anything else differs, the whole change is refused. A user of the application cannot even change their own entry."""

    async def scenario(world: World) -> None:
        m1 = await host_with_config(world)
        more = PAYROLL._replace(users=("user:alice", "user:bob"))
        application, plan = await put(m1, more, OWNER)
        assert (application.users, plan.changes) == (("user:alice", "user:bob"), ["user:bob is added to the users"])
        assert [line[:3] for line in m1.audit.lines[-2:]] == [
            ("user:owner", "change application users", "payroll"),
            ("user:owner", "new version", "payroll version 2: users"),
        ]
        assert await put(m1, more, OWNER) == (application, Plan(changes=[], destroys=[]))
        for other in (
            more._replace(description="x"),
            more._replace(administrators=("user:owner",), users=()),
            more._replace(fields=()),
            more._replace(enabled=False),
            more._replace(type=ApplicationType.GROUP),
            more._replace(flags={"tickets_allowed": True}),
            more._replace(history={"versions": 0}),
            more._replace(name="another"),
        ):
            with pytest.raises(Forbidden, match="user:owner may not change application"):
                await put(m1, other, OWNER)
        for call in (USER, NOBODY):
            with pytest.raises(Forbidden):
                await put(m1, more, call)
        assert m1.application_repository.get("payroll") == application

    run(scenario)


def test_several_users_in_one_text_are_refused_unless_they_are_stored(run: Run) -> None:
    """An earlier version has stored them, and they must not prevent other changes."""

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        joined = PAYROLL._replace(users=("user:a,user:b",))
        with pytest.raises(InvalidValue):
            await put(m1, joined)
        m1.application_repository.put(joined.apply_to(None), 0, ApplicationUsage(ApplicationUsageCounts(0, 0, 0), {}))
        application, _ = await put(m1, joined._replace(enabled=False))
        assert application.users == joined.users

    run(scenario)


def test_new_application_refuses_encryption_until_it_is_enabled(run: Run) -> None:
    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        application, _ = await put(m1, PAYROLL._replace(enabled=None))
        assert not application.enabled
        with pytest.raises(ApplicationDisabled):
            m1.encryption.encrypt(ADMIN, application, "c", [b"value"])
        assert (await put(m1, PAYROLL))[0].enabled
        assert (await put(m1, PAYROLL._replace(enabled=None, contact="x")))[0].enabled

    run(scenario)


def test_incomplete_application_cannot_be_enabled(run: Run) -> None:
    """The error says what is missing. An enabled application must also stay complete."""

    async def scenario(world: World) -> None:
        m1 = await host_with_config(world)
        for spec in (
            PAYROLL._replace(name="new", users=(), administrators=()),
            PAYROLL._replace(name="new", type=ApplicationType.INDIVIDUAL, users=()),
            PAYROLL._replace(users=(), administrators=()),
        ):
            with pytest.raises(ApplicationIncomplete) as refusal:
                await put(m1, spec)
            assert len(refusal.value.conditions) == 1
            assert (await put(m1, spec._replace(enabled=False), dry_run=True))[0].enabled is False
        with pytest.raises(ApplicationIncomplete):
            await put(m1, PAYROLL._replace(type=ApplicationType.GROUP, users=()), accept=True)

    run(scenario)


def test_change_that_deletes_stored_data_needs_confirmation(run: Run) -> None:
    """A dry run reports the same loss and changes nothing. After the change, no configuration contains the removed field, and the
    changed configurations have a new version.
    """

    async def scenario(world: World) -> None:
        m1 = await host_with_config(world)
        without = PAYROLL._replace(fields=FIELDS[:1])
        lost = ("field password is deleted from 1 configuration",)
        for dry_run in (True, False):
            with pytest.raises(WouldLoseData) as refusal:
                await put(m1, without, dry_run=dry_run)
            assert refusal.value.conditions == lost
        told = await put(m1, without, accept=True, dry_run=True)
        assert told[1].destroys == list(lost)
        assert set(m1.config_repository.get_config("payroll", "in").record.envelopes) == {"host", "password"}
        application, plan = await put(m1, without, accept=True)
        assert (plan, application) == (told[1], told[0]._replace(version=2))
        record = m1.config_repository.get_config("payroll", "in").record
        assert (set(record.envelopes), record.version) == ({"host"}, 2)

    run(scenario)


def test_changing_the_type_deletes_the_configurations(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1 = await host_with_config(world)
        group = PAYROLL._replace(type=ApplicationType.GROUP)
        with pytest.raises(WouldLoseData, match="would be lost"):
            await put(m1, group)
        assert (await put(m1, group, accept=True))[0].type is ApplicationType.GROUP
        assert m1.config_repository.list_configs("payroll") == []
        assert (await put(m1, PAYROLL._replace(type=ApplicationType.CONFIG_STORE)))[1].destroys == []

    run(scenario)


def test_change_with_a_wrong_version_is_refused_even_in_a_dry_run(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1 = await host_with_config(world)
        for version in (0, 7):
            for dry_run in (True, False):
                with pytest.raises(VersionConflict):
                    await put(m1, PAYROLL._replace(contact="x"), version=version, dry_run=dry_run)

    run(scenario)


def test_a_dry_run_changes_nothing_and_is_not_audited(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1 = await host_with_config(world)
        lines = len(m1.audit.lines)
        assert (await put(m1, PAYROLL._replace(contact="x"), dry_run=True))[0].contact == "x"
        assert await m1.applications.delete(ADMIN, "payroll", with_data=True, dry_run=True) == ["1 configuration is deleted"]
        assert m1.application_repository.get("payroll").contact == ""
        assert len(m1.audit.lines) == lines

    run(scenario)


def test_deleting_an_application_with_data_needs_confirmation(run: Run) -> None:
    """The caller must be allowed to change applications. The application's own administrators may not delete it."""

    async def scenario(world: World) -> None:
        m1 = await host_with_config(world)
        delete = m1.applications.delete
        for call in (OWNER, USER, NOBODY):
            with pytest.raises(Forbidden):
                await delete(call, "payroll", with_data=True, dry_run=False)
        for dry_run in (True, False):
            with pytest.raises(ApplicationInUse):
                await delete(ADMIN, "payroll", with_data=False, dry_run=dry_run)
        assert await delete(ADMIN, "payroll", with_data=True, dry_run=False) == ["1 configuration is deleted"]
        with pytest.raises(ApplicationNotFound):
            await delete(ADMIN, "payroll", with_data=True, dry_run=False)

    run(scenario)


def test_changes_are_refused_while_the_audit_log_is_full(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1 = await host_with_config(world)
        m1.audit.full = True
        for act in (
            put(m1, PAYROLL._replace(contact="x")),
            m1.applications.delete(ADMIN, "payroll", with_data=True, dry_run=False),
            m1.roles.replace_members(ADMIN, "sso_auditor", ["user:eve"], dry_run=False),
            m1.sso.set_enabled(ADMIN, enabled=False),
        ):
            with pytest.raises(AuditUnavailable):
                await act
        assert m1.application_repository.get("payroll").contact == ""
        assert (m1.access_repository.read_policy().members, m1.access_repository.read_policy().disabled_at) == ({}, None)

    run(scenario)


class FailingExecutor(BlockingExecutor):
    """Counts the calls that delete a part of the data, and fails at call number `at`."""

    def __init__(self, fail_at: int) -> None:
        super().__init__(1)
        self.at = fail_at

    async def __call__(self, function: Callable[..., T], *arguments: object, **keywords: object) -> T:
        if getattr(function, "__name__", "") == "delete_batch":
            self.at -= 1
            if self.at == 0:
                raise DatabaseUnavailable("gone")
        return await super().__call__(function, *arguments, **keywords)


@pytest.mark.parametrize("fail_at", [1, 2, 3])
def test_data_left_by_an_interrupted_deletion_cannot_be_read(run: Run, fail_at: int) -> None:
    """The test deletes a field, and then the application. Another request continues the deletion, and a dry run says that data is
    left.
    """

    async def scenario(world: World) -> None:
        m1 = await host_with_config(world)
        for name in "abc":
            await m1.config_writer.put(ADMIN, "payroll", name, {"host": "h", "password": "p"}, WriteOptions(), dry_run=False)
        much = ApplicationRepository(m1.database, 1)
        without = PAYROLL._replace(fields=FIELDS[:1])

        async def twice(act: Callable[[ApplicationService], Awaitable[object]], refused: Callable[[], Awaitable[None]]) -> None:
            executor = FailingExecutor(fail_at)
            use = ApplicationService(replace(m1.context, executor=executor), much)
            with pytest.raises(DatabaseUnavailable) as interruption:
                await act(use)
            assert "partly deleted" in interruption.value.conditions[-1]
            await refused()
            await act(use)
            executor.close()

        async def without_password() -> None:
            for name in ("a", "b", "c", "in"):
                assert (await m1.configs.get(ADMIN, "payroll", name, reveal=True)).properties == {"host": "h"}
            assert (await put(m1, without, accept=True, dry_run=True))[1].changes

        async def nothing() -> None:
            with pytest.raises(ApplicationNotFound):
                await m1.configs.get(ADMIN, "payroll", "in", reveal=False)
            assert [each.name for each in await m1.applications.list_visible(ADMIN.caller)] == ["app", "payroll"]
            assert (await put(m1, without, accept=True, dry_run=True))[1].changes == ["the deletion that was begun is completed"]

        await twice(lambda use: use.put(ADMIN, without, None, accept_loss=True, dry_run=False), without_password)
        assert m1.application_repository.get("payroll").fields == FIELDS[:1]
        await twice(lambda use: use.delete(ADMIN, "payroll", with_data=True, dry_run=False), nothing)
        with pytest.raises(ApplicationNotFound):
            m1.application_repository.get("payroll")

    run(scenario)
