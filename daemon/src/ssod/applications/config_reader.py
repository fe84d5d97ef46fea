"""Reads the configurations of an application. A configuration is a named set of values.

A cache keeps the encrypted values that this server has read (common/cache.py).
"""

import hashlib
from collections.abc import Awaitable, Callable, Container, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import NamedTuple

import msgspec

from ssod.access.authorizer import Permit
from ssod.applications.config_repository import ConfigRepository, OpenedConfig, config_from_row, open_copied_config, rank_config
from ssod.common.cache import Cache, CacheLimits, Key
from ssod.common.pacing import yield_periodically
from ssod.common.ports import Call
from ssod.core.crypto.envelope import CiphertextPlace, cut_key_id
from ssod.core.crypto.keyring import Keyring
from ssod.core.crypto.places import config_place
from ssod.core.names import require_valid_name
from ssod.core.rights import RowId
from ssod.core.row_states import RowState
from ssod.db.changes import Change
from ssod.db.entry_writer import WrittenEntry
from ssod.db.records import Application, ConfigRecord, ConfigSummary
from ssod.db.signing.tables import Plaintexts
from ssod.errors import ConfigNotFound
from ssod.node.context import ServiceBase, ServiceContext

MAX_CONFIG_CACHE_ENTRIES = 2000
MAX_CONFIG_CACHE_BYTES = 32 << 20

# The right for a read, which is also its action in the audit log, by `reveal`.
_READ_ACTION_BY_REVEAL = {False: "read configuration", True: "reveal configuration"}


class DecryptedConfig(NamedTuple):
    """`properties` has the values that the caller asked for. `masked` has the names of the masked fields that have a value.

    `cached_at` is set if the values are not from the database, or if that has lost newer ones. `rank` orders the answers of
    all servers (client/rank.py).
    """

    record: ConfigRecord
    properties: dict[str, str]
    masked: list[str]
    key_id: str
    cached_at: datetime | None
    rank: tuple[int, int] | None = None


class ConfigResponse(msgspec.Struct, frozen=True):
    """`body` is None if the caller already has this answer. `is_provisional`: another server may have a newer one."""

    etag: str
    body: bytes | None
    is_provisional: bool = False


class _EncryptedConfigResponse(NamedTuple):
    """A complete answer, encrypted with the current secret. It may be used again while the server still has the same `application`
    and `keyring` objects.
    """

    application: Application
    keyring: Keyring
    etag: str
    key_id: str
    place: CiphertextPlace
    body: bytes


class _CachedConfig(NamedTuple):
    """A stored configuration, and the encrypted answers that were made from it. `responses[True]` contains the masked values,
    `responses[False]` does not. To repeat an answer, `ssod` only decrypts it. `lost_at` is when this server found that the
    database has lost the configuration. With `is_written`, it comes from a write of this server.
    """

    record: ConfigRecord
    responses: dict[bool, _EncryptedConfigResponse]
    state: RowState | None
    rank: tuple[int, int] | None
    lost_at: datetime | None = None
    is_written: bool = False

    def size(self) -> int:
        return sum(map(len, self.record.envelopes.values()))


@dataclass(frozen=True, slots=True, repr=False)
class _ReadConfig:
    """With `cached_at`, another server may have a newer value. If this request has read the database itself, `plaintexts` has the
    values that were decrypted for that.
    """

    cached: _CachedConfig
    cached_at: datetime | None
    plaintexts: Plaintexts


def format_envelope_key_ids(envelopes: Mapping[str, bytes]) -> str:
    return ",".join(sorted({cut_key_id(envelope).hex() for envelope in envelopes.values()}))


def _cache_key(application: Application, name: str) -> Key:
    return application.name, (name,), application.identity


def _with_served_fields(application: Application, cached: _CachedConfig, *, is_provisional: bool) -> _CachedConfig:
    envelopes = application.omit_deleting_fields(cached.record.envelopes) if application.deleting else cached.record.envelopes
    if is_provisional or cached.lost_at is not None:  # the application may have lost a field since
        envelopes = {field.name: envelopes[field.name] for field in application.fields if field.name in envelopes}
    if envelopes is cached.record.envelopes:
        return cached
    return cached._replace(record=cached.record._replace(envelopes=envelopes), responses={})


def _masked_fields(application: Application, record: ConfigRecord) -> list[str]:
    # A field that the application no longer has counts as masked.
    return sorted(record.envelopes.keys() - {field.name for field in application.fields if not field.masked})


def _config_etag(application: Application, record: ConfigRecord, *, reveal: bool) -> str:
    """The ETag of an answer. It must not depend on the values, because a reader could use it to check a guessed value."""
    names = hashlib.sha256("\n".join(_masked_fields(application, record)).encode()).hexdigest()[:12]
    # A restore of the database can bring back the number of a version. So the ETag also contains the time of the last change.
    microseconds = int(record.updated_at.timestamp() * 1_000_000)
    return f'"{record.version}-{microseconds:x}-{names}-{"revealed" if reveal else "masked"}"'


class ConfigReader(ServiceBase):
    def __init__(self, context: ServiceContext, repository: ConfigRepository) -> None:
        super().__init__(context)
        self._repository = repository
        self._copy = context.copy
        self._cache: Cache[_CachedConfig] = Cache(
            "config",
            context.feed,
            context.node.clock,
            context.copy,
            _CachedConfig.size,
            CacheLimits(MAX_CONFIG_CACHE_ENTRIES, MAX_CONFIG_CACHE_BYTES),
        )

    async def list_configs(self, call: Call, application_name: str) -> list[ConfigSummary]:
        application = await self._policy.load_application(application_name)
        self._authorizer.authorize(call, "list configuration", application, audit="never")
        return await self._executor(self._repository.list_configs, application.name)

    async def find_time_of_version(self, call: Call, application: Application, name: str, version: int) -> datetime | None:
        self._authorizer.authorize(call, "list configuration", application, audit="never")
        return await self._executor(self._repository.find_time_of_version, application.name, name, version)

    def find_cached(self, application: Application, name: str) -> ConfigRecord | None:
        """The stored configuration, if the cache has it for certain. The caller must authorise and audit its use."""
        cached = self._cache.get_fresh(_cache_key(application, name))
        return cached.record if cached is not None and cached.lost_at is None else None

    def forget_older(self, application: Application, name: str, version: int) -> None:
        """The caller knows of this version, whose notification may still be on its way."""
        cached = self._cache.get_fresh(_cache_key(application, name))
        if cached is not None and cached.record.version < version:
            self._cache.invalidate(Change("config", application.name, name))

    async def keep_written(self, application: Application, name: str, write: Awaitable[WrittenEntry]) -> WrittenEntry:
        """Wait for a write, and keep its row, so that the first read needs no database."""
        with self._cache.writing(_cache_key(application, name)) as keep:
            written = await write
            state = written.state
            if state and state.row and state.identity == application.identity:
                record = config_from_row(state.row.columns, dict(state.row.values))
                rank = rank_config(record, state.stamp, self._node.rights.generation)
                keep(_CachedConfig(record, {}, state, rank, is_written=True), written.transaction)
        self.forget_older(application, name, written.version)  # another server may have written the same values
        return written

    async def _read_through_cache(self, application: Application, name: str) -> _ReadConfig:
        self._node.require_not_removed()  # it must not even say that a value is unchanged
        plaintexts: Plaintexts = {}
        row = RowId("config", (application.name, name))

        async def load() -> _CachedConfig:
            nonlocal plaintexts
            opened = await self._executor(self._repository.get_config, application.name, name, application.identity)
            plaintexts = opened.plaintexts
            self._copy.follow([row])
            return self._to_cached(opened)

        async def load_copy() -> tuple[_CachedConfig, datetime]:
            nonlocal plaintexts
            opened, as_of = await self._copy.read([row], open_copied_config, application.identity)
            plaintexts = opened.plaintexts
            return _CachedConfig(opened.record, {}, opened.state, opened.rank), as_of

        key = _cache_key(application, name)
        cached, cached_at = await self._cache.get_or_load(key, load, load_copy)
        decisions = self._node.rights.decisions
        if cached_at is not None and cached.state is not None and decisions.has_destroyed(row, cached.state, decisions.generation):
            self._cache.invalidate(Change("config", application.name, name))
            cached, cached_at = await self._cache.get_or_load(key, load, load_copy)
        if cached.is_written:  # as after a read from the database
            self._copy.follow([row])
        return _ReadConfig(_with_served_fields(application, cached, is_provisional=cached_at is not None), cached_at, plaintexts)

    def _to_cached(self, opened: OpenedConfig) -> _CachedConfig:
        return _CachedConfig(opened.record, {}, opened.state, opened.rank, self._node.utc_now() if opened.is_lost else None)

    def _authorize_read(self, call: Call, application: Application, *, reveal: bool) -> Permit:
        """Raises Forbidden, SsoDisabled, ApplicationDisabled."""
        permit = self._authorizer.authorize(call, _READ_ACTION_BY_REVEAL[reveal], application, audit="later")
        self._authorizer.require_application_enabled(application)
        return permit

    def cached_response(
        self, call: Call, application_name: str, name: str, client_etags: Container[str], *, reveal: bool, version: int = 0
    ) -> ConfigResponse | None:
        """Like `get_response`, but only if the answer is in the cache, and `version` is 0 or the current one. Otherwise, return
        None and do nothing.
        """
        application = self._policy.cached_application(application_name)
        if application is None or (cached := self._cache.get_fresh(_cache_key(application, name))) is None:
            return None
        permit = self._authorize_read(call, application, reveal=reveal)
        sealed = cached.responses.get(reveal) if version in (0, cached.record.version) else None
        if sealed is None or sealed.application is not application:
            return None
        keyring = self._node.keyring_for_decryption()
        if sealed.keyring is not keyring:
            return None
        if sealed.etag in client_etags:
            return ConfigResponse(sealed.etag, None)
        permit.audit(_READ_ACTION_BY_REVEAL[reveal], f"{application_name}/{name}", sealed.key_id)
        return ConfigResponse(sealed.etag, keyring.decrypt(sealed.place, sealed.body))

    async def get_response(
        self,
        call: Call,
        application_name: str,
        name: str,
        client_etags: Container[str],
        serialize: Callable[[DecryptedConfig], bytes],
        *,
        reveal: bool,
    ) -> ConfigResponse:
        """Return the result of `get` as the body of an answer. `serialize` writes the body. If the ETag is in `client_etags`, the
        caller already has this answer, and gets no body.
        """
        application = await self._policy.load_served_application(application_name)
        permit = self._authorize_read(call, application, reveal=reveal)
        key = _cache_key(application, name)
        read = await self._read_through_cache(application, name)
        cached = read.cached
        etag = _config_etag(application, cached.record, reveal=reveal)
        is_provisional = read.cached_at is not None
        if etag in client_etags:
            return ConfigResponse(etag, None, is_provisional)
        config = self._audit_and_decrypt(permit, application, read, reveal=reveal)
        body = serialize(config)
        keyring = self._node.keyring_for_decryption()
        if read.cached_at is None and self._cache.get_fresh(key) is cached and not keyring.decrypt_only:
            place = CiphertextPlace(application.name, "answer", name, "revealed" if reveal else "masked")
            sealed = keyring.encrypt(place, body, self._random)
            before = cached.responses.get(reveal)
            cached.responses[reveal] = _EncryptedConfigResponse(application, keyring, etag, config.key_id, place, sealed)
            self._cache.add_entry_bytes(key, len(sealed) - (len(before.body) if before else 0))
        return ConfigResponse(etag, body, is_provisional)

    async def current_version(self, call: Call, application_name: str, name: str, wanted: int) -> int:
        """The version that a read with `reveal` would return. This discloses no value, so it is not audited."""
        application = await self._policy.load_served_application(application_name)
        self._authorize_read(call, application, reveal=True)
        self.forget_older(application, name, wanted)
        return (await self._read_through_cache(application, name)).cached.record.version

    async def get(self, call: Call, application_name: str, name: str, *, reveal: bool) -> DecryptedConfig:
        """Return a configuration. It has masked values only if `reveal` is true. The audit log then records a disclosure."""
        application = await self._policy.load_served_application(application_name)
        permit = self._authorize_read(call, application, reveal=reveal)
        return self._audit_and_decrypt(permit, application, await self._read_through_cache(application, name), reveal=reveal)

    async def get_first(
        self, call: Call, application_name: str, names: Sequence[str]
    ) -> tuple[list[DecryptedConfig], Sequence[str]]:
        """Like `get` without `reveal`, for the result of `ConfigRepository.get_first_configs`. This bypasses the cache and the
        local copy, so that it does not displace what programs use.
        """
        application = await self._policy.load_served_application(application_name)
        permit = self._authorize_read(call, application, reveal=False)
        self._node.require_not_removed()
        wanted = list(dict.fromkeys(require_valid_name("configuration", name) for name in names))
        found, remaining = await self._executor(self._repository.get_first_configs, application.name, wanted, application.identity)
        configs = []
        for number, opened in enumerate(found):
            await yield_periodically(number)
            cached = _with_served_fields(application, self._to_cached(opened), is_provisional=False)
            configs.append(self._audit_and_decrypt(permit, application, _ReadConfig(cached, None, opened.plaintexts), reveal=False))
        return configs, remaining

    def _audit_and_decrypt(self, permit: Permit, application: Application, read: _ReadConfig, *, reveal: bool) -> DecryptedConfig:
        keyring, record = self._node.keyring_for_decryption(), read.cached.record
        masked = _masked_fields(application, record)
        key_ids = format_envelope_key_ids(record.envelopes)
        permit.audit(_READ_ACTION_BY_REVEAL[reveal], f"{application.name}/{record.name}", key_ids)
        properties = {
            field: (
                read.plaintexts.get((field, envelope))
                or keyring.decrypt(config_place(application.name, record.name, field), envelope)
            ).decode()
            for field, envelope in sorted(record.envelopes.items())
            if reveal or field not in masked
        }
        return DecryptedConfig(record, properties, masked, key_ids, read.cached_at or read.cached.lost_at, read.cached.rank)

    async def reveal_field(self, permit: Permit, action: str, application: Application, name: str, field: str) -> bytes:
        """Return one value, and audit that as `action`. Raises ConfigNotFound."""
        self._authorizer.require_application_enabled(application)
        envelope = (await self._read_through_cache(application, name)).cached.record.envelopes.get(field)
        if envelope is None:
            raise ConfigNotFound(f"configuration {application.name}/{name} has no value for {field}", next_step="give it one")
        keyring = self._node.keyring_for_decryption()
        permit.audit(action, f"{application.name}/{name}/{field}", cut_key_id(envelope).hex())
        return keyring.decrypt(config_place(application.name, name, field), envelope)
