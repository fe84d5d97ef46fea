"""A unit gets only the value that it was granted. tests/processes/test_units.py shows the same with real processes, as root."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

import pytest
from simulation import ADMIN, APP, Host, World

from ssod.applications.config_repository import WriteOptions
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.db.records import UnitCredential
from ssod.errors import ApplicationDisabled, Forbidden
from ssod.schemas.applications import Field
from ssod.unit_credentials.repository import UnitCredentialRepository
from ssod.unit_credentials.service import UnitCredentialService

Run = Callable[[Callable[[World], Awaitable[None]]], None]
UNIT = Call(Caller("unit:job.service", frozenset({"unit:job.service"})), "t-3")
APPLICATION = APP._replace(fields=(Field("host"), Field("password")))


async def host_with_grant(world: World) -> tuple[Host, UnitCredentialService]:
    (m1,) = await world.servers("m1")
    m1.application_repository.put(APPLICATION, 1)
    await m1.authorizer.reload()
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
        await m1.authorizer.reload()
        with pytest.raises(ApplicationDisabled):
            await units.load_value(UNIT, "job.service", "key")

    run(scenario)
