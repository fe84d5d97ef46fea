"""Changes to the environment-wide roles in the database cannot lock anybody out. SSO can be disabled as a whole."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence

import pytest
from simulation import ADMIN, APP, NOBODY, Host, World

from ssod.common.ports import Call
from ssod.core.access import Caller, RoleGrants
from ssod.errors import DatabaseUnavailable, Forbidden, InvalidValue, RoleNotFound, SsoDisabled, WouldLockOutCaller
from ssod.schemas.access import ListedRole, MemberChanges

Run = Callable[[Callable[[World], Awaitable[None]]], None]

ALICE = Call(Caller("user:alice", frozenset({"user:alice"})), "t-3")


async def put(host: Host, role: str, *members: str, call: Call = ADMIN, dry_run: bool = False) -> MemberChanges:
    return (await host.roles.replace_members(call, role, members, dry_run=dry_run)).changes


def test_members_in_the_database_have_the_role_on_every_server(run: Run) -> None:
    """Another server gets the change with its next check. Removing a member works in the same way."""

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        with pytest.raises(Forbidden):
            s1.authorizer.authorize(ALICE, "read roles", audit="never")
        assert await put(m1, "sso_auditor", "user:alice") == MemberChanges(added=["user:alice"], removed=[])
        assert m1.audit.lines[-1][:3] == ("user:admin", "manage roles", "sso_auditor")
        await s1.policy.reload()
        s1.authorizer.authorize(ALICE, "read roles", audit="never")
        with pytest.raises(Forbidden):
            s1.authorizer.authorize(ALICE, "manage roles", audit="never")
        assert await put(m1, "sso_auditor") == MemberChanges(added=[], removed=["user:alice"])
        await s1.policy.reload()
        with pytest.raises(Forbidden):
            s1.authorizer.authorize(ALICE, "read roles", audit="never")

    run(scenario)


def test_role_list_shows_members_from_the_file_and_the_database(run: Run) -> None:
    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        await put(m1, "sso_administrator", "user:alice")
        assert await m1.roles.list_roles(ALICE) == [
            ListedRole(role="sso_administrator", members=["user:alice"], configured=["group:admins"]),
            ListedRole(role="sso_affiliate_administrator", members=[], configured=[]),
            ListedRole(role="sso_auditor", members=[], configured=[]),
        ]
        with pytest.raises(Forbidden):
            await m1.roles.list_roles(NOBODY)

    run(scenario)


@pytest.mark.parametrize("members", [[], ["user:bob"]])
def test_administrators_cannot_remove_their_own_role(run: Run, members: Sequence[str]) -> None:
    """An administrator from the database cannot remove themselves. One from the configuration file keeps the role, and may empty
    the list.
    """

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        await put(m1, "sso_administrator", "user:alice")
        for dry_run in (True, False):
            with pytest.raises(WouldLockOutCaller, match="user:alice would not be"):
                await put(m1, "sso_administrator", *members, call=ALICE, dry_run=dry_run)
        assert await put(m1, "sso_administrator", "user:alice", "user:bob", call=ALICE) == MemberChanges(
            added=["user:bob"], removed=[]
        )
        await put(m1, "sso_administrator", *members)
        m1.authorizer.authorize(ADMIN, "manage roles", audit="never")

    run(scenario)


def test_changed_configuration_file_keeps_role_members_of_the_database(run: Run) -> None:
    """The members in the file take effect at once."""

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        await put(m1, "sso_auditor", "user:alice")
        m1.policy.set_configured_grants(RoleGrants(frozenset({"user:root"})))
        m1.authorizer.authorize(ALICE, "read audit", audit="never")
        with pytest.raises(Forbidden):
            m1.authorizer.authorize(ADMIN, "manage roles", audit="never")

    run(scenario)


def test_administrators_from_the_file_can_manage_a_foreign_database(run: Run) -> None:
    """The database comes from another site. The administrators that it names have no rights here, cannot lock anybody out, and need
    not exist on this host.
    """

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        m1.access_repository.replace_role_members("sso_administrator", ["group:administrators-of-the-lost-site"])
        changed = await put(m2, "sso_administrator", "group:administrators-here")
        assert changed == MemberChanges(added=["group:administrators-here"], removed=["group:administrators-of-the-lost-site"])

    run(scenario)


def test_unknown_roles_and_invalid_members_are_refused(run: Run) -> None:
    """The database does not change. Callers without the role only learn that they may not do this."""

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        with pytest.raises(RoleNotFound):
            await put(m1, "root", "user:alice")
        with pytest.raises(InvalidValue):
            await put(m1, "sso_auditor", "alice")
        with pytest.raises(Forbidden):
            await put(m1, "root", "alice", call=ALICE)
        assert m1.access_repository.read_policy().members == {}

    run(scenario)


def test_several_members_in_one_text_are_refused_unless_they_are_stored(run: Run) -> None:
    """An earlier version has stored them, and they must not prevent other changes."""

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        with pytest.raises(InvalidValue):
            await put(m1, "sso_auditor", "user:a,user:b")
        m1.access_repository.replace_role_members("sso_auditor", ["user:a,user:b"])
        assert await put(m1, "sso_auditor", "user:a,user:b", "user:c") == MemberChanges(added=["user:c"], removed=[])

    run(scenario)


def test_repeated_request_and_dry_run_change_no_role_members(run: Run) -> None:
    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        await put(m1, "sso_auditor", "user:alice")
        lines = len(m1.audit.lines)
        assert await put(m1, "sso_auditor", "user:alice", "user:alice") == MemberChanges(added=[], removed=[])
        assert await put(m1, "sso_auditor", "user:bob", dry_run=True) == MemberChanges(added=["user:bob"], removed=["user:alice"])
        assert m1.access_repository.read_policy().members == {"sso_auditor": {"user:alice"}}
        assert len(m1.audit.lines) == lines

    run(scenario)


def test_roles_stay_in_effect_while_the_database_is_lost(run: Run) -> None:
    """The last known members count."""

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        await put(m1, "sso_auditor", "user:alice")
        m1.database.lost = True
        with pytest.raises(DatabaseUnavailable):
            await m1.policy.reload()
        m1.authorizer.authorize(ALICE, "read audit", audit="never")

    run(scenario)


def test_every_server_refuses_requests_for_values_while_sso_is_disabled(run: Run) -> None:
    """This includes requests from administrators. Configuration and roles can still be changed, and a single request enables SSO
    again.
    """

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        (ciphertext,) = m1.encryption.encrypt(ADMIN, APP, "c", [b"value"])
        with pytest.raises(Forbidden):
            await m1.sso.set_enabled(NOBODY, enabled=False)
        disabled_at = await m1.sso.set_enabled(ADMIN, enabled=False)
        assert disabled_at == world.clock.now().utc
        world.clock.seconds += 10
        assert await m1.sso.set_enabled(ADMIN, enabled=False) == disabled_at
        assert await s1.sso.disabled_at() == disabled_at
        for host in (m1, s1):
            with pytest.raises(SsoDisabled, match="disabled everywhere since 2026-"):
                host.encryption.encrypt(ADMIN, APP, "c", [b"value"])
            with pytest.raises(SsoDisabled):
                host.encryption.decrypt(ADMIN, APP, "c", [ciphertext])
            for reveal in (True, False):
                with pytest.raises(SsoDisabled):
                    await host.configs.get(ADMIN, "app", "in", reveal=reveal)
        await put(m1, "sso_auditor", "user:alice")
        assert await m1.sso.set_enabled(ADMIN, enabled=True) is None
        assert m1.encryption.decrypt(ADMIN, APP, "c", [ciphertext]) == [b"value"]

    run(scenario)
