"""The one call that authorises a request and audits it: `Authorizer.authorize`. Use cases have no other way to do either.

This also works while the database cannot be reached, because the server has a copy of the rights.
"""

import asyncio
import itertools
from collections.abc import Callable, Collection, Iterable, Sequence
from contextlib import suppress
from datetime import datetime
from typing import Final, Literal

from msgspec.structs import astuple

from ssod.access.repository import AccessRepository
from ssod.common.executor import BlockingExecutor
from ssod.common.ports import AuditRecorder, Call, CopyReader, NotInCopy
from ssod.core.access import ROLES_BY_RIGHT, Caller, Role, RoleGrants, effective_roles, require_right
from ssod.core.ha.ledger import LedgerRevocation
from ssod.core.names import VALID_NAME_PATTERN
from ssod.db.records import AccessPolicy, Application, Revocation
from ssod.db.signing.tables import PRINCIPAL_COLUMNS
from ssod.errors import (
    ApplicationDisabled,
    ApplicationNotFound,
    AuditUnavailable,
    CertificateRevoked,
    DatabaseUnavailable,
    SsoDisabled,
    Unavailable,
)

# If a caller has no role, read the rights again, because the role may be new. Then do not repeat this for MIN_RIGHTS_RELOAD_SECONDS
# seconds, or for RIGHTS_RELOAD_BACKOFF_FACTOR times the duration of the read if that is longer.
MIN_RIGHTS_RELOAD_SECONDS = 0.2
RIGHTS_RELOAD_BACKOFF_FACTOR = 10

# In place of a right: the action needs no role. The caller is an enrolled server, a unit with a grant, or ssod itself, or the
# action is open to everybody.
NO_ROLE_REQUIRED: Final = None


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
    """`configured` are the roles from this server's configuration file. They are always valid on this server, whatever the database
    says, so that its administrators cannot be locked out.
    """

    def __init__(
        self,
        repository: AccessRepository,
        executor: BlockingExecutor,
        configured: RoleGrants,
        audit: AuditRecorder,
        on_revocations_changed: Callable[[], None] = lambda: None,
    ) -> None:
        self._repository = repository
        self._audit = audit
        self._executor = executor
        self._applications: dict[str, Application] | None = None
        self._next_reload_at = float("-inf")
        # Reloads are numbered. `_reloads_started` is the number of the newest one, and `_reloads_running` is how many are running.
        self._reloads_started = 0
        self._reloads_running = 0
        # For the environment-wide data, `_applied_reload` is the number of the newest reload whose result was used.
        # `_applied_full_reload` is the same for reloads of all applications, and `_applied_reload_by_name` for reloads of single
        # applications, by their names.
        self._applied_reload = 0
        self._applied_full_reload = 0
        self._applied_reload_by_name: dict[str, int] = {}
        self.configured_grants = configured
        self.stored_grants = RoleGrants()
        # The roles and applications whose signatures this server cannot check. Their users must try again later.
        self.unchecked_grants = RoleGrants()
        self._unchecked_applications: set[str] = set()
        self.disabled_at: datetime | None = None
        self.revocations: list[Revocation] = []
        self.revoked_keys: dict[str, Revocation] = {}
        # The revocations in the database, and those in this server's ledger. A restored database may lack some.
        self._stored_revocations: Sequence[Revocation] = ()
        self._ledger_revocations: Sequence[Revocation] = ()
        self._on_revocations_changed = on_revocations_changed
        self._grants = configured
        # For each caller's name, one application in which that caller has a role.
        self._last_application: dict[str, str] = {}
        self._copy: CopyReader | None = None
        # Whether the rights are from the local copy, and whether they were ever read from the database and checked.
        self.is_policy_copied = False
        self._has_stored_policy = False

    def use_copy(self, copy: CopyReader) -> None:
        self._copy = copy

    def authorize(
        self,
        call: Call,
        right: str | None,
        application: Application | None = None,
        *,
        audit: tuple[str, str] | tuple[str, str, str] | Literal["later", "never"],
    ) -> Permit:
        """Check that the caller has the right, in the application or else in the whole environment, and audit the request.

        `audit` is the line to write now: the action, its subject, and optionally a key id. With "later", the use case writes
        through the permit, because only it can tell whether anything happens, and with which key. "never" is for requests that
        neither change anything nor disclose a value.

        Raises Forbidden, which the API audits (common/denial_log.py). Also raises DatabaseUnavailable and AuditUnavailable.
        """
        if right is not NO_ROLE_REQUIRED:
            roles = self._caller_roles(call.caller, application)
            if roles.isdisjoint(ROLES_BY_RIGHT[right]):
                self._refuse(right, call.caller, f"application {application.name}" if application else "")
        permit = Permit(self._audit, call)
        if isinstance(audit, tuple):
            permit.audit(*audit)
        return permit

    def _refuse(self, right: str, caller: Caller, subject: str = "") -> None:
        if effective_roles(caller, self.unchecked_grants) & ROLES_BY_RIGHT[right]:
            raise self._repository.rights.missing_secret_error()
        require_right(right, caller, frozenset(), subject)

    def has_right(self, caller: Caller, right: str, application: Application | None) -> bool:
        """Use this only to filter a list."""
        return not self._caller_roles(caller, application).isdisjoint(ROLES_BY_RIGHT[right])

    def set_configured_grants(self, configured: RoleGrants) -> None:
        self.configured_grants = configured
        self._grants = configured | self.stored_grants

    async def reload(self, names: Collection[str] | None = None) -> None:
        """Read the environment-wide data again, and the applications in `names`. Without `names`, read all applications.

        If the database cannot be reached, this keeps the old copy, and raises DatabaseUnavailable.
        """
        if self._applications is None or self.is_policy_copied:
            names = None
        reload_number, has_keyring = self._next_reload_number(), self._repository.rights.host.keyring is not None
        self._reloads_running += 1
        try:
            policy = await self._executor(self._repository.read_policy, names)
        except DatabaseUnavailable as error:
            miss = self._copy.find_problem() if self._copy is not None and self._applications is None else None
            raise (error if miss is None else miss.explain(error)) from None
        finally:
            self._reloads_running -= 1
        if names is None:
            # The database is newer than the copy, even if the copy was read later.
            reload_number = self._next_reload_number() if self.is_policy_copied else reload_number
            self.is_policy_copied, self._has_stored_policy = False, self._has_stored_policy or has_keyring
        self._apply_policy(reload_number, names, policy)

    def _next_reload_number(self) -> int:
        self._reloads_started += 1
        return self._reloads_started

    async def reload_from_copy(self, *, is_first: bool = False) -> bool:
        """If the database is lost and this server has no rights from it, read those in the local copy. Returns whether it did.
        Pass `is_first` once the other servers were asked for their ledgers.
        """
        if (
            self._copy is None
            or not self._copy.is_database_lost
            or self._has_stored_policy
            or not (is_first or self.is_policy_copied)
        ):
            return False
        rights = self._repository.rights
        while True:
            withdrawals = rights.withdrawals
            try:
                policy, _ = await self._copy.read((), lambda copy: AccessRepository(copy).read_policy())
            except (NotInCopy, Unavailable):
                self.forget_copied_policy()
                return False
            if self._has_stored_policy:
                return False
            if withdrawals == rights.withdrawals:
                self.is_policy_copied = True
                self._apply_policy(self._next_reload_number(), None, policy)
                return True

    def forget_copied_policy(self) -> None:
        if self.is_policy_copied:
            self.is_policy_copied, self._applications = False, None
            self.stored_grants, self._grants = RoleGrants(), self.configured_grants

    def _apply_policy(self, reload_number: int, names: Collection[str] | None, policy: AccessPolicy) -> None:
        # Reloads overlap: an older result must not overwrite a newer one.
        self._update_application_cache(reload_number, names, policy.applications)
        if reload_number < self._applied_reload:
            return
        self._applied_reload = reload_number
        self.stored_grants = RoleGrants.from_members(policy.members)
        self.unchecked_grants = RoleGrants.from_members(policy.unchecked_members)
        self._grants = self.configured_grants | self.stored_grants
        self.disabled_at = policy.disabled_at
        self._stored_revocations = policy.revoked
        self._merge_revocations()

    async def reload_after_change(self, names: Collection[str]) -> None:
        """The change is stored, so its request must not fail if the database is lost now. The change feed repeats the read."""
        with suppress(DatabaseUnavailable):
            await self.reload(names)

    def drop_withdrawn(self, rights: Iterable[str]) -> None:
        """Stop granting these rights (core/rights.py), although the database cannot be read. The next reload replaces this."""
        members = self.stored_grants.members_by_role()
        for right in rights:
            match right.split("/", 2):
                case ["role_member", role, principal] if role in members:
                    members[role] -= {principal}
                case ["environment", _]:
                    self.disabled_at = self.disabled_at or self._repository.rights.host.utc_now()
                case ["application", name, *detail] if self._applications is not None and name in self._applications:
                    column, _, principal = "".join(detail).partition("/")
                    if column not in PRINCIPAL_COLUMNS or principal in getattr(self._applications[name], column):
                        del self._applications[name]
        self.stored_grants = RoleGrants.from_members(members)
        self._grants = self.configured_grants | self.stored_grants

    def set_ledger_revocations(self, revocations: Iterable[LedgerRevocation]) -> None:
        """Refuse these certificates, even if the database does not list them."""
        self._ledger_revocations = [Revocation(*astuple(each)) for each in revocations]
        self._merge_revocations()

    def _merge_revocations(self) -> None:
        merged = sorted({(each.key, each.serial): each for each in (*self._ledger_revocations, *self._stored_revocations)}.values())
        if merged != self.revocations:
            self.revocations, self.revoked_keys = merged, {each.key: each for each in merged}
            self._on_revocations_changed()

    def _update_application_cache(
        self, reload_number: int, names: Collection[str] | None, applications: Sequence[Application]
    ) -> None:
        if self._applications is None:
            self._applications = {}
        cached, loaded = self._applications, {each.name: each for each in (a.visible_to_callers for a in applications) if each}
        for name in cached.keys() | loaded.keys() | self._unchecked_applications if names is None else names:
            if reload_number < max(self._applied_full_reload, self._applied_reload_by_name.get(name, 0)):
                continue
            if names is not None:
                self._applied_reload_by_name[name] = reload_number
            self._unchecked_applications.discard(name)
            if name not in loaded:
                cached.pop(name, None)
            elif loaded[name].rejected == "unchecked":
                cached.pop(name, None)
                self._unchecked_applications.add(name)
            elif cached.get(name) != loaded[name]:  # keep the same object if nothing has changed, because caches compare with `is`
                cached[name] = loaded[name]
        if names is None:
            self._applied_full_reload = max(reload_number, self._applied_full_reload)
        if not self._reloads_running:
            self._applied_reload_by_name.clear()

    def reject_revoked_certificate(self, key: str) -> None:
        revocation = self.revoked_keys.get(key)
        if revocation is not None:
            raise CertificateRevoked(
                f"the certificate of {revocation.name} has been revoked since {revocation.revoked_at:%Y-%m-%dT%H:%M:%SZ}",
                next_step="to bring this server back, run add_server.yml, which gives it a new certificate",
            )

    async def ensure_loaded(self) -> None:
        """Raises DatabaseUnavailable if this server has not yet read which certificates are revoked."""
        if self._applications is None:
            await self.reload()

    def is_loaded(self) -> bool:
        """Whether this server has read the applications since its start."""
        return self._applications is not None

    def cached_application(self, name: str) -> Application | None:
        return self._applications.get(name) if self._applications is not None else None

    async def load_application(self, name: str) -> Application:
        """Return the application. Raises ApplicationNotFound. Raises DatabaseUnavailable if the database cannot be reached,
        and this server has no copy of the application. Raises NoKeyring if it cannot check the application's signature.
        """
        cached = self.cached_application(name)
        if cached is not None:
            return cached
        rights = self._repository.rights
        # Without a keyring, another read would give the same result.
        if VALID_NAME_PATTERN.fullmatch(name) and not (name in self._unchecked_applications and rights.host.keyring is None):
            await self.reload([name])
        if name in self._unchecked_applications:
            raise rights.missing_secret_error()
        cached = self.cached_application(name)
        if cached is None:
            raise ApplicationNotFound(
                f"there is no application {name!r}",
                next_step="see `ssoctl application list`; if it is there, its deletion is not complete: delete it again",
            )
        return cached

    async def _reload_throttled(self) -> None:
        """Read the rights again, unless that was done a moment ago. So callers without a role cannot keep the database busy."""
        loop = asyncio.get_running_loop()
        started = loop.time()
        if self._applications is not None and started < self._next_reload_at:
            return
        self._next_reload_at = started + MIN_RIGHTS_RELOAD_SECONDS
        try:
            await self.reload()
        except DatabaseUnavailable:
            if self._applications is None:
                raise
        self._next_reload_at = started + max(MIN_RIGHTS_RELOAD_SECONDS, RIGHTS_RELOAD_BACKOFF_FACTOR * (loop.time() - started))

    async def require_right_anywhere(self, caller: Caller, right: str) -> None:
        """Raises Forbidden if no role of the caller gives this right, neither in the environment nor in any application.

        Use this only to decide whether to read a large request. Before `ssod` carries out the request, it must check the exact
        right. Raises DatabaseUnavailable.
        """
        if not self._has_right_anywhere(caller, right):
            await self._reload_throttled()  # the role may have been granted a moment ago
            if not self._has_right_anywhere(caller, right):
                if self._unchecked_applications:
                    raise self._repository.rights.missing_secret_error()
                self._refuse(right, caller)

    def _has_right_anywhere(self, caller: Caller, right: str) -> bool:
        if effective_roles(caller, self._grants) & ROLES_BY_RIGHT[right]:
            return True
        # There may be thousands of applications. So first try the one in which this caller had a role last time.
        last = self.cached_application(self._last_application.get(caller.name, ""))
        for application in itertools.chain([last] if last is not None else [], (self._applications or {}).values()):
            if self.has_right(caller, right, application):
                self._last_application[caller.name] = application.name
                return True
        return False

    def _caller_roles(self, caller: Caller, application: Application | None) -> frozenset[Role]:
        if application is not None:
            return effective_roles(caller, self._grants, application.administrators, application.users)
        # Before its first read of the database, a server does not know which certificates are revoked. So it refuses all callers
        # with a certificate.
        if self._applications is None and caller.name.startswith("certificate:"):
            raise DatabaseUnavailable(
                f"whether the certificate of {caller.name.partition(':')[2]} is revoked cannot be known yet",
                next_step="this server has not reached the SSO database yet: `ssoctl status` on its host says what to do",
            )
        return effective_roles(caller, self._grants)

    def require_application_enabled(self, application: Application) -> None:
        """Raises SsoDisabled or ApplicationDisabled. In both cases, no caller gets a value, whatever role the caller has."""
        self.require_sso_enabled()
        if not application.enabled:
            raise ApplicationDisabled(f"application {application.name} is disabled", next_step="enable the application")

    def require_sso_enabled(self) -> None:
        if self.disabled_at is not None:
            raise SsoDisabled(
                f"SSO has been disabled everywhere since {self.disabled_at:%Y-%m-%dT%H:%M:%SZ}",
                next_step="an SSO administrator enables it with `ssoctl sso enable`",
            )
