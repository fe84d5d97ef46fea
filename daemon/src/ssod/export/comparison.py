"""Compares the entries of an import with the stored ones, and plans which to add and which to replace. It changes nothing."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from functools import partial
from operator import attrgetter

from ssod.applications.ciphertexts import PlaceOfField
from ssod.applications.plan import describe_application_changes, describe_long_lists
from ssod.common.pacing import yield_periodically
from ssod.core.crypto.keyring import Keyring
from ssod.core.crypto.places import config_place, credential_place
from ssod.core.field_dates import date_changes, next_dates
from ssod.core.history import diff_fields
from ssod.db.records import EncryptedMapping
from ssod.db.signing.tables import MAPPINGS
from ssod.errors import Rejected
from ssod.export.import_repository import ReplacedRows, RetiredEntries, StoreRows
from ssod.export.rows import config_label, mapping_label, unit_credential_label
from ssod.schemas.export import Replacement


def omit_identical_mappings(imported: StoreRows, existing: StoreRows) -> StoreRows:
    """Leave out the mappings that are stored with the same attributes and the same ciphertexts. They need no further work."""
    attributes = attrgetter(*MAPPINGS.signed_columns)
    stored = {(owner, each.principal): (attributes(each), envelopes) for owner, (each, envelopes) in existing.mappings}

    def is_identical(application: str, sealed: EncryptedMapping) -> bool:
        return stored.get((application, sealed.mapping.principal)) == (attributes(sealed.mapping), sealed.envelopes)

    return imported._replace(mappings=[each for each in imported.mappings if not is_identical(*each)])


class ImportComparison:
    """After `compare`, each imported entry is in `new` or in `different`, or is counted in `unchanged`. `replacements` describes
    those in `different`. A value that cannot be decrypted adds a sentence to `conditions`. An entry in `retired` gets no
    other values, and is described in `withheld` instead.
    """

    def __init__(self, existing: StoreRows, keyring: Keyring | None, conditions: list[str], retired: RetiredEntries) -> None:
        self._existing = existing
        self._retired = retired
        self.withheld: list[Replacement] = []
        self._keyring = keyring
        self._conditions = conditions
        self.new = StoreRows.empty()
        self.different = ReplacedRows(StoreRows.empty(), existing)
        self.replacements: list[Replacement] = []
        self.unchanged: Counter[str] = Counter()

    async def compare(self, imported: StoreRows) -> None:
        self._compare_applications(imported, self.new, self.different)
        self._compare_roles(imported, self.new, self.different)
        await self._compare_configs(imported, self.new, self.different)
        await self._compare_mappings(imported, self.new, self.different)
        self._compare_unit_credentials(imported, self.new, self.different)

    def _differs(self, section: str, label: str, changes: list[str]) -> bool:
        """Record the result for an entry that exists."""
        if changes:
            self.replacements.append(Replacement(section, label, changes))
        else:
            self.unchanged[section] += 1
        return bool(changes)

    def _withhold(self, section: str, label: str) -> None:
        sentence = (
            "its password was changed or destroyed, and the file may have the old one; to take that, add --with-old-passwords"
        )
        self.withheld.append(Replacement(section, label, [sentence]))

    def _compare_applications(self, imported: StoreRows, new: StoreRows, different: ReplacedRows) -> None:
        existing = {each.name: each for each in self._existing.applications}
        for application in imported.applications:
            stored = existing.get(application.name)
            if stored is None:
                new.applications.append(application)
            elif self._differs("applications", f"application {stored.name}", describe_application_changes(stored, application)):
                self._conditions += describe_long_lists(stored, application)
                different.rows.applications.append(application._replace(created_at=stored.created_at))

    def _compare_roles(self, imported: StoreRows, new: StoreRows, different: ReplacedRows) -> None:
        for role, members in imported.roles.items():
            stored = self._existing.roles.get(role, frozenset())
            changes = [f"{principal} is added" for principal in sorted(members - stored)]
            changes += [f"{principal} is removed" for principal in sorted(stored - members)]
            if members and not stored:
                new.roles[role] = members
            elif self._differs("roles", f"role {role}", changes):
                different.rows.roles[role] = members

    async def _compare_configs(self, imported: StoreRows, new: StoreRows, different: ReplacedRows) -> None:
        existing = {(each.application, each.name): each for each in self._existing.configs}
        for number, config in enumerate(imported.configs):
            await yield_periodically(number)
            key = (config.application, config.name)
            label, stored = config_label(*key), existing.get(key)
            changes = self._compare_values(label, partial(config_place, *key), stored.envelopes if stored else {}, config.envelopes)
            if changes and key in self._retired.configs:
                self._withhold("configs", label)
                continue
            if stored is None:
                new.configs.append(config)
                continue
            # The time does not matter: a duration counts as a change only if it is another one.
            dates = next_dates(stored.notes.dates, config.notes.dates, (), stored.notes.certificates, 0)
            new_dates = [f"the {each} changes" for each in date_changes(stored.notes.dates, dates, dict(changes))]
            if self._differs("configs", label, [*(sentence for _unused, sentence in changes), *new_dates]):
                different.rows.configs.append(config._replace(version=stored.version))

    async def _compare_mappings(self, imported: StoreRows, new: StoreRows, different: ReplacedRows) -> None:
        existing = {(owned.application, owned.sealed.mapping.principal): owned.sealed for owned in self._existing.mappings}
        for number, owned in enumerate(imported.mappings):
            await yield_periodically(number)
            (mapping, envelopes), key = owned.sealed, (owned.application, owned.sealed.mapping.principal)
            label, stored = mapping_label(*key), existing.get(key)
            changes = self._compare_values(label, partial(credential_place, *key), stored.envelopes if stored else {}, envelopes)
            if changes and key in self._retired.mappings:
                self._withhold("mappings", label)
                continue
            if stored is None:
                new.mappings.append(owned)
                continue
            changes += _compare_attributes(stored.mapping, mapping, MAPPINGS.signed_columns)
            if self._differs("mappings", label, [sentence for _unused, sentence in changes]):
                sealed = owned.sealed._replace(mapping=mapping._replace(version=stored.mapping.version))
                different.rows.mappings.append(owned._replace(sealed=sealed))

    def _compare_unit_credentials(self, imported: StoreRows, new: StoreRows, different: ReplacedRows) -> None:
        existing = {(each.unit, each.credential): each for each in self._existing.unit_credentials}
        for grant in imported.unit_credentials:
            label, stored = unit_credential_label(grant.unit, grant.credential), existing.get((grant.unit, grant.credential))
            if stored is None:
                new.unit_credentials.append(grant)
                continue
            changes = _compare_attributes(stored, grant, ("application", "config", "field"))
            if self._differs("unit_credentials", label, [sentence for _unused, sentence in changes]):
                different.rows.unit_credentials.append(grant)

    def _compare_values(
        self, label: str, place: PlaceOfField, stored: Mapping[str, bytes], imported: Mapping[str, bytes]
    ) -> list[tuple[str, str]]:
        """The name of each field that differs, with a sentence."""
        if stored == imported:
            return []
        changes = diff_fields(self._decrypt(label, place, stored), self._decrypt(label, place, imported))
        verbs = (("is added", changes.added), ("changes", changes.changed), ("is removed", changes.removed))
        return sorted((field, f"field {field} {verb}") for verb, fields in verbs for field in fields)

    def _decrypt(self, label: str, place: PlaceOfField, envelopes: Mapping[str, bytes]) -> dict[str, str]:
        values = {}
        for field, each in envelopes.items():
            assert self._keyring is not None  # noqa: S101  for the type checker: if there are values, there is a keyring
            try:
                values[field] = self._keyring.decrypt(place(field), each).decode()
            except Rejected as error:
                self._conditions.append(f"{label}, field {field}: {error.detail}")
        return values


def _compare_attributes(stored: object, imported: object, names: tuple[str, ...]) -> list[tuple[str, str]]:
    """The name of each attribute that differs, with a sentence."""

    def text(value: object) -> str:
        return str(value).lower() if isinstance(value, bool) else str(value)

    return [
        (name, f"{name} changes from {text(getattr(stored, name))} to {text(getattr(imported, name))}")
        for name in names
        if getattr(stored, name) != getattr(imported, name)
    ]
