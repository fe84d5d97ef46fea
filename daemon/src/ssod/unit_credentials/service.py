"""Gives values to systemd units when they start, as systemd credentials. A grant says which unit gets which value, and under which
name.
"""

import re
from datetime import datetime
from functools import partial

from ssod.access.authorizer import NO_ROLE_REQUIRED
from ssod.applications.config_reader import ConfigReader
from ssod.common.cache import Cache, CacheLimits
from ssod.common.ports import Call, NotInCopy
from ssod.core.limits import MAX_UNIT_AND_CREDENTIAL_LENGTH
from ssod.core.names import require_valid_name
from ssod.core.rights import RowId
from ssod.core.units import SYSTEMD_UNIT_PATTERN, unit_template_name
from ssod.db.applications import require_config_store, require_declared_fields
from ssod.db.changes import Change
from ssod.db.records import Application, UnitCredential
from ssod.errors import Forbidden, InvalidValue, UnitCredentialNotFound
from ssod.node.context import ServiceBase, ServiceContext
from ssod.unit_credentials.repository import UnitCredentialRepository, open_first_copied

MAX_GRANT_CACHE_ENTRIES = 2000
ESTIMATED_CACHED_GRANT_BYTES = 1000

# A grant, and the identity of its application.
_CachedGrant = tuple[UnitCredential, int | None]

UNIT_CREDENTIAL_NAME_PATTERN = re.compile(r"(?!\.{1,2}\Z)[A-Za-z0-9_.-]+")


def check_unit_and_credential_names(unit: str, credential: str) -> None:
    """Raises InvalidValue if systemd does not accept these names, or if they are too long."""
    if not SYSTEMD_UNIT_PATTERN.fullmatch(unit):
        raise InvalidValue(
            f"{unit!r} is not a unit that starts processes",
            next_step="write its whole name: job.service, or job@.service for a template",
        )
    if not UNIT_CREDENTIAL_NAME_PATTERN.fullmatch(credential):
        raise InvalidValue(f"credential {credential!r} is not allowed", next_step="use letters, digits, and . _ -")
    if len(unit) + len(credential) > MAX_UNIT_AND_CREDENTIAL_LENGTH:
        raise InvalidValue(
            f"{unit} and {credential} have {len(unit) + len(credential)} characters together, "
            f"and systemd allows at most {MAX_UNIT_AND_CREDENTIAL_LENGTH}",
            next_step="choose a shorter name for the credential",
        )


class UnitCredentialService(ServiceBase):
    def __init__(self, context: ServiceContext, repository: UnitCredentialRepository, configurations: ConfigReader) -> None:
        super().__init__(context)
        self._repository = repository
        self._copy = context.copy
        self._configurations = configurations
        self._cache: Cache[_CachedGrant] = Cache(
            "unit-credential",
            context.feed,
            context.node.clock,
            context.copy,
            lambda _unused: ESTIMATED_CACHED_GRANT_BYTES,
            CacheLimits(MAX_GRANT_CACHE_ENTRIES, MAX_GRANT_CACHE_ENTRIES * 2 * ESTIMATED_CACHED_GRANT_BYTES),
        )

    async def list_grants(self, call: Call, application_name: str, **only: str) -> list[UnitCredential]:
        application = await self._policy.load_application(application_name)
        self._authorizer.authorize(call, "list configuration", application, audit="never")
        return await self._executor(self._repository.list_grants, application.name, **only)

    async def get_grant(self, call: Call, application_name: str, unit: str, credential: str) -> UnitCredential:
        for grant in await self.list_grants(call, application_name, unit=unit, credential=credential):
            if (grant.unit, grant.credential) == (unit, credential):
                return grant
        await self._executor(self._repository.require_not_lost, application_name, unit, credential)
        raise UnitCredentialNotFound(f"application {application_name} gives unit {unit} no credential {credential}")

    async def put_grant(self, call: Call, grant: UnitCredential, *, dry_run: bool) -> bool:
        """Create or change a grant. Returns whether this changes anything. The application must already have the field whose value
        the unit gets. The configuration that contains this value can be created later.
        """
        application = await self._policy.load_application(grant.application)
        permit = self._authorizer.authorize(call, "manage unit credentials", application, audit="later")
        check_unit_and_credential_names(grant.unit, grant.credential)
        require_valid_name("configuration", grant.config)
        require_config_store(application)
        require_declared_fields(application, [grant.field])
        if not dry_run:
            permit.audit(
                "change unit credential", f"{grant.application}/{grant.config}/{grant.field}: {grant.credential} of {grant.unit}"
            )
        return await self._executor(self._repository.put, grant, self._author(permit), dry_run=dry_run)

    async def delete_grant(self, call: Call, application_name: str, unit: str, credential: str, *, dry_run: bool) -> UnitCredential:
        application = await self._policy.load_served_application(application_name)
        permit = self._authorizer.authorize(call, "manage unit credentials", application, audit="later", may_be_held=True)
        if not dry_run:
            permit.audit("delete unit credential", f"{application.name}: {credential} of {unit}")
        return await self._executor(
            self._repository.delete, application.name, unit, credential, self._author(permit), dry_run=dry_run
        )

    async def load_value(self, call: Call, unit: str, credential: str) -> bytes:
        """Return the value of the credential that a unit asks for. The unit itself is the caller. It needs a grant, but no role.

        Raises Forbidden if there is no grant, and the errors of ConfigReader.reveal_field.
        """
        try:
            grant, application = await self._find_grant(unit, credential)
        except UnitCredentialNotFound as error:
            raise Forbidden(
                error.detail,
                next_step=f"ssoctl unit-credential set APP {unit} {credential} NAME FIELD",
                act="load unit credential",
                subject=credential,
            ) from None
        permit = self._authorizer.authorize(call, NO_ROLE_REQUIRED, audit="later")
        return await self._configurations.reveal_field(permit, "load unit credential", application, grant.config, grant.field)

    async def _find_grant(self, unit: str, credential: str) -> tuple[UnitCredential, Application]:
        """Return the grant for this credential, and its application. If the database is lost, use the cache or the local copy."""
        template = unit_template_name(unit)
        units = [unit, template] if template else [unit]
        key = ("", tuple(f"{each}/{credential}" for each in units), None)
        rows = [RowId("unit_credential", (each, credential)) for each in units]

        async def load() -> _CachedGrant:
            grant = await self._executor(self._repository.find, units, credential)
            return grant, (await self._policy.load_application(grant.application)).identity

        async def load_copy() -> tuple[_CachedGrant, datetime]:
            (grant, identity), as_of = await self._copy.read(rows, partial(open_first_copied, units))
            if identity != (await self._policy.load_application(grant.application)).identity:
                raise NotInCopy("its local copy has the grant of another application with this name")
            return (grant, identity), as_of

        while True:
            (grant, identity), _unused = await self._cache.get_or_load(key, load, load_copy)
            application = await self._policy.load_application(grant.application)
            if application.identity == identity:
                return grant, application
            self._cache.invalidate(Change("unit-credential", "", grant.name))  # it is of an earlier application with this name
