"""Looks up a caller's own credentials. No role allows a caller to get the credentials of another principal."""

from datetime import datetime
from functools import partial
from typing import NamedTuple

from ssod.common.cache import Cache, CacheLimits
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.core.crypto.places import credential_place
from ssod.core.mappings import principals_for_mapping_lookup, supports_mappings
from ssod.core.rights import RowId
from ssod.db.records import Application, EncryptedMapping, Mapping
from ssod.errors import InvalidValue, MappingDisabled, MappingNotFound, NoCredentials
from ssod.mappings.repository import MappingRepository, open_first_copied
from ssod.mappings.service import format_mapping_key_ids
from ssod.node.context import ServiceBase, ServiceContext

MAX_MAPPING_CACHE_ENTRIES = 20_000
MAX_MAPPING_CACHE_BYTES = 32 << 20


class DecryptedCredentials(NamedTuple):
    """The credentials that a caller gets. If the database cannot be reached, `cached_at` is when they were last known to be
    current.
    """

    application: str
    principal: str
    external_id: str
    credentials: dict[str, str]
    key_id: str
    cached_at: datetime | None


class CredentialService(ServiceBase):
    def __init__(self, context: ServiceContext, repository: MappingRepository) -> None:
        super().__init__(context)
        self._repository = repository
        self._copy = context.copy
        self._cache: Cache[EncryptedMapping] = Cache(
            "mapping",
            context.feed,
            context.node.clock,
            context.copy,
            lambda sealed: sum(map(len, sealed.envelopes.values())),
            CacheLimits(MAX_MAPPING_CACHE_ENTRIES, MAX_MAPPING_CACHE_BYTES),
        )

    async def look_up_own(self, call: Call, application_name: str) -> DecryptedCredentials:
        """Return the caller's own credentials. Raises MappingNotFound, MappingDisabled, NoCredentials."""
        application = await self._policy.load_application(application_name)
        permit = self._authorizer.authorize(call, "look up own credentials", application, audit="later")
        self.require_enabled_application(application)
        sealed, cached_at = await self.find_mapping(application, call.caller, self._node.state.server)
        permit.audit(
            "look up credentials", f"{application.name}/{sealed.mapping.principal}", format_mapping_key_ids(sealed.mapping)
        )
        return self.decrypt(application, sealed, cached_at)

    def require_enabled_application(self, application: Application) -> None:
        """Raises an error if the application is disabled, or has no credentials."""
        self._authorizer.require_application_enabled(application)
        if not supports_mappings(application.type):
            raise InvalidValue(
                f"application {application.name} is of type {application.type}, which keeps no credentials",
                next_step=f"read a configuration: `ssoctl config get {application.name} NAME`",
            )

    async def find_mapping(self, application: Application, caller: Caller, server: str) -> tuple[EncryptedMapping, datetime | None]:
        """Return the caller's mapping. If the database cannot be reached, also return when the mapping was last known to be
        current. `server` is the server that identified the caller.
        """
        principals = principals_for_mapping_lookup(application.type, caller, server)

        rows = [RowId("mapping", (application.name, each)) for each in principals] if application.flags.credential_cache else []

        async def load() -> EncryptedMapping:
            sealed = await self._executor(
                self._repository.find_first_by_position, application.name, principals, application.identity
            )
            if sealed is None:
                raise MappingNotFound(
                    f"application {application.name} has no mapping for {caller.name}",
                    next_step="ask an administrator of the application for one",
                )
            self._copy.follow(rows)
            return sealed

        if rows:
            load_copy = partial(self._copy.read, rows, open_first_copied, application.identity)
            key = application.name, tuple(sorted(principals)), application.identity
            sealed, cached_at = await self._cache.get_or_load(key, load, load_copy)
        else:
            sealed, cached_at = await load(), None
        if application.deleting:
            mapping = sealed.mapping._replace(key_ids=application.omit_deleting_fields(sealed.mapping.key_ids))
            sealed = EncryptedMapping(mapping, application.omit_deleting_fields(sealed.envelopes))
        _require_usable_mapping(application, sealed.mapping)
        return sealed, cached_at

    def decrypt(self, application: Application, sealed: EncryptedMapping, cached_at: datetime | None) -> DecryptedCredentials:
        keyring = self._node.keyring_for_decryption()
        mapping = sealed.mapping
        credentials = {
            field: keyring.decrypt(credential_place(application.name, mapping.principal, field), envelope).decode()
            for field, envelope in sorted(sealed.envelopes.items())
        }
        return DecryptedCredentials(
            application.name, mapping.principal, mapping.external_id, credentials, format_mapping_key_ids(mapping), cached_at
        )


def _require_usable_mapping(application: Application, mapping: Mapping) -> None:
    # Use only the first mapping that applies to the caller. If it is disabled, the caller must not get the account of the next one.
    if not mapping.enabled:
        by = [
            who
            for who, disabled in (
                ("its user", mapping.disabled_by_user),
                ("an administrator", mapping.disabled_by_administrator),
            )
            if disabled
        ]
        raise MappingDisabled(
            f"the mapping of {mapping.principal} in application {application.name} is disabled by {' and by '.join(by)}",
            next_step="the person who disabled it can enable it",
        )
    if not mapping.key_ids and application.fields:
        raise NoCredentials(
            f"the mapping of {mapping.principal} in application {application.name} has no credentials",
            next_step="its user or an administrator of the application can set them",
        )
