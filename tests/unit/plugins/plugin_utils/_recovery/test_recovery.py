# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When an environment cannot be recovered, and which backup is the newest."""

from __future__ import annotations

import json
import pathlib
import shlex
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery import checks, engines, files

CheckRecovery = t.Callable[..., list[str]]


@pytest.fixture
def check_recovery(tmp_path: pathlib.Path) -> CheckRecovery:
    """A function that returns the errors of a recovery. Its default arguments describe an allowed recovery, and each test changes some."""
    for name in ("dump", "secret"):
        (tmp_path / name).touch()

    def ask(dump: str = "dump", secret: str = "secret", **changed: t.Any) -> list[str]:
        defaults: dict[str, t.Any] = {"groups": {"sso_servers": ["r1"]}, "kind": "postgresql 17", "mark": "ab", "holds": {"r1": []}}
        return checks.recovery_errors(checks.RecoveryPreflight(str(tmp_path / dump), str(tmp_path / secret), **{**defaults, **changed}))

    return ask


def only_error(backups: list[str]) -> str:
    assert len(backups) == 1, backups
    return backups[0]


def test_a_dump_is_recovered_to_empty_hosts_with_the_same_engine(check_recovery: CheckRecovery) -> None:
    assert check_recovery() == []
    assert check_recovery(kind="sqlite", engine="sqlite") == []


def test_a_dump_of_sqlite_is_recovered_to_postgresql_but_not_the_reverse(check_recovery: CheckRecovery) -> None:
    assert check_recovery(kind="sqlite", engine="postgresql", version=15) == []
    assert "name a host for PostgreSQL in group sso_database" in only_error(check_recovery(kind="postgresql 17", engine="sqlite"))


def test_missing_files_are_named(check_recovery: CheckRecovery) -> None:
    assert "-e sso_recover_dump=FILE" in only_error(check_recovery(dump="none", kind="", mark=""))
    assert "-e sso_recover_secret=FILE" in only_error(check_recovery(secret="none"))
    assert only_error(check_recovery(opener_fault="no identity")).startswith("no identity (the admin key, a passphrase in sso_backup_passphrase_file")


def test_snapshot_needs_no_dump_but_a_way_to_reach_it(check_recovery: CheckRecovery, tmp_path: pathlib.Path) -> None:
    def errors(snapshot: str, **changed: t.Any) -> list[str]:
        return check_recovery(dump="none", secret="none", kind="", mark="", snapshot=snapshot, **changed)

    assert errors(str(tmp_path / "dump")) == errors("/mnt/on-the-server") == errors("s3:bucket", rclone_config=str(tmp_path / "dump")) == []
    assert "-e sso_snapshot_rclone_config=FILE" in only_error(errors("s3:bucket", rclone_config=str(tmp_path / "none")))
    assert "is not a file on this control node" in only_error(errors("mistyped.snapshot"))
    assert "either the snapshot or the two files" in only_error(errors("/mnt/on-the-server", has_files=True))


def test_dump_of_an_unknown_or_other_database_is_refused(check_recovery: CheckRecovery) -> None:
    assert "is neither a dump of PostgreSQL" in only_error(check_recovery(kind=""))
    assert "restore the dump; docs/operations/recovery.md has the steps" in only_error(check_recovery(kind="sqlite", engine="external"))


def test_a_dump_from_a_newer_postgresql_is_refused(check_recovery: CheckRecovery) -> None:
    message = only_error(check_recovery(version=15, groups={"sso_servers": ["r1"], "sso_database": ["db1"]}, holds={"r1": [], "db1": []}))
    assert message.startswith("the dump is from PostgreSQL 17, and db1 has or would get PostgreSQL 15")
    assert check_recovery(version=17) == check_recovery(version=18) == check_recovery(kind="postgresql 0", version=15) == []


def test_recovery_to_an_unsuitable_inventory_is_refused(check_recovery: CheckRecovery) -> None:
    assert "group sso_servers is empty" in only_error(check_recovery(groups={}))
    assert "recover to standby_promotion first" in only_error(check_recovery(topology="cluster"))
    assert "restore the dump; docs/operations/recovery.md has the steps" in check_recovery(engine="external")[0]


def test_a_limit_without_the_database_or_the_master_is_refused(check_recovery: CheckRecovery) -> None:
    """Other servers can follow later."""
    groups = {"sso_servers": ["s1", "m1"], "sso_master": ["m1"], "sso_database": ["db1", "db2"]}
    assert "--limit leaves out db1 and m1" in only_error(check_recovery(groups=groups, holds={"s1": []}))
    assert "--limit leaves out db1," in only_error(check_recovery(groups=groups, holds={"s1": [], "m1": []}))
    assert check_recovery(groups=groups, holds={"m1": [], "db1": []}) == []


def test_a_host_that_holds_an_environment_is_not_overwritten(check_recovery: CheckRecovery) -> None:
    message = only_error(check_recovery(holds={"r1": ["/etc/ssod/ssod.toml", "/var/lib/ssod/sso.db"], "r2": []}))
    assert message.startswith("r1 holds an environment already (/etc/ssod/ssod.toml, /var/lib/ssod/sso.db)")
    assert "r1 holds" in only_error(check_recovery(holds={"r1": ["/etc/ssod/ssod.toml", "cd"]}))


def test_interrupted_recovery_of_the_same_dump_can_continue(check_recovery: CheckRecovery) -> None:
    assert check_recovery(holds={"r1": ["/etc/ssod/ssod.toml", "ab"]}) == []


def test_empty_recovery_mark_does_not_hide_an_existing_environment(check_recovery: CheckRecovery) -> None:
    errors = check_recovery(dump="none", kind="", mark="", holds={"r1": ["/etc/ssod/ssod.toml", ""]})
    assert any("r1 holds an environment already" in error for error in errors)


def plan(**holds: list[str]) -> dict[str, t.Any]:
    groups = {"sso_servers": ["m1"], "sso_database": ["db1"]}
    return checks.plan_recovery(checks.RecoveryPreflight("dump", "secret", groups, mark="ab", snapshot="s3:bucket", holds=holds))


FILLED = [f"{checks.DATABASE_PART} 17/main", "ab"]
RUNNING = ["/etc/ssod/ssod.toml", "/var/lib/ssod/keyring.sealed", "ab"]


@pytest.mark.parametrize(
    ("server", "database", "unpacks"), [([], [], True), (["ab"], ["ab"], True), (["/etc/ssod/ssod.toml", "ab"], FILLED, True), (RUNNING, FILLED, False)]
)
def test_snapshot_is_unpacked_until_the_hosts_have_its_data_and_its_secret(server: list[str], database: list[str], unpacks: bool) -> None:
    assert plan(m1=server, db1=database)["unpacks"] is unpacks


def test_database_that_was_lost_after_a_recovery_is_not_recovered_again() -> None:
    assert plan(m1=["ab"], db1=["ab"])["errors_if_empty"] == []
    assert "run restore_database.yml" in only_error(plan(m1=RUNNING, db1=[])["errors_if_empty"])


def test_unit_is_tried_only_before_the_first_change() -> None:
    assert (plan(m1=[], db1=[])["trying_host"], plan(m1=[], db1=["ab"])["trying_host"]) == ("db1", "")


def test_mark_of_a_removed_environment_does_not_count_for_its_successor() -> None:
    parts = [*RUNNING, "environment old"]
    assert checks.drop_stale_mark(parts, ["old"]) == checks.drop_stale_mark(parts, []) == parts
    assert checks.drop_stale_mark(parts, ["new"]) == RUNNING[:2]


@pytest.mark.parametrize(("unsigned", "adopts", "is_refused"), [(True, False, True), (True, True, False), (False, False, False)])
def test_unsigned_data_is_taken_only_with_its_adoption(unsigned: bool, adopts: bool, is_refused: bool) -> None:
    assert ("-e sso_adopt_rights=true" in " ".join(checks.unsigned_errors({"unsigned": unsigned}, adopts=adopts))) is is_refused


def test_groups_are_needed_under_their_new_names() -> None:
    assert checks.list_needed_groups(["group:old", "group:new", "user:ann", "group:kept"], {"group:old": "group:new"}) == ["kept", "new"]


def test_missing_group_and_silent_server_are_named() -> None:
    answers = [{"item": "m1", "rc": 2, "stdout": "kept:x:1:"}, {"item": "m2", "rc": 0, "stdout": "kept:x:1:\nnew:x:2:"}, {"item": "m3", "msg": "no route"}]
    assert checks.group_errors(["kept", "new"], answers)[:-1] == ["m1 has no group new", "the groups of m3 cannot be read: no route"]
    assert checks.group_errors(["kept", "new"], answers[1:2]) == checks.group_errors([], [{"item": "m1", "skipped": True}]) == []


@pytest.mark.parametrize(("version", "locale"), [("14", "LOCALE 'C'"), ("15", "LOCALE 'C' LOCALE_PROVIDER libc")])
def test_recovered_database_is_utf8_with_the_collation_c(version: str, locale: str) -> None:
    engine = engines.describe_postgresql({"version": version, "port": "5432"}, ssoctl="ssoctl", is_from_sqlite=False, move_to_public="")
    assert f"--command=CREATE DATABASE sso_recovery OWNER ssod TEMPLATE template0 ENCODING 'UTF8' {locale}" in shlex.split(engine.load)


@pytest.mark.parametrize(("label", "port", "version"), [("", 5432, "15"), ("", 6000, "17"), ("17/main", 5432, "17"), ("16/main", 5432, None)])
def test_cluster_is_found_by_its_name_or_its_port(label: str, port: int, version: str | None) -> None:
    clusters = [{"version": "15", "name": "main", "port": "5432"}, {"version": "17", "name": "main", "port": "5433"}]
    assert (engines.find_cluster(clusters, label, port) or {}).get("version") == version


def test_the_newest_backup_comes_last(tmp_path: pathlib.Path) -> None:
    for name, made_at in (("b", "2026-02-01"), ("a", "2026-03-01"), ("c", "2026-01-01")):
        (tmp_path / f"{name}.age.about.json").write_text(json.dumps({"made_at": made_at, "sha256": name, "protection": "passphrase"}))
    backups = files.list_secret_backups(str(tmp_path))
    assert [backup["sha256"] for backup in backups] == ["c", "b", "a"]
    assert backups[-1] == {"path": f"{tmp_path}/a.age", "made_at": "2026-03-01", "sha256": "a", "protection": "passphrase", "key_ids": []}


def test_what_a_killed_run_has_unpacked_is_removed_only_for_its_environment(tmp_path: pathlib.Path) -> None:
    ours, theirs = (pathlib.Path(files.name_unpacked_dir(str(tmp_path / "killed"), folder)) for folder in ("/production", "/staging"))
    for directory in (ours, theirs):
        directory.mkdir(parents=True)
        (directory / "database.sqlite").touch()
    files.remove_unpacked(files.name_unpacked_dir(str(tmp_path / "next"), "/production"))
    assert (ours.exists(), theirs.exists()) == (False, True)
