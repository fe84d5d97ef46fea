"""Imports an exported store: applications with their data, and roles. The keyring of this server must be able to decrypt the
values. If an entry exists already with different content, nothing is imported.

Entries that exist with the same content stay as they are. So an interrupted import can be run again.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from functools import partial

from ssod.access.authorizer import Permit
from ssod.applications.ciphertexts import PlaceOfField
from ssod.applications.encryption import EncryptionService
from ssod.common.pacing import yield_periodically
from ssod.common.ports import Call
from ssod.core.crypto import envelope
from ssod.core.crypto.keyring import Keyring
from ssod.core.crypto.places import config_place, credential_place
from ssod.core.mappings import requires_unique_external_ids
from ssod.db.records import Application
from ssod.db.records import Mapping as MappingRecord
from ssod.errors import ImportRefused, Rejected
from ssod.export.document import ImportRequest
from ssod.export.import_repository import ImportRepository, StoreRows
from ssod.export.rows import (
    config_label,
    count_store_rows,
    exported_store_to_rows,
    find_import_errors,
    mapping_label,
    select_entries,
    store_row_labels,
    unit_credential_label,
)
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas.export import Counts, Imported

# An error lists at most this many conditions, and says how many more there are.
MAX_IMPORT_PROBLEMS_LISTED = 100


class StoreImporter(ServiceBase):
    def __init__(self, context: ServiceContext, repository: ImportRepository, encryption: EncryptionService) -> None:
        super().__init__(context)
        self._repository = repository
        self._encryption = encryption

    async def import_store(self, call: Call, request: ImportRequest, *, dry_run: bool) -> Imported:
        """Import all selected entries, or none. Raises ImportRefused, which lists every condition that prevents the import."""
        permit = self._authorizer.authorize(call, "import store", audit="later")
        conditions: list[str] = []
        store = select_entries(request, conditions)
        imported = exported_store_to_rows(store, conditions)
        existing = await self._executor(self._repository.find_existing, imported)
        applications = {each.name: each for each in (*imported.applications, *existing.applications)}
        conditions += find_import_errors(store, imported, applications)
        conditions += await self._account_conflicts(imported, applications)
        keyring = self._node.keyring_for_decryption() if _has_encrypted_values(imported) else None
        new, unchanged = await _ImportComparison(keyring, conditions).find_new_rows(imported, existing)
        _refuse_import_on_problems(conditions)
        if not dry_run and new != StoreRows.empty():
            await self._store_and_reload_rights(permit, new, existing.applications)
        return Imported(created=count_store_rows(new), unchanged=unchanged)

    async def _account_conflicts(self, imported: StoreRows, applications: Mapping[str, Application]) -> list[str]:
        """In some applications, an account may belong to only one principal. Return a sentence for each mapping whose account
        already belongs to another principal.
        """
        owners: dict[str, dict[str, str]] = {}
        for application, (mapping, _) in imported.mappings:
            if application in applications and requires_unique_external_ids(applications[application].type):
                owners.setdefault(application, {})[mapping.external_id] = mapping.principal
        return [
            f"{mapping_label(application, new_owners[account])}: {account} is the account of {owner}"
            for application, new_owners in owners.items()
            for account, owner in (await self._executor(self._repository.account_owners, application, list(new_owners))).items()
            if owner != new_owners[account]
        ]

    async def _store_and_reload_rights(self, permit: Permit, new: StoreRows, checked_applications: list[Application]) -> None:
        if _has_encrypted_values(new):
            await self._encryption.write_with_current_keyring(
                partial(self._re_encrypt_and_insert, permit, new, checked_applications)
            )
        else:
            await self._re_encrypt_and_insert(permit, new, checked_applications, None)
        # Read only the new applications. A large import has many parts, and would get slower if each part reads all applications.
        await self._authorizer.reload([each.name for each in new.applications])

    async def _re_encrypt_and_insert(
        self, permit: Permit, new: StoreRows, checked_applications: list[Application], keyring: Keyring | None
    ) -> None:
        key_id = keyring.current.id if keyring else None
        if keyring is not None:
            new = await self._re_encrypt(keyring, new)
        for label in store_row_labels(new):
            permit.audit("import store", label, key_id.hex() if key_id else "")
        await self._executor(
            self._repository.insert_rows, new, key_id, self._node.clock.now().utc, checked_applications, self._author(permit)
        )

    async def _re_encrypt(self, keyring: Keyring, new: StoreRows) -> StoreRows:
        """Return the same rows, with all values encrypted with the current secret."""

        def re_encrypted(place: PlaceOfField, envelopes: Mapping[str, bytes]) -> dict[str, bytes]:
            return {
                field: each
                if envelope.read_envelope_key_id(each) == keyring.current.id
                else keyring.encrypt(place(field), keyring.decrypt(place(field), each), self._random)
                for field, each in envelopes.items()
            }

        configs, mappings = [], []
        for number, config in enumerate(new.configs):
            await yield_periodically(number)
            configs.append(
                config._replace(envelopes=re_encrypted(partial(config_place, config.application, config.name), config.envelopes))
            )
        for number, owned in enumerate(new.mappings):
            await yield_periodically(number)
            place = partial(credential_place, owned.application, owned.sealed.mapping.principal)
            mappings.append(owned._replace(sealed=owned.sealed._replace(envelopes=re_encrypted(place, owned.sealed.envelopes))))
        return new._replace(configs=configs, mappings=mappings)


class _ImportComparison:
    """Compares the imported entries with the existing ones. Returns the new entries, and counts the equal ones. An entry that
    exists with different content prevents the import.
    """

    def __init__(self, keyring: Keyring | None, conditions: list[str]) -> None:
        self._keyring = keyring
        self._conditions = conditions
        self._unchanged: Counter[str] = Counter()

    async def find_new_rows(self, imported: StoreRows, existing: StoreRows) -> tuple[StoreRows, Counts]:
        applications = {each.name: each._replace(version=0, created_at=0) for each in existing.applications}
        units = {(each.unit, each.credential): each for each in existing.unit_credentials}
        new = StoreRows(
            [
                a
                for a in imported.applications
                if self._tally_and_check_new("applications", f"application {a.name}", applications.get(a.name), a)
            ],
            {
                role: members
                for role, members in imported.roles.items()
                if self._tally_and_check_new("roles", f"role {role}", existing.roles.get(role), members)
            },
            [],
            [],
            [
                u
                for u in imported.unit_credentials
                if self._tally_and_check_new(
                    "unit_credentials", unit_credential_label(u.unit, u.credential), units.get((u.unit, u.credential)), u
                )
            ],
        )
        configs = {(each.application, each.name): each for each in existing.configs}
        for number, config in enumerate(imported.configs):
            await yield_periodically(number)
            label, place = config_label(config.application, config.name), partial(config_place, config.application, config.name)
            values, stored = (
                self._decrypt_or_note_problem(label, place, config.envelopes),
                configs.get((config.application, config.name)),
            )
            if self._tally_and_check_new(
                "configs", label, stored and self._decrypt_or_note_problem(label, place, stored.envelopes), values
            ):
                new.configs.append(config)
        mappings = {(owned.application, owned.sealed.mapping.principal): owned.sealed for owned in existing.mappings}
        for number, owned in enumerate(imported.mappings):
            await yield_periodically(number)
            (mapping, envelopes), key = owned.sealed, (owned.application, owned.sealed.mapping.principal)
            label, place, existing_entry = mapping_label(*key), partial(credential_place, *key), mappings.get(key)
            entry = (_mapping_attributes(mapping), self._decrypt_or_note_problem(label, place, envelopes))
            present = existing_entry and (
                _mapping_attributes(existing_entry.mapping),
                self._decrypt_or_note_problem(label, place, existing_entry.envelopes),
            )
            if self._tally_and_check_new("mappings", label, present, entry):
                new.mappings.append(owned)
        return new, Counts(**self._unchanged)

    def _tally_and_check_new(self, kind: str, label: str, existing_entry: object, imported: object) -> bool:
        if existing_entry is None:
            return True
        self._unchanged[kind] += 1
        if existing_entry != imported:
            self._conditions.append(f"{label} already exists and is different")
        return False

    def _decrypt_or_note_problem(self, label: str, place: PlaceOfField, envelopes: Mapping[str, bytes]) -> dict[str, bytes]:
        """Return the decrypted values. A value that cannot be decrypted prevents the import."""
        values = {}
        for field, each in envelopes.items():
            assert self._keyring is not None  # noqa: S101  for the type checker: if there are values, there is a keyring
            try:
                values[field] = self._keyring.decrypt(place(field), each)
            except Rejected as error:
                self._conditions.append(f"{label}, field {field}: {error.detail}")
        return values


def _refuse_import_on_problems(conditions: list[str]) -> None:
    if not conditions:
        return
    rest = len(conditions) - MAX_IMPORT_PROBLEMS_LISTED
    raise ImportRefused(
        f"nothing of this was imported: {conditions[0]}",
        next_step="import into an environment that has none of these names, and whose keyring opens these values",
        conditions=[*conditions[:MAX_IMPORT_PROBLEMS_LISTED], *([f"and {rest} more"] if rest > 0 else [])],
    )


def _has_encrypted_values(rows: StoreRows) -> bool:
    return any(config.envelopes for config in rows.configs) or any(owned.sealed.envelopes for owned in rows.mappings)


def _mapping_attributes(mapping: MappingRecord) -> tuple[object, ...]:
    return (mapping.external_id, mapping.position, mapping.disabled_by_user, mapping.disabled_by_administrator)
