"""Reads and changes the configurations of an application. A configuration is a named set of values.

A cache keeps the encrypted values that this server has read (common/cache.py).
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Container, Mapping
from datetime import datetime
from functools import partial
from typing import NamedTuple

from ssod.access.authorizer import Authority
from ssod.applications.ciphertexts import Ciphertexts
from ssod.applications.encryption import Encryption
from ssod.applications.repository import ApplicationRepository, add_field
from ssod.applications.service import check_name
from ssod.common.cache import Cache
from ssod.common.change_feed import Feed
from ssod.common.executor import Offload
from ssod.common.ports import Audit, Call
from ssod.core.crypto.envelope import Place
from ssod.core.crypto.keyring import Keyring, Random
from ssod.db.records import Application, ConfigEntry, ConfigRecord
from ssod.errors import ConfigNotFound, InvalidValue, VersionConflict
from ssod.node.state import Node

CACHED_CONFIGURATIONS = 2000
CACHED_BYTES = 32 << 20


class Changes(NamedTuple):
    """What a new version of a configuration changes: the names of fields, never values."""

    added: list[str]
    changed: list[str]
    removed: list[str]

    def __bool__(self) -> bool:
        return any((self.added, self.changed, self.removed))


class Configuration(NamedTuple):
    """`properties` has the values that the caller asked for. `masked` has the names of the masked fields that have a value.

    If the database cannot be reached, `cached_at` is when the values were last known to be current.
    """

    record: ConfigRecord
    properties: dict[str, str]
    masked: list[str]
    key_id: str
    cached_at: datetime | None


class Answer(NamedTuple):
    """`body` is None if the caller already has this answer."""

    etag: str
    body: bytes | None


class _Sealed(NamedTuple):
    """A complete answer, encrypted with the current secret. It may be used again while the server still has the same `application`
    and `keyring` objects.
    """

    application: Application
    keyring: Keyring
    etag: str
    key_id: str
    body: bytes


class _Kept(NamedTuple):
    """A stored configuration, and the encrypted answers that were made from it. `answers[True]` contains the masked values,
    `answers[False]` does not. To repeat an answer, `ssod` only decrypts it.
    """

    record: ConfigRecord
    answers: dict[bool, _Sealed]

    def size(self) -> int:
        return sum(map(len, self.record.envelopes.values()))


def place_of(application: str, name: str, field: str) -> Place:
    return Place(application, "config", name, field)


def _key_ids_text(envelopes: Mapping[str, bytes]) -> str:
    return ",".join(sorted({envelope[1:17].hex() for envelope in envelopes.values()}))


def _answer_place(application: str, name: str, *, reveal: bool) -> Place:
    return Place(application, "answer", name, "revealed" if reveal else "masked")


def _masked(application: Application, record: ConfigRecord) -> list[str]:
    # A field that the application no longer has counts as masked.
    return sorted(record.envelopes.keys() - {field.name for field in application.fields if not field.masked})


def _etag(application: Application, record: ConfigRecord, *, reveal: bool) -> str:
    """The ETag of an answer. It must not depend on the values, because a reader could use it to check a guessed value."""
    names = hashlib.sha256("\n".join(_masked(application, record)).encode()).hexdigest()[:12]
    # If a configuration is deleted and created again, its version is 1 again. So the ETag also contains the time of the last
    # change.
    written = int(record.updated_at.timestamp() * 1_000_000)
    return f'"{record.version}-{written:x}-{names}-{"revealed" if reveal else "masked"}"'


class Configurations:
    def __init__(
        self,
        node: Node,
        repository: ApplicationRepository,
        authority: Authority,
        encryption: Encryption,
        audit: Audit,
        offload: Offload,
        random: Random,
        feed: Feed,
    ) -> None:
        self._node = node
        self._repository = repository
        self._authority = authority
        self._encryption = encryption
        self._audit = audit
        self._offload = offload
        self._random = random
        self._cache: Cache[_Kept] = Cache(
            "config",
            feed,
            node.clock,
            lambda: node.state.database_lost is not None,
            _Kept.size,
            count=CACHED_CONFIGURATIONS,
            room=CACHED_BYTES,
        )

    async def names(self, call: Call, application_name: str) -> list[ConfigEntry]:
        application = await self._authority.find(application_name)
        self._authority.within(call.caller, "list configuration", application)
        return await self._offload(self._repository.configs, application.name)

    async def _read(self, application: Application, name: str) -> tuple[_Kept, datetime | None]:
        async def load() -> _Kept:
            return _Kept(await self._offload(self._repository.config, application.name, name), {})

        kept, cached_at = await self._cache.read((application.name, (name,)), load)
        if application.leaving:
            record = kept.record._replace(envelopes=application.without_leaving(kept.record.envelopes))
            kept = _Kept(record, {})
        return kept, cached_at

    def _allow(self, call: Call, application: Application, *, reveal: bool) -> str:
        """Return the name of the act for the audit log. Raises Forbidden, ApplicationDisabled."""
        act = "reveal configuration" if reveal else "read configuration"
        self._authority.within(call.caller, act, application)
        if reveal:
            self._authority.enabled(application)
        self._authority.sso_enabled()
        return act

    def at_hand(self, call: Call, application_name: str, name: str, known: Container[str], *, reveal: bool) -> Answer | None:
        """Like `answer`, but only if the answer is in the cache. Otherwise, return None and do nothing."""
        application = self._authority.known(application_name)
        if application is None:
            return None
        act = self._allow(call, application, reveal=reveal)
        kept = self._cache.exact((application_name, (name,)))
        sealed = kept.answers.get(reveal) if kept is not None else None
        if sealed is None or sealed.application is not application:
            return None
        keyring = self._node.for_decryption()
        if sealed.keyring is not keyring:
            return None
        if sealed.etag in known:
            return Answer(sealed.etag, None)
        self._audit.record(call, act, f"{application_name}/{name}", sealed.key_id)
        return Answer(sealed.etag, keyring.open(_answer_place(application_name, name, reveal=reveal), sealed.body))

    async def answer(
        self,
        call: Call,
        application_name: str,
        name: str,
        known: Container[str],
        shape: Callable[[Configuration], bytes],
        *,
        reveal: bool,
    ) -> Answer:
        """Return the result of `get` as the body of an answer. `shape` writes the body. If the ETag is in `known`, the caller
        already has this answer, and gets no body.
        """
        application = await self._authority.find(application_name)
        act = self._allow(call, application, reveal=reveal)
        key = (application.name, (name,))
        kept, cached_at = await self._read(application, name)
        etag = _etag(application, kept.record, reveal=reveal)
        if etag in known:
            return Answer(etag, None)
        found = self._open(call, act, application, kept.record, cached_at, reveal=reveal)
        body = shape(found)
        if cached_at is None and self._cache.exact(key) is kept:
            keyring = self._node.for_decryption()
            sealed = keyring.seal(_answer_place(application.name, name, reveal=reveal), body, self._random)
            before = kept.answers.get(reveal)
            kept.answers[reveal] = _Sealed(application, keyring, etag, found.key_id, sealed)
            self._cache.grow(key, len(sealed) - (len(before.body) if before else 0))
        return Answer(etag, body)

    async def get(self, call: Call, application_name: str, name: str, *, reveal: bool) -> Configuration:
        """Return a configuration. It has masked values only if `reveal` is true. The audit log then records a disclosure."""
        application = await self._authority.find(application_name)
        act = self._allow(call, application, reveal=reveal)
        kept, cached_at = await self._read(application, name)
        return self._open(call, act, application, kept.record, cached_at, reveal=reveal)

    def _open(
        self, call: Call, act: str, application: Application, record: ConfigRecord, cached_at: datetime | None, *, reveal: bool
    ) -> Configuration:
        keyring = self._node.for_decryption()
        masked = _masked(application, record)
        key_ids = _key_ids_text(record.envelopes)
        self._audit.record(call, act, f"{application.name}/{record.name}", key_ids)
        properties = {
            field: keyring.open(place_of(application.name, record.name, field), envelope).decode()
            for field, envelope in sorted(record.envelopes.items())
            if reveal or field not in masked
        }
        return Configuration(record, properties, masked, key_ids, cached_at)

    async def value(self, call: Call, act: str, application_name: str, name: str, field: str) -> bytes:
        """Return one value, and record `act` in the audit log. Does not check the caller's rights. Raises ConfigNotFound."""
        application = await self._authority.find(application_name)
        self._authority.enabled(application)
        kept, _ = await self._read(application, name)
        envelope = kept.record.envelopes.get(field)
        if envelope is None:
            raise ConfigNotFound(f"configuration {application.name}/{name} has no value for {field}", next_step="give it one")
        keyring = self._node.for_decryption()
        self._audit.record(call, act, f"{application.name}/{name}/{field}", envelope[1:17].hex())
        return keyring.open(place_of(application.name, name, field), envelope)

    async def put(
        self,
        call: Call,
        application_name: str,
        name: str,
        given: dict[str, str] | Ciphertexts,
        if_version: int | None,
        *,
        dry_run: bool,
    ) -> tuple[int, Changes]:
        """Replace all values of a configuration. If the stored values are the same, nothing is stored. Returns the version and the
        names of the changed fields.
        """
        application = await self._authority.find(application_name)
        self._authority.within(call.caller, "change configuration", application)
        check_name("configuration", name)
        if isinstance(given, Ciphertexts):
            given = given.opened(self._node.for_decryption(), partial(place_of, application.name, name))
        properties = given
        self._check_fields(application, properties)
        before = await self._stored(application.name, name)
        found = before.version if before else 0
        if if_version is not None and if_version != found:
            raise VersionConflict(
                f"configuration {application.name}/{name} is at version {found}, and version {if_version} was expected",
                next_step="read it again and repeat the change",
            )
        changes = self._compare(call, application.name, name, before, properties)
        if dry_run or (before is not None and not changes):
            return found, changes

        async def write(keyring: Keyring) -> int:
            self._audit.record(call, "change configuration", f"{application.name}/{name}", keyring.current.id.hex())
            sealed = self._seal(keyring, application.name, name, properties)
            record = ConfigRecord(application.name, name, found, self._node.clock.now().utc, sealed)
            return await self._offload(self._repository.put_config, record, keyring.current.id, found)

        return await self._encryption.under_current(write), changes

    async def delete(self, call: Call, application_name: str, name: str, *, dry_run: bool) -> int:
        application = await self._authority.find(application_name)
        self._authority.within(call.caller, "change configuration", application)
        if dry_run:
            return (await self._offload(self._repository.config, application.name, name)).version
        self._audit.record(call, "delete configuration", f"{application.name}/{name}")
        return await self._offload(self._repository.delete_config, application.name, name)

    async def _stored(self, application: str, name: str) -> ConfigRecord | None:
        try:
            return await self._offload(self._repository.config, application, name)
        except ConfigNotFound:
            return None

    @staticmethod
    def _check_fields(application: Application, properties: dict[str, str]) -> None:
        unknown = sorted(set(properties) - {field.name for field in application.fields})
        if unknown:
            raise InvalidValue(
                f"application {application.name} has no field {', '.join(unknown)}",
                next_step=add_field(application.name),
            )

    def _seal(self, keyring: Keyring, application: str, name: str, properties: dict[str, str]) -> dict[str, bytes]:
        return {
            field: keyring.seal(place_of(application, name, field), value.encode(), self._random)
            for field, value in properties.items()
        }

    def _compare(self, call: Call, application: str, name: str, before: ConfigRecord | None, wanted: dict[str, str]) -> Changes:
        stored = before.envelopes if before else {}
        changed = []
        if stored:
            keyring = self._node.for_decryption()
            # The answer shows whether a guessed value is right, so audit it like a disclosure.
            self._audit.record(call, "compare configuration", f"{application}/{name}", _key_ids_text(stored))
            changed = [
                field
                for field in stored.keys() & wanted.keys()
                if keyring.open(place_of(application, name, field), stored[field]) != wanted[field].encode()
            ]
        return Changes(sorted(wanted.keys() - stored.keys()), sorted(changed), sorted(stored.keys() - wanted.keys()))
