"""Applications and configurations in the database: their versions, their deletion, and the key that is current during a write."""

from __future__ import annotations

import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import Any

import pytest
from concurrently import run_concurrently
from config_rows import put_config
from keys import counting_random, secret
from sqlalchemy import func, insert, select, text
from waiting import LIMIT

from ssod.applications.config_repository import ConfigRepository
from ssod.applications.repository import ApplicationRepository
from ssod.db import schema as t
from ssod.db.database import Database
from ssod.db.entry_writer import WriteOptions
from ssod.db.mastership import MastershipRepository
from ssod.db.records import Application, ConfigRecord, MasterKeyRecord
from ssod.errors import ApplicationInUse, ApplicationNotFound, ConfigNotFound, InvalidValue, StaleMasterSecret, VersionConflict
from ssod.recovery.adoption import adopt_all_rows
from ssod.rights.repository import RightsRepository
from ssod.schemas.applications import ApplicationType, Field
from ssod.secret.repository import SecretRepository

NOW = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)
KEY, OTHER = secret(1).id, secret(2).id
FIELDS = (Field("host"), Field("password", masked=True))
SFTP = Application("sftp", "file transfer", "ops@example.org", True, ("group:owners",), ("certificate:job",), FIELDS, 1)


def config(name: str = "in", version: int = 0, **envelopes: bytes) -> ConfigRecord:
    return ConfigRecord("sftp", name, version, NOW, dict(envelopes))


@pytest.fixture
def with_secret(database: Database) -> Database:
    MastershipRepository(database).activate_master("m1", 0, None)
    SecretRepository(database).add_first_secret("m1", 1, MasterKeyRecord(KEY, secret(1).make_canary(counting_random()), NOW))
    with database.transaction() as connection:
        connection.execute(
            text("INSERT INTO master_key (key_id, canary, created_at) VALUES (:i, :c, :t)"), {"i": OTHER, "c": b"canary", "t": NOW}
        )
    return database


@pytest.fixture
def repository(with_secret: Database) -> ApplicationRepository:
    created = ApplicationRepository(with_secret)
    created.put(SFTP, None)
    with with_secret.transaction() as connection:  # as a release before 0.4.0 has stored it
        connection.execute(text("UPDATE application SET created_at = NULL"))
    adopt_all_rows(RightsRepository(with_secret))
    return created


@pytest.fixture
def configs(repository: ApplicationRepository, with_secret: Database) -> ConfigRepository:
    return ConfigRepository(with_secret)


def put(configs: ConfigRepository, record: ConfigRecord, key_id: bytes, if_version: int) -> int:
    return put_config(configs, record, key_id, WriteOptions(if_version)).version


def test_application_is_stored_unchanged(repository: ApplicationRepository) -> None:
    """Every part is stored, and the first version is 1."""
    assert repository.get("sftp") == SFTP
    assert repository.list_all() == [SFTP]


def test_each_creation_gives_another_identity_and_a_change_keeps_it(repository: ApplicationRepository) -> None:
    first = repository.put(SFTP._replace(name="new"), 0).created_at
    assert repository.put(SFTP._replace(name="new", contact="x"), None).created_at == first < 0
    repository.delete("new", with_data=True)
    assert repository.put(SFTP._replace(name="new"), 0).created_at > 0


def test_only_a_real_change_increases_the_version(repository: ApplicationRepository) -> None:
    """Writing the same data again is not a change."""
    assert repository.put(SFTP._replace(version=77), None).version == 1
    assert repository.put(SFTP._replace(contact="x"), None) == SFTP._replace(contact="x", version=2)
    assert repository.get("sftp").version == 2


@pytest.mark.parametrize("expected", [0, 2])
def test_change_is_refused_if_the_version_is_wrong(repository: ApplicationRepository, expected: int) -> None:
    """`if_version` must be the existing version. 0 means that the application must not exist."""
    with pytest.raises(VersionConflict, match=f"version {expected} was expected"):
        repository.put(SFTP._replace(contact="x"), expected)
    assert repository.get("sftp") == SFTP


def test_applications_are_listed_by_name(repository: ApplicationRepository) -> None:
    """The list is sorted by name, and not by age."""
    for name in ("zeta", "alpha"):
        repository.put(SFTP._replace(name=name), 0)
    assert [application.name for application in repository.list_all()] == ["alpha", "sftp", "zeta"]


def test_error_names_the_missing_application_or_configuration(repository: ApplicationRepository, configs: ConfigRepository) -> None:
    """Tested for reading and deleting applications and configurations."""
    for absent in (repository.get, partial(repository.delete, with_data=True)):
        with pytest.raises(ApplicationNotFound, match="nothing"):
            absent("nothing")
    for missing in (configs.get_config, configs.delete_config):
        with pytest.raises(ConfigNotFound, match="nothing"):
            missing("sftp", "nothing")
    with pytest.raises(ApplicationNotFound):
        put(configs, config()._replace(application="nothing"), KEY, 0)


def test_configuration_can_be_stored_replaced_and_deleted(configs: ConfigRepository) -> None:
    """A new version replaces all fields. Fields that it does not contain are deleted."""
    assert put(configs, config(host=b"h", password=b"p"), KEY, 0) == 1
    assert configs.get_config("sftp", "in").record == config(version=1, host=b"h", password=b"p")
    later = NOW + timedelta(hours=1)
    assert put(configs, config(host=b"h2")._replace(updated_at=later), KEY, 1) == 2
    assert configs.get_config("sftp", "in").record == config(version=2, host=b"h2")._replace(updated_at=later)
    assert configs.delete_config("sftp", "in") == 2
    assert configs.list_configs("sftp") == []


def test_empty_configuration_can_be_stored(configs: ConfigRepository) -> None:
    """A configuration without properties exists, and has a version."""
    assert put(configs, config(), KEY, 0) == 1
    assert configs.get_config("sftp", "in").record.envelopes == {}


def test_list_of_configurations_contains_fields_but_no_values(configs: ConfigRepository) -> None:
    """It also contains the versions, and is sorted by name."""
    put(configs, config("out", host=b"h"), KEY, 0)
    put(configs, config("in", password=b"p", host=b"h"), KEY, 0)
    assert [(c.name, c.version, c.updated_at, c.fields) for c in configs.list_configs("sftp")] == [
        ("in", 1, NOW, ("host", "password")),
        ("out", 1, NOW, ("host",)),
    ]


def test_configuration_is_refused_unless_its_key_is_current(configs: ConfigRepository) -> None:
    """This holds for a retired key, for the next key, and for an unknown one."""
    put(configs, config(host=b"h"), KEY, 0)
    for key in (OTHER, bytes(16), b""):
        with pytest.raises(StaleMasterSecret):
            put(configs, config(host=b"new"), key, 1)
    assert configs.get_config("sftp", "in").record == config(version=1, host=b"h")


def test_write_is_refused_if_the_key_changes_meanwhile(configs: ConfigRepository, with_secret: Database) -> None:
    """The key is checked in the transaction that writes. So a write that waits while the key changes finds the new key."""
    began = threading.Event()

    def write() -> int:
        began.set()
        return put(configs, config(host=b"h"), KEY, 0)

    with ThreadPoolExecutor(1) as pool:
        with with_secret.transaction() as connection:
            connection.execute(text("UPDATE environment SET current_key_id = :i"), {"i": OTHER})
            writer = pool.submit(write)
            assert began.wait(LIMIT)
        with pytest.raises(StaleMasterSecret):
            writer.result(LIMIT)
    assert configs.list_configs("sftp") == []


@pytest.mark.parametrize("expected", [0, 2])
def test_configuration_is_refused_if_the_version_is_wrong(configs: ConfigRepository, expected: int) -> None:
    """The stored configuration does not change."""
    put(configs, config(host=b"h"), KEY, 0)
    with pytest.raises(VersionConflict):
        put(configs, config(host=b"new"), KEY, expected)
    assert configs.get_config("sftp", "in").record.envelopes == {"host": b"h"}


def test_only_one_of_many_simultaneous_writes_succeeds(open_database: Callable[[], Database], configs: ConfigRepository) -> None:
    """This holds for a new configuration and for a change. The others get a conflict."""
    for version in (0, 1):
        writers = [ConfigRepository(open_database()) for _ in range(8)]
        outcomes = run_concurrently([partial(put, w, config(host=b"%d" % n), KEY, version) for n, w in enumerate(writers)])
        assert outcomes.count(version + 1) == 1
        assert sum(isinstance(each, VersionConflict) for each in outcomes) == 7
        assert configs.get_config("sftp", "in").record.envelopes == {"host": b"%d" % outcomes.index(version + 1)}


def test_only_one_of_many_simultaneous_creations_succeeds(open_database: Callable[[], Database]) -> None:
    """The others get a conflict, and not an error about the database."""
    makers = [ApplicationRepository(open_database()) for _ in range(8)]
    outcomes = run_concurrently([partial(maker.put, SFTP._replace(contact=str(n)), 0) for n, maker in enumerate(makers)])
    assert sum(isinstance(each, Application) for each in outcomes) == 1
    assert sum(isinstance(each, VersionConflict) for each in outcomes) == 7, outcomes


def test_application_with_data_is_deleted_only_on_request(repository: ApplicationRepository, configs: ConfigRepository) -> None:
    """Without `with_data`, the error contains the number of configurations. With it, all data of the application is deleted, and no
    other data.
    """
    repository.put(SFTP._replace(name="other"), 0)
    for application in ("sftp", "other"):
        put(configs, config(host=b"h")._replace(application=application), KEY, 0)
    with pytest.raises(ApplicationInUse, match="1 configurations and 0 mappings") as refused:
        repository.delete("sftp", with_data=False)
    # These are the options that people have. Only the HTTP API has `with_data`.
    assert all(option in (refused.value.next_step or "") for option in ("`--with-data`", "`data_loss: accept`"))
    repository.delete("sftp", with_data=True)
    assert [application.name for application in repository.list_all()] == ["other"]
    assert configs.get_config("other", "in").record.envelopes == {"host": b"h"}
    repository.put(SFTP, 0)
    assert configs.list_configs("sftp") == []


def test_text_that_the_database_cannot_store_is_an_input_error(repository: ApplicationRepository) -> None:
    """PostgreSQL cannot store a NUL character. This is an error for the caller, and does not count as a lost database."""
    try:
        kept = repository.put(SFTP._replace(contact="a\0b"), None)
        assert kept.contact == "a\0b"
    except InvalidValue:
        assert repository.get("sftp") == SFTP
    with pytest.raises((ApplicationNotFound, InvalidValue)):
        repository.get("a\0b")


def test_text_may_contain_unicode_and_sql(repository: ApplicationRepository, configs: ConfigRepository) -> None:
    """A name that looks like SQL is an ordinary name."""
    odd = SFTP._replace(description="naïve 口 🗝", contact="'; DROP TABLE config; --")
    repository.put(odd, None)
    assert repository.get("sftp") == odd._replace(version=2)
    with pytest.raises(ConfigNotFound):
        configs.get_config("sftp", "' OR '1'='1")


def fill(database: Database) -> None:
    """Create two configurations, a mapping and a unit credential for the application."""
    configs = ConfigRepository(database)
    put(configs, config("in", host=b"h", password=b"p"), KEY, 0)
    put(configs, config("out", host=b"h"), KEY, 0)
    own = {"application": "sftp", "principal": "user:alice"}
    states = {"disabled_by_user": False, "disabled_by_administrator": False}
    with database.transaction() as connection:
        connection.execute(
            insert(t.mapping).values(**own, external_id="a", exclusive_id=None, position=0, version=1, updated_at=NOW, **states)
        )
        connection.execute(insert(t.mapping_value).values(**own, field="password", key_id=KEY, envelope=b"e"))
        connection.execute(
            insert(t.unit_credential).values(unit="u.service", credential="c", application="sftp", config="in", field="password")
        )


def counts(database: Database) -> list[int]:
    tables = (t.config, t.config_value, t.mapping, t.mapping_value, t.unit_credential)
    with database.read_only_connection() as connection:
        return [connection.execute(select(func.count()).select_from(table)).scalar_one() for table in tables]


def test_stored_data_is_counted_by_field(repository: ApplicationRepository, with_secret: Database) -> None:
    fill(with_secret)
    stored = repository.count_data("sftp", ["host", "password", "port"])
    assert stored.all == (2, 1, 1)
    assert stored.by_field == {"host": (2, 0, 0), "password": (1, 1, 1), "port": (0, 0, 0)}
    assert repository.count_data("other").all == (0, 0, 0)


def test_removing_a_field_deletes_its_values(
    repository: ApplicationRepository, configs: ConfigRepository, with_secret: Database
) -> None:
    """Only configurations and mappings that lose a value get a new version."""
    fill(with_secret)
    repository.put(SFTP._replace(fields=FIELDS[:1]), 1, repository.count_data("sftp", ["password"]))
    assert counts(with_secret) == [2, 2, 1, 0, 0]
    assert [(each.name, each.version) for each in configs.list_configs("sftp")] == [("in", 2), ("out", 1)]


def test_changing_the_type_deletes_all_stored_data(repository: ApplicationRepository, with_secret: Database) -> None:
    fill(with_secret)
    repository.put(SFTP._replace(type=ApplicationType.GROUP), 1, repository.count_data("sftp"))
    assert counts(with_secret) == [0, 0, 0, 0, 0]


def test_change_is_refused_if_it_would_delete_data_that_was_not_counted(
    repository: ApplicationRepository, configs: ConfigRepository, with_secret: Database
) -> None:
    """The data was stored after the count. The whole change is refused."""
    fill(with_secret)
    results = repository.count_data("sftp", ["password"])
    put(configs, config("late", password=b"p"), KEY, 0)
    with pytest.raises(VersionConflict, match="changed meanwhile"):
        repository.put(SFTP._replace(fields=FIELDS[:1]), 1, results)
    assert repository.get("sftp") == SFTP
    assert counts(with_secret) == [3, 4, 1, 1, 1]


def test_deleting_an_application_deletes_its_mappings_and_unit_credentials(
    repository: ApplicationRepository, with_secret: Database
) -> None:
    fill(with_secret)
    with pytest.raises(ApplicationInUse, match="2 configurations and 1 mappings"):
        repository.delete("sftp", with_data=False)
    repository.delete("sftp", with_data=True)
    assert counts(with_secret) == [0, 0, 0, 0, 0]


@pytest.mark.parametrize("change", [{"fields": FIELDS[:1]}, {"type": ApplicationType.INDIVIDUAL}])
def test_configuration_must_fit_the_current_application(
    repository: ApplicationRepository, configs: ConfigRepository, change: dict[str, Any]
) -> None:
    """If the application has changed since, the write is refused in its own transaction."""
    repository.put(SFTP._replace(**change), 1)
    with pytest.raises(InvalidValue):
        put(configs, config(password=b"p"), KEY, 0)
    assert configs.list_configs("sftp") == []


def test_write_that_has_not_read_first_makes_no_version_of_equal_values(configs: ConfigRepository) -> None:
    options = WriteOptions(skips_unchanged=True)
    assert [put_config(configs, config(host=each), KEY, options).version for each in (b"a", b"a", b"b")] == [1, 1, 2]
