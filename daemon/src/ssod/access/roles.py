"""Shows and changes the members of the environment-wide roles. The configuration file of a server can add members, but only for
this server.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from ssod.access.authorizer import Authority
from ssod.access.repository import StandingRepository
from ssod.common.executor import Offload
from ssod.common.ports import Audit, Call
from ssod.core.access import ENVIRONMENT_ROLES, Caller, Grants, Role, check_principal, refuse_joined, roles
from ssod.errors import RoleNotFound, WouldLockOut


class RoleMembers(NamedTuple):
    """`members` have the role on every server. `configured` are the members from this server's configuration file, and have the
    role only here.
    """

    role: str
    members: list[str]
    configured: list[str]


class MemberChanges(NamedTuple):
    added: list[str]
    removed: list[str]


class Roles:
    def __init__(self, repository: StandingRepository, authority: Authority, audit: Audit, offload: Offload) -> None:
        self._repository = repository
        self._authority = authority
        self._audit = audit
        self._offload = offload

    async def all(self, call: Call) -> list[RoleMembers]:
        self._authority.everywhere(call.caller, "read roles")
        await self._authority.reload([])
        stored = self._authority.stored.members()
        return [self._shown(role, stored[role]) for role in ENVIRONMENT_ROLES]

    async def put(self, call: Call, role: str, principals: Sequence[str], *, dry_run: bool) -> tuple[RoleMembers, MemberChanges]:
        """Replace the members of a role. Raises InvalidValue, RoleNotFound, and WouldLockOut if the caller would lose the right to
        undo the change.
        """
        self._authority.everywhere(call.caller, "manage roles")
        if role not in ENVIRONMENT_ROLES:
            raise RoleNotFound(f"there is no role {role!r}", next_step=f"name one of {', '.join(ENVIRONMENT_ROLES)}")
        wanted = frozenset(map(check_principal, principals))
        await self._authority.reload([])
        stored = self._authority.stored.members()
        refuse_joined(sorted(wanted - stored[role]))
        self._refuse_to_lock_out(call.caller, Grants.of(stored | {role: wanted}))
        before = stored[role]
        if wanted != before and not dry_run:
            self._audit.record(call, "manage roles", role)
            before = await self._offload(self._repository.put_members, role, wanted)
            await self._authority.reload([])
        return self._shown(role, wanted), MemberChanges(sorted(wanted - before), sorted(before - wanted))

    def _refuse_to_lock_out(self, caller: Caller, stored: Grants) -> None:
        if Role.SSO_ADMINISTRATOR not in roles(caller, stored | self._authority.configured):
            raise WouldLockOut(
                f"{caller.name} would not be an SSO administrator any more, and could not undo this",
                next_step="leave a principal of your own among them, or let another SSO administrator do it",
            )

    def _shown(self, role: str, members: frozenset[str]) -> RoleMembers:
        return RoleMembers(role, sorted(members), sorted(self._authority.configured.members()[role]))
