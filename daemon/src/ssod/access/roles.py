"""Shows and changes the members of the environment-wide roles. The configuration file of a server can add members, but only for
this server.
"""

from collections.abc import Sequence

from ssod.access.authorizer import Authorizer
from ssod.access.policy_cache import PolicyCache
from ssod.access.repository import AccessRepository
from ssod.common.executor import BlockingExecutor
from ssod.common.ports import Call
from ssod.core.access import ENVIRONMENT_ROLES, Caller, Role, RoleGrants, check_principal, effective_roles, reject_joined_principals
from ssod.core.lost_rows import ROLES
from ssod.errors import RoleNotFound, WouldLockOutCaller
from ssod.schemas import access as schemas


def require_no_lockout(caller: Caller, grants: RoleGrants) -> None:
    """Raises WouldLockOutCaller unless the caller is an SSO administrator with these grants."""
    if Role.SSO_ADMINISTRATOR not in effective_roles(caller, grants):
        raise WouldLockOutCaller(
            f"{caller.name} would not be an SSO administrator any more, and could not undo this",
            next_step="keep one of your own principals among the members, or let another SSO administrator do it",
        )


class RoleService:
    def __init__(
        self, repository: AccessRepository, authorizer: Authorizer, policy: PolicyCache, executor: BlockingExecutor
    ) -> None:
        self._repository = repository
        self._authorizer = authorizer
        self._policy = policy
        self._executor = executor

    async def list_roles(self, call: Call) -> list[schemas.ListedRole]:
        self._authorizer.authorize(call, "read roles", audit="never")
        stored = await self._read_stored_members()
        lost = await self._read_lost_members(stored)
        return [
            schemas.ListedRole(
                role=role, members=sorted(stored[role]), configured=self._configured_members(role), lost=sorted(lost[role])
            )
            for role in ENVIRONMENT_ROLES
        ]

    async def replace_members(
        self, call: Call, role: str, principals: Sequence[str], *, dry_run: bool, keep_lost: Sequence[str] = ()
    ) -> schemas.RoleWritten:
        """Replace the members of a role, also those that a restored database has lost, except `keep_lost`. Raises InvalidValue,
        RoleNotFound, and WouldLockOutCaller if the caller would lose the right to undo the change.
        """
        permit = self._authorizer.authorize(call, "manage roles", audit="later", may_be_held=True)
        if role not in ENVIRONMENT_ROLES:
            raise RoleNotFound(f"there is no role {role!r}", next_step=f"name one of {', '.join(ENVIRONMENT_ROLES)}")
        desired = frozenset(map(check_principal, principals))
        stored = await self._read_stored_members()
        reject_joined_principals(sorted(desired - stored[role]))
        require_no_lockout(call.caller, RoleGrants.from_members(stored | {role: desired}) | self._policy.configured_grants)
        before = stored[role]
        rights = self._repository.rights
        has_rejected_rows = any(row.table == "role_member" and row.key[0] == role for row in rights.problems)
        withdrawn = (await self._read_lost_members(stored))[role] - desired - set(keep_lost)
        if not desired <= before or not (before - desired or withdrawn):
            rights.require_not_held(ROLES)
        if (desired != before or has_rejected_rows or withdrawn) and not dry_run:
            permit.audit("manage roles", role)
            before = await self._executor(self._repository.replace_role_members, role, desired, keep_lost)
            await self._policy.reload_after_change([])
        changes = schemas.MemberChanges(added=sorted(desired - before), removed=sorted(before - desired | withdrawn))
        return schemas.RoleWritten(role=role, members=sorted(desired), configured=self._configured_members(role), changes=changes)

    async def _read_stored_members(self) -> dict[str, frozenset[str]]:
        """Raises NoKeyring if this server cannot check them."""
        await self._policy.reload([])
        if self._policy.unchecked_grants != RoleGrants():
            raise self._repository.rights.missing_secret_error()
        return self._policy.stored_grants.members_by_role()

    async def _read_lost_members(self, stored: dict[str, frozenset[str]]) -> dict[str, set[str]]:
        rows = await self._executor(self._repository.list_lost_members)
        return {role: {row.key[1] for row in rows if row.key[0] == role} - stored[role] for role in ENVIRONMENT_ROLES}

    def _configured_members(self, role: str) -> list[str]:
        return sorted(self._policy.configured_grants.members_by_role()[role])
