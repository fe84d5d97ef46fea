# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a host reports of its ledger and of the SSO database."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import environment as state


def read(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch, content: str) -> t.Any:
    (tmp_path / "ledger.json").write_text(content)
    monkeypatch.setattr(state, "LEDGER", str(tmp_path / "ledger.json"))
    return state.read_ledger()["environments"]


def test_ledger_has_the_environments_with_a_secret_and_no_pruned_secret(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    records = [{"kind": kind, "subject": key, "at": "1"} for kind, key in (("prune", "a"), ("prune", "b"), ("cancel prune", "b"))]
    used = {"environment": "e1", "epoch": 4, "secrets": [{"key_id": each} for each in "abc"], "records": records}
    content = json.dumps({"ledgers": [used, {"environment": "e2", "epoch": 0, "secrets": [], "records": []}]})
    assert read(tmp_path, monkeypatch, content) == {"e1": {"epoch": 4, "key_ids": ["b", "c"]}}


@pytest.mark.parametrize("content", ["", "{", "[]", "null", '{"ledgers": [{}]}'])
def test_damaged_ledger_has_no_environment(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch, content: str) -> None:
    assert read(tmp_path, monkeypatch, content) == {}


@pytest.mark.parametrize(
    ("own", "database", "parts"),
    [
        (["e1"], {"environment": "e1", "has_secret": True}, ["ledger", "database"]),
        (["e1"], {"environment": "e2", "has_secret": True}, ["ledger", "other database"]),
        (["e1"], {"environment": "e2", "has_secret": False}, ["ledger", "empty database"]),
        (["e1"], {"error": "no route", "has_data": False}, ["ledger"]),
        (["e1"], {"error": "malformed", "has_data": True}, ["ledger", "empty database"]),
        ([], {"environment": "e1", "has_secret": False}, []),
    ],
)
def test_parts_compare_the_ledger_with_the_database(own: list[str], database: dict[str, t.Any], parts: list[str]) -> None:
    assert state.find_server_parts({"environments": own}, database) == parts


@pytest.mark.parametrize(("content", "has_data"), [(b"", False), (b"no database " * 100, True)])
def test_probe_tells_an_empty_file_from_a_damaged_one(tmp_path: pathlib.Path, content: bytes, has_data: bool) -> None:
    (file := tmp_path / "sso.db").write_bytes(content)
    answer = json.loads(subprocess.run([sys.executable, "-c", state.PROBE, f"sqlite:///{file}", ""], capture_output=True, check=True).stdout)
    assert (answer["has_data"], "error" in answer) == (has_data, has_data)
