"""A committed change is reported to this process. On PostgreSQL, it is also reported to all listeners."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime, timedelta

import psycopg
import pytest
from config_rows import put_config
from keys import secret
from waiting import LIMIT

from ssod.access.repository import AccessRepository
from ssod.access.revocation_repository import CertificateRepository
from ssod.applications.config_repository import ConfigRepository
from ssod.applications.repository import ApplicationRepository
from ssod.db.changes import APPLICATION_CHANGE_KINDS, MAX_ANNOUNCED_CHANGES, Change, announce_changes, decode_changes
from ssod.db.database import Database
from ssod.db.entry_writer import WriteOptions
from ssod.db.mastership import MastershipRepository
from ssod.db.records import Application, Certificate, ConfigRecord, Mapping, MappingChange, MasterKeyRecord, UnitCredential
from ssod.db.servers import ServerRepository
from ssod.mappings.repository import MappingRepository
from ssod.schemas.applications import ApplicationType, Field
from ssod.secret.repository import SecretRepository
from ssod.unit_credentials.repository import UnitCredentialRepository

NOW = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)
KEY = secret(1).id
CHANGE = Change("config", "sftp", "in/ü")


@pytest.fixture
def announced_changes(database: Database) -> list[Change]:
    """The changes that are reported to this process."""
    changes: list[Change] = []
    database.subscribe_to_commits(lambda announced: changes.extend(announced.changes))
    return changes


def test_process_is_notified_of_its_own_committed_change(database: Database, announced_changes: list[Change]) -> None:
    """The notification comes after the commit, and not before."""
    with database.transaction() as connection:
        announce_changes(connection, CHANGE)
        assert announced_changes == []
    assert announced_changes == [CHANGE]


def test_rolled_back_change_is_not_reported(database: Database, announced_changes: list[Change]) -> None:
    """The next transaction on the same connection does not report it either."""
    with pytest.raises(ZeroDivisionError), database.transaction() as connection:
        announce_changes(connection, CHANGE)
        raise ZeroDivisionError
    with database.transaction():
        pass
    assert announced_changes == []


def test_many_changes_are_reported_as_one_for_each_application(database: Database, announced_changes: list[Change]) -> None:
    """So loading many mappings does not wake waiting clients a thousand times."""
    with database.transaction() as connection:
        announce_changes(
            connection, *(Change("mapping", f"a{number % 2}", f"user:{number}") for number in range(MAX_ANNOUNCED_CHANGES + 1))
        )
    assert announced_changes == [Change("mapping", "a0"), Change("mapping", "a1")]


def test_every_write_reports_what_it_changed(database: Database, announced_changes: list[Change]) -> None:
    """Every cached copy needs these notifications. A write without a change reports nothing."""
    standing = AccessRepository(database)
    applications, mappings, units = ApplicationRepository(database), MappingRepository(database), UnitCredentialRepository(database)
    MastershipRepository(database).activate_master("m1", 0, None)
    SecretRepository(database).add_first_secret("m1", 1, MasterKeyRecord(KEY, b"canary", NOW))
    servers, certificates = ServerRepository(database), CertificateRepository(database)
    shown = Certificate("s1", "ab" * 32, "1f", NOW + timedelta(days=1))
    store = Application("store", "", "", False, (), (), (Field("a"), Field("b")), 0)
    people = store._replace(name="people", type=ApplicationType.INDIVIDUAL)
    grant = UnitCredential("job.service", "key", "store", "in", "a")
    mapping = MappingChange(Mapping("user:u", "x", 0, False, False, 0, NOW, {"a": KEY}), {"a": b"e"})
    everything = [Change(kind, "store") for kind in APPLICATION_CHANGE_KINDS]
    writes: list[tuple[Callable[[], object], list[Change]]] = [
        (lambda: applications.put(store, None), [Change("application", "store")]),
        (lambda: applications.put(store, None), []),
        (lambda: applications.put(people, None), [Change("application", "people")]),
        (
            lambda: put_config(ConfigRepository(database), ConfigRecord("store", "in", 0, NOW, {"a": b"e"}), KEY, WriteOptions(0)),
            [Change("config", "store", "in")],
        ),
        (lambda: units.put(grant, dry_run=True), []),
        (lambda: units.put(grant, dry_run=False), [Change("unit-credential", "store", "job.service/key")]),
        (lambda: units.put(grant, dry_run=False), []),
        (
            lambda: units.delete("store", "job.service", "key", dry_run=False),
            [Change("unit-credential", "store", "job.service/key")],
        ),
        (lambda: mappings.put("people", [mapping], KEY, NOW), [Change("mapping", "people", "user:u")]),
        (lambda: mappings.delete("people", "user:u", 1), [Change("mapping", "people", "user:u")]),
        (lambda: applications.put(store._replace(fields=(Field("a"),)), None), [*everything, Change("application", "store")]),
        (lambda: ConfigRepository(database).delete_config("store", "in"), [Change("config", "store", "in")]),
        (lambda: applications.delete("store", with_data=True), [*everything, Change("application", "store")]),
        (lambda: standing.replace_role_members("sso_auditor", ["group:g"]), [Change("role", "", "sso_auditor")]),
        (lambda: standing.set_sso_disabled(NOW), [Change("sso")]),
        (lambda: servers.enrol("s1", "s1:1", False, NOW), [Change("environment")]),
        (lambda: certificates.record(shown, NOW), []),
        (lambda: servers.remove("s1", NOW), [Change("certificate", name="s1"), Change("environment")]),
        (lambda: certificates.cancel_revocation(shown.name, shown.key, {}), [Change("certificate", name="s1")]),
        (lambda: certificates.revoke(shown, NOW), [Change("certificate", name="s1")]),
    ]
    for number, (write, expected) in enumerate(writes):
        announced_changes.clear()
        write()
        assert announced_changes == expected, number


@pytest.mark.needs("postgres")
@pytest.mark.parametrize("empty_url", ["postgresql"], indirect=True)
def test_postgresql_notifies_listeners(database: Database, open_database: Callable[[], Database]) -> None:
    """The notification contains only names, and each change is reported once."""
    with open_database().engine.connect() as connection:
        listener = connection.connection.dbapi_connection
        assert isinstance(listener, psycopg.Connection)
        listener.execute("LISTEN ssod")
        listener.commit()
        with database.transaction() as writing:
            announce_changes(writing, CHANGE, CHANGE, Change("sso"))
        payloads = [notify.payload for notify in listener.notifies(timeout=LIMIT, stop_after=2)]
    assert decode_changes(payloads) == [CHANGE, Change("sso")]
