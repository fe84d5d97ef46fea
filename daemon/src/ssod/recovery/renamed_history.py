"""Gives principals their new names in the history, so that no rollback gives anything to whoever has an old name."""

import os
from collections import defaultdict
from collections.abc import Mapping
from typing import Any

import msgspec
from sqlalchemy import Connection, delete, func, select, update

from ssod.core.access import normalize_principal
from ssod.core.crypto.keyring import Keyring
from ssod.core.crypto.old_version import VersionContent, old_version_place, seal_old_version
from ssod.core.history import ChangeRecord
from ssod.db import schema as t
from ssod.db.bulk import insert_rows
from ssod.db.history import read_next_history_time, record_to_row
from ssod.db.signing.connection import SigningConnection
from ssod.recovery.old_versions import decrypt_old_version, keyring_for_old_versions
from ssod.rotation.old_versions import OldVersionKey

_H, _OLD = t.history.c, t.old_version.c
# An application and a principal.
_MappingId = tuple[str, str]


def rename_in_history(connection: SigningConnection, keyring: Keyring, renamed: Mapping[str, str]) -> None:
    """Call this before the mappings themselves get their new names."""
    if renamed:
        keyring = keyring_for_old_versions(connection, keyring)
        _rename_in_definitions(connection, keyring, renamed)
        _move_mapping_histories(connection, keyring, renamed)


def _seal(keyring: Keyring, key: OldVersionKey, content: VersionContent | None) -> dict[str, Any]:
    """An unreadable version loses its envelope. Otherwise, it would come back with the old names if its secret is restored."""
    if content is None:
        return {"key_id": None, "envelope": None}
    return {"key_id": keyring.current.id, "envelope": seal_old_version(keyring, old_version_place(*key), content, os.urandom)}


def _rename_in_definitions(connection: Connection, keyring: Keyring, renamed: Mapping[str, str]) -> None:
    for row in connection.execute(select(*t.old_version.primary_key).where(_OLD.kind == "application")).all():
        key = OldVersionKey._make(row)
        content = decrypt_old_version(connection, keyring, key)
        if content is not None:
            principals = {
                column: list(dict.fromkeys(renamed.get(each, each) for each in content.attributes[column]))
                for column in ("administrators", "users")
            }
            content = msgspec.structs.replace(content, attributes=content.attributes | principals)
        connection.execute(update(t.old_version).filter_by(**key._asdict()).values(_seal(keyring, key, content)))


def _move_mapping_histories(connection: SigningConnection, keyring: Keyring, renamed: Mapping[str, str]) -> None:
    """If several principals get one name, only one history stays: that of the mapping that exists, or else the longest. A deleted
    mapping whose name goes to another principal loses its history.
    """
    names = sorted({*renamed, *renamed.values()})
    mappings = select(t.mapping.c.application, t.mapping.c.principal, t.mapping.c.version).where(t.mapping.c.principal.in_(names))
    live = {(row[0], row[1]): row[2] for row in connection.execute(mappings)}
    newest: dict[_MappingId, int] = dict(live)
    for columns in (_H, _OLD):
        query = select(columns.application, columns.name, func.max(columns.version)).group_by(columns.application, columns.name)
        for application, name, version in connection.execute(query.where(columns.kind == "mapping", columns.name.in_(names))):
            newest[application, name] = max(version, newest.get((application, name), 0))
    sources: dict[_MappingId, list[_MappingId]] = defaultdict(list)
    for application, name in sorted(newest):
        sources[application, renamed.get(name, name)].append((application, name))

    records, versions, now = [], [], read_next_history_time(connection)
    for (application, name), candidates in sources.items():
        own = [each for each in candidates if each in live or each[1] in renamed]
        source = max(own, key=lambda each: (each in live, newest[each]), default=(application, ""))
        entry = {"application": application, "kind": "mapping", "name": source[1]}
        for row in connection.execute(select(t.history).filter_by(**entry)).mappings():
            # A rollback leaves a mapping alone if its own user has changed it, and it recognizes that user by name.
            is_own = normalize_principal(row["caller"]) == normalize_principal(source[1])
            records.append({**row, "name": name, "caller": name if is_own else row["caller"]})
        for version in connection.scalars(select(_OLD.version).filter_by(**entry)).all():
            key = OldVersionKey(application, "mapping", name, version)
            content = decrypt_old_version(connection, keyring, key._replace(name=source[1]))
            versions.append(key._asdict() | _seal(keyring, key, content))
        if (highest := max(newest[each] for each in candidates)) > newest.get(source, 0):
            # This record makes the next version's number higher than those of the removed histories.
            removal = ChangeRecord(
                application=application,
                kind="mapping",
                name=name,
                version=highest,
                at=now,
                action="destroy",
                replaced=None,
                restored=None,
                caller="",
                server="",
                fields=(),
            )
            records.append(record_to_row(removal))
    # First delete all old rows and then insert the new ones, because two principals may exchange their names.
    for table, rows in ((t.history, records), (t.old_version, versions)):
        connection.execute(delete(table).where(table.c.kind == "mapping", table.c.name.in_(names)))
        insert_rows(connection, table, rows)
