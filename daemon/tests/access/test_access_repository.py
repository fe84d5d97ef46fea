"""Settings in the database that apply to all servers: the members of the roles, and whether SSO is disabled."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from functools import partial

import pytest
from concurrently import run_concurrently
from keys import make_keyring

from ssod.access.repository import AccessRepository
from ssod.applications.repository import ApplicationRepository
from ssod.db.database import Database
from ssod.db.mastership import MastershipRepository
from ssod.db.records import AccessPolicy, Application, MasterKeyRecord
from ssod.errors import InvalidValue
from ssod.secret.repository import SecretRepository

NOW = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)
APP = Application("app", "", "", True, (), (), (), 0)


@pytest.fixture
def repository(database: Database) -> AccessRepository:
    return AccessRepository(database)


def test_new_environment_has_no_role_members_and_is_enabled(repository: AccessRepository, database: Database) -> None:
    keyring = make_keyring(1)
    MastershipRepository(database).activate_master("m1", 0, None)
    SecretRepository(database).add_first_secret("m1", 1, MasterKeyRecord(keyring.current.id, b"canary", NOW), keyring)
    assert repository.read_policy() == AccessPolicy((), {}, None)


def test_one_read_returns_applications_roles_and_the_state_of_sso(repository: AccessRepository, database: Database) -> None:
    application = ApplicationRepository(database).put(APP, 0)
    repository.replace_role_members("sso_auditor", ["user:eve"])
    repository.set_sso_disabled(NOW)
    policy = repository.read_policy()
    assert policy == AccessPolicy(
        (application,), {"sso_auditor": frozenset({"user:eve"})}, NOW, stamps={"app": policy.stamps["app"]}
    )


def test_new_members_replace_only_those_of_the_same_role(repository: AccessRepository) -> None:
    """The caller gets the previous members."""
    repository.replace_role_members("sso_administrator", ["group:a"])
    assert repository.replace_role_members("sso_auditor", ["user:b", "user:a", "user:b"]) == frozenset()
    assert repository.replace_role_members("sso_auditor", ["user:c"]) == {"user:a", "user:b"}
    assert repository.read_policy().members == {"sso_administrator": {"group:a"}, "sso_auditor": {"user:c"}}
    assert repository.replace_role_members("sso_auditor", []) == {"user:c"}
    assert repository.read_policy().members == {"sso_administrator": {"group:a"}}


def test_simultaneous_changes_to_the_members_are_not_mixed(
    open_database: Callable[[], Database], repository: AccessRepository
) -> None:
    """One of the lists is stored as a whole, and there is no error about the database."""
    lists = [[f"user:{n}a", f"user:{n}b"] for n in range(8)]
    writers = [AccessRepository(open_database()) for _ in lists]
    outcomes = run_concurrently(
        [partial(w.replace_role_members, "sso_auditor", each) for w, each in zip(writers, lists, strict=True)]
    )
    assert all(isinstance(each, frozenset) for each in outcomes), outcomes
    assert repository.read_policy().members["sso_auditor"] in [frozenset(each) for each in lists]


def test_disabling_sso_again_keeps_the_first_time(repository: AccessRepository) -> None:
    """The time stays the same until SSO is enabled. Enabling it again is not a change."""
    assert repository.set_sso_disabled(NOW) == NOW
    assert repository.set_sso_disabled(NOW + timedelta(hours=1)) == NOW
    assert repository.set_sso_disabled(None) is None
    assert repository.set_sso_disabled(None) is None
    assert repository.read_policy().disabled_at is None


def test_principal_that_the_database_cannot_store_is_an_input_error(repository: AccessRepository, database: Database) -> None:
    """PostgreSQL cannot store a NUL character, and SQLite can."""
    if database.dialect_name == "postgresql":
        with pytest.raises(InvalidValue, match="cannot be kept by the SSO database"):
            repository.replace_role_members("sso_auditor", ["user:a\0b"])
        assert repository.read_policy().members == {}
    else:
        repository.replace_role_members("sso_auditor", ["user:a\0b"])
        assert repository.read_policy().members == {"sso_auditor": {"user:a\0b"}}
