"""Puts rights and values into a simulated environment, and reads them as their user."""

from __future__ import annotations

from simulation import ADMIN, Host

from ssod.applications.plan import ApplicationSpec
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.db.entry_writer import WriteOptions
from ssod.mappings.service import MappingSpec
from ssod.schemas.applications import ApplicationType, Field
from ssod.schemas.rights import RejectedRow

ANN = Call(Caller("user:ann", frozenset({"user:ann"})), "t-3")
BOB = Call(Caller("user:bob", frozenset({"user:bob"})), "t-4")


async def put_application(
    host: Host, name: str, *users: str, kind: str = "config_store", accept_loss: bool = False, **flags: bool
) -> list[str]:
    """Returns the changes."""
    spec = ApplicationSpec(name, "", "", (), users, (Field("x"),), True, ApplicationType(kind), dict(flags))
    return (await host.applications.put(ADMIN, spec, None, accept_loss=accept_loss, dry_run=False))[1].changes


async def put_value(host: Host, value: str) -> None:
    await host.config_writer.put(ADMIN, "store", "in", {"x": value}, WriteOptions(), dry_run=False)


async def read_value(host: Host, call: Call = ANN) -> str:
    return (await host.configs.get(call, "store", "in", reveal=True)).properties["x"]


async def fill(host: Host) -> None:
    """Ann and Bob may read the configuration store/in. Ann has credentials in erp, and is an auditor."""
    await put_application(host, "store", "user:ann", "user:bob")
    await put_value(host, "first")
    await put_application(host, "erp", "user:ann", kind="individual")
    await host.mappings.put(ADMIN, "erp", MappingSpec("user:ann", "ANN", credentials={"x": "pw"}), None, dry_run=False)
    await host.roles.replace_members(ADMIN, "sso_auditor", ["user:ann"], dry_run=False)


async def assert_filled(host: Host, value: str = "first") -> None:
    await host.policy.reload()
    assert await read_value(host) == value
    assert (await host.credentials.look_up_own(ANN, "erp")).credentials == {"x": "pw"}
    assert await host.roles.list_roles(ANN)
    assert host.node.rights.problems == {}


async def adopt(host: Host, *, dry_run: bool = False) -> list[RejectedRow]:
    page = await host.adoption.adopt_page(ADMIN, None, dry_run=dry_run)
    rows = page.rows
    while page.next is not None:
        page = await host.adoption.adopt_page(ADMIN, page.next, dry_run=dry_run)
        rows += page.rows
    return rows
