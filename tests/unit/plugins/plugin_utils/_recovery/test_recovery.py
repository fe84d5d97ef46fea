# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When an environment cannot be recovered, and which backup is the newest."""

from __future__ import annotations

import json
import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.filter._decide import find_function
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.checks import secret_backups

recovery_errors = find_function("_recovery.checks.recovery_errors")

CheckRecovery = t.Callable[..., list[str]]


@pytest.fixture
def check_recovery(tmp_path: pathlib.Path) -> CheckRecovery:
    """A function that returns the errors of a recovery. Its default arguments describe an allowed recovery, and each test changes some."""
    for name in ("dump", "secret"):
        (tmp_path / name).touch()

    def ask(dump: str = "dump", secret: str = "secret", **changed: t.Any) -> list[str]:
        defaults: dict[str, t.Any] = {"groups": {"sso_servers": ["r1"]}, "kind": "postgresql 17", "sha256": "ab", "holds": {"r1": []}}
        return recovery_errors(str(tmp_path / dump), str(tmp_path / secret), **{**defaults, **changed})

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
    assert "-e sso_recover_dump=FILE" in only_error(check_recovery(dump="none", kind="", sha256=""))
    assert "-e sso_recover_secret=FILE" in only_error(check_recovery(secret="none"))
    assert only_error(check_recovery(opener_fault="no identity")).startswith("no identity (the passphrase in sso_backup_passphrase_file")


def test_snapshot_needs_no_dump_but_a_way_to_reach_it(check_recovery: CheckRecovery, tmp_path: pathlib.Path) -> None:
    def errors(snapshot: str, **changed: t.Any) -> list[str]:
        return check_recovery(dump="none", secret="none", kind="", sha256="", snapshot=snapshot, **changed)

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
    errors = check_recovery(dump="none", kind="", sha256="", holds={"r1": ["/etc/ssod/ssod.toml", ""]})
    assert any("r1 holds an environment already" in error for error in errors)


def test_the_newest_backup_comes_last() -> None:
    metadata = {
        f"/backup/{name}.age.about.json": json.dumps({"made_at": made_at, "sha256": name, "protection": "passphrase", "key_ids": []})
        for name, made_at in (("b", "2026-02-01"), ("a", "2026-03-01"), ("c", "2026-01-01"))
    }
    backups = secret_backups(list(metadata), list(metadata.values()))
    assert [backup["path"] for backup in backups] == ["/backup/c.age", "/backup/b.age", "/backup/a.age"]
    assert backups[-1] == {"path": "/backup/a.age", "made_at": "2026-03-01", "sha256": "a", "protection": "passphrase", "key_ids": []}
