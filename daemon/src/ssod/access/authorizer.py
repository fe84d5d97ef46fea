"""The one call that authorises a request and audits it: `Authorizer.authorize`. Use cases have no other way to do either.

This also works while the database cannot be reached, because the server has a copy of the rights (policy_cache.py).
"""

import itertools
from collections.abc import Sequence
from contextlib import suppress
from typing import Final, Literal

from ssod.access.policy_cache import PolicyCache
from ssod.common.ports import AuditRecorder, Call
from ssod.core.access import RIGHTS_STOPPED_BY_HOLD, ROLES_BY_RIGHT, Caller, Role, effective_roles, require_right
from ssod.core.durations import format_timestamp
from ssod.db.records import Application
from ssod.errors import ApplicationDisabled, AuditUnavailable, DatabaseUnavailable, SsoDisabled

# In place of a right: the action needs no role. The caller is an enrolled server, a unit with a grant, or ssod itself, or the
# action is open to everybody.
NO_ROLE_REQUIRED: Final = None
NOT_LOADED_NEXT_STEP = "this server has not reached the SSO database yet: `ssoctl status` on its host says what to do"


class Permit:
    """Shows that a request was authorised. Only `Authorizer.authorize` creates one."""

    __slots__ = ("_call", "_log")

    def __init__(self, log: AuditRecorder, call: Call) -> None:
        self._log = log
        self._call = call

    @property
    def caller(self) -> Caller:
        return self._call.caller

    def audit(self, action: str, subject: str = "", key_id: str = "", outcome: str = "allowed") -> None:
        """Write a line to the audit log. Call this before the change or the disclosure. Raises AuditUnavailable."""
        self._log.record(self._call, action, subject, key_id, outcome)

    def audit_new_version(self, subject: str, version: int, fields: Sequence[str]) -> None:
        """Call this after a change, because only the transaction decides its version."""
        with suppress(AuditUnavailable):  # the line before the change has allowed it, and the status reports the problem
            self.audit("new version", f"{subject} version {version}{': ' if fields else ''}{', '.join(fields)}")


class Authorizer:
    def __init__(self, policy: PolicyCache, audit: AuditRecorder) -> None:
        self._policy = policy
        self._audit = audit
        # For each caller's name, one application in which that caller has a role.
        self._last_application: dict[str, str] = {}

    def authorize(
        self,
        call: Call,
        right: str | None,
        application: Application | None = None,
        *,
        audit: tuple[str, str] | tuple[str, str, str] | Literal["later", "never"],
        may_be_held: bool = False,
    ) -> Permit:
        """Check that the caller has the right, in the application or else in the whole environment, and audit the request.

        `audit` is the line to write now: the action, its subject, and optionally a key id. With "later", the use case writes
        through the permit, because only it can tell whether anything happens, and with which key. "never" is for requests that
        neither change anything nor disclose a value.

        An application whose changes the database has lost is held. With `may_be_held`, the caller checks that itself, because it
        may only take access away.

        Raises Forbidden, which the API audits (common/denial_log.py). Also raises DatabaseRolledBack, DatabaseUnavailable and
        AuditUnavailable.
        """
        if right is not NO_ROLE_REQUIRED:
            roles = self._caller_roles(call.caller, application)
            if roles.isdisjoint(ROLES_BY_RIGHT[right]):
                self._refuse(right, call.caller, f"application {application.name}" if application else "")
        if right in RIGHTS_STOPPED_BY_HOLD and audit != "never" and not may_be_held:
            self._policy.rights.require_not_held(application.name if application else None)
        permit = Permit(self._audit, call)
        if isinstance(audit, tuple):
            permit.audit(*audit)
        return permit

    def _refuse(self, right: str, caller: Caller, subject: str = "") -> None:
        if caller.certificate_key is not None:
            self._policy.revocation_list.reject_revoked_certificate(caller.certificate_key)
        if effective_roles(caller, self._policy.unchecked_grants) & ROLES_BY_RIGHT[right]:
            raise self._policy.missing_secret_error()
        if not self._policy.is_loaded():
            raise DatabaseUnavailable(f"the roles of {caller.name} cannot be known yet", next_step=NOT_LOADED_NEXT_STEP)
        require_right(right, caller, frozenset(), subject)

    def has_right(self, caller: Caller, right: str, application: Application | None) -> bool:
        """Use this only to filter a list."""
        return not self._caller_roles(caller, application).isdisjoint(ROLES_BY_RIGHT[right])

    async def require_right_anywhere(self, caller: Caller, right: str) -> None:
        """Raises Forbidden if no role of the caller gives this right, neither in the environment nor in any application.

        Use this only to decide whether to read a large request. Before `ssod` carries out the request, it must check the exact
        right. Raises DatabaseUnavailable.
        """
        if not self._has_right_anywhere(caller, right):
            await self._policy.reload_throttled()  # the role may have been granted a moment ago
            if not self._has_right_anywhere(caller, right):
                if self._policy.unchecked_applications:
                    raise self._policy.missing_secret_error()
                self._refuse(right, caller)

    def _has_right_anywhere(self, caller: Caller, right: str) -> bool:
        if effective_roles(caller, self._policy.grants) & ROLES_BY_RIGHT[right]:
            return True
        # There may be thousands of applications. So first try the one in which this caller had a role last time.
        last = self._policy.cached_application(self._last_application.get(caller.name, ""))
        for application in itertools.chain([last] if last is not None else [], (self._policy.applications or {}).values()):
            if self.has_right(caller, right, application):
                self._last_application[caller.name] = application.name
                return True
        return False

    def _caller_roles(self, caller: Caller, application: Application | None) -> frozenset[Role]:
        # The request may have waited since it arrived: for its body, or for the first read of the rights.
        if caller.certificate_key in self._policy.revocation_list.revoked_keys:
            return frozenset()
        if application is not None:
            return effective_roles(caller, self._policy.grants, application.administrators, application.users)
        # Before its first read of the database, a server does not know which certificates are revoked. So it refuses all callers
        # with a certificate.
        if self._policy.applications is None and caller.name.startswith("certificate:"):
            raise DatabaseUnavailable(
                f"whether the certificate of {caller.name.partition(':')[2]} is revoked cannot be known yet",
                next_step=NOT_LOADED_NEXT_STEP,
            )
        return effective_roles(caller, self._policy.grants)

    def require_application_enabled(self, application: Application) -> None:
        """Raises SsoDisabled or ApplicationDisabled. In both cases, no caller gets a value, whatever role the caller has."""
        self.require_sso_enabled()
        if not application.enabled:
            raise ApplicationDisabled(f"application {application.name} is disabled", next_step="enable the application")

    def require_sso_enabled(self) -> None:
        if self._policy.disabled_at is not None:
            raise SsoDisabled(
                f"SSO has been disabled everywhere since {format_timestamp(self._policy.disabled_at)}",
                next_step="an SSO administrator enables it with `ssoctl sso enable`",
            )
