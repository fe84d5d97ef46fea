"""Decides what callers may do, in the whole environment and in each application. This also works while the database cannot be
reached, because the server has a copy of the rights.
"""

from __future__ import annotations

import asyncio
import itertools
import re
from collections.abc import Callable, Collection, Iterable, Sequence
from datetime import datetime

from msgspec.structs import astuple

from ssod.access.repository import StandingRepository
from ssod.common.executor import Offload
from ssod.core.access import RIGHTS, Caller, Grants, Role, require, roles
from ssod.core.ha.ledger import LedgerRevocation
from ssod.core.limits import NAME_CHARACTERS
from ssod.db.records import Application, Revocation
from ssod.errors import ApplicationDisabled, ApplicationNotFound, CertificateRevoked, DatabaseUnavailable, SsoDisabled

# A valid application name. `find` does not ask the database for other names.
NAME = re.compile(rf"[A-Za-z0-9]([A-Za-z0-9._-]{{0,{NAME_CHARACTERS - 2}}}[A-Za-z0-9])?")

# If a caller has no role, read the rights again, because the role may be new. Then do not repeat this for MISS_PAUSE seconds, or
# for MISS_SHARE times the duration of the read if that is longer.
MISS_PAUSE = 0.2
MISS_SHARE = 10


class Authority:
    """`configured` are the roles from this server's configuration file. They are always valid on this server, whatever the database
    says, so that its administrators cannot be locked out.
    """

    def __init__(self, repository: StandingRepository, offload: Offload, configured: Grants) -> None:
        self._repository = repository
        self._offload = offload
        self._known: dict[str, Application] | None = None
        self._looks_from = float("-inf")
        # Reloads are numbered. `_asked` is the number of the newest one, and `_under_way` is how many are running.
        self._asked = 0
        self._under_way = 0
        # For the environment-wide data, `_taken` is the number of the newest reload whose result was used. `_taken_whole` is the
        # same for reloads of all applications, and `_taken_alone` for reloads of single applications, by their names.
        self._taken = 0
        self._taken_whole = 0
        self._taken_alone: dict[str, int] = {}
        self.configured = configured
        self.stored = Grants()
        self.disabled_at: datetime | None = None
        self.refused: list[Revocation] = []
        self.revoked: dict[str, Revocation] = {}
        # The revocations in the database, and those in this server's ledger. A restored database may lack some.
        self._stored_revocations: Sequence[Revocation] = ()
        self._remembered: Sequence[Revocation] = ()
        self.revocations_changed: Callable[[], None] = lambda: None
        self._grants = configured
        # For each caller's name, one application in which that caller has a role.
        self._found: dict[str, str] = {}

    def configure(self, configured: Grants) -> None:
        self.configured = configured
        self._grants = configured | self.stored

    async def reload(self, names: Collection[str] | None = None) -> None:
        """Read the environment-wide data again, and the applications in `names`. Without `names`, read all applications.

        If the database cannot be reached, this keeps the old copy, and raises DatabaseUnavailable.
        """
        if self._known is None:
            names = None
        self._asked += 1
        asked = self._asked
        self._under_way += 1
        try:
            standing = await self._offload(self._repository.read, names)
        finally:
            self._under_way -= 1
        # Reloads overlap: an older result must not overwrite a newer one.
        self._take_applications(asked, names, standing.applications)
        if asked < self._taken:
            return
        self._taken = asked
        self.stored = Grants.of(standing.members)
        self._grants = self.configured | self.stored
        self.disabled_at = standing.disabled_at
        self._stored_revocations = standing.revoked
        self._update_revocations()

    def remember(self, revocations: Iterable[LedgerRevocation]) -> None:
        """Refuse these certificates, even if the database does not list them."""
        self._remembered = [Revocation(*astuple(each)) for each in revocations]
        self._update_revocations()

    def _update_revocations(self) -> None:
        refused = sorted({(each.key, each.serial): each for each in (*self._remembered, *self._stored_revocations)}.values())
        if refused != self.refused:
            self.refused, self.revoked = refused, {each.key: each for each in refused}
            self.revocations_changed()

    def _take_applications(self, asked: int, names: Collection[str] | None, applications: Sequence[Application]) -> None:
        if self._known is None:
            self._known = {}
        known, found = self._known, {each.name: each for each in (a.served for a in applications) if each}
        for name in known.keys() | found.keys() if names is None else names:
            if asked < max(self._taken_whole, self._taken_alone.get(name, 0)):
                continue
            if names is not None:
                self._taken_alone[name] = asked
            if name not in found:
                known.pop(name, None)
            elif known.get(name) != found[name]:  # keep the same object if nothing has changed, because caches compare with `is`
                known[name] = found[name]
        if names is None:
            self._taken_whole = max(asked, self._taken_whole)
        if not self._under_way:
            self._taken_alone.clear()

    def refuse_revoked(self, key: str) -> None:
        revocation = self.revoked.get(key)
        if revocation is not None:
            raise CertificateRevoked(
                f"the certificate of {revocation.name} has been revoked since {revocation.revoked_at:%Y-%m-%dT%H:%M:%SZ}",
                next_step="if it is a server that is to come back, add it with add_server.yml, which gives it a new one",
            )

    async def ensure_revocations(self) -> None:
        """Raises DatabaseUnavailable if this server has not yet read which certificates are revoked."""
        if self._known is None:
            await self.reload()

    def has_read(self) -> bool:
        """Whether this server has read the applications since its start."""
        return self._known is not None

    def known(self, name: str) -> Application | None:
        return self._known.get(name) if self._known is not None else None

    async def find(self, name: str) -> Application:
        """Return the application. Raises ApplicationNotFound. Raises DatabaseUnavailable if the database cannot be reached,
        and this server has no copy of the application.
        """
        known = self.known(name)
        if known is not None:
            return known
        if NAME.fullmatch(name):
            await self.reload([name])
        known = self.known(name)
        if known is None:
            raise ApplicationNotFound(
                f"there is no application {name!r}",
                next_step="see `ssoctl application list`; if it is there, its deletion is not complete: delete it again",
            )
        return known

    async def _look_again(self) -> None:
        """Read the rights again, unless that was done a moment ago. So callers without a role cannot keep the database busy."""
        loop = asyncio.get_running_loop()
        began = loop.time()
        if self._known is not None and began < self._looks_from:
            return
        self._looks_from = began + MISS_PAUSE
        try:
            await self.reload()
        except DatabaseUnavailable:
            if self._known is None:
                raise
        self._looks_from = began + max(MISS_PAUSE, MISS_SHARE * (loop.time() - began))

    def everywhere(self, caller: Caller, act: str) -> None:
        """Raises Forbidden unless an environment-wide role of the caller allows the act."""
        require(act, caller, self.held_everywhere(caller))

    async def anywhere(self, caller: Caller, act: str) -> None:
        """Raises Forbidden if no role of the caller allows the act, neither in the environment nor in any application.

        Use this only to decide whether to read a large request. Before `ssod` carries out the request, it must check the exact
        right. Raises DatabaseUnavailable.
        """
        if not self._may_anywhere(caller, act):
            await self._look_again()  # the role may have been granted a moment ago
            if not self._may_anywhere(caller, act):
                require(act, caller, frozenset())

    def _may_anywhere(self, caller: Caller, act: str) -> bool:
        if roles(caller, self._grants) & RIGHTS[act]:
            return True
        # There may be thousands of applications. So first try the one in which this caller had a role last time.
        last = self.known(self._found.get(caller.name, ""))
        for application in itertools.chain([last] if last is not None else [], (self._known or {}).values()):
            if self.held(caller, application) & RIGHTS[act]:
                self._found[caller.name] = application.name
                return True
        return False

    def held_everywhere(self, caller: Caller) -> frozenset[Role]:
        # Before its first read of the database, a server does not know which certificates are revoked. So it refuses all callers
        # with a certificate.
        if self._known is None and caller.name.startswith("certificate:"):
            raise DatabaseUnavailable(
                f"whether the certificate of {caller.name.partition(':')[2]} is revoked cannot be known yet",
                next_step="this server has not reached the SSO database yet: `ssoctl status` on its host says what to do",
            )
        return roles(caller, self._grants)

    def held(self, caller: Caller, application: Application) -> frozenset[Role]:
        return roles(caller, self._grants, application.administrators, application.users)

    def within(self, caller: Caller, act: str, application: Application) -> None:
        """Raises Forbidden unless a role of the caller allows the act in this application."""
        require(act, caller, self.held(caller, application), f"application {application.name}")

    def enabled(self, application: Application) -> None:
        """Raises SsoDisabled or ApplicationDisabled. In both cases, no caller gets a value, whatever role the caller has."""
        self.sso_enabled()
        if not application.enabled:
            raise ApplicationDisabled(f"application {application.name} is disabled", next_step="enable the application")

    def sso_enabled(self) -> None:
        if self.disabled_at is not None:
            raise SsoDisabled(
                f"SSO has been disabled everywhere since {self.disabled_at:%Y-%m-%dT%H:%M:%SZ}",
                next_step="an SSO administrator enables it with `ssoctl sso enable`",
            )
