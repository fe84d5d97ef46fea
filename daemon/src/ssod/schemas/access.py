"""Answers about the members of roles, and whether SSO is enabled."""

from ssod.schemas.base import ApiAnswer, Time


# A role. `members` have it on every server. Those in `configured` come from the configuration file of the server that answers, and
# have the role only there.
class Role(ApiAnswer, frozen=True, kw_only=True):
    role: str
    members: list[str]
    configured: list[str]


# `lost` members are only in local copies. They count again after `ssoctl database repair --newer-rows restore`.
class ListedRole(Role, frozen=True, kw_only=True):
    lost: list[str] = []


class Roles(ApiAnswer, frozen=True, kw_only=True):
    roles: list[ListedRole]


class MemberChanges(ApiAnswer, frozen=True, kw_only=True):
    added: list[str]
    removed: list[str]


class RoleWritten(Role, frozen=True, kw_only=True):
    changes: MemberChanges


class Sso(ApiAnswer, frozen=True, kw_only=True):
    enabled: bool
    disabled_at: Time | None = None
