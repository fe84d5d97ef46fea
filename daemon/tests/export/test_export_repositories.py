"""The whole store can be read in pages, whatever order of letters the database uses. Entries are added only if nothing has changed
since they were checked.
"""

from __future__ import annotations

from datetime import UTC, datetime

import pytest
from config_rows import put_config
from keys import secret
from query_plans import record_plans
from sqlalchemy import event, insert, text

from ssod.applications.config_repository import ConfigRepository
from ssod.applications.repository import ApplicationRepository
from ssod.db.database import Database
from ssod.db.entry_writer import WriteOptions
from ssod.db.mastership import MastershipRepository
from ssod.db.records import Application, ConfigRecord, EncryptedMapping, Mapping, MasterKeyRecord, UnitCredential
from ssod.db.schema import master_key
from ssod.errors import StaleMasterSecret, VersionConflict
from ssod.export.export_repository import MAX_EXPORT_PAGE_BYTES, ExportCursor, ExportRepository
from ssod.export.import_repository import ImportRepository, MappingWithApplication, ReplacedRows, StoreRows
from ssod.mappings.repository import MappingRepository
from ssod.recovery.adoption import adopt_all_rows
from ssod.rights.repository import RightsRepository
from ssod.schemas.applications import ApplicationType, Field
from ssod.secret.repository import SecretRepository


def test_no_application_is_left_out_between_two_pages(database: Database) -> None:
    """None appears twice either. The English collation sorts B between a and c, but Unicode order puts B before both."""
    if database.dialect_name == "postgresql":
        with database.transaction() as connection:
            connection.execute(text('ALTER TABLE application ALTER COLUMN name TYPE varchar(128) COLLATE "en-x-icu"'))
    for name in ("a", "B", "c"):
        ApplicationRepository(database).put(Application(name, "", "", False, (), (), (), 0), None)
    found: list[str] = []
    after: ExportCursor | None = None
    while True:
        rows, after = ExportRepository(database).read_page(after, 1)
        found += [each.name for each in rows.applications]
        if after is None:
            break
    assert sorted(found) == ["B", "a", "c"]


def test_entries_are_refused_if_their_application_has_changed(database: Database) -> None:
    """The application may have been changed or deleted after the entries were checked."""
    applications, store = ApplicationRepository(database), ImportRepository(database)
    now = datetime(2026, 1, 2, tzinfo=UTC)
    applications.put(Application("app", "", "", False, (), (), (), 0), None)
    rows = StoreRows([], {}, [ConfigRecord("app", "in", 0, now, {})], [], [])
    judged_by = store.find_existing(rows).applications
    changed = applications.put(Application("app", "changed", "", False, (), (), (), 0), None)
    with pytest.raises(VersionConflict):
        store.write_rows(rows, None, now, judged_by)
    applications.delete("app", with_data=False)
    with pytest.raises(VersionConflict):
        store.write_rows(rows, None, now, [changed])
    applications.put(changed, None)
    store.write_rows(rows, None, now, store.find_existing(rows).applications)
    assert [each.name for each in ConfigRepository(database).list_configs("app")] == ["in"]


NOW = datetime(2026, 1, 2, tzinfo=UTC)
KEY = secret(1).id


def fill_store(database: Database, ciphertext: bytes = b"e") -> StoreRows:
    """Two applications of each kind, with three entries each, one of them without values. There are as many unit credentials."""
    store = ImportRepository(database)
    MastershipRepository(database).activate_master("m1", 0, None)
    SecretRepository(database).add_first_secret("m1", 1, MasterKeyRecord(KEY, b"canary", NOW))
    fields = (Field("a"), Field("b"))
    envelope = b"\x01" + KEY + ciphertext
    envelopes = [{"a": envelope, "b": envelope}, {}, {"b": envelope}]
    rows = StoreRows.empty()
    for number in "12":
        rows.applications.append(Application(f"c{number}", "", "", False, (), (), fields, 1))
        rows.applications.append(Application(f"m{number}", "", "", False, (), (), fields, 1, ApplicationType.GROUP))
        for entry, values in zip("123", envelopes, strict=True):
            rows.configs.append(ConfigRecord(f"c{number}", entry, 1, NOW, values))
            mapping = Mapping(f"group:{entry}", "x", 0, False, False, 1, NOW, dict.fromkeys(values, KEY))
            rows.mappings.append(MappingWithApplication(f"m{number}", EncryptedMapping(mapping, values)))
            rows.unit_credentials.append(UnitCredential(f"u{number}.service", entry, f"c{number}", entry, "a"))
    rows.roles["sso_auditor"] = frozenset({"user:eve"})
    store.write_rows(rows, KEY, NOW, [])
    return rows._replace(applications=sorted(rows.applications))


@pytest.mark.parametrize("moment", ["before the search", "after the search"])
def test_field_is_not_removed_if_it_has_got_a_value_meanwhile(database: Database, moment: str) -> None:
    """The search for values takes no lock."""
    fill_store(database)
    store, configs = ImportRepository(database), ConfigRepository(database)
    application = ApplicationRepository(database).put(Application("app", "", "", False, (), (), (Field("a"), Field("b")), 0), None)
    rows = StoreRows([application._replace(fields=(Field("a"),))], {}, [], [], [])
    replaced = ReplacedRows(rows, store.find_existing(rows))

    def write_value(*_: object) -> None:
        put_config(configs, ConfigRecord("app", "in", 0, NOW, {"b": b"e"}), KEY, WriteOptions())

    if moment == "before the search":
        write_value()
    else:
        event.listen(database.engine, "checkin", write_value, once=True)
    with pytest.raises(VersionConflict, match="the data of an application"):
        store.write_rows(StoreRows.empty(), None, NOW, replaced.before.applications, replaced=replaced)
    assert configs.get_config("app", "in").record.envelopes == {"b": b"e"}


def test_entries_are_refused_unless_their_key_is_current(database: Database) -> None:
    """The master secret was changed after the values were encrypted. Nothing is added."""
    fill_store(database)
    store, new_rows = ImportRepository(database), secret(2).id
    rows = StoreRows([], {}, [ConfigRecord("c1", "new", 1, NOW, {"a": b"e"})], [], [])
    judged_by = store.find_existing(rows).applications
    with database.transaction() as connection:
        connection.execute(insert(master_key).values(key_id=new_rows, canary=b"canary", created_at=NOW))
        connection.execute(text("UPDATE environment SET current_key_id = :i"), {"i": new_rows})
    with pytest.raises(StaleMasterSecret):
        store.write_rows(rows, KEY, NOW, judged_by)
    assert store.find_existing(rows).configs == []
    store.write_rows(rows, new_rows, NOW, judged_by)
    assert store.find_existing(rows).configs == rows.configs


@pytest.mark.parametrize(
    "statement",
    [
        "UPDATE config SET version = 2",
        "UPDATE mapping SET version = 2",
        "UPDATE role_member SET principal = 'user:bob'",
        "UPDATE unit_credential SET config = 'other'",
        "UPDATE application SET version = 9",
        "UPDATE config_value SET field = 'c' WHERE field = 'a'",
    ],
)
def test_nothing_is_replaced_if_an_entry_has_changed_since_the_comparison(database: Database, statement: str) -> None:
    """In the last case, a field that the import removes has got values."""
    filled, store = fill_store(database), ImportRepository(database)
    applications, application = ApplicationRepository(database), filled.applications[0]
    applications.put(application._replace(fields=(*application.fields, Field("c"))), None)
    rows = StoreRows(
        [application], {"sso_auditor": frozenset()}, filled.configs[1:2], filled.mappings[1:2], filled.unit_credentials[:1]
    )
    replaced = ReplacedRows(rows, store.find_existing(rows))
    with database.transaction() as connection:
        connection.execute(text(statement))
    adopt_all_rows(RightsRepository(database))  # as if a server had made the change
    before = store.find_existing(rows)
    with pytest.raises(VersionConflict):
        store.write_rows(StoreRows.empty(), None, NOW, replaced.before.applications, replaced=replaced)
    assert store.find_existing(rows) == before


@pytest.mark.parametrize("limit", [1, 4, 5, 100])
def test_pages_of_any_size_contain_the_whole_store(database: Database, limit: int) -> None:
    """Each entry appears once, with all its values."""
    desired, found = fill_store(database), StoreRows.empty()
    after: ExportCursor | None = None
    while True:
        rows, after = ExportRepository(database).read_page(after, limit)
        assert sum(map(len, rows)) <= limit
        for mine, theirs in zip(found, rows, strict=True):
            mine.update(theirs) if isinstance(mine, dict) else mine.extend(theirs)  # type: ignore[attr-defined]
        if after is None:
            break
    assert found._replace(applications=[each._replace(created_at=0) for each in found.applications]) == desired


def test_a_page_ends_with_the_entry_that_fills_it(database: Database) -> None:
    fill_store(database, bytes(MAX_EXPORT_PAGE_BYTES // 2))
    rows, after = ExportRepository(database).read_page(ExportCursor(2, ("c1", "1")), 100)
    assert [config.name for config in rows.configs] == ["2", "3", "1"]
    assert after == ExportCursor(2, ("c2", "1"))


def test_no_page_reads_a_table_from_its_beginning(database: Database) -> None:
    """So each page costs as much as the first, even without statistics. The same holds for the check for existing entries."""
    desired = fill_store(database)
    with record_plans(database) as plans:
        ExportRepository(database).read_page(None, 100)
        ExportRepository(database).read_page(ExportCursor(2, ("c1", "2")), 100)
        ExportRepository(database).read_page(ExportCursor(3, ("m1", "group:2")), 100)
        MappingRepository(database).list_page("m1", "group:1", 100)
        found = ImportRepository(database).find_existing(desired._replace(applications=[]))
    assert plans.seen > 15
    assert plans.growing == []
    assert sorted(found.configs, key=lambda each: (each.application, each.name)) == desired.configs
