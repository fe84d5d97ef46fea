# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""restore_database.yml refuses data without signatures, unless the operator asks for its adoption."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys

import pytest

pytestmark = pytest.mark.medium

PROOF = {"environment_id": "e1", "applications": [], "content": {}, "key_ids": [], "backup_key_ids": []}


@pytest.mark.parametrize(("unsigned", "adopt", "is_refused"), [(True, "false", True), (True, "true", False), (False, "false", False)])
def test_unsigned_data_is_restored_only_with_its_adoption(tmp_path: pathlib.Path, unsigned: bool, adopt: str, is_refused: bool) -> None:
    variables = {
        "_sso_opened": {"_sso_proof": {"proof": PROOF | {"unsigned": unsigned}}, "_sso_secret_protection": "passphrase"},
        "_sso_origin": {"source": "the dump", "taken_at": "", "warnings": [], "secret": "secret.age"},
        "_sso_restore": {"request": {}, "environments": {"e1": {"min_epoch": 1}}},
    }
    task = {"ansible.builtin.include_role": {"name": "holdfast.sso.recovery", "tasks_from": "restore/note"}, "vars": variables}
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": [task]}]))
    command = [sys.executable, "-m", "ansible", "playbook", "play.json", "-e", f"sso_adopt_rights={adopt}"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert (done.returncode, "-e sso_adopt_rights=true" in done.stdout) == (2 if is_refused else 0, is_refused), done.stdout
