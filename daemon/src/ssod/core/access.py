"""Defines which role has which right, for example `encrypt`."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping
from enum import StrEnum
from functools import lru_cache

import msgspec

from ssod.core.text import split_principals
from ssod.errors import Forbidden, InvalidValue


class Role(StrEnum):
    """The roles, from the one with the most rights to the one with the fewest. The last role may only read. The names come from
    Microsoft's Enterprise Single Sign-On.
    """

    SSO_ADMINISTRATOR = "SSO Administrator"
    SSO_AFFILIATE_ADMINISTRATOR = "SSO Affiliate Administrator"
    APPLICATION_ADMINISTRATOR = "Application Administrator"
    APPLICATION_USER = "Application User"
    SSO_AUDITOR = "SSO Auditor"


ENVIRONMENT_ROLES = {
    "sso_administrator": Role.SSO_ADMINISTRATOR,
    "sso_affiliate_administrator": Role.SSO_AFFILIATE_ADMINISTRATOR,
    "sso_auditor": Role.SSO_AUDITOR,
}

_SSO_ADMIN_ROLES = frozenset({Role.SSO_ADMINISTRATOR})
_AFFILIATE_ADMIN_OR_HIGHER = _SSO_ADMIN_ROLES | {Role.SSO_AFFILIATE_ADMINISTRATOR}
_APP_ADMIN_OR_HIGHER = _AFFILIATE_ADMIN_OR_HIGHER | {Role.APPLICATION_ADMINISTRATOR}
_APP_USER_OR_HIGHER = _APP_ADMIN_OR_HIGHER | {Role.APPLICATION_USER}
_APP_USER_ROLE_ONLY = frozenset({Role.APPLICATION_USER})
_AUDITOR_ROLES = frozenset({Role.SSO_AUDITOR})

# docs/guide/access-control.md shows the same table.
ROLES_BY_RIGHT: dict[str, frozenset[Role]] = {
    "encrypt": _APP_USER_OR_HIGHER,
    "decrypt": _APP_USER_OR_HIGHER,
    "list configuration": _APP_USER_OR_HIGHER | _AUDITOR_ROLES,
    "read configuration": _APP_USER_OR_HIGHER,
    "reveal configuration": _APP_USER_OR_HIGHER,
    "change configuration": _APP_ADMIN_OR_HIGHER,
    "read history": _APP_ADMIN_OR_HIGHER | _AUDITOR_ROLES,
    "read old versions": _APP_ADMIN_OR_HIGHER,
    "read application": _APP_USER_OR_HIGHER | _AUDITOR_ROLES,
    "change application": _AFFILIATE_ADMIN_OR_HIGHER,
    "change application users": _APP_ADMIN_OR_HIGHER,
    "list mappings": _APP_ADMIN_OR_HIGHER | _AUDITOR_ROLES,
    "read mapping": _APP_ADMIN_OR_HIGHER | _AUDITOR_ROLES,
    "manage mappings": _APP_ADMIN_OR_HIGHER,
    "manage own mapping": _APP_USER_ROLE_ONLY,
    "look up own credentials": _APP_USER_ROLE_ONLY,
    "issue ticket": _APP_USER_ROLE_ONLY,
    "redeem ticket": _APP_ADMIN_OR_HIGHER,
    "manage unit credentials": _APP_ADMIN_OR_HIGHER,
    "read roles": _AFFILIATE_ADMIN_OR_HIGHER | _AUDITOR_ROLES,
    "manage roles": _SSO_ADMIN_ROLES,
    "enable SSO": _SSO_ADMIN_ROLES,
    "read audit": _SSO_ADMIN_ROLES | _AUDITOR_ROLES,
    "export store": _SSO_ADMIN_ROLES,
    "import store": _SSO_ADMIN_ROLES,
    "manage secret": _SSO_ADMIN_ROLES,
    "manage master": _SSO_ADMIN_ROLES,
    "manage servers": _SSO_ADMIN_ROLES,
}

# While the database has lost changes of an application, these would build on outdated data, or give it out.
RIGHTS_STOPPED_BY_HOLD = frozenset(
    {
        "change configuration",
        "read old versions",
        "change application",
        "change application users",
        "manage mappings",
        "manage own mapping",
        "manage unit credentials",
        "manage roles",
        "export store",
        "import store",
    }
)


class Caller(msgspec.Struct, frozen=True, cache_hash=True):
    """The sender of a request. `principals` are the names under which the sender can have rights. A Unix user has `user:NAME`, and
    `group:NAME` for each group. A certificate has `certificate:NAME`.
    """

    name: str
    principals: frozenset[str]
    certificate_key: str | None = None  # the hash by which its certificate can be revoked


class RoleGrants(msgspec.Struct, frozen=True, cache_hash=True):
    """The members of each environment-wide role, as principals such as `group:admins`."""

    sso_administrators: frozenset[str] = frozenset()
    sso_affiliate_administrators: frozenset[str] = frozenset()
    sso_auditors: frozenset[str] = frozenset()

    @classmethod
    def from_members(cls, members: Mapping[str, Iterable[str]]) -> RoleGrants:
        """Create the grants from a mapping of role names to principals. Unknown role names are ignored."""
        return cls(*(frozenset(members.get(name, ())) for name in ENVIRONMENT_ROLES))

    def members_by_role(self) -> dict[str, frozenset[str]]:
        return dict(
            zip(ENVIRONMENT_ROLES, (self.sso_administrators, self.sso_affiliate_administrators, self.sso_auditors), strict=True)
        )

    def __or__(self, other: RoleGrants) -> RoleGrants:
        return RoleGrants(
            self.sso_administrators | other.sso_administrators,
            self.sso_affiliate_administrators | other.sso_affiliate_administrators,
            self.sso_auditors | other.sso_auditors,
        )


def has_control_character(name: str) -> bool:
    """Whether a name has a control character. This is always a mistake. For example, a single backslash before the letter t means
    a tab in JSON.
    """
    return not name.isprintable() and re.search(r"[\x00-\x1f\x7f-\x9f\u2028\u2029]", name) is not None


def check_principal(principal: str) -> str:
    kind, _unused, name = principal.partition(":")
    if has_control_character(principal):
        raise InvalidValue(f"{principal!r} has a control character", next_step=r"write \\ for a backslash")
    if kind not in {"group", "user", "certificate"} or not name or name != name.strip() or not name.isprintable():
        raise InvalidValue(
            f"{principal!r} is not a valid principal", next_step="write group:UNIX-GROUP, user:UNIX-USER or certificate:NAME"
        )
    return principal


def reject_joined_principals(principals: Iterable[str]) -> None:
    """Raises InvalidValue if a text has several principals, like "group:a,group:b". Such a text matches nobody. Check only new
    principals, not stored ones: earlier versions stored such texts, and a request may send them back unchanged.
    """
    for principal in principals:
        parts = split_principals(principal)
        if len(parts) > 1:
            as_list = ", ".join(f'"{part}"' for part in parts)
            raise InvalidValue(
                f"{principal!r} is {len(parts)} principals in one text",
                next_step=f"give each one separately, in a list as [{as_list}]",
            )


def normalize_principal(principal: str) -> str:
    """The principal in the form that is used to compare it. DNS names ignore case, so names of certificates are in lower case."""
    return principal.lower() if principal.startswith("certificate:") else principal


def _is_role_member(caller: Caller, granted: Collection[str]) -> bool:
    if not granted:
        return False
    if not caller.principals.isdisjoint(granted):
        return True
    # Upper and lower case are equal in names of certificates, but not in names of users and groups.
    return caller.name.startswith("certificate:") and not set(map(normalize_principal, caller.principals)).isdisjoint(
        map(normalize_principal, granted)
    )


@lru_cache(maxsize=1024)  # every request asks, and the result depends only on the arguments
def effective_roles(
    caller: Caller, grants: RoleGrants, administrators: tuple[str, ...] = (), users: tuple[str, ...] = ()
) -> frozenset[Role]:
    """The caller's environment-wide roles, and the caller's roles in an application with these `administrators` and `users`."""
    caller_roles = set()
    if _is_role_member(caller, grants.sso_administrators):
        caller_roles.add(Role.SSO_ADMINISTRATOR)
    if _is_role_member(caller, grants.sso_affiliate_administrators):
        caller_roles.add(Role.SSO_AFFILIATE_ADMINISTRATOR)
    if _is_role_member(caller, grants.sso_auditors):
        caller_roles.add(Role.SSO_AUDITOR)
    if _is_role_member(caller, administrators):
        caller_roles.add(Role.APPLICATION_ADMINISTRATOR)
    if _is_role_member(caller, users):
        caller_roles.add(Role.APPLICATION_USER)
    return frozenset(caller_roles)


def require_right(right: str, caller: Caller, caller_roles: frozenset[Role], subject: str = "") -> None:
    """Raises Forbidden unless one of the roles in `caller_roles` has the right. The message names the roles that do."""
    allowed = ROLES_BY_RIGHT[right]
    if caller_roles & allowed:
        return
    needed = ", ".join(role for role in Role if role in allowed)
    next_step = "ask an SSO administrator for a group that has this role; root has no special rights"
    if Role.APPLICATION_USER in allowed and subject.startswith("application ") and caller.name.startswith("certificate:"):
        next_step = f"ask an administrator to run `ssoctl application users {subject.partition(' ')[2]} --add {caller.name}`"
    raise Forbidden(
        f"{caller.name} may not {right}{f' of {subject}' if subject else ''}: that requires one of {needed}",
        next_step=next_step,
        act=right,
        subject=subject,
    )
