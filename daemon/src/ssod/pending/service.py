"""Stages, claims, activates and discards pending values. It never reaches a target, and returns no value."""

from collections.abc import Mapping
from functools import partial

from ssod.access.authorizer import Permit
from ssod.applications.config_writer import generate_values
from ssod.applications.encryption import EncryptionService
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.core.crypto.keyring import Keyring
from ssod.core.durations import format_unix_time
from ssod.core.field_dates import Dates
from ssod.core.generation import GenerationRule
from ssod.core.names import require_valid_name
from ssod.core.pending import PENDING_SUFFIX, Claim, Claimant
from ssod.db.applications import require_declared_fields
from ssod.db.entry_writer import WriteContext
from ssod.db.records import Application
from ssod.errors import InvalidValue
from ssod.expiring.repository import DueRepository
from ssod.node.context import ServiceBase, ServiceContext
from ssod.pending.copies import CopyCheck
from ssod.pending.repository import ConfigKey, PendingRepository, Staging, StoredPending
from ssod.schemas.pending import ForgottenChanges, PendingCopies, PendingValue


def _pending_answer(stored: StoredPending) -> PendingValue:
    pending, claim = stored.pending, stored.pending.claim
    return PendingValue(
        application=stored.key.application,
        name=stored.key.name,
        version=stored.version,
        base_version=pending.base,
        fields=pending.fields,
        staged_at=format_unix_time(pending.staged_at),
        claimed_by=None if claim is None else claim.caller,
        claimed_at=None if claim is None else format_unix_time(claim.at),
    )


class PendingService(ServiceBase):
    def __init__(self, context: ServiceContext, encryption: EncryptionService, copies: CopyCheck) -> None:
        super().__init__(context)
        self._repository, self._due = PendingRepository(context.database), DueRepository(context.database)
        self._encryption = encryption
        self._copies = copies

    async def _authorize(self, call: Call, key: ConfigKey) -> tuple[Permit, Application]:
        application = await self._policy.load_application(key.application)
        permit = self._authorizer.authorize(call, "change configuration", application, audit="later")
        require_valid_name("configuration", key.name)
        return permit, application

    def _claim(self, permit: Permit, run: str) -> Claim:
        return Claim(run, permit.caller.name, int(self._node.utc_now().timestamp()))

    def _context(self, permit: Permit, keyring: Keyring) -> WriteContext:
        return WriteContext(key_id=keyring.current.id, author=self._author(permit), now=self._node.utc_now())

    async def get(self, call: Call, key: ConfigKey) -> PendingValue:
        await self._authorize(call, key)
        return _pending_answer(await self._executor(self._repository.read, key))

    async def find_copies(self, call: Call, key: ConfigKey) -> PendingCopies:
        await self._authorize(call, key)
        return await self._copies.run(key.of_pending, await self._executor(self._repository.read_written_at, key))

    async def stage(  # noqa: PLR0913  the parameters are the members of the request
        self,
        call: Call,
        key: ConfigKey,
        values: Mapping[str, str],
        generate: Mapping[str, GenerationRule],
        dates: Dates,
        run: str | None,
        *,
        dry_run: bool,
    ) -> PendingValue:
        """With `run`, the value is claimed from the start."""
        permit, application = await self._authorize(call, key)
        require_valid_name("configuration", key.of_pending.name)
        if not values and not generate:
            raise InvalidValue("there is nothing to stage", next_step="give properties or generate")
        require_declared_fields(application, [*values, *generate, *dates])
        values = {**values, **generate_values(values, generate, self._random)}
        staging = Staging(values, dates, None if run is None else self._claim(permit, run))

        async def write(keyring: Keyring) -> StoredPending:
            permit.audit("compare configuration" if dry_run else "stage value", str(key), keyring.current.id.hex())
            return await self._executor(
                self._repository.stage, key, staging, keyring, self._context(permit, keyring), dry_run=dry_run
            )

        stored = await self._encryption.write_with_current_keyring(write)
        if not dry_run:
            permit.audit_new_version(str(key.of_pending), stored.version, stored.pending.fields)
        return _pending_answer(stored)

    async def claim(self, call: Call, key: ConfigKey, run: str, *, force: bool, dry_run: bool) -> PendingValue:
        permit, _unused = await self._authorize(call, key)
        if not dry_run:
            permit.audit("claim pending value", str(key))
        claim = partial(self._repository.claim, key, self._claim(permit, run), force=force, dry_run=dry_run)
        return _pending_answer(await self._executor(claim))

    async def activate(
        self, call: Call, key: ConfigKey, claimant: Claimant, if_version: int | None, *, dry_run: bool
    ) -> tuple[int, list[str]]:
        """Returns the new version, and its new fields."""
        permit, _unused = await self._authorize(call, key)

        async def write(keyring: Keyring) -> tuple[int, list[str]]:
            if not dry_run:
                permit.audit("activate pending value", str(key), keyring.current.id.hex())
            context = None if dry_run else self._context(permit, keyring)
            return await self._executor(self._repository.activate, key, claimant, if_version, keyring, context)

        version, fields = await self._encryption.write_with_current_keyring(write)
        if not dry_run:
            permit.audit_new_version(str(key), version, fields)
        return version, fields

    async def discard(self, call: Call, key: ConfigKey, claimant: Claimant, *, dry_run: bool) -> int:
        permit, application = await self._authorize(call, key)
        self._require_keyring_for_history(application)
        if not dry_run:
            permit.audit("discard pending value", str(key))
        return await self._executor(self._repository.discard, key, claimant, self._author(permit), dry_run=dry_run)

    async def find_forgotten(self, caller: Caller) -> ForgottenChanges:
        """Raises DatabaseUnavailable."""
        configs, _unused = await self._executor(self._due.read_due, 0, only_pending=True)
        forgotten = [
            StoredPending(ConfigKey(each.application, each.name.removesuffix(PENDING_SUFFIX)), each.version, each.notes.pending)
            for each in configs
            if each.notes.pending is not None
        ]
        named = [
            _pending_answer(each)
            for each in forgotten
            if self._authorizer.has_right(caller, "list configuration", self._policy.stored_application(each.key.application))
        ]
        return ForgottenChanges(count=len(forgotten), values=named)
