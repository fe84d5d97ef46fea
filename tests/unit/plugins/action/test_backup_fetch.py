# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The control node gets the verified backup, and nothing else."""

from __future__ import annotations

import hashlib
import json
import pathlib
import subprocess
import sys

import pytest

SHA256 = hashlib.sha256(b"backup").hexdigest()
NAME = f"production-k1-{SHA256[:8]}.age"


def fetch(tmp_path: pathlib.Path, content: str, *arguments: str) -> str:
    (tmp_path / "b.age").write_text(content)
    (tmp_path / "about").write_text("{}")
    backup = {"path": str(tmp_path / "b.age"), "about_path": str(tmp_path / "about"), "current_key_id": "k1", "sha256": SHA256}
    task = {"holdfast.sso._backup_fetch": {"backup": backup, "directory": "kept", "prefix": "production"}}
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": [task]}]))
    command = [sys.executable, "-m", "ansible", "playbook", "play.json", *arguments]
    return subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False).stdout


@pytest.mark.slow
def test_a_missing_or_altered_copy_is_predicted_and_fetched_once(tmp_path: pathlib.Path) -> None:
    kept = tmp_path / "kept"
    assert "changed=1" in fetch(tmp_path, "backup", "--check")
    assert not kept.exists()
    assert "changed=1" in fetch(tmp_path, "backup")
    assert (kept.stat().st_mode & 0o777, (kept / f"{NAME}.about.json").read_text()) == (0o700, "{}")
    assert "ok=1    changed=0" in fetch(tmp_path, "backup")
    (kept / NAME).write_text("altered")
    assert "changed=1" in fetch(tmp_path, "backup")
    assert ((kept / NAME).read_text(), (kept / f"{NAME}.about.json").read_text()) == ("backup", "{}")
    assert [path.read_text() for path in kept.glob("*.kept-*.age")] == ["altered"]


@pytest.mark.slow
def test_another_file_is_refused_and_not_kept(tmp_path: pathlib.Path) -> None:
    assert f"the backup that was verified on the master has {SHA256}" in " ".join(fetch(tmp_path, "damaged").split())
    assert not (tmp_path / "kept").exists()
