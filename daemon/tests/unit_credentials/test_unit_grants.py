"""A unit gets only the value that it was granted. tests/processes/test_units.py shows the same with real processes, as root."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

import pytest
from rights_fixtures import put_application
from simulation import ADMIN, APP, Host, World

from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.core.limits import MAX_UNIT_AND_CREDENTIAL_LENGTH
from ssod.db.entry_writer import WriteOptions
from ssod.db.records import UnitCredential
from ssod.errors import (
    ApplicationDisabled,
    AuditUnavailable,
    ConfigNotFound,
    Forbidden,
    InvalidValue,
    SsoDisabled,
    UnitCredentialNotFound,
)
from ssod.schemas.applications import Field
from ssod.unit_credentials.repository import UnitCredentialRepository
from ssod.unit_credentials.service import UnitCredentialService

Run = Callable[[Callable[[World], Awaitable[None]]], None]
UNIT = Call(Caller("unit:job.service", frozenset({"unit:job.service"})), "t-3")
APPLICATION = APP._replace(fields=(Field("host"), Field("password")))


async def host_with_grant(world: World) -> tuple[Host, UnitCredentialService]:
    (m1,) = await world.servers("m1")
    m1.application_repository.put(APPLICATION, 1)
    await m1.policy.reload()
    await m1.config_writer.put(ADMIN, "app", "in", {"host": "h", "password": "p"}, WriteOptions(if_version=0), dry_run=False)
    repository = UnitCredentialRepository(m1.database)
    units = UnitCredentialService(m1.context, repository, m1.configs)
    await units.put_grant(ADMIN, UnitCredential("job.service", "key", "app", "in", "password"), dry_run=False)
    return m1, units


def test_unit_gets_its_value_and_the_read_is_audited(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, units = await host_with_grant(world)
        assert await units.load_value(UNIT, "job.service", "key") == b"p"
        assert m1.audit.lines[-1][:3] == ("unit:job.service", "load unit credential", "app/in/password")

    run(scenario)


@pytest.mark.parametrize(("unit", "credential"), [("other.service", "key"), ("job.service", "other")])
def test_grant_holds_only_for_its_unit_and_its_name(run: Run, unit: str, credential: str) -> None:
    async def scenario(world: World) -> None:
        _, units = await host_with_grant(world)
        await units.load_value(UNIT, "job.service", "key")  # now the grant is cached
        with pytest.raises(Forbidden):
            await units.load_value(UNIT, unit, credential)

    run(scenario)


def test_unit_gets_nothing_from_a_disabled_application(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, units = await host_with_grant(world)
        m1.application_repository.put(APPLICATION._replace(enabled=False), 2)
        await m1.policy.reload()
        with pytest.raises(ApplicationDisabled):
            await units.load_value(UNIT, "job.service", "key")

    run(scenario)


def test_unit_gets_nothing_without_a_value_or_an_audit_line_or_while_sso_is_disabled(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, units = await host_with_grant(world)
        m1.audit.full = True
        with pytest.raises(AuditUnavailable):
            await units.load_value(UNIT, "job.service", "key")
        m1.audit.full = False
        await m1.config_writer.put(ADMIN, "app", "in", {"host": "h"}, WriteOptions(), dry_run=False)
        with pytest.raises(ConfigNotFound, match="no value for password"):
            await units.load_value(UNIT, "job.service", "key")
        await m1.sso.set_enabled(ADMIN, enabled=False)
        with pytest.raises(SsoDisabled):
            await units.load_value(UNIT, "job.service", "key")

    run(scenario)


def test_instance_gets_the_value_of_its_template_unless_it_has_its_own(run: Run) -> None:
    async def scenario(world: World) -> None:
        _, units = await host_with_grant(world)
        for unit, field in (("web@.service", "password"), ("web@own.service", "host")):
            await units.put_grant(ADMIN, UnitCredential(unit, "key", "app", "in", field), dry_run=False)
        assert [await units.load_value(UNIT, f"web@{name}.service", "key") for name in ("any", "own")] == [b"p", b"h"]
        for unit in ("web.service", "web@any.socket", "job@any.service"):
            with pytest.raises(Forbidden):
                await units.load_value(UNIT, unit, "key")

    run(scenario)


def test_only_a_valid_and_audited_request_of_its_own_application_changes_a_grant(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, units = await host_with_grant(world)
        await put_application(m1, "people", "user:ann", kind="individual")
        (grant,) = await units.list_grants(ADMIN, "app")
        longest = grant._replace(credential="c" * (MAX_UNIT_AND_CREDENTIAL_LENGTH - len(grant.unit)))
        for wrong in (
            grant._replace(unit="job.timer"),
            grant._replace(credential=".."),
            grant._replace(credential="a/b"),
            grant._replace(credential=f"{longest.credential}c"),
            grant._replace(config="a b"),
            grant._replace(field="undeclared"),
            grant._replace(application="people", credential="other", field="x"),
        ):
            with pytest.raises(InvalidValue):
                await units.put_grant(ADMIN, wrong, dry_run=False)
        with pytest.raises(UnitCredentialNotFound):
            await units.delete_grant(ADMIN, "people", grant.unit, grant.credential, dry_run=False)
        m1.audit.full = True
        assert await units.put_grant(ADMIN, longest, dry_run=True)
        assert await units.delete_grant(ADMIN, "app", grant.unit, grant.credential, dry_run=True) == grant
        with pytest.raises(AuditUnavailable):
            await units.put_grant(ADMIN, longest, dry_run=False)
        with pytest.raises(AuditUnavailable):
            await units.delete_grant(ADMIN, "app", grant.unit, grant.credential, dry_run=False)
        assert [await units.list_grants(ADMIN, name) for name in ("app", "people")] == [[grant], []]

    run(scenario)
