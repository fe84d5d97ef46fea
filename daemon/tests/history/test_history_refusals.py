"""What the history refuses to show, to bring back and to destroy. The services decide this, so one engine is enough."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from functools import partial
from pathlib import Path

import pytest
from history_fixtures import (
    FIELDS,
    OWNER,
    USER,
    OnServers,
    caller,
    config,
    define,
    expire,
    load,
    mapping,
    now,
    read,
    roll_back,
    run_on_two_servers,
    states,
    write,
)
from keys import make_keyring
from simulation import ADMIN, Host

from ssod.common.ports import Call
from ssod.core.crypto.keyring import Keyring
from ssod.core.history import UNKNOWN_AUTHOR, HistoryLimits
from ssod.core.restore import Target
from ssod.db.entry_writer import WriteOptions
from ssod.db.records import UnitCredential
from ssod.errors import (
    ApplicationDisabled,
    ApplicationNotFound,
    AuditUnavailable,
    ConfigNotFound,
    Forbidden,
    InvalidValue,
    RollbackRefused,
    SsoDisabled,
    StaleMasterSecret,
    VersionConflict,
    VersionNotFound,
    WouldLoseData,
)
from ssod.history.repository import HistoryRepository
from ssod.history.restore_repository import RestoreRepository
from ssod.schemas.applications import Field

AUDITOR = caller("user:auditor")


@pytest.fixture
def on_servers(tmp_path: Path) -> OnServers:
    return partial(run_on_two_servers, tmp_path, f"sqlite:///{tmp_path}/sso.db")


async def write_passwords(host: Host, name: str, *passwords: str) -> None:
    for password in passwords:
        await write(host, name, {"host": "h", "password": password})


async def old_values(host: Host, number: int, *, reveal: bool) -> dict[str, str]:
    return (await host.history.get_config_version(OWNER, "store", "in", number, reveal=reveal)).properties


def test_disabled_application_and_disabled_sso_show_no_version(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await write_passwords(m1, "in", "old", "new")
        await define(m1, "store", enabled=False)
        for number in (1, 2):
            for reveal in (False, True):
                with pytest.raises(ApplicationDisabled):
                    await old_values(m1, number, reveal=reveal)
        await define(m1, "store")
        await m1.sso.set_enabled(ADMIN, enabled=False)
        for reveal in (False, True):
            with pytest.raises(SsoDisabled):
                await old_values(m1, 1, reveal=reveal)

    on_servers(scenario)


def test_old_value_is_masked_if_its_field_is_removed_or_masked_now(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await write_passwords(m1, "in", "old", "new")
        for fields, shown, masked in (
            (FIELDS[:1], {"host": "h"}, ["password"]),
            ((Field("host", masked=True),), {}, ["host", "password"]),
        ):
            await define(m1, "store", fields=fields)
            version = await m1.history.get_config_version(OWNER, "store", "in", 1, reveal=False)
            assert (version.properties, version.masked) == (shown, masked)
        assert await old_values(m1, 1, reveal=True) == {"host": "h", "password": "old"}

    on_servers(scenario)


def changes_of_history(host: Host, call: Call) -> list[Callable[..., Awaitable[object]]]:
    """Requests that would change the entries of `prepare_entries`."""
    history = host.history
    requests = [partial(history.mark_old_config_versions, call, config("in"), [1], deleted=True)]
    for live, deleted in ((config("in"), config("deleted")), (mapping("user:ann"), mapping("user:bob"))):
        requests += [
            partial(history.rollback, call, live, 1, None, dry_run=False),
            partial(history.destroy, call, live, [1], dry_run=False),
            partial(history.undelete, call, deleted, dry_run=False),
        ]
    return requests


async def prepare_entries(host: Host) -> None:
    await write_passwords(host, "in", "old", "new")
    await write_passwords(host, "deleted", "old")
    await host.config_writer.delete(OWNER, "store", "deleted", dry_run=False)
    for password in ("old", "new"):
        await load(host, {"user:ann": "ann", "user:bob": "bob"}, password)
    await host.mappings.delete(OWNER, "people", "user:bob", dry_run=False)


def test_history_changes_only_for_an_administrator_with_an_audit_line_and_not_in_a_dry_run(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await m1.roles.replace_members(ADMIN, "sso_auditor", [AUDITOR.caller.name], dry_run=False)
        await prepare_entries(m1)
        before = await m1.history.changes(AUDITOR, None, 0, 2**62, 100)
        for call in (USER, AUDITOR):
            for request in (
                *changes_of_history(m1, call),
                partial(m1.history.get_config_version, call, "store", "in", 1, reveal=False),
                partial(roll_back, m1, "store", now(), call),
            ):
                with pytest.raises(Forbidden):
                    await request()
        for request in changes_of_history(m1, OWNER)[1:]:
            await request(dry_run=True)
        m1.audit.full = True
        for request in changes_of_history(m1, OWNER):
            with pytest.raises(AuditUnavailable):
                await request()
        m1.audit.full = False
        assert await m1.history.changes(AUDITOR, None, 0, 2**62, 100) == before

    on_servers(scenario)


def test_administrators_of_a_new_application_see_nothing_of_its_namesake(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await write_passwords(m1, "in", "of the first team")
        await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        await define(m1, "store")
        assert await m1.history.deleted_config_names(OWNER, "store") == []
        assert [each.action for each in await m1.history.changes(OWNER, "store", 0, 2**62, 100)] == ["create"]
        for request in (
            partial(m1.history.config_versions, OWNER, "store", "in"),
            partial(m1.history.undelete, OWNER, config("in"), dry_run=False),
            partial(m1.history.destroy, OWNER, config("in"), None, dry_run=False),
        ):
            with pytest.raises(ConfigNotFound):
                await request()
        assert await m1.history.deleted_config_names(ADMIN, "store") == ["in"]
        found = await m1.history.get_config_version(ADMIN, "store", "in", 1, reveal=True)
        assert found.properties["password"] == "of the first team"

    on_servers(scenario)


def test_request_for_what_does_not_exist_says_so_and_changes_nothing(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await prepare_entries(m1)
        await write_passwords(m1, "new", "first")
        history = m1.history
        before = await history.changes(ADMIN, None, 0, 2**62, 100)
        for request, error, words in (
            (partial(history.rollback, OWNER, config("deleted"), None, None, dry_run=False), RollbackRefused, "is deleted"),
            (partial(history.rollback, OWNER, config("new"), None, None, dry_run=False), RollbackRefused, "no earlier version"),
            (partial(history.rollback, OWNER, config("in"), 1, 1, dry_run=False), VersionConflict, "store/in"),
            (partial(history.destroy, OWNER, config("in"), [1, 2], dry_run=False), RollbackRefused, "the current version"),
            (partial(history.destroy, OWNER, config("in"), [1, 3], dry_run=False), VersionNotFound, "does not exist"),
            (partial(history.changes, ADMIN, "mistyped", 0, 2**62, 100), ApplicationNotFound, "mistyped"),
            (partial(roll_back, m1, "mistyped", None), ApplicationNotFound, "no history"),
            (partial(m1.application_rollback.run_page, ADMIN, "store", now(), "in", dry_run=False), InvalidValue, "position"),
        ):
            with pytest.raises(error, match=words):
                await request()
        assert await roll_back(m1, "store", None) == ([], [], [], None)
        assert await history.changes(ADMIN, None, 0, 2**62, 100) == before

    on_servers(scenario)


def test_only_the_named_versions_of_the_named_entry_are_deleted_or_destroyed(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await define(m1, "other")
        for password in "abcd":
            await write_passwords(m1, "in", password)
            await write_passwords(m1, "out", password)
            await m1.config_writer.put(OWNER, "other", "in", {"password": password}, WriteOptions(), dry_run=False)
        await m1.history.mark_old_config_versions(OWNER, config("in"), [1, 2, 4], deleted=True)
        assert await states(m1, config("in")) == {4: "current", 3: "kept", 2: "deleted", 1: "deleted"}
        await m1.history.mark_old_config_versions(OWNER, config("in"), [2, 3], deleted=False)
        await m1.history.destroy(OWNER, config("in"), [3], dry_run=False)
        assert await states(m1, config("in")) == {4: "current", 3: "destroyed", 2: "kept", 1: "deleted"}
        assert [(action, subject[-1]) for _, action, subject, _ in m1.audit.lines if " version " in subject][-4:] == [
            ("delete old version", "2"),
            ("delete old version", "1"),
            ("undelete old version", "2"),
            ("destroy version", "3"),
        ]
        for entry in (config("out"), config("in")._replace(application="other")):
            assert await states(m1, entry) == {4: "current", 3: "kept", 2: "kept", 1: "kept"}

    on_servers(scenario)


def test_plan_is_not_carried_out_after_a_change_of_its_basis(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await prepare_entries(m1)
        repository, keyring = RestoreRepository(m1.database), m1.node.keyring_for_decryption()
        application = await m1.applications.get(ADMIN, "store")

        def plan(target: Target) -> Callable[[Keyring], object]:
            steps = repository.plan(application, "config", [target], None, accepts_earlier=False, dry_run=False)
            return partial(repository.apply, application, "config", steps, now=m1.node.utc_now(), author=UNKNOWN_AUTHOR)

        rollback, deletion, undelete = plan(Target("in", 1)), plan(Target("in", 0)), plan(Target("deleted", 1))
        with pytest.raises(StaleMasterSecret):
            rollback(make_keyring(9))
        for name in ("in", "deleted"):
            await write_passwords(m1, name, "newest")
        await m1.config_writer.delete(OWNER, "store", "deleted", dry_run=False)
        for outdated in (rollback, deletion, undelete):
            with pytest.raises(VersionConflict):
                outdated(keyring)
        with pytest.raises(VersionConflict, match="undeleted meanwhile"):
            HistoryRepository(m1.database).destroy(config("in"), [3], UNKNOWN_AUTHOR, include_current=False)
        rollback = plan(Target("in", 1))
        await define(m1, "store", contact="changed")
        with pytest.raises(VersionConflict):
            rollback(keyring)
        assert await read(m1, "in") == (3, {"host": "h", "password": "newest"})

    on_servers(scenario)


def test_application_is_not_rolled_back_to_a_definition_that_has_expired(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        time = now()
        for number in range(HistoryLimits().versions):
            await define(m1, "store", contact=str(number))
        with pytest.raises(RollbackRefused, match="has expired"):
            await roll_back(m1, "store", time)
        await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        with pytest.raises(RollbackRefused, match="did not exist"):
            await roll_back(m1, "store", now())
        expire(m1, 31)
        with pytest.raises(RollbackRefused, match="has expired"):
            await roll_back(m1, "store", None)

    on_servers(scenario)


@pytest.mark.parametrize("limits", [{"versions": 1}, {"days": 0}], ids=str)
def test_rollback_removes_no_field_whose_values_the_history_would_not_keep(on_servers: OnServers, limits: dict[str, int]) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await define(m1, "store", fields=FIELDS[:1], history=limits)
        time = now()
        await define(m1, "store")
        await write_passwords(m1, "in", "the only copy")
        with pytest.raises(WouldLoseData):
            await roll_back(m1, "store", time)
        assert await read(m1, "in") == (1, {"host": "h", "password": "the only copy"})

    on_servers(scenario)


def test_rollback_keeps_higher_limits_and_audits_the_grants_that_it_brings_back(on_servers: OnServers) -> None:
    """A grant for a field that the application did not have at that time stays away."""

    async def scenario(m1: Host, _: Host) -> None:
        grant = UnitCredential("job.service", "key", "store", "in", "password")
        await m1.unit_credentials.put_grant(OWNER, grant, dry_run=False)
        time = now()
        await define(m1, "store", fields=(*FIELDS, Field("token")), history={"versions": 50, "days": 60})
        await m1.unit_credentials.put_grant(OWNER, grant._replace(credential="token", field="token"), dry_run=False)
        await define(m1, "store", fields=FIELDS[:1])
        m1.audit.lines.clear()
        await roll_back(m1, "store", time, dry_run=True)
        assert (await m1.unit_credentials.list_grants(OWNER, "store"), m1.audit.lines) == ([], [])
        await roll_back(m1, "store", time)
        assert await m1.unit_credentials.list_grants(OWNER, "store") == [grant]
        assert (await m1.applications.get(ADMIN, "store")).history == HistoryLimits(50, 60)
        assert {"change application", "change unit credential"} <= {action for _, action, _, _ in m1.audit.lines}

    on_servers(scenario)


def test_reads_comparisons_and_new_versions_are_audited(on_servers: OnServers) -> None:
    """A comparison shows whether a guessed value is right, so it is audited in a dry run too."""

    async def scenario(m1: Host, _: Host) -> None:
        await write_passwords(m1, "in", "old", "new")
        m1.audit.lines.clear()
        await m1.history.history(OWNER, config("in"))
        await m1.history.destroy(OWNER, config("in"), [1], dry_run=True)
        await m1.history.rollback(OWNER, config("in"), 1, None, dry_run=False)
        assert [line[1:3] for line in m1.audit.lines] == [
            ("read history", "store/in"),
            ("compare old versions", "store/in"),
            ("compare old versions", "store/in"),
            ("roll back configuration", "store/in"),
            ("new version", "store/in version 3: password"),
        ]

    on_servers(scenario)


def test_entries_with_the_same_name_in_two_applications_stay_apart(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await write_passwords(m1, "gone", "of the first team")
        await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        for application in ("store", "other"):
            await define(m1, application)
        for password in ("old", "new"):
            for application, name in (("store", "in"), ("store", "deleted"), ("other", "deleted"), ("other", "gone")):
                values = {"password": f"{password} of {application}"}
                await m1.config_writer.put(OWNER, application, name, values, WriteOptions(), dry_run=False)
        time = now()
        await m1.config_writer.delete(OWNER, "store", "deleted", dry_run=False)
        assert await m1.history.deleted_config_names(OWNER, "store") == ["deleted"]
        assert [each.action for each in await m1.history.changes(OWNER, "store", time, 2**62, 100)] == ["delete"]
        assert await states(m1, config("deleted")._replace(application="other")) == {2: "current", 1: "kept"}
        await m1.history.rollback(OWNER, config("deleted"), 1, None, dry_run=False)
        assert await read(m1, "deleted") == (3, {"password": "old of store"})

    on_servers(scenario)
