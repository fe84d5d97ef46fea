# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module database_state on a host with simulated packages."""

from __future__ import annotations

import json
import os
import pathlib
import subprocess
import sys

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.rig import run_module

STOPPED = "99 one 5432 down postgres /nonexistent /log"
EXPECTED = {"tls_directory": "/nonexistent", "settings": {}, "files": {"holdfast.conf": "x"}, "blocks": {"hba_file": "x"}, "session": {}}


@pytest.fixture(autouse=True)
def programs(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Each program prints the file of its name with the suffix .txt."""
    for name in ("pg_lsclusters", "dpkg-query"):
        (tmp_path / name).write_text('#!/bin/sh\n/bin/cat "$0.txt"\n')
        (tmp_path / name).chmod(0o755)
        (tmp_path / f"{name}.txt").touch()
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")


def test_a_clean_host_needs_postgresql_and_is_not_refused() -> None:
    result = run_module("database_state", packages=["postgresql"])
    assert (result.changed, result["missing_packages"], result["cluster"]) == (False, ["postgresql"], None)


def test_everything_is_due_for_a_stopped_cluster_without_our_files(tmp_path: pathlib.Path) -> None:
    (tmp_path / "pg_lsclusters.txt").write_text(STOPPED)
    result = run_module("database_state", expected=EXPECTED | {"database": "sso", "owner": "ssod"})
    assert (result["running"], result["has_database"], result["has_tls_directory"]) == (False, False, False)
    assert (result["outdated"], result["paths"]["hba_file"]) == (["hba_file", "holdfast.conf"], "/etc/postgresql/99/one/pg_hba.conf")


@pytest.mark.slow
def test_a_refusal_is_printed_once_on_its_own_line(tmp_path: pathlib.Path) -> None:
    (tmp_path / "pg_lsclusters.txt").write_text(f"{STOPPED}\n{STOPPED.replace('one', 'two')}")
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": [{"holdfast.sso.database_state": {}}]}]))
    done = subprocess.run([sys.executable, "-m", "ansible", "playbook", "play.json"], cwd=tmp_path, capture_output=True, text=True, check=False)
    lines = [line.strip() for line in (done.stdout + done.stderr).splitlines() if "99/two" in line]
    assert lines == ['"this host has these PostgreSQL clusters: 99/one, 99/two. Set sso_database_cluster to the one for the SSO database"']
