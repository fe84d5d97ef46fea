"""Divides the entries of an exported store into requests that import them."""

from collections.abc import Callable, Collection, Iterator, Mapping
from typing import NamedTuple, Protocol

import msgspec

from ssod.cli.formats.export_format import EXPORT_FORMAT_ID, Entry, ExportFileItem
from ssod.cli.formats.export_reader import mapping_id_hash

# The limits of one request: the number of entries, and their size in bytes. A larger entry is sent alone.
MAX_IMPORT_BATCH_ENTRIES, MAX_IMPORT_BATCH_BYTES = 500, 4 << 20


class ImportEntrySource(Protocol):
    """The entries of an exported store, such as ExportFile."""

    @property
    def disabled(self) -> Collection[bytes]: ...

    @property
    def applications(self) -> Mapping[str, msgspec.Raw]: ...

    def iter_applications_first(self) -> Iterator[ExportFileItem]: ...


class ImportBatch(NamedTuple):
    """The body of a request, with `size` entries of one section. It also contains other entries that these need."""

    body: dict[str, object]
    section: str
    size: int


def split_import_batches(entries: ImportEntrySource, keeps_application: Callable[[str], bool] | None) -> Iterator[ImportBatch]:
    """Yield the requests that import these entries. For a dry run, `keeps_application` must return whether the import leaves the
    application with a given name as it is. A dry run writes no applications, so each request then also contains the other
    applications that its entries need.
    """
    disabled = set(entries.disabled)
    for section, chunk in _chunk_entries_by_section(entries):
        body: dict[str, object] = {"format": EXPORT_FORMAT_ID, section: chunk}
        if section == "mappings":
            found = [entry for entry in chunk if mapping_id_hash(entry) in disabled] if disabled else []
            body["disabled_by_user"] = list(map(_mapping_reference, found))
            disabled.difference_update(map(mapping_id_hash, found))
        if keeps_application and section not in {"applications", "roles"}:
            needed = sorted({str(entry.get("application")) for entry in chunk} & entries.applications.keys())
            body["applications"] = [entries.applications[name] for name in needed if not keeps_application(name)]
        yield ImportBatch(body, section, len(chunk))
    if disabled:
        # These entries name mappings that are not in the file. Send them anyway, so that ssod refuses them with its own message.
        rest = [
            item.value
            for item in entries.iter_applications_first()
            if item.name == "disabled_by_user" and mapping_id_hash(item.value) in disabled
        ]
        yield ImportBatch({"format": EXPORT_FORMAT_ID, "disabled_by_user": rest[:MAX_IMPORT_BATCH_ENTRIES]}, "", 0)


def _mapping_reference(mapping: Entry) -> Entry:
    return {"application": mapping.get("application"), "principal": mapping.get("principal")}


def _chunk_entries_by_section(entries: ImportEntrySource) -> Iterator[tuple[str, list[Entry]]]:
    chunk: list[Entry] = []
    section, size = "", 0
    for item in entries.iter_applications_first():
        if item.name == "disabled_by_user":
            continue
        entry_size = len(msgspec.json.encode(item.value))
        if chunk and (item.name != section or len(chunk) == MAX_IMPORT_BATCH_ENTRIES or size + entry_size > MAX_IMPORT_BATCH_BYTES):
            yield section, chunk
            chunk, size = [], 0
        chunk.append(item.value)
        section, size = item.name, size + entry_size
    if chunk:
        yield section, chunk
