"""Imports an exported store: applications with their data, and roles. The keyring of this server must be able to decrypt the
values. If an entry exists already with different content, nothing is imported, unless the caller asks to replace it.

It gives no right unless the caller asks for that. Only an application with a new name gets its rights anyway.

Entries that exist with the same content stay as they are. So an interrupted import can be run again.
"""

from __future__ import annotations

from collections.abc import Container, Mapping
from functools import partial

from msgspec import UNSET

from ssod.access.authorizer import Permit
from ssod.access.roles import require_no_lockout
from ssod.applications.ciphertexts import PlaceOfField
from ssod.applications.encryption import EncryptionService
from ssod.common.pacing import yield_periodically
from ssod.common.ports import Call
from ssod.core.access import Caller, RoleGrants
from ssod.core.crypto import envelope
from ssod.core.crypto.keyring import Keyring
from ssod.core.crypto.places import config_place, credential_place
from ssod.core.mappings import requires_unique_external_ids
from ssod.db.pagination import Key
from ssod.db.records import Application
from ssod.errors import ImportRefused, WouldLockOutCaller
from ssod.export.comparison import ImportComparison, omit_identical_mappings
from ssod.export.document import ImportRequest
from ssod.export.import_repository import ImportRepository, ReplacedRows, RetiredEntries, StoreRows
from ssod.export.rows import (
    count_store_rows,
    exported_store_to_rows,
    find_import_errors,
    mapping_label,
    select_entries,
    store_row_labels,
    unit_credential_label,
)
from ssod.export.withheld_rights import ImportLimiter
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas.export import Counts, Imported

# An error lists at most this many conditions, and says how many more there are.
MAX_IMPORT_PROBLEMS_LISTED = 100

_AFTER_OTHER_PROBLEMS = "correct these entries, or leave them out with `--only`; only their own environment can decrypt values"
_AFTER_DIFFERENCES = (
    "import a part with `--only APP` or `--only APP/NAME`, or replace what is different with `--replace` (try `--dry-run` first)."
    " The API calls them `only` and `replace`"
)
_AFTER_DATA_LOSS = (
    "import single entries with `--only APP/NAME`, or first change the application with `ssoctl application put --accept-data-loss`"
)


class StoreImporter(ServiceBase):
    def __init__(self, context: ServiceContext, repository: ImportRepository, encryption: EncryptionService) -> None:
        super().__init__(context)
        self._repository = repository
        self._encryption = encryption

    async def import_store(
        self,
        call: Call,
        request: ImportRequest,
        *,
        replace: bool,
        dry_run: bool,
        with_rights: bool = False,
        with_old_passwords: bool = False,
    ) -> Imported:
        """Import all selected entries, or none. Raises ImportRefused, which lists every condition that prevents the import."""
        permit = self._authorizer.authorize(call, "import store", audit="later")
        conditions: list[str] = []
        store = select_entries(request, conditions)
        stored, deleted = await self._executor(self._repository.find_applications, {each.name for each in store.applications})
        imported = exported_store_to_rows(store, conditions, stored)
        existing = await self._executor(self._repository.find_existing, imported)
        applications = {each.name: each for each in (*existing.applications, *imported.applications)}
        conditions += find_import_errors(store, imported, applications)
        all_mappings, imported = imported.mapping_keys(), omit_identical_mappings(imported, existing)
        conditions += await self._account_conflicts(imported, all_mappings, applications)
        identical_count = len(store.mappings) - len(imported.mappings)
        limiter = ImportLimiter(existing, deleted)
        retired = (
            RetiredEntries() if with_old_passwords else await self._executor(self._repository.find_retired, imported, existing)
        )
        if not with_rights:
            imported = limiter.limit(imported, await self._executor(self._repository.find_deleted_mappings, imported, existing))
        keyring = self._node.keyring_for_decryption() if _has_encrypted_values(imported, existing) else None
        comparison = ImportComparison(existing, keyring, conditions, retired)
        comparison.unchanged["mappings"] = identical_count
        await comparison.compare(imported)
        new, different = comparison.new, comparison.different
        if replace:
            losses = await self._executor(self._repository.find_data_losses, different)
            conditions += losses + self._forbidden_replacements(call.caller, different)
            _refuse_import_on_problems(conditions, _AFTER_DATA_LOSS if losses else _AFTER_OTHER_PROBLEMS)
        else:
            conditions += [f"{each.entry} already exists and is different" for each in comparison.replacements]
            _refuse_import_on_problems(conditions, _AFTER_DIFFERENCES if comparison.replacements else _AFTER_OTHER_PROBLEMS)
        if not dry_run and (new != StoreRows.empty() or comparison.replacements):
            await self._store_and_reload_rights(permit, new, different)
        return Imported(
            created=count_store_rows(new),
            unchanged=Counts(**comparison.unchanged),
            replaced=count_store_rows(different.rows),
            replacements=comparison.replacements,
            withheld=limiter.withheld + comparison.withheld or UNSET,
        )

    async def _account_conflicts(
        self, imported: StoreRows, in_import: Container[Key], applications: Mapping[str, Application]
    ) -> list[str]:
        """In some applications, an account may belong to only one principal. Return a sentence for each mapping whose account
        already belongs to a principal that is not in the import. Those in the import may exchange their accounts.
        """
        owners: dict[str, dict[str, str]] = {}
        for application, (mapping, _unused) in imported.mappings:
            if application in applications and requires_unique_external_ids(applications[application].type):
                owners.setdefault(application, {})[mapping.external_id] = mapping.principal
        return [
            f"{mapping_label(application, new_owners[account])}: {account} is the account of {owner}"
            for application, new_owners in owners.items()
            for account, owner in (await self._executor(self._repository.account_owners, application, list(new_owners))).items()
            if (application, owner) not in in_import
        ]

    def _forbidden_replacements(self, caller: Caller, different: ReplacedRows) -> list[str]:
        rows, before = different.rows, different.before
        replaced = {each.name for each in rows.applications}
        conditions = [
            f"application {each.name} is rejected, or its data is being deleted: write it with `ssoctl application put` first"
            for each in before.applications
            if each.name in replaced and (each.rejected or each.deleting)
        ]
        owners = {(each.unit, each.credential): each.application for each in before.unit_credentials}
        conditions += [
            f"{unit_credential_label(each.unit, each.credential)} belongs to application {owner}: delete it there first"
            for each in rows.unit_credentials
            if (owner := owners[each.unit, each.credential]) != each.application
        ]
        if rows.roles:
            try:
                require_no_lockout(caller, RoleGrants.from_members(before.roles | rows.roles) | self._policy.configured_grants)
            except WouldLockOutCaller as error:
                conditions.append(f"{error.detail}: {error.next_step}")
        return conditions

    async def _store_and_reload_rights(self, permit: Permit, new: StoreRows, replaced: ReplacedRows) -> None:
        if _has_encrypted_values(new, replaced.rows):
            await self._encryption.write_with_current_keyring(partial(self._re_encrypt_and_write, permit, new, replaced))
        else:
            await self._re_encrypt_and_write(permit, new, replaced, None)
        # Read only these applications. A large import has many parts, and would get slower if each part reads all applications.
        await self._policy.reload_after_change([each.name for each in (*new.applications, *replaced.rows.applications)])

    async def _re_encrypt_and_write(self, permit: Permit, new: StoreRows, replaced: ReplacedRows, keyring: Keyring | None) -> None:
        key_id = keyring.current.id if keyring else None
        if keyring is not None:
            new = await self._re_encrypt(keyring, new)
            replaced = replaced._replace(rows=await self._re_encrypt(keyring, replaced.rows))
        for label in (*store_row_labels(new), *store_row_labels(replaced.rows)):
            permit.audit("import store", label, key_id.hex() if key_id else "")
        write = partial(self._repository.write_rows, author=self._author(permit), replaced=replaced)
        for version in await self._executor(write, new, key_id, self._node.clock.now().utc, replaced.before.applications):
            permit.audit_new_version(*version)

    async def _re_encrypt(self, keyring: Keyring, rows: StoreRows) -> StoreRows:
        """Return the same rows, with all values encrypted with the current secret."""

        def re_encrypted(place: PlaceOfField, envelopes: Mapping[str, bytes]) -> dict[str, bytes]:
            return {
                field: each
                if envelope.read_envelope_key_id(each) == keyring.current.id
                else keyring.encrypt(place(field), keyring.decrypt(place(field), each), self._random)
                for field, each in envelopes.items()
            }

        configs, mappings = [], []
        for number, config in enumerate(rows.configs):
            await yield_periodically(number)
            configs.append(
                config._replace(envelopes=re_encrypted(partial(config_place, config.application, config.name), config.envelopes))
            )
        for number, owned in enumerate(rows.mappings):
            await yield_periodically(number)
            place = partial(credential_place, owned.application, owned.sealed.mapping.principal)
            mappings.append(owned._replace(sealed=owned.sealed._replace(envelopes=re_encrypted(place, owned.sealed.envelopes))))
        return rows._replace(configs=configs, mappings=mappings)


def _refuse_import_on_problems(conditions: list[str], next_step: str) -> None:
    if not conditions:
        return
    rest = len(conditions) - MAX_IMPORT_PROBLEMS_LISTED
    raise ImportRefused(
        f"nothing of this was imported: {conditions[0]}",
        next_step=next_step,
        conditions=[*conditions[:MAX_IMPORT_PROBLEMS_LISTED], *([f"and {rest} more"] if rest > 0 else [])],
    )


def _has_encrypted_values(*parts: StoreRows) -> bool:
    return any(
        any(config.envelopes for config in rows.configs) or any(owned.sealed.envelopes for owned in rows.mappings) for rows in parts
    )
