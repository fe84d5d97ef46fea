"""Large amounts of data are deleted in parts. The data is unavailable from the beginning, deleted at the end, and the deletion
continues after any interruption.
"""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime

import pytest
from config_rows import put_config
from keys import secret
from query_plans import record_plans
from sqlalchemy import func, select

from ssod.applications.batch_delete import DELETION_START_CURSOR, DeletionCursor
from ssod.applications.config_repository import ConfigRepository
from ssod.applications.repository import ApplicationRepository
from ssod.db import schema as t
from ssod.db.database import Database
from ssod.db.entry_writer import WriteOptions
from ssod.db.environment import lock_and_read_environment
from ssod.db.mastership import MastershipRepository
from ssod.db.records import (
    ALL_DATA_MARKER,
    Application,
    ConfigRecord,
    EncryptedMapping,
    Mapping,
    MappingChange,
    MasterKeyRecord,
    UnitCredential,
)
from ssod.errors import ApplicationInUse, ApplicationNotFound, InvalidValue
from ssod.export.export_repository import ExportRepository
from ssod.export.import_repository import ImportRepository, MappingWithApplication, StoreRows
from ssod.mappings.repository import MappingRepository
from ssod.schemas.applications import ApplicationType, Field
from ssod.secret.repository import SecretRepository

NOW = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)
KEY = secret(1).id
FIELDS = (Field("host"), Field("password", masked=True))
# The number of entries of each kind, and the number that is deleted at a time.
COUNT, BATCH_SIZE = 5, 2


@pytest.fixture
def repository(database: Database) -> ApplicationRepository:
    """Two applications with mappings, and two with configurations and unit credentials."""
    MastershipRepository(database).activate_master("m1", 0, None)
    SecretRepository(database).add_first_secret("m1", 1, MasterKeyRecord(KEY, b"canary", NOW))
    rows, values = StoreRows.empty(), {"host": b"h", "password": b"p"}
    for name in ("store", "other store"):
        rows.applications.append(Application(name, "", "", True, (), ("user:a",), FIELDS, 1))
        rows.configs.extend(ConfigRecord(name, f"c{number}", 1, NOW, values) for number in range(COUNT))
        rows.unit_credentials.append(UnitCredential(f"{name[:5]}.service", "key", name, "c1", "password"))
    for name in ("people", "others"):
        rows.applications.append(Application(name, "", "", True, (), ("user:a",), FIELDS, 1, ApplicationType.GROUP))
        for number in range(COUNT):
            mapping = Mapping(f"group:{number}", "x", 0, False, False, 1, NOW, dict.fromkeys(values, KEY))
            rows.mappings.append(MappingWithApplication(name, EncryptedMapping(mapping, values if number else {})))
    ImportRepository(database).write_rows(rows, KEY, NOW, [])
    return ApplicationRepository(database, BATCH_SIZE)


def counts(database: Database, application: str) -> list[int]:
    """The numbers of rows: the application itself, its configurations and their values, its mappings and their values, and its unit
    credentials.
    """
    owned = (t.config, t.config_value, t.mapping, t.mapping_value, t.unit_credential)
    columns = [t.application.c.name, *(table.c.application for table in owned)]
    with database.read_only_connection() as connection:
        return [connection.execute(select(func.count()).where(column == application)).scalar_one() for column in columns]


def clear(repository: ApplicationRepository, name: str, steps: int = 1000) -> bool:
    """Delete parts until nothing is left or `steps` are done. Returns whether everything was deleted."""
    place: DeletionCursor | None = DELETION_START_CURSOR
    for _ in range(steps):
        if place is None:
            break
        place = repository.delete_batch(name, place)
    return place is None


def write(database: Database, name: str) -> None:
    if name == "people":
        mapping = Mapping("group:new", "x", 0, False, False, 0, NOW, {"password": KEY})
        MappingRepository(database).put(name, [MappingChange(mapping, {"password": b"p"})], KEY, NOW)
    else:
        put_config(ConfigRepository(database), ConfigRecord(name, "new", 0, NOW, {"password": b"p"}), KEY, WriteOptions(0))


@pytest.mark.parametrize("name", ["store", "people"])
def test_interrupted_deletion_can_be_continued(repository: ApplicationRepository, database: Database, name: str) -> None:
    """From the beginning of the deletion, nobody can write to the application or export it. Other applications keep their data."""
    others = {other: counts(database, other) for other in ("store", "people", "other store", "others") if other != name}
    with pytest.raises(ApplicationInUse):
        repository.delete(name, with_data=False)
    assert repository.get(name).visible_to_callers is not None
    parts = 0
    while not repository.delete(name, with_data=True):
        assert repository.get(name).visible_to_callers is None
        with pytest.raises(ApplicationNotFound):
            write(database, name)
        exported, _ = ExportRepository(database).read_page(None, 1000)
        assert name not in {each.name for each in exported.applications}
        assert name not in {each.application for each in (*exported.configs, *exported.mappings, *exported.unit_credentials)}
        clear(repository, name, parts)
        parts += 1
    assert parts > 1
    assert counts(database, name) == [0] * 6
    assert {other: counts(database, other) for other in others} == others


def test_deletion_does_not_affect_a_new_application_of_the_same_name(repository: ApplicationRepository, database: Database) -> None:
    """If two callers delete at the same time, the slower one finds no application, or a new one."""
    assert not repository.delete("store", with_data=True)
    assert clear(repository, "store")
    assert repository.delete("store", with_data=True, resume=True)
    assert repository.delete("store", with_data=True, resume=True)
    repository.put(Application("store", "", "", True, (), (), FIELDS, 0), 0)
    write(database, "store")
    assert repository.delete_batch("store", DELETION_START_CURSOR) is None
    assert repository.delete("store", with_data=True, resume=True)
    assert counts(database, "store") == [1, 1, 1, 0, 0, 0]


@pytest.mark.parametrize("name", ["store", "people"])
def test_removed_field_cannot_be_written_while_its_values_are_deleted(
    repository: ApplicationRepository, database: Database, name: str
) -> None:
    """The field stays declared while values are left, so that the same request can be repeated. Configurations and mappings that
    lose a value get a new version. The application gets one when the deletion begins, and one when it ends.
    """
    before = repository.get(name)
    without = before._replace(fields=FIELDS[:1])
    for steps, version in ((1, 1), (2, 2), (1000, 2)):
        marked = repository.put(without, version, repository.count_data(name, ["password"]))
        assert marked == before._replace(deleting=("password",), version=2) == repository.get(name)
        assert marked.visible_to_callers is not None
        assert marked.visible_to_callers.fields == FIELDS[:1]
        with pytest.raises(InvalidValue, match="password"):
            write(database, name)
        clear(repository, name, steps)
    assert repository.put(without, 2, cleared=marked.deleting) == without._replace(version=3) == repository.get(name)
    owners = [1, COUNT, COUNT, 0, 0, 0] if name == "store" else [1, 0, 0, COUNT, COUNT - 1, 0]
    assert counts(database, name) == owners
    table = t.config if name == "store" else t.mapping
    with database.read_only_connection() as connection:
        versions = (
            connection.execute(select(table.c.version).where(table.c.application == name).order_by(table.c[1])).scalars().all()
        )
    assert versions == ([2] * COUNT if name == "store" else [1, *[2] * (COUNT - 1)])


def test_changing_the_type_deletes_the_data_in_parts(repository: ApplicationRepository, database: Database) -> None:
    desired = repository.get("people")._replace(type=ApplicationType.INDIVIDUAL)
    marked = repository.put(desired, 1)
    assert marked.deleting == (ALL_DATA_MARKER,)
    assert clear(repository, "people")
    assert repository.put(desired, 2, cleared=marked.deleting) == desired._replace(version=3)
    assert counts(database, "people") == [1, 0, 0, 0, 0, 0]


@pytest.mark.needs("postgres")
@pytest.mark.parametrize("empty_url", ["postgresql"], indirect=True)
def test_deletion_does_not_block_other_transactions(
    repository: ApplicationRepository, open_database: Callable[[], Database], database: Database
) -> None:
    """The deletion does not wait for a transaction that has locked the environment. So that transaction need not wait for the
    deletion either.
    """
    assert not repository.delete("people", with_data=True)
    with open_database().transaction() as connection:
        lock_and_read_environment(connection)
        assert clear(repository, "people")
    assert counts(database, "people") == [1, 0, 0, 0, 0, 0]


@pytest.mark.parametrize("field", [False, True])
def test_no_part_of_a_deletion_reads_a_whole_table(repository: ApplicationRepository, database: Database, field: bool) -> None:
    """So each part costs as much as the first. No part sorts a whole table either, whatever statistics the database has."""
    if field:
        repository.put(repository.get("people")._replace(fields=FIELDS[:1]), 1)
    else:
        repository.delete("people", with_data=True)
    with record_plans(database) as plans:
        assert clear(repository, "people")
    assert plans.seen > 10
    assert plans.growing == []
