"""Reads and changes credential mappings. A mapping has the account of a principal in another system, and the credentials for this
account. Nothing here returns credentials.
"""

from collections import Counter
from collections.abc import Container, Iterable, Sequence
from functools import partial
from typing import NamedTuple

from ssod.access.authorizer import Permit
from ssod.applications.ciphertexts import Ciphertexts, diff_encrypted_fields, encrypt_fields
from ssod.applications.encryption import EncryptionService
from ssod.applications.repository import require_expected_version
from ssod.common.pacing import yield_periodically
from ssod.common.ports import Call
from ssod.common.replanner import Replanner
from ssod.core.access import normalize_principal
from ssod.core.crypto.keyring import Keyring
from ssod.core.crypto.places import credential_place
from ssod.core.history import Changes
from ssod.core.lost_rows import held_error
from ssod.core.mappings import (
    external_id_problem,
    mapping_problem,
    requires_unique_external_ids,
    strip_surrounding_space,
    supports_mappings,
)
from ssod.core.rights import RowId, rejected_row_error
from ssod.db.records import Application, EncryptedMapping, Mapping, MappingChange
from ssod.db.signing.tables import MAPPINGS
from ssod.errors import ExternalIdTaken, Forbidden, InvalidValue, MappingDisabled, MappingNotFound
from ssod.mappings.repository import MappingRepository
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas.mappings import Loaded


class MappingSpec(NamedTuple):
    """The wanted state of a mapping. A property that is None keeps its value. `credentials` has the values of all fields."""

    principal: str
    external_id: str | None = None
    position: int | None = None
    disabled_by_user: bool | None = None
    disabled_by_administrator: bool | None = None
    credentials: dict[str, str] | None = None


class MappingWriteResult(NamedTuple):
    """A changed mapping: the names of the changed credentials (`changes`) and of other properties (`attributes`)."""

    mapping: Mapping
    changes: Changes
    attributes: list[str]

    @property
    def changed(self) -> bool:
        return bool(self.changes or self.attributes)


def format_mapping_key_ids(mapping: Mapping) -> str:
    return ",".join(sorted({key_id.hex() for key_id in mapping.key_ids.values()}))


def _principal_spellings(principals: Iterable[str]) -> list[str]:
    """Mappings of certificates may be stored as they were typed, or in lower case. Return both forms."""
    return list({spelling for principal in principals for spelling in (principal, normalize_principal(principal))})


def _normalize_mapping_spec(desired: MappingSpec, stored: Container[str]) -> MappingSpec:
    """Remove spaces and invisible characters around the account, and write the name of a certificate in lower case."""
    principal = desired.principal if desired.principal in stored else normalize_principal(desired.principal)
    return desired._replace(principal=principal, external_id=desired.external_id and strip_surrounding_space(desired.external_id))


class MappingService(ServiceBase):
    def __init__(self, context: ServiceContext, repository: MappingRepository, encryption: EncryptionService) -> None:
        super().__init__(context)
        self._repository = repository
        self._encryption = encryption
        self._replanner = Replanner()

    async def list_page(self, call: Call, application_name: str, after: str, limit: int, external_id: str | None) -> list[Mapping]:
        application = await self._policy.load_application(application_name)
        self._authorizer.authorize(call, "list mappings", application, audit=("list mappings", application.name))
        self._node.rights.require_not_held(application.name)
        exclusive = requires_unique_external_ids(application.type)
        return await self._executor(self._repository.list_page, application.name, after, limit, external_id, exclusive=exclusive)

    async def get(self, call: Call, application_name: str, principal: str) -> Mapping:
        application = await self._policy.load_served_application(application_name)
        self._authorizer.authorize(call, "read mapping", application, audit=("read mapping", f"{application.name}/{principal}"))
        return (await self._get_stored(application, principal)).mapping

    async def put(
        self,
        call: Call,
        application_name: str,
        desired: MappingSpec,
        if_version: int | None,
        *,
        dry_run: bool,
        ciphertexts: Ciphertexts | None = None,
    ) -> MappingWriteResult:
        """Create or replace a mapping. If the stored mapping is the same, nothing changes.

        If `ciphertexts` is given, the credentials come from there, not from `desired`.
        """
        application = await self._policy.load_served_application(application_name)
        permit = self._authorizer.authorize(call, "manage mappings", application, audit="later", may_be_held=True)
        if ciphertexts is not None:
            place = partial(credential_place, application.name, desired.principal)
            desired = desired._replace(credentials=ciphertexts.decrypt(self._node.keyring_for_decryption(), place))
        attempt = partial(self._put, permit, application, desired, if_version, dry_run=dry_run)
        return await (self._replanner.run(attempt) if if_version is None else attempt())

    async def _put(
        self, permit: Permit, application: Application, desired: MappingSpec, if_version: int | None, *, dry_run: bool
    ) -> MappingWriteResult:
        stored = await self._find_stored(application, desired.principal)
        desired = _normalize_mapping_spec(desired, stored)
        before = stored.get(desired.principal)
        require_expected_version(f"the mapping of {desired.principal}", before.mapping.version if before else 0, if_version)
        if desired.disabled_by_administrator is None:
            desired = desired._replace(disabled_by_administrator=_mapping_disabled_by_default(application, before))
        return await self._validate_and_write(permit, application, before, desired, dry_run=dry_run)

    async def put_many(self, call: Call, application_name: str, desired: Sequence[MappingSpec], *, dry_run: bool) -> Loaded:
        """Create or replace all of these mappings. If one is refused, change nothing. The error lists the problems. Each problem
        begins with the principal of the mapping.
        """
        application = await self._policy.load_application(application_name)
        permit = self._authorizer.authorize(call, "manage mappings", application, audit="later")
        return await self._replanner.run(partial(self._put_many, permit, application, desired, dry_run=dry_run))

    async def _put_many(self, permit: Permit, application: Application, desired: Sequence[MappingSpec], *, dry_run: bool) -> Loaded:
        stored = await self._executor(
            self._repository.find_by_principals, application.name, _principal_spellings(each.principal for each in desired)
        )
        desired = [_normalize_mapping_spec(each, stored) for each in desired]
        counts = Counter(each.principal for each in desired)
        duplicates = [f"{principal}: it is there {times} times" for principal, times in counts.items() if times > 1]
        if duplicates:
            raise InvalidValue(f"a principal occurs more than once: {duplicates[0]}", conditions=duplicates)
        self._validate(application, desired, stored)
        outcomes = []
        for number, each in enumerate(desired):
            await yield_periodically(number)
            before = stored.get(each.principal)
            each = each._replace(disabled_by_administrator=_mapping_disabled_by_default(application, before))  # noqa: PLW2901
            outcomes.append((self._diff_against_stored(permit, application, before, each), each))
        changed = [(result, each) for result, each in outcomes if result.changed]
        if changed and not dry_run:
            await self._store_with_current_keyring(permit, application, changed)
        elif changed and requires_unique_external_ids(application.type):
            await self._executor(
                self._repository.reject_taken_accounts, application.name, [result.mapping for result, _unused in changed]
            )
        created = sum(1 for result, _unused in changed if not result.mapping.version)
        removed = sorted({field for result, _unused in changed for field in result.changes.removed})
        return Loaded(
            created=created,
            changed=len(changed) - created,
            unchanged=len(desired) - len(changed),
            removed_credentials=removed,
        )

    async def delete(self, call: Call, application_name: str, principal: str, *, dry_run: bool) -> int:
        """Delete a mapping, and return its version. Raises MappingNotFound."""
        application = await self._policy.load_application(application_name)
        permit = self._authorizer.authorize(call, "manage mappings", application, audit="later")

        async def attempt() -> int:
            return await self._delete(
                permit, application, (await self._get_stored(application, principal)).mapping, dry_run=dry_run
            )

        return await self._replanner.run(attempt)

    async def get_own(self, call: Call, application_name: str) -> Mapping:
        application = await self._policy.load_application(application_name)
        self._authorizer.authorize(call, "manage own mapping", application, audit="never")
        _require_individual_application(application)
        return await self._get_stored_own(application, call.caller.name)

    async def put_own(self, call: Call, application_name: str, desired: MappingSpec, *, dry_run: bool) -> MappingWriteResult:
        """Like `put`, for the caller's own mapping. Callers can change `disabled_by_user`, but not `disabled_by_administrator`."""
        application = await self._policy.load_served_application(application_name)
        permit = self._authorizer.authorize(call, "manage own mapping", application, audit="later", may_be_held=True)
        _require_individual_application(application)
        return await self._replanner.run(partial(self._put_own, permit, application, desired, dry_run=dry_run))

    async def _put_own(
        self, permit: Permit, application: Application, desired: MappingSpec, *, dry_run: bool
    ) -> MappingWriteResult:
        stored = await self._find_stored(application, desired.principal)
        desired = _normalize_mapping_spec(desired, stored)
        before = stored.get(desired.principal)
        account = before.mapping.external_id if before else None
        if not application.fields and desired.external_id not in {None, account}:
            # This application has no fields, so it has no password. Users could therefore enter the account of another person.
            raise Forbidden(
                f"application {application.name} has no credentials, so users cannot choose their own external account",
                next_step="ask an administrator of the application",
            )
        try:
            return await self._validate_and_write(permit, application, before, desired, dry_run=dry_run)
        except ExternalIdTaken:
            raise ExternalIdTaken(  # do not reveal which principal has this account
                f"in application {application.name} this external account belongs to another principal",
                next_step="ask an administrator of the application",
            ) from None

    async def delete_own(self, call: Call, application_name: str, *, dry_run: bool) -> int:
        application = await self._policy.load_application(application_name)
        permit = self._authorizer.authorize(call, "manage own mapping", application, audit="later")
        _require_individual_application(application)
        return await self._replanner.run(partial(self._delete_own, permit, application, dry_run=dry_run))

    async def _delete_own(self, permit: Permit, application: Application, *, dry_run: bool) -> int:
        mapping = await self._get_stored_own(application, permit.caller.name)
        if mapping.disabled_by_administrator:
            # If users could delete a mapping that an administrator has disabled, they could create a new one that is enabled.
            raise MappingDisabled(
                f"the mapping of {mapping.principal} is disabled by an administrator, so you cannot delete it",
                next_step="ask an administrator of the application",
            )
        return await self._delete(permit, application, mapping, dry_run=dry_run)

    async def _find_stored(self, application: Application, principal: str) -> dict[str, EncryptedMapping]:
        """Of an application that the database has lost, only the lost mappings count. The others may belong to a namesake."""
        stored = await self._executor(self._repository.find_by_principals, application.name, _principal_spellings([principal]))
        if application.is_lost and {each.mapping.rejected for each in stored.values()} != {"outdated"}:
            raise held_error([application.name])
        return stored

    async def _get_stored(self, application: Application, principal: str) -> EncryptedMapping:
        if not (stored := await self._find_stored(application, principal)):
            raise MappingNotFound(
                f"application {application.name} has no mapping of {principal}",
                next_step=f"list them with `ssoctl mapping list {application.name}`",
            )
        return stored.get(principal) or stored[normalize_principal(principal)]

    async def _get_stored_own(self, application: Application, principal: str) -> Mapping:
        """Only administrators see a rejected mapping, so that they can replace or delete it."""
        mapping = (await self._get_stored(application, principal)).mapping
        _refuse_if_rejected(application, mapping)
        return mapping

    async def _delete(self, permit: Permit, application: Application, mapping: Mapping, *, dry_run: bool) -> int:
        self._require_keyring_for_history(application)
        if not dry_run:
            permit.audit("delete mapping", f"{application.name}/{mapping.principal}")
            await self._executor(
                self._repository.delete, application.name, mapping.principal, mapping.version, self._author(permit)
            )
        return mapping.version

    async def _validate_and_write(
        self, permit: Permit, application: Application, before: EncryptedMapping | None, desired: MappingSpec, *, dry_run: bool
    ) -> MappingWriteResult:
        if before is None or not _only_disables(before.mapping, desired):
            self._node.rights.require_not_held(application.name)
        elif before.mapping.rejected == "outdated":
            if not dry_run:
                permit.audit("change mapping", f"{application.name}/{desired.principal}")
                await self._executor(self._repository.disable_lost, application.name, desired.principal, self._author(permit))
            changed = [] if before.mapping.disabled_by_administrator else ["disabled_by_administrator"]
            return MappingWriteResult(before.mapping._replace(disabled_by_administrator=True), Changes([], [], []), changed)
        self._validate(application, [desired], {desired.principal: before} if before else {})
        if before is None and desired.external_id is None:
            raise InvalidValue("a new mapping needs an external_id", next_step="name the account in the other system")
        result = self._diff_against_stored(permit, application, before, desired)
        if dry_run or not result.changed:
            return result
        (mapping,) = await self._store_with_current_keyring(permit, application, [(result, desired)])
        return result._replace(mapping=mapping)

    @staticmethod
    def _validate(application: Application, desired: Sequence[MappingSpec], stored: dict[str, EncryptedMapping]) -> None:
        """Raises InvalidValue if a mapping in `desired` is not allowed. The error lists all problems. `stored` has the mappings
        that exist already.
        """
        if not supports_mappings(application.type):
            raise InvalidValue(
                f"application {application.name} is of type {application.type}, which keeps no mappings",
                next_step="make it individual, group or host_group",
            )
        fields = {field.name for field in application.fields}
        conditions = []
        for spec in desired:
            before = stored.get(spec.principal)
            # A part of a rejected mapping cannot be kept, and its credentials may only wait for a repair or an adoption.
            if before is not None and (not spec.external_id or (spec.credentials is None and fields)):
                _refuse_if_rejected(application, before.mapping)
            problem = mapping_problem(application.type, fields, spec.principal, spec.credentials or (), is_new=before is None)
            if problem := problem or external_id_problem(spec.external_id, before.mapping.external_id if before else None):
                conditions.append(f"{spec.principal}: {problem}")
        if conditions:
            raise InvalidValue(f"application {application.name} cannot keep {conditions[0]}", conditions=conditions)

    def _diff_against_stored(
        self, permit: Permit, application: Application, before: EncryptedMapping | None, desired: MappingSpec
    ) -> MappingWriteResult:
        """Compare the wanted mapping with the stored one. Returns the changes, and the new mapping with its present version."""
        old = before.mapping if before else Mapping(desired.principal, "", 0, False, False, 0, None, {})
        new = old._replace(**{name: value for name in MAPPINGS.signed_columns if (value := getattr(desired, name)) is not None})
        attributes = [name for name in MAPPINGS.signed_columns if (getattr(old, name) if before else None) != getattr(new, name)]
        return MappingWriteResult(new, self._diff_credentials(permit, application, before, desired), attributes)

    def _diff_credentials(
        self, permit: Permit, application: Application, before: EncryptedMapping | None, desired: MappingSpec
    ) -> Changes:
        if desired.credentials is None:
            return Changes([], [], [])
        if before is None or not before.envelopes:
            return Changes(sorted(desired.credentials), [], [])
        keyring = self._node.keyring_for_decryption()
        permit.audit("compare credentials", f"{application.name}/{desired.principal}", format_mapping_key_ids(before.mapping))
        place = partial(credential_place, application.name, desired.principal)
        return diff_encrypted_fields(keyring, place, before.envelopes, desired.credentials)

    async def _store_with_current_keyring(
        self, permit: Permit, application: Application, desired: Sequence[tuple[MappingWriteResult, MappingSpec]]
    ) -> list[Mapping]:
        """Encrypt the new values, and store all changes or none. Returns the mappings as stored."""
        # Without new credentials, there is nothing to encrypt. So this also works while the master is lost.
        if any(result.changes and spec.credentials for result, spec in desired):
            return await self._encryption.write_with_current_keyring(partial(self._encrypt_and_store, permit, application, desired))
        return await self._encrypt_and_store(permit, application, desired, None)

    async def _encrypt_and_store(
        self,
        permit: Permit,
        application: Application,
        desired: Sequence[tuple[MappingWriteResult, MappingSpec]],
        keyring: Keyring | None,
    ) -> list[Mapping]:
        key_id = keyring.current.id if keyring else None
        if any(result.mapping.key_ids for result, _unused in desired):
            self._require_keyring_for_history(application)
        changes = []
        for number, (result, each) in enumerate(desired):
            await yield_periodically(number)
            subject = f"{application.name}/{each.principal}"
            permit.audit("change mapping", subject, key_id.hex() if key_id and result.changes else "")
            changes.append(self._build_encrypted_change(keyring, application, result, each))
        now = self._node.clock.now().utc
        versions = await self._executor(self._repository.put, application.name, changes, key_id, now, self._author(permit))
        stored = []
        for (result, _unused), change, version in zip(desired, changes, versions, strict=True):
            fields = (*result.changes.names, *(result.attributes if result.mapping.version else ()))
            permit.audit_new_version(f"{application.name}/{change.mapping.principal}", version, fields)
            stored.append(change.mapping._replace(version=version, updated_at=now, rejected=None))
        return stored

    def _build_encrypted_change(
        self, keyring: Keyring | None, application: Application, result: MappingWriteResult, desired: MappingSpec
    ) -> MappingChange:
        if not result.changes or desired.credentials is None:
            return MappingChange(result.mapping, None)
        if keyring is None:  # `_store_with_current_keyring` gives no keyring if there are no values to encrypt
            return MappingChange(result.mapping._replace(key_ids={}), {})
        place = partial(credential_place, application.name, desired.principal)
        envelopes = encrypt_fields(keyring, place, desired.credentials, self._random)
        key_ids = dict.fromkeys(envelopes, keyring.current.id)
        plaintexts = {(field, each): desired.credentials[field].encode() for field, each in envelopes.items()}
        return MappingChange(result.mapping._replace(key_ids=key_ids), envelopes, plaintexts)


def _only_disables(before: Mapping, desired: MappingSpec) -> bool:
    flags = {desired.disabled_by_user, desired.disabled_by_administrator} - {None}
    is_same = desired.external_id in {None, before.external_id} and desired.position in {None, before.position}
    return flags == {True} and is_same and desired.credentials is None


def _refuse_if_rejected(application: Application, mapping: Mapping) -> None:
    if mapping.rejected is not None:
        raise rejected_row_error(RowId("mapping", (application.name, mapping.principal)), mapping.rejected)


def _require_individual_application(application: Application) -> None:
    if application.type != "individual":
        raise InvalidValue(
            f"application {application.name} is of type {application.type}: users have no mappings of their own there",
            next_step="its administrators manage its mappings",
        )


def _mapping_disabled_by_default(application: Application, before: EncryptedMapping | None) -> bool | None:
    """Whether to disable a mapping if the administrator has not chosen. A stored one stays as it is (None). A new one is disabled
    only if its application has no fields, because it would give its account without any credentials.
    """
    return None if before is not None else not application.fields
