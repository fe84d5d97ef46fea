"""Looks up a caller's own credentials. No role allows a caller to get the credentials of another principal."""

from __future__ import annotations

from datetime import datetime
from typing import NamedTuple

from ssod.access.authorizer import Authority
from ssod.common.cache import Cache
from ssod.common.change_feed import Feed
from ssod.common.executor import Offload
from ssod.common.ports import Audit, Call
from ssod.core.access import Caller
from ssod.core.mappings import keeps_mappings, looked_up
from ssod.db.records import Application, Mapping, SealedMapping
from ssod.errors import InvalidValue, MappingDisabled, MappingNotFound, NoCredentials
from ssod.mappings.repository import MappingRepository
from ssod.mappings.service import key_ids_text, place_of
from ssod.node.state import Node

CACHED_CREDENTIALS = 20_000
CACHED_BYTES = 32 << 20


class Disclosed(NamedTuple):
    """The credentials that a caller gets. If the database cannot be reached, `cached_at` is when they were last known to be
    current.
    """

    application: str
    principal: str
    external_id: str
    credentials: dict[str, str]
    key_id: str
    cached_at: datetime | None


class Credentials:
    def __init__(
        self, node: Node, repository: MappingRepository, authority: Authority, audit: Audit, offload: Offload, feed: Feed
    ) -> None:
        self._node = node
        self._repository = repository
        self._authority = authority
        self._audit = audit
        self._offload = offload
        self._cache: Cache[SealedMapping] = Cache(
            "mapping",
            feed,
            node.clock,
            lambda: node.state.database_lost is not None,
            lambda found: sum(map(len, found.envelopes.values())),
            count=CACHED_CREDENTIALS,
            room=CACHED_BYTES,
        )

    async def look_up(self, call: Call, application_name: str) -> Disclosed:
        """Return the caller's own credentials. Raises MappingNotFound, MappingDisabled, NoCredentials."""
        application = await self._authority.find(application_name)
        self.check(call.caller, application)
        found, cached_at = await self.find(application, call.caller, self._node.state.server)
        self.record(call, "look up credentials", application, found)
        return self.open(application, found, cached_at)

    def check(self, caller: Caller, application: Application) -> None:
        """Raises an error if the caller has no right to use this application, or if the application has no credentials."""
        self._authority.within(caller, "look up own credentials", application)
        self._authority.enabled(application)
        if not keeps_mappings(application.type):
            raise InvalidValue(
                f"application {application.name} is of type {application.type}, which keeps no credentials",
                next_step=f"read a configuration: `ssoctl config get {application.name} NAME`",
            )

    async def find(self, application: Application, caller: Caller, server: str) -> tuple[SealedMapping, datetime | None]:
        """Return the caller's mapping. If the database cannot be reached, also return when the mapping was last known to be
        current. `server` is the server that identified the caller.
        """
        principals = looked_up(application.type, caller, server)

        async def load() -> SealedMapping:
            found = await self._offload(self._repository.first, application.name, principals)
            if found is None:
                raise MappingNotFound(
                    f"application {application.name} has no mapping for {caller.name}",
                    next_step="ask an administrator of the application for one",
                )
            return found

        if application.flags.credential_cache:
            found, cached_at = await self._cache.read((application.name, tuple(sorted(principals))), load)
        else:
            found, cached_at = await load(), None
        if application.leaving:
            mapping = found.mapping._replace(key_ids=application.without_leaving(found.mapping.key_ids))
            found = SealedMapping(mapping, application.without_leaving(found.envelopes))
        _check_usable(application, found.mapping)
        return found, cached_at

    def record(self, call: Call, act: str, application: Application, found: SealedMapping) -> None:
        self._audit.record(call, act, f"{application.name}/{found.mapping.principal}", key_ids_text(found.mapping))

    def open(self, application: Application, found: SealedMapping, cached_at: datetime | None) -> Disclosed:
        keyring = self._node.for_decryption()
        mapping = found.mapping
        credentials = {
            field: keyring.open(place_of(application.name, mapping.principal, field), envelope).decode()
            for field, envelope in sorted(found.envelopes.items())
        }
        return Disclosed(application.name, mapping.principal, mapping.external_id, credentials, key_ids_text(mapping), cached_at)


def _check_usable(application: Application, mapping: Mapping) -> None:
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
            next_step="set them: its user, or an administrator of the application",
        )
