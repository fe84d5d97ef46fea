"""Keeps this server's copy of the access policy: the applications, the roles, and whether SSO is disabled.

So requests can be authorised while the database cannot be reached.
"""

import asyncio
from collections.abc import Callable, Collection, Coroutine
from contextlib import suppress
from datetime import datetime

from ssod.access.repository import AccessRepository, read_copied_policy
from ssod.access.revocation_list import RevocationList
from ssod.common.executor import BlockingExecutor
from ssod.common.ports import CopyReader, NotInCopy
from ssod.core.access import RoleGrants
from ssod.core.lost_rows import held_error
from ssod.core.names import VALID_NAME_PATTERN
from ssod.core.rights import Signature, Withdrawals, judge_age
from ssod.db.applications import application_from_verdict, application_to_row
from ssod.db.records import AccessPolicy, Application
from ssod.db.signing.state import RightsState
from ssod.db.signing.tables import APPLICATIONS
from ssod.errors import ApplicationNotFound, DatabaseUnavailable, Unavailable

# If a caller has no role, read the rights again, because the role may be new. Then do not repeat this for MIN_RIGHTS_RELOAD_SECONDS
# seconds, or for RIGHTS_RELOAD_BACKOFF_FACTOR times the duration of the read if that is longer.
MIN_RIGHTS_RELOAD_SECONDS = 0.2
RIGHTS_RELOAD_BACKOFF_FACTOR = 10


class PolicyCache:
    """`configured` are the roles from this server's configuration file. They are always valid on this server, whatever the database
    says, so that its administrators cannot be locked out.
    """

    def __init__(
        self, repository: AccessRepository, executor: BlockingExecutor, configured: RoleGrants, revocation_list: RevocationList
    ) -> None:
        self._repository = repository
        self.revocation_list = revocation_list
        self._executor = executor
        self.applications: dict[str, Application] | None = None  # None until the first read
        # The applications whose data is marked for deletion, with the marked fields.
        self.partly_deleted: dict[str, Application] = {}
        self._stamps: dict[str, int] = {}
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
        self.unchecked_applications: set[str] = set()
        self.disabled_at: datetime | None = None
        self.grants = configured  # the configured ones and the stored ones
        self._copy: CopyReader | None = None
        # Whether the rights are from the local copy, and whether they were ever read from the database and checked.
        self.is_copied = False
        self._has_stored_policy = False
        self._learn_withdrawals: Callable[[], Coroutine[None, None, None]] | None = None
        self._learning: asyncio.Task[None] | None = None

    @property
    def rights(self) -> RightsState:
        return self._repository.rights

    def delay_first_load(self, learn_withdrawals: Callable[[], Coroutine[None, None, None]]) -> None:
        """Run this function when the database has answered. No right of the database counts until it has succeeded."""
        self._learn_withdrawals = learn_withdrawals

    def use_copy(self, copy: CopyReader) -> None:
        self._copy = copy

    def set_configured_grants(self, configured: RoleGrants) -> None:
        self.configured_grants = configured
        self.grants = configured | self.stored_grants

    async def reload(self, names: Collection[str] | None = None) -> None:
        """Read the environment-wide data again, and the applications in `names`. Without `names`, read all applications.

        If the database cannot be reached, this keeps the old copy, and raises DatabaseUnavailable.
        """
        if self.applications is None or self.is_copied:
            names = None
        reload_number, has_keyring = self._next_reload_number(), self._repository.rights.host.keyring is not None
        self._reloads_running += 1
        try:
            policy = await self._read_policy(names)
        except DatabaseUnavailable as error:
            miss = self._copy.find_problem() if self._copy is not None and self.applications is None else None
            raise (error if miss is None else miss.explain(error)) from None
        finally:
            self._reloads_running -= 1
        if names is None:
            # The database is newer than the copy, even if the copy was read later.
            reload_number = self._next_reload_number() if self.is_copied else reload_number
            self.is_copied, self._has_stored_policy = False, self._has_stored_policy or has_keyring
        self._apply_policy(reload_number, names, policy)

    async def _read_policy(self, names: Collection[str] | None) -> AccessPolicy:
        if self.applications is None and (learn := self._learn_withdrawals) is not None:
            await self._executor(self._repository.read_policy, [])  # without the database, fail at once
            if self._learning is None or (self._learning.done() and self._learning.exception()):
                self._learning = asyncio.create_task(learn())
            await asyncio.shield(self._learning)
            self._learn_withdrawals = None
        return await self._executor(self._repository.read_policy, names)

    def _next_reload_number(self) -> int:
        self._reloads_started += 1
        return self._reloads_started

    async def reload_from_copy(self, *, is_first: bool = False) -> bool:
        """If the database is lost and this server has no rights from it, read those in the local copy. Returns whether it did.
        Pass `is_first` once the other servers were asked for their ledgers.
        """
        if self._copy is None or not self._copy.is_database_lost or self._has_stored_policy or not (is_first or self.is_copied):
            return False
        rights = self._repository.rights
        while True:
            withdrawals = rights.withdrawals
            try:
                policy = await self._copy.read_rights(read_copied_policy)
            except (NotInCopy, Unavailable):
                self.forget_copied()
                return False
            if self._has_stored_policy:
                return False
            if withdrawals == rights.withdrawals:
                self.is_copied = True
                self._apply_policy(self._next_reload_number(), None, policy)
                return True

    def forget_copied(self) -> None:
        if self.is_copied:
            self.is_copied, self.applications = False, None
            self.stored_grants, self.grants = RoleGrants(), self.configured_grants

    def _apply_policy(self, reload_number: int, names: Collection[str] | None, policy: AccessPolicy) -> None:
        # Reloads overlap: an older result must not overwrite a newer one.
        self._update_application_cache(reload_number, names, policy)
        if reload_number < self._applied_reload:
            return
        self._applied_reload = reload_number
        self.stored_grants = RoleGrants.from_members(policy.members)
        self.unchecked_grants = RoleGrants.from_members(policy.unchecked_members)
        self.grants = self.configured_grants | self.stored_grants
        self.disabled_at = policy.disabled_at
        self.rights.set_holds(policy.holds)
        self.revocation_list.set_stored_revocations(policy.revoked)

    async def reload_after_change(self, names: Collection[str]) -> None:
        """The change is stored, so its request must not fail if the database is lost now. The change feed repeats the read."""
        with suppress(DatabaseUnavailable):
            await self.reload(names)

    def apply_withdrawals(self, withdrawals: Withdrawals) -> None:
        """Stop granting these rights (core/rights.py), although the database cannot be read. The next reload replaces this."""
        members, applications = self.stored_grants.members_by_role(), self.applications or {}
        for right in (right for right, each in withdrawals.items() if each.is_active):
            match right.split("/", 2):
                case ["role_member", role, principal] if role in members:
                    members[role] -= {principal}
                case ["environment", _]:
                    self.disabled_at = self.disabled_at or self._repository.rights.host.utc_now()
                case ["application", name, *_] if name in applications:
                    before = applications[name]
                    row = application_to_row(before, before.version)
                    verdict = judge_age(Signature(self._stamps[name], b""), APPLICATIONS.rights_of(row), withdrawals, 0)
                    if verdict.withdrawn:
                        after = application_from_verdict(row, verdict)
                        applications[name] = after._replace(deleting=before.deleting, is_lost=before.is_lost)
        self.stored_grants = RoleGrants.from_members(members)
        self.grants = self.configured_grants | self.stored_grants

    def _update_application_cache(self, reload_number: int, names: Collection[str] | None, policy: AccessPolicy) -> None:
        if self.applications is None:
            self.applications = {}
        cached = self.applications
        loaded = {each.name: each for each in (a.visible_to_callers for a in policy.applications) if each}
        marked = {each.name: each for each in policy.applications if each.deleting}
        everything = (cached, loaded, self.unchecked_applications, self.partly_deleted, marked)
        for name in set[str]().union(*everything) if names is None else names:
            if reload_number < max(self._applied_full_reload, self._applied_reload_by_name.get(name, 0)):
                continue
            if names is not None:
                self._applied_reload_by_name[name] = reload_number
            self.unchecked_applications.discard(name)
            self.partly_deleted.pop(name, None)
            if name in marked:
                self.partly_deleted[name] = marked[name]
            self._stamps[name] = policy.stamps.get(name, 0)
            if name not in loaded:
                cached.pop(name, None)
                del self._stamps[name]
            elif loaded[name].rejected == "unchecked":
                cached.pop(name, None)
                self.unchecked_applications.add(name)
            elif cached.get(name) != loaded[name]:  # keep the same object if nothing has changed, because caches compare with `is`
                cached[name] = loaded[name]
        if names is None:
            self._applied_full_reload = max(reload_number, self._applied_full_reload)
        if not self._reloads_running:
            self._applied_reload_by_name.clear()

    async def ensure_loaded(self) -> None:
        """Raises DatabaseUnavailable if this server has not yet read which certificates are revoked."""
        if self.applications is None:
            await self.reload()

    async def ensure_revocations(self) -> None:
        """Like `ensure_loaded`, for the requests of other servers. Two servers that start together must not wait for each other."""
        if self.applications is None and self._learn_withdrawals is not None:
            policy = await self._executor(self._repository.read_policy, [])
            if not self.is_loaded():
                self.revocation_list.set_stored_revocations(policy.revoked)
        else:
            await self.ensure_loaded()

    def is_loaded(self) -> bool:
        """Whether this server has read the applications since its start."""
        return self.applications is not None

    def cached_application(self, name: str) -> Application | None:
        return self.applications.get(name) if self.applications is not None else None

    def stored_application(self, name: str) -> Application | None:
        """The application that owns the database's rows with this name."""
        cached = self.cached_application(name)
        return None if cached is None or cached.is_lost else cached

    async def load_application(self, name: str) -> Application:
        """Like `load_served_application`, for work on its rows in the database. Raises DatabaseRolledBack if the database has lost
        the application, because the rows with its name may then belong to another one.
        """
        application = await self.load_served_application(name)
        if application.is_lost:
            raise held_error([name])
        return application

    async def load_served_application(self, name: str) -> Application:
        """Return the application. Raises ApplicationNotFound. Raises DatabaseUnavailable if the database cannot be reached,
        and this server has no copy of the application. Raises NoKeyring if it cannot check the application's signature.
        """
        cached = self.cached_application(name)
        if cached is not None:
            return cached
        rights = self._repository.rights
        # Without a keyring, another read would give the same result.
        if VALID_NAME_PATTERN.fullmatch(name) and not (name in self.unchecked_applications and rights.host.keyring is None):
            await self.reload([name])
        if name in self.unchecked_applications:
            raise rights.missing_secret_error()
        cached = self.cached_application(name)
        if cached is None:
            raise ApplicationNotFound(
                f"there is no application {name!r}",
                next_step="check the name with `ssoctl application list`. If the list has it, its deletion was interrupted: repeat it",
            )
        return cached

    async def reload_throttled(self) -> None:
        """Read the rights again, unless that was done a moment ago. So callers without a role cannot keep the database busy."""
        loop = asyncio.get_running_loop()
        started = loop.time()
        if self.applications is not None and started < self._next_reload_at:
            return
        self._next_reload_at = started + MIN_RIGHTS_RELOAD_SECONDS
        try:
            await self.reload()
        except DatabaseUnavailable:
            if self.applications is None:
                raise
        self._next_reload_at = started + max(MIN_RIGHTS_RELOAD_SECONDS, RIGHTS_RELOAD_BACKOFF_FACTOR * (loop.time() - started))

    def missing_secret_error(self) -> Unavailable:
        """The error for a caller whose role or application this server cannot check."""
        return self._repository.rights.missing_secret_error()
