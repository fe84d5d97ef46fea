"""Lists in requests have limits, and what is stored keeps working."""

from __future__ import annotations

from collections.abc import Callable

import msgspec
import pytest
from history_fixtures import Scenario, define
from simulation import ADMIN, Host

from ssod.core.limits import MAX_APPLICATION_MEMBERS, MAX_OPENBAO_VERSIONS
from ssod.errors import InvalidValue
from ssod.openbao.schemas import VersionsBody


@pytest.mark.parametrize("role", ["users", "administrators"])
def test_list_of_members_above_the_limit_may_stay_but_not_grow(on_servers: Callable[[Scenario], None], role: str) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        members = tuple(f"user:u{number}" for number in range(MAX_APPLICATION_MEMBERS + 2))
        await define(m1, "store", **{role: members[:-2]})
        with pytest.raises(InvalidValue, match=f"5,001 {role}, and the limit is 5,000"):
            await define(m1, "store", **{role: members[:-1]})
        stored = await m1.applications.get(ADMIN, "store")
        m1.application_repository.put(stored._replace(**{role: members[:-1]}), None)  # type: ignore[arg-type]
        await define(m1, "store", **{role: members[1:]})
        with pytest.raises(InvalidValue, match="5,002"):
            await define(m1, "store", **{role: members})

    on_servers(scenario)


@pytest.mark.parametrize("form", [list, lambda numbers: ",".join(map(str, numbers))])
def test_openbao_takes_a_limited_number_of_versions(form: Callable[[range], object]) -> None:
    assert len(msgspec.convert({"versions": form(range(MAX_OPENBAO_VERSIONS))}, VersionsBody).numbers) == MAX_OPENBAO_VERSIONS
    with pytest.raises(msgspec.ValidationError, match=r"10,?000"):
        msgspec.convert({"versions": form(range(MAX_OPENBAO_VERSIONS + 1))}, VersionsBody)
