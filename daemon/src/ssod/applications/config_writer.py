"""Changes and deletes the configurations of an application."""

from collections.abc import Mapping
from functools import partial

from ssod.access.authorizer import Permit
from ssod.applications.ciphertexts import Ciphertexts, diff_encrypted_fields, encrypt_fields
from ssod.applications.config_reader import ConfigReader, format_envelope_key_ids
from ssod.applications.config_repository import ConfigRepository, OpenedConfig, config_not_found_error
from ssod.applications.encryption import EncryptionService
from ssod.applications.repository import require_expected_version
from ssod.common.batcher import MAX_BATCH_ITEMS, Batcher
from ssod.common.ports import Call
from ssod.core.config_notes import NO_NOTES
from ssod.core.config_size import require_config_size, size_of_encrypted
from ssod.core.crypto.keyring import Keyring, RandomBytesSource
from ssod.core.crypto.places import config_place
from ssod.core.field_dates import date_changes, next_dates, require_values_for_dates
from ssod.core.generation import GenerationRule, generate_value
from ssod.core.history import Changes
from ssod.core.names import require_valid_name
from ssod.core.rights import RowId, rejected_row_error
from ssod.db.applications import require_declared_fields
from ssod.db.entries import MAX_BATCH_BYTES
from ssod.db.entry_writer import EntryWrite, WriteContext, WriteOptions, WrittenEntry
from ssod.db.records import Application, ConfigRecord
from ssod.db.signing.tables import Plaintexts
from ssod.errors import InvalidValue, Rejected, RowNotTrusted
from ssod.node.context import ServiceBase, ServiceContext


def generate_values(values: Mapping[str, str], rules: Mapping[str, GenerationRule], random: RandomBytesSource) -> dict[str, str]:
    """A value for every field in `rules`. Raises InvalidValue if one of them is also in `values`."""
    if both := sorted(values.keys() & rules.keys()):
        raise InvalidValue(f"these fields have a value, and are also to be generated: {', '.join(both)}", next_step="choose one")
    return {field: generate_value(field, rule, random) for field, rule in rules.items()}


def _require_size(subject: str, stored: Mapping[str, bytes], values: Mapping[str, str], changes: Changes) -> None:
    changed = set(changes.names)
    kept = size_of_encrypted(each for field, each in stored.items() if field not in changed)
    new = sum(len(each.encode()) for field, each in values.items() if field in changed)
    require_config_size(subject, size_of_encrypted(stored.values()), kept + new)


class ConfigWriter(ServiceBase):
    def __init__(
        self, context: ServiceContext, repository: ConfigRepository, reader: ConfigReader, encryption: EncryptionService
    ) -> None:
        super().__init__(context)
        self._repository = repository
        self._reader = reader
        self._encryption = encryption
        self._find = Batcher(context.executor, repository.find_to_replace, lambda key: key)
        self._write = Batcher(context.executor, repository.put_configs, lambda write: (write.application, write.name))

    async def put(
        self,
        call: Call,
        application_name: str,
        name: str,
        values: dict[str, str] | Ciphertexts,
        options: WriteOptions,
        *,
        dry_run: bool,
    ) -> WrittenEntry:
        """Store the values as a new version, unless the stored ones are the same. Without `if_version`, this never conflicts with
        another write.
        """
        application = await self._policy.load_application(application_name)
        permit = self._authorizer.authorize(call, "change configuration", application, audit="later")
        require_valid_name("configuration", name)
        subject, place = f"{application.name}/{name}", partial(config_place, application.name, name)
        if isinstance(values, Ciphertexts):
            values = values.decrypt(self._node.keyring_for_decryption(), place)
        require_declared_fields(application, [*values, *options.generate, *options.dates])
        values = values | generate_values(values, options.generate, self._random)  # only the transaction knows which are needed
        cached = None if dry_run else self._find_changed_in_cache(application, name, values, options)
        before, plaintexts = cached or await self._find_stored(application.name, name, options)
        options = options._replace(skips_unchanged=cached is not None and not options.is_cas)  # a notification may be on its way
        version = before.version if before else 0
        if before is not None or not options.is_cas:  # only the transaction looks for a deleted version
            require_expected_version(f"configuration {subject}", version, options.if_version)
        changes = self._compare(permit, before, plaintexts, values, options)
        _require_size(subject, before.envelopes if before else {}, values, changes)
        new_dates = self._compare_dates(before, changes, options) if options.dates else []
        if dry_run and before is None and options.generate:
            await self._executor(self._repository.check_generation, application, name)
        if dry_run or (before is not None and before.rejected is None and not (changes or new_dates or options.is_cas)):
            self._reader.forget_older(application, name, version)
            return WrittenEntry(version, changes, before.updated_at if before else self._node.utc_now(), new_dates)

        async def write(keyring: Keyring) -> WrittenEntry:
            permit.audit("change configuration", subject, keyring.current.id.hex())
            sealed = encrypt_fields(keyring, place, values, self._random)
            entry = EntryWrite(
                application=application.name,
                name=name,
                envelopes=sealed,
                options=options,
                context=WriteContext(key_id=keyring.current.id, author=self._author(permit), now=self._node.utc_now()),
                plaintexts={**plaintexts, **{each: values[each[0]].encode() for each in sealed.items()}},
            )
            is_small = sum(map(len, entry.plaintexts.values())) < MAX_BATCH_BYTES // MAX_BATCH_ITEMS
            return await self._reader.keep_written(application, name, (self._write if is_small else self._write.run_alone)(entry))

        written = await self._encryption.write_with_current_keyring(write)
        if written.changed_names or not (options.generate or options.skips_unchanged):
            permit.audit_new_version(subject, written.version, written.changed_names)
        return written

    def _compare_dates(self, before: ConfigRecord | None, changes: Changes, options: WriteOptions) -> list[str]:
        fields, notes = (before.envelopes.keys(), before.notes) if before else ((), NO_NOTES)
        require_values_for_dates(options.dates, {*fields, *changes.added}.difference(changes.removed))
        after = next_dates(notes.dates, options.dates, changes.names, notes.certificates, int(self._node.utc_now().timestamp()))
        return date_changes(notes.dates, after, changes.names)

    def _compare(
        self, permit: Permit, before: ConfigRecord | None, known: Plaintexts, values: dict[str, str], options: WriteOptions
    ) -> Changes:
        if before is None or not before.envelopes:
            return Changes(sorted(values), [], [])
        keyring = self._node.keyring_for_decryption()
        permit.audit("compare configuration", f"{before.application}/{before.name}", format_envelope_key_ids(before.envelopes))
        stored = {f: each for f, each in before.envelopes.items() if not options.merge or f in values or f in options.remove}
        if filled := stored.keys() & options.generate.keys():
            stored = {field: each for field, each in stored.items() if field not in filled}
            values = {field: each for field, each in values.items() if field not in filled}
        return diff_encrypted_fields(keyring, partial(config_place, before.application, before.name), stored, values, known)

    async def delete(self, call: Call, application_name: str, name: str, *, dry_run: bool, version: int = 0) -> int:
        """Move a configuration into the history, and return its version. Raises ConfigNotFound, also if `version` is
        neither 0 nor the current one.
        """
        application = await self._policy.load_application(application_name)
        permit = self._authorizer.authorize(call, "change configuration", application, audit="later")
        self._require_keyring_for_history(application)
        if dry_run:
            if (stored := await self._find_one(application.name, name)) is None:
                raise config_not_found_error(application.name, name)
            return stored.record.version
        permit.audit("delete configuration", f"{application.name}/{name}")
        return await self._executor(self._repository.delete_config, application.name, name, self._author(permit), version)

    def _find_changed_in_cache(
        self, application: Application, name: str, values: Mapping[str, str], options: WriteOptions
    ) -> tuple[ConfigRecord, Plaintexts] | None:
        """The cached configuration, if it shows that this write goes on to the transaction, which reads and checks everything
        again. A refusal, and the answer that nothing changes, always come from the database.
        """
        cached = None if options.builds_on_stored or options.dates else self._reader.find_cached(application, name)
        if cached is None or options.if_version not in (None, cached.version) or self._node.keyring is None:
            return None
        try:
            plaintexts = {
                (field, each): self._node.keyring.decrypt(config_place(application.name, name, field), each)
                for field, each in cached.envelopes.items()
            }
        except Rejected:
            return None
        is_same = {field: each.decode() for (field, _unused), each in plaintexts.items()} == values
        return None if is_same else (cached, plaintexts)

    async def _find_one(self, application: str, name: str) -> OpenedConfig | None:
        if isinstance(stored := await self._find((application, name)), RowNotTrusted):
            raise stored
        return stored

    async def _find_stored(self, application: str, name: str, options: WriteOptions) -> tuple[ConfigRecord | None, Plaintexts]:
        stored = await self._find_one(application, name)
        if stored is None and options.must_exist:
            raise config_not_found_error(application, name)
        if stored is None:
            return None, {}
        if stored.record.rejected is not None and options.builds_on_stored:
            raise rejected_row_error(RowId("config", (application, name)), stored.record.rejected)
        return stored.record, stored.plaintexts
