# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A dump gets its final name only together with a backup that opens it."""

from __future__ import annotations

import datetime
import hashlib
import json
import pathlib
import subprocess
import sys
import types
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.action import environment_backup
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.directory import parse_export
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.environment_backup import choose_dump_host, dump_errors, next_dump_name
from ansible_collections.holdfast.sso.tests.unit.support.admin_world import World

SHA256 = hashlib.sha256(b"dump").hexdigest()
PROOF = {
    "environment_id": "e1",
    "current_key_id": "k1",
    "key_ids": ["k1"],
    "backup_key_ids": ["k1", "k2"],
    "schema_revision": "0007",
}


def run(directory: pathlib.Path, options: dict[str, t.Any], *arguments: str) -> str:
    play = {
        "hosts": "localhost",
        "gather_facts": False,
        "tasks": [{"holdfast.sso.environment_backup": {"engine": "sqlite", **options}}],
    }
    (directory / "play.json").write_text(json.dumps([play]))
    command = [sys.executable, "-m", "ansible", "playbook", "play.json", *arguments]
    return subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False).stdout


def write_pair(directory: pathlib.Path, content: str, proof: dict[str, t.Any]) -> dict[str, t.Any]:
    """Return the options that keep it."""
    (directory / "now.part").mkdir()
    for name, text in {"now.part/database.sqlite": content, "b.age": "backup", "b.age.about.json": "{}"}.items():
        (directory / name).write_text(text)
    dump = {"file": "database.sqlite", "host": "m1", "made_at": "2026-12-28T01:00:00Z", "sha256": SHA256}
    secret = {"path": str(directory / "b.age"), "sha256": "ab", "protection": "passphrase"}
    return {"act": "keep", "directory": "now.part", "environment": "production", "dump": dump, "secret": secret, "proof": proof}


def keep(directory: pathlib.Path, content: str, proof: dict[str, t.Any]) -> str:
    return run(directory, write_pair(directory, content, proof))


def test_a_dump_has_the_state_and_the_records(running: World, tmp_path: pathlib.Path) -> None:
    running.bob.begin("backup_environment")
    action: t.Any = object.__new__(environment_backup.ActionModule)
    action._task = types.SimpleNamespace(check_mode=False)
    options = write_pair(tmp_path, "dump", {"proof": PROOF}) | {"engine": "sqlite", "directory": f"{tmp_path}/now.part"}
    action.execute(options, ControlNodeFiles(running.bob.vault))
    expected = {name: text for name, text in running.hosts["m1"].directory.items() if name == "state" or name.endswith(".pem")}
    assert parse_export((tmp_path / "now/admin.json").read_bytes()) == expected


def test_the_primary_makes_the_dump() -> None:
    hosts = {"n1": {"stdout": "", "stderr": "refused"}, "n2": {"stdout": "f"}, "n3": {"stdout": "t"}}
    assert (choose_dump_host("postgresql", hosts), dump_errors("postgresql", hosts)) == ("n3", [])


def test_without_a_primary_the_refusal_has_the_error_of_each_host() -> None:
    hosts = {"n1": {"stdout": "", "stderr": "no such\n\tsocket"}, "n2": {"stdout": "f", "stderr": ""}}
    assert dump_errors("postgresql", hosts) == [
        "no host of n1, n2 runs the SSO database as its primary: bring it back first",
        "n1: no such socket",
    ]


@pytest.mark.parametrize(
    ("earlier", "expected"),
    [(["20260301T000000Z", "XYZ"], "20260305T100000Z"), (["20260414T235959Z", "20260301T000000Z"], "20260415T000000Z")],
)
def test_a_new_dump_sorts_last_whatever_the_clock_says(earlier: list[str], expected: str) -> None:
    assert next_dump_name(datetime.datetime(2026, 3, 5, 10, tzinfo=datetime.UTC), earlier) == expected


def test_a_database_of_others_is_refused() -> None:
    assert [error.partition(":")[0] for error in dump_errors("external", {"m1": {"skipped": True}})] == ["sso_database_engine is external"]


@pytest.mark.slow
def test_the_directory_of_a_new_dump_is_private_and_marked_as_incomplete(tmp_path: pathlib.Path) -> None:
    options = {"act": "begin", "directory": "backup/environment", "hosts": {"m1": {}}}
    assert "ok=1" in run(tmp_path, options, "--check")
    assert not (tmp_path / "backup").exists()
    run(tmp_path, options)
    (made,) = tmp_path.glob("backup/environment/*Z.part")
    assert [path.stat().st_mode & 0o777 for path in (made, *made.parents[:2])] == [0o700] * 3


@pytest.mark.slow
def test_a_proved_pair_is_kept_in_private_files_with_a_manifest(tmp_path: pathlib.Path) -> None:
    assert "changed=1" in keep(tmp_path, "dump", {"proof": PROOF})
    kept = {path.name: path.stat().st_mode & 0o777 for path in (tmp_path / "now").iterdir()}
    assert kept == dict.fromkeys(("database.sqlite", "secret.age", "secret.age.about.json", "manifest.json"), 0o600)
    assert (tmp_path / "now/secret.age").read_text() == "backup"
    manifest = json.loads((tmp_path / "now/manifest.json").read_text())
    assert manifest["database"] == {
        "file": "database.sqlite",
        "engine": "sqlite",
        "sha256": SHA256,
        "bytes": 4,
        "schema_revision": "0007",
    }
    assert manifest["secret"] == {"file": "secret.age", "sha256": "ab", "key_ids": ["k1", "k2"], "protection": "passphrase"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("content", "proof", "reason"),
    [("damaged", {"proof": PROOF}, "differs from the dump on m1"), ("dump", {"refused": "key k2 is missing"}, "key k2 is missing")],
)
def test_a_damaged_copy_or_a_failed_proof_is_refused_once(tmp_path: pathlib.Path, content: str, proof: dict[str, t.Any], reason: str) -> None:
    assert keep(tmp_path, content, proof).count(reason) == 1
    assert not (tmp_path / "now").exists()
