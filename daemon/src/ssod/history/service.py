"""Shows, brings back and destroys the versions of one configuration or mapping. Nothing here returns the values of a mapping."""

import shlex
from collections.abc import Collection
from functools import partial
from typing import NamedTuple

from ssod.access.authorizer import Permit
from ssod.applications.ciphertexts import Ciphertexts, PlannedWrite
from ssod.applications.config_reader import DecryptedConfig
from ssod.applications.config_repository import config_not_found_error
from ssod.applications.repository import require_expected_version
from ssod.common.ports import Call
from ssod.common.replanner import Replanner
from ssod.core.access import normalize_principal
from ssod.core.config_notes import ConfigNotes
from ssod.core.crypto.old_version import VersionContent
from ssod.core.history import ABSENT_STATES, ENTRY_NOUNS, WHY_VERSION_IS_GONE, ChangeRecord, EntryKind, Version
from ssod.core.namesakes import ALL_TIMES, Periods
from ssod.core.pending import PENDING_SUFFIX
from ssod.core.restore import Step, Target, was_disabled_by_user_since
from ssod.core.value_copies import Copies, find_copies, find_old_copies
from ssod.db.clock import from_microseconds
from ssod.db.config_notes import find_certificates
from ssod.db.records import Application, ConfigRecord
from ssod.errors import Forbidden, MappingNotFound, RollbackRefused, VersionNotFound
from ssod.history.repository import Entry, HistoryRepository
from ssod.history.restorer import RestoredEntry, Restorer
from ssod.node.context import ServiceBase, ServiceContext

_RIGHT_TO_CHANGE: dict[EntryKind, str] = {"config": "change configuration", "mapping": "manage mappings"}


class EntryHistory(NamedTuple):
    """`versions` are newest first. The current one is the first, unless the entry is deleted."""

    application: Application
    entry: Entry
    versions: list[Version]

    @property
    def current(self) -> int:
        """0 if the entry is deleted."""
        return self.versions[0].number if self.versions[0].state == "current" else 0

    def command(self, verb: str) -> str:
        return f"`ssoctl {self.entry.kind} {verb} {self.entry.application} {self.entry.name}`"

    def find(self, number: int) -> Version | None:
        return next((each for each in self.versions if each.number == number), None)

    def require_kept(self, number: int) -> Version:
        """Raises VersionNotFound with the reason."""
        version = self.find(number)
        if version is not None and version.state not in WHY_VERSION_IS_GONE:
            return version
        if number > max(each.number for each in self.versions):
            raise self.gone_error(number, "does not exist")
        if version is None and number > min(each.number for each in self.versions):
            raise self.gone_error(number, "belongs to another application with this name")
        raise self.gone_error(number, WHY_VERSION_IS_GONE[version.state if version else "expired"])

    def gone_error(self, number: int, why: str) -> VersionNotFound:
        return VersionNotFound(
            f"version {number} of {self.entry} {why}",
            next_step=f"see {self.command('history')}; `rollback --to` brings back another one",
        )


class DestroyedVersions(NamedTuple):
    destroyed: list[int]
    same_values: list[int]
    same_pending_values: list[int]


class HistoryService(ServiceBase):
    def __init__(self, context: ServiceContext, repository: HistoryRepository, restorer: Restorer) -> None:
        super().__init__(context)
        self._repository = repository
        self._restorer = restorer
        self._replanner = Replanner()

    async def _authorize(self, call: Call, entry: Entry, right: str) -> tuple[Permit, Application]:
        application = await self._policy.load_application(entry.application)
        return self._authorizer.authorize(call, right, application, audit="later"), application

    async def _authorize_change(self, call: Call, entry: Entry) -> tuple[Permit, Application]:
        return await self._authorize(call, entry, _RIGHT_TO_CHANGE[entry.kind])

    async def _visible_periods(self, permit: Permit, application: Application | None) -> Periods:
        """Only environment-wide roles see the history of another application with the same name."""
        if application is None or self._authorizer.has_right(permit.caller, "read history", None):
            return ALL_TIMES
        return await self._executor(self._repository.read_own_periods, application)

    async def _read(self, permit: Permit, application: Application, entry: Entry) -> EntryHistory:
        """Raises ConfigNotFound or MappingNotFound if the entry has never existed."""
        periods = await self._visible_periods(permit, application)
        for spelling in dict.fromkeys((entry, entry._replace(name=normalize_principal(entry.name)))):
            if versions := await self._executor(self._repository.list_versions, application, spelling, periods):
                return EntryHistory(application, spelling, versions)
        self._node.rights.require_not_held(application.name)  # the database may have lost the entry
        if entry.kind == "config":
            raise config_not_found_error(entry.application, entry.name)
        raise MappingNotFound(
            f"application {entry.application} has no mapping of {entry.name}, and no history of one",
            next_step=f"see `ssoctl changes {entry.application}`",
        )

    async def _read_for_version(self, permit: Permit, application: Application, entry: Entry, number: int) -> EntryHistory:
        """Only this version if it is kept, so that reading all versions takes linear time. Otherwise all, which say why not."""
        periods = await self._visible_periods(permit, application)
        versions = await self._executor(self._repository.list_versions, application, entry, periods, number)
        if versions and versions[0].state not in WHY_VERSION_IS_GONE:
            return EntryHistory(application, entry, versions)
        return await self._read(permit, application, entry)

    async def history(self, call: Call, entry: Entry) -> EntryHistory:
        permit, application = await self._authorize(call, entry, "read history")
        permit.audit("read history", str(entry))
        return await self._read(permit, application, entry)

    async def find_former_values(self, call: Call, planned: PlannedWrite) -> list[str]:
        """The masked fields to which the write would give a value that somebody has replaced."""
        entry = Entry(planned.application, planned.kind, planned.name)
        permit, application = await self._authorize(call, entry, _RIGHT_TO_CHANGE[entry.kind])
        masked = {field.name for field in application.fields if field.masked}.intersection(planned.fields)
        if not masked:
            return []
        keyring, values = self._node.keyring_for_decryption(), planned.values
        if isinstance(values, Ciphertexts):
            values = values.decrypt(keyring, planned.place)
        permit.audit("compare old versions", str(entry), keyring.current.id.hex())
        given = {field: value for field, value in values.items() if field in masked}  # an added field may be generated
        return await self._executor(self._repository.find_former_values, application, entry, given)

    async def config_versions(self, call: Call, application_name: str, name: str) -> EntryHistory:
        """Like `history`, for all who may list configurations. Do not show them who has made a change."""
        entry = Entry(application_name, "config", name)
        return await self._read(*await self._authorize(call, entry, "list configuration"), entry)

    async def deleted_config_names(self, call: Call, application_name: str) -> list[str]:
        permit, application = await self._authorize(call, Entry(application_name, "config", ""), "list configuration")
        return await self._executor(
            self._repository.list_deleted_configs, application.name, await self._visible_periods(permit, application)
        )

    async def changes(self, call: Call, application_name: str | None, since: int, until: int, limit: int) -> list[ChangeRecord]:
        """Up to `limit` changes, newest first. Environment-wide roles also get those of deleted applications."""
        application = None
        if application_name is not None and not self._authorizer.has_right(call.caller, "read history", None):
            application = await self._policy.load_application(application_name)
        permit = self._authorizer.authorize(call, "read history", application, audit=("read history", application_name or ""))
        periods = (await self._visible_periods(permit, application)).since(since)
        changes = await self._executor(self._repository.list_changes, application_name, periods, until, limit)
        if not changes and application_name is not None:
            await self._policy.load_application(application_name)  # a mistyped name must not look like "no changes"
        return changes

    async def get_config_version(
        self, call: Call, application_name: str, name: str, number: int, *, reveal: bool
    ) -> DecryptedConfig:
        """Raises VersionNotFound. Masked values are there only with `reveal`."""
        entry = Entry(application_name, "config", name)
        permit, application = await self._authorize(call, entry, "read old versions")
        self._authorizer.require_application_enabled(application)
        key_id = self._node.keyring_for_decryption().current.id.hex()
        history = await self._read_for_version(permit, application, entry, number)
        version = history.require_kept(number)
        permit.audit(f"{'reveal' if reveal else 'read'} old version", f"{entry} version {number}", key_id)
        content = await self._executor(self._repository.read_version, application, entry, version)
        if content is None:
            raise history.gone_error(number, WHY_VERSION_IS_GONE["unreadable"])
        if content.created_at != application.created_at and not self._authorizer.has_right(call.caller, "change application", None):
            raise Forbidden(
                f"version {number} of {entry} belongs to a later or earlier application with this name",
                next_step="ask an affiliate administrator",
            )
        masked = sorted(content.values.keys() - await self._find_unmasked_fields(application, content))
        values = {field: value for field, value in sorted(content.values.items()) if reveal or field not in masked}
        updated_at = from_microseconds(content.updated_at)
        notes = ConfigNotes(content.dates, find_certificates({field: each.encode() for field, each in content.values.items()}))
        record = ConfigRecord(
            application=application.name, name=name, version=number, updated_at=updated_at, envelopes={}, notes=notes
        )
        return DecryptedConfig(record, values, masked, "", None)

    async def _find_unmasked_fields(self, application: Application, content: VersionContent) -> set[str]:
        """An old value stays masked if it was masked when it was replaced, because its field may be another one by now."""
        unmasked = {field.name for field in application.fields if not field.masked}
        if content.unmasked is not None:
            return unmasked.intersection(content.unmasked)
        return unmasked - await self._executor(self._repository.find_formerly_masked_fields, application.name)

    async def rollback(self, call: Call, entry: Entry, to: int | None, if_version: int | None, *, dry_run: bool) -> RestoredEntry:
        """Make a new version with the content of the version `to`, or else of the one before the current one."""

        async def attempt() -> RestoredEntry:
            permit, application = await self._authorize_change(call, entry)
            history = await self._read(permit, application, entry)
            require_expected_version(f"{ENTRY_NOUNS[entry.kind]} {entry}", history.current, if_version)
            if to is None and not history.current:
                raise RollbackRefused(f"{entry} is deleted", next_step=f"bring it back with {history.command('undelete')}")
            number = to or await self._find_previous_version(history)
            if not number:
                raise RollbackRefused(f"{entry} has no earlier version", next_step="write the right values, or delete it")
            written = history.versions[0].written
            if to is not None and history.current and written is not None and written.restored == to and history.find(to) is None:
                # The first run of this rollback has pushed its source out of the history.
                return RestoredEntry(entry.kind, Step(history.entry.name, "none", history.current, to), history.current)
            return await self._restore(permit, history, number, dry_run=dry_run, is_named=to is not None)

        # The version before depends on the current one, so the caller must decide again if that changes.
        return await (self._replanner.run(attempt) if to is not None and if_version is None else attempt())

    async def _find_previous_version(self, history: EntryHistory) -> int:
        """It is never one of another application with this name, even for a caller who may use those. 0 if there is none."""
        periods = await self._executor(self._repository.read_own_periods, history.application)
        versions = await self._executor(self._repository.list_versions, history.application, history.entry, periods)
        earlier = [each.number for each in versions if each.number != history.current]
        written = history.versions[0].written
        return max(earlier, default=0 if written is not None and written.action == "create" else history.current - 1)

    async def undelete(self, call: Call, entry: Entry, *, dry_run: bool) -> RestoredEntry:
        """Bring back the deleted version. If the entry is not deleted, do nothing."""
        return await self._replanner.run(partial(self._undelete, call, entry, dry_run=dry_run))

    async def _undelete(self, call: Call, entry: Entry, *, dry_run: bool) -> RestoredEntry:
        permit, application = await self._authorize_change(call, entry)
        history = await self._read(permit, application, entry)
        if history.current:
            return RestoredEntry(entry.kind, Step(history.entry.name, "none", history.current, 0), history.current)
        return await self._restore(permit, history, history.versions[0].number, dry_run=dry_run)

    async def _restore(
        self, permit: Permit, history: EntryHistory, number: int, *, dry_run: bool, is_named: bool = False
    ) -> RestoredEntry:
        self._node.keyring_for_decryption()  # without it, every version looks unreadable
        entry = history.entry
        await self._require_masked_to_stay_masked(history, history.require_kept(number))
        is_disabled = entry.kind == "mapping" and was_disabled_by_user_since(history.versions, number, entry.name)
        target = Target(entry.name, number, is_disabled_by_user=is_disabled, expected=history.current, is_named=is_named)
        (restored,) = await self._restorer.restore(permit, history.application, entry.kind, [target], None, dry_run=dry_run)
        if restored.step.problem is not None:
            raise RollbackRefused(
                f"{entry} cannot be brought back: {restored.step.problem}", next_step=f"see {history.command('history')}"
            )
        return restored

    async def _require_masked_to_stay_masked(self, history: EntryHistory, version: Version) -> None:
        application, entry = history.application, history.entry
        unmasked = {field.name for field in application.fields if not field.masked}
        if entry.kind != "config" or not unmasked or version.number == history.current:
            return
        content = await self._executor(self._repository.read_version, application, entry, version)
        if content and (shown := (unmasked & content.values.keys()) - await self._find_unmasked_fields(application, content)):
            raise RollbackRefused(
                f"version {version.number} of {entry} has a masked value for {', '.join(sorted(shown))}, which is not masked now",
                next_step="mask the field first, or read the version with --version and --reveal, and write what you need",
            )

    async def mark_old_config_versions(self, call: Call, entry: Entry, numbers: Collection[int], *, deleted: bool) -> None:
        """Delete or undelete versions that are not the newest, as OpenBao's clients do. They stay in the history."""
        permit, application = await self._authorize(call, entry, "change configuration")
        history = await self._read(permit, application, entry)
        wanted = [
            each.number
            for each in history.versions[1:]
            if each.number in numbers and each.state == ("kept" if deleted else "deleted")
        ]
        for number in wanted:
            permit.audit(f"{'delete' if deleted else 'undelete'} old version", f"{entry} version {number}")
        if wanted:
            await self._executor(
                self._repository.mark_old_versions, entry, "delete" if deleted else "undelete", wanted, self._author(permit)
            )

    async def destroy(
        self, call: Call, entry: Entry, numbers: Collection[int] | None, *, dry_run: bool, like_openbao: bool = False
    ) -> DestroyedVersions:
        """Remove versions for good, or all if `numbers` is None. Refuses the current version, and one that has never existed. With
        `like_openbao`, it deletes the entry for the former, and ignores the latter. It then also destroys the copies in ended
        pending values, which OpenBao lacks. Without it, it refuses to leave a destroyed value in another old version.
        """
        permit, application = await self._authorize_change(call, entry)
        await self._executor(self._repository.require_nothing_kept, entry)
        history = await self._read(permit, application, entry)
        entry, stored = (
            history.entry,
            {each.number for each in history.versions if each.state not in {"destroyed", *ABSENT_STATES}},
        )
        numbers = stored if numbers is None else numbers
        if not like_openbao and history.current in numbers:
            raise RollbackRefused(
                f"version {history.current} is the current version of {entry}, and nothing was destroyed",
                next_step="first write the new values, or delete it",
            )
        if not like_openbao and max(numbers, default=0) > max(each.number for each in history.versions):
            raise history.gone_error(max(numbers), "does not exist, and nothing was destroyed")
        destroyed, same_values, same_pending = sorted(stored.intersection(numbers)), list[int](), list[int]()
        if destroyed:
            permit.audit("compare old versions", str(entry), self._node.keyring_for_decryption().current.id.hex())
            own, pending = await self._executor(self._repository.read_digests, application, entry)
            own = own._replace(by_version={number: each for number, each in own.by_version.items() if number in stored})
            same_values, same_pending = find_copies(own, pending, destroyed)
            if not like_openbao:
                _require_no_old_copies(entry, destroyed, find_old_copies(own, pending, destroyed))
            elif not dry_run and (ended := [each for each in same_pending if each != pending.current]):
                await self._destroy(permit, entry._replace(name=entry.name + PENDING_SUFFIX), ended, include_current=False)
        if destroyed and not dry_run:
            destroyed = await self._destroy(permit, entry, destroyed, include_current=like_openbao)
        return DestroyedVersions(destroyed, same_values, same_pending)

    async def _destroy(self, permit: Permit, entry: Entry, numbers: list[int], *, include_current: bool) -> list[int]:
        for number in numbers:
            permit.audit("destroy version", f"{entry} version {number}")
        return await self._executor(self._repository.destroy, entry, numbers, self._author(permit), include_current=include_current)


def _require_no_old_copies(entry: Entry, destroyed: list[int], copies: Copies) -> None:
    def command(name: str, versions: list[int]) -> str:
        words = shlex.join(["ssoctl", entry.kind, "destroy", entry.application, name])
        return f"`{words} {' '.join(f'--version {number}' for number in sorted(versions))}`"

    if copies.own or copies.pending:
        first = f"{command(entry.name + PENDING_SUFFIX, copies.pending)}, and then " if copies.pending else ""
        raise RollbackRefused(
            f"other old versions have the same masked values, so nothing of {entry} was destroyed",
            next_step=f"destroy them too: run {first}{command(entry.name, [*destroyed, *copies.own])}",
        )
