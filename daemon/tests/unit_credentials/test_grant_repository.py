"""The grants in the database: which unit gets which value."""

from __future__ import annotations

import pytest

from ssod.applications.repository import ApplicationRepository
from ssod.db.database import Database
from ssod.db.records import Application, UnitCredential
from ssod.errors import UnitCredentialNotFound, UnitCredentialTaken
from ssod.schemas.applications import Field
from ssod.unit_credentials.repository import UnitCredentialRepository

SFTP = Application("sftp", "", "", True, (), (), (Field("password", masked=True),), 1)
GRANT = UnitCredential("job.service", "password", "sftp", "in", "password")


@pytest.fixture
def repository(database: Database) -> UnitCredentialRepository:
    applications = ApplicationRepository(database)
    for name in ("sftp", "other"):
        applications.put(SFTP._replace(name=name), None)
    return UnitCredentialRepository(database)


def test_grant_can_be_created_changed_and_deleted(repository: UnitCredentialRepository) -> None:
    """Each call returns whether it changed anything."""
    assert repository.put(GRANT, dry_run=False)
    assert not repository.put(GRANT, dry_run=False)
    moved = GRANT._replace(config="out")
    assert repository.put(moved, dry_run=False)
    assert repository.find(["job.service"], "password") == moved
    assert repository.delete("sftp", "job.service", "password", dry_run=False) == moved
    with pytest.raises(UnitCredentialNotFound, match=r"job\.service is given no credential password"):
        repository.find(["job.service"], "password")


def test_dry_run_changes_no_grant(repository: UnitCredentialRepository) -> None:
    """It reports what would change, and fails in the same cases."""
    assert repository.put(GRANT, dry_run=True)
    with pytest.raises(UnitCredentialNotFound):
        repository.delete("sftp", "job.service", "password", dry_run=True)
    repository.put(GRANT, dry_run=False)
    assert repository.delete("sftp", "job.service", "password", dry_run=True) == GRANT
    assert repository.list_grants("sftp") == [GRANT]


def test_grant_of_an_instance_overrides_that_of_its_template(repository: UnitCredentialRepository) -> None:
    """The first of the requested names that has a grant counts."""
    template = GRANT._replace(unit="job@.service", config="all")
    repository.put(template, dry_run=False)
    assert repository.find(["job@a.service", "job@.service"], "password") == template
    own = template._replace(unit="job@a.service", config="a")
    repository.put(own, dry_run=False)
    assert repository.find(["job@a.service", "job@.service"], "password") == own
    assert repository.find(["job@b.service", "job@.service"], "password") == template


def test_application_cannot_change_the_grants_of_another_one(repository: UnitCredentialRepository) -> None:
    """Its administrators have no rights there."""
    repository.put(GRANT, dry_run=False)
    with pytest.raises(UnitCredentialTaken):
        repository.put(GRANT._replace(application="other"), dry_run=False)
    with pytest.raises(UnitCredentialNotFound):
        repository.delete("other", "job.service", "password", dry_run=False)
    assert repository.list_grants("sftp") == [GRANT]
    assert repository.list_grants("other") == []


@pytest.mark.parametrize(("mine", "theirs"), [("job@.service", "job@a.service"), ("job@a.service", "job@.service")])
def test_template_and_instance_cannot_get_a_credential_from_two_applications(
    repository: UnitCredentialRepository, mine: str, theirs: str
) -> None:
    """An instance's own grant would take priority over that of the template. For another credential or another unit, the grant is
    allowed.
    """
    repository.put(GRANT._replace(unit=mine), dry_run=False)
    other = GRANT._replace(unit=theirs, application="other")
    for dry_run in (True, False):
        with pytest.raises(UnitCredentialTaken, match=rf"unit {mine} is given credential password by another application"):
            repository.put(other, dry_run=dry_run)
    assert repository.put(other._replace(credential="key"), dry_run=False)
    assert repository.put(other._replace(unit="jobs@a.service"), dry_run=False)
    assert repository.put(other._replace(unit="job@a.socket"), dry_run=False)
    assert repository.put(GRANT._replace(unit=theirs, config="own"), dry_run=False)


def test_deleting_an_application_deletes_its_grants(repository: UnitCredentialRepository, database: Database) -> None:
    """Grants do not count as stored data, so no confirmation is necessary."""
    repository.put(GRANT, dry_run=False)
    ApplicationRepository(database).delete("sftp", with_data=False)
    with pytest.raises(UnitCredentialNotFound):
        repository.find(["job.service"], "password")
