"""Converts rows of the database to an exported store (see document.py), and back. Also finds mistakes in an exported store.
Nothing here decrypts a value.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from datetime import UTC, datetime
from functools import partial
from typing import TypeVar

from msgspec import UNSET
from msgspec.structs import asdict

from ssod.applications.plan import complete_fields
from ssod.core.access import ENVIRONMENT_ROLES, check_principal
from ssod.core.config_notes import ConfigNotes
from ssod.core.crypto import envelope
from ssod.core.field_dates import format_field_date, parse_field_dates, require_values_for_dates
from ssod.core.history import DEFAULT_HISTORY_LIMITS
from ssod.core.import_selection import describe_unmatched_selectors, entry_selectors
from ssod.core.mappings import mapping_problem, requires_unique_external_ids
from ssod.core.names import require_valid_name
from ssod.db import records as r
from ssod.errors import Rejected
from ssod.export import document as d
from ssod.export.import_repository import MappingWithApplication, StoreRows
from ssod.schemas.applications import FieldSpec
from ssod.schemas.export import Counts
from ssod.unit_credentials.service import check_unit_and_credential_names

E = TypeVar("E", bound=d.StoreEntry)

# A placeholder for the time of the last change. A row gets its real time when it is stored.
_PLACEHOLDER_UPDATED_AT = datetime.min.replace(tzinfo=UTC)


def rows_to_export_page(environment_id: str, rows: StoreRows, next_page: str | None) -> d.StorePage:
    return d.StorePage(
        format=d.STORE_EXPORT_FORMAT,
        environment_id=environment_id,
        applications=[
            d.ApplicationEntry(
                name=a.name,
                type=a.type,
                enabled=a.enabled,
                description=a.description,
                contact=a.contact,
                administrators=list(a.administrators),
                users=list(a.users),
                fields=[FieldSpec(**asdict(each)) for each in a.fields],
                flags=a.flags,
                history=UNSET if a.history == DEFAULT_HISTORY_LIMITS else a.history,
            )
            for a in rows.applications
        ],
        roles=[d.RoleEntry(role=role, members=sorted(members)) for role, members in rows.roles.items()],
        configs=[
            d.ConfigEntry(
                application=c.application,
                name=c.name,
                ciphertexts=_envelopes_to_texts(c.envelopes),
                expires={field: format_field_date(each) for field, each in c.notes.only(c.envelopes).dates.items()} or UNSET,
            )
            for c in rows.configs
        ],
        mappings=[
            d.MappingEntry(
                application=application,
                principal=mapping.principal,
                external_id=mapping.external_id,
                ciphertexts=_envelopes_to_texts(envelopes),
                position=mapping.position,
                disabled_by_administrator=mapping.disabled_by_administrator,
            )
            for application, (mapping, envelopes) in rows.mappings
        ],
        disabled_by_user=[
            d.DisabledEntry(application=application, principal=mapping.principal)
            for application, (mapping, _unused) in rows.mappings
            if mapping.disabled_by_user
        ],
        unit_credentials=[d.UnitCredentialEntry(**unit._asdict()) for unit in rows.unit_credentials],
        next=next_page,
    )


def _envelopes_to_texts(envelopes: Mapping[str, bytes]) -> dict[str, str]:
    return {field: envelope.envelope_to_text(each) for field, each in sorted(envelopes.items())}


def select_entries(request: d.ImportRequest, conditions: list[str]) -> d.Store:
    """The entries that `only` names, or all. If a selector names no entry, add that to `conditions`."""
    if request.only is None:
        return request
    only, matched = set(request.only), set[str]()

    def selected(section: str, entries: list[E]) -> list[E]:
        matches = [(entry, only & entry_selectors(section, asdict(entry))) for entry in entries]
        matched.update(*(selectors for _unused, selectors in matches))
        return [entry for entry, selectors in matches if selectors]

    store = d.Store(
        format=request.format,
        applications=selected("applications", request.applications),
        configs=selected("configs", request.configs),
        mappings=selected("mappings", request.mappings),
        disabled_by_user=selected("disabled_by_user", request.disabled_by_user),
        unit_credentials=selected("unit_credentials", request.unit_credentials),
    )
    conditions += describe_unmatched_selectors(only - matched)
    return store


def exported_store_to_rows(store: d.Store, conditions: list[str], stored: Iterable[r.Application] = ()) -> StoreRows:
    """Convert a document to rows. If a value is not a ciphertext, add that to `conditions`. A field without `masked` takes that
    from the `stored` application.
    """
    stored_fields = {each.name: each.fields for each in stored}
    disabled = {(each.application, each.principal) for each in store.disabled_by_user}
    configs = [
        r.ConfigRecord(
            application=c.application,
            name=c.name,
            version=0,
            updated_at=_PLACEHOLDER_UPDATED_AT,
            envelopes=envelopes_from_texts(config_label(c.application, c.name), c.ciphertexts, conditions),
            notes=_notes_of_entry(c, conditions),
        )
        for c in store.configs
    ]
    mappings = []
    for m in store.mappings:
        envelopes = envelopes_from_texts(mapping_label(m.application, m.principal), m.ciphertexts, conditions)
        by_user = (m.application, m.principal) in disabled
        mapping = r.Mapping(m.principal, m.external_id, m.position, by_user, m.disabled_by_administrator, 0, None, {})
        mappings.append(MappingWithApplication(m.application, r.EncryptedMapping(mapping, envelopes)))
    return StoreRows(
        [
            r.Application(
                a.name,
                a.description,
                a.contact,
                a.enabled,
                tuple(a.administrators),
                tuple(a.users),
                complete_fields(a.fields, stored_fields.get(a.name, ())),
                0,
                a.type,
                a.flags,
                history=DEFAULT_HISTORY_LIMITS if a.history is UNSET else a.history,
            )
            for a in store.applications
        ],
        {each.role: frozenset(each.members) for each in store.roles},
        configs,
        mappings,
        [r.UnitCredential(u.unit, u.credential, u.application, u.config, u.field) for u in store.unit_credentials],
    )


def _notes_of_entry(entry: d.ConfigEntry, conditions: list[str]) -> ConfigNotes:
    try:
        dates = parse_field_dates(entry.expires or {})
        require_values_for_dates(dates, entry.ciphertexts)
    except Rejected as error:
        conditions.append(f"{config_label(entry.application, entry.name)}: {error.detail}")
        dates = {}
    return ConfigNotes(dates)


def envelopes_from_texts(label: str, texts: Mapping[str, str], conditions: list[str]) -> dict[str, bytes]:
    """Convert ciphertexts from text to bytes. If a text is not a ciphertext, add that to `conditions`."""
    envelopes = {}
    for field, text in texts.items():
        try:
            envelopes[field] = envelope.envelope_from_text(text)
        except Rejected as error:
            conditions.append(f"{label}, field {field}: {error.detail}")
    return envelopes


def config_label(application: str, name: str) -> str:
    return f"configuration {application}/{name}"


def mapping_label(application: str, principal: str) -> str:
    return f"mapping {application}/{principal}"


def unit_credential_label(unit: str, credential: str) -> str:
    return f"credential {credential} of unit {unit}"


def store_row_labels(rows: StoreRows) -> Iterator[str]:
    """A name for each row, for messages."""
    yield from (f"application {each.name}" for each in rows.applications)
    yield from (f"role {role}" for role in rows.roles)
    yield from (config_label(each.application, each.name) for each in rows.configs)
    yield from (mapping_label(application, mapping.principal) for application, (mapping, _unused) in rows.mappings)
    yield from (unit_credential_label(each.unit, each.credential) for each in rows.unit_credentials)


def count_store_rows(rows: StoreRows) -> Counts:
    return Counts(len(rows.applications), len(rows.roles), len(rows.configs), len(rows.mappings), len(rows.unit_credentials))


def find_import_errors(store: d.Store, imported: StoreRows, applications: Mapping[str, r.Application]) -> Iterator[str]:
    """A sentence for each mistake in the exported store, or in `imported`, the database rows made from it. `applications` are all
    applications that would exist after the import.
    """
    roles = Counter(f"role {each.role}" for each in store.roles)  # `StoreRows` has only one entry for each role
    yield from (
        f"{label} is there {times} times" for label, times in (Counter(store_row_labels(imported)) | roles).items() if times > 1
    )
    mapped = {(each.application, each.principal) for each in store.mappings}
    for each in store.disabled_by_user:
        if (each.application, each.principal) not in mapped:
            yield f"{mapping_label(each.application, each.principal)} is disabled by its user, and is not among the mappings"
    for application in imported.applications:
        yield from _imported_application_errors(application)
    for role, members in imported.roles.items():
        if role not in ENVIRONMENT_ROLES:
            yield f"there is no role {role}"
        yield from _collect_check_errors(f"role {role}", map(_deferred_principal_check, sorted(members)))
    yield from _imported_data_errors(imported, applications)


def _imported_application_errors(application: r.Application) -> Iterator[str]:
    label = f"application {application.name}"
    fields = [field.name for field in application.fields]
    yield from _collect_check_errors(
        label,
        [
            partial(require_valid_name, "application", application.name),
            *(partial(require_valid_name, "field", name) for name in fields),
            *map(_deferred_principal_check, (*application.administrators, *application.users)),
        ],
    )
    if len(fields) != len(set(fields)):
        yield f"{label} declares a field twice"


def _imported_data_errors(imported: StoreRows, applications: Mapping[str, r.Application]) -> Iterator[str]:
    for config in imported.configs:
        label = config_label(config.application, config.name)
        yield from _collect_check_errors(label, [partial(require_valid_name, "configuration", config.name)])
        yield from _undeclared_field_errors(label, applications.get(config.application), config.envelopes)
    owners: dict[tuple[str, str], str] = {}
    for name, (mapping, envelopes) in imported.mappings:
        label, application = mapping_label(name, mapping.principal), applications.get(name)
        if application is None:
            yield f"{label}: there is no such application"
            continue
        fields = {field.name for field in application.fields}
        problem = mapping_problem(application.type, fields, mapping.principal, envelopes)
        if problem:
            yield f"{label}: {problem}"
        owner = owners.setdefault((name, mapping.external_id), mapping.principal)
        if requires_unique_external_ids(application.type) and owner != mapping.principal:
            yield f"{label}: {mapping.external_id} is the account of {owner}"
    for unit in imported.unit_credentials:
        label = unit_credential_label(unit.unit, unit.credential)
        yield from _collect_check_errors(label, [partial(check_unit_and_credential_names, unit.unit, unit.credential)])
        yield from _undeclared_field_errors(label, applications.get(unit.application), [unit.field])


def _undeclared_field_errors(label: str, application: r.Application | None, fields: Iterable[str]) -> Iterator[str]:
    if application is None:
        yield f"{label}: there is no such application"
        return
    unknown = sorted(set(fields) - {field.name for field in application.fields})
    if unknown:
        yield f"{label}: the application has no field {', '.join(unknown)}"


def _deferred_principal_check(principal: str) -> Callable[[], object]:
    return partial(check_principal, principal)


def _collect_check_errors(label: str, checks: Iterable[Callable[[], object]]) -> Iterator[str]:
    for check in checks:
        try:
            check()
        except Rejected as error:
            yield f"{label}: {error.detail}"
