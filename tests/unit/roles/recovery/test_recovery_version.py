# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""PostgreSQL cannot restore a dump from a newer version. So a recovery and a drill compare both versions first and name them in the
error.
"""

from __future__ import annotations

import importlib.util
import json
import os
import pathlib
import subprocess
import sys
import types
from importlib.machinery import SourceFileLoader

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[4]
# The first bytes of a dump from pg_dump --format=custom, for both versions and an empty database named sso.
FROM_17 = bytes.fromhex(
    "5047444d5001100004080101001a000000003800000000100000000017000000000b000000007e0000000000000000000300000073736f000500000031372e31"
    "30000500000031372e31300006000000"
)
FROM_15 = bytes.fromhex(
    "5047444d50010e000408010101000000001d000000003800000000100000000017000000000b000000007e0000000000000000000300000073736f001e000000"
    "31352e3138202844656269616e2031352e31382d302b6465623132753129001e00000031352e3138202844656269616e2031352e31382d302b64656231327531"
    "2900"
)


def load(name: str) -> types.ModuleType:
    loader = SourceFileLoader(name.replace("-", "_"), str(ROOT / "roles/recovery/files" / name))
    spec = importlib.util.spec_from_loader(loader.name, loader)
    assert spec is not None
    module = importlib.util.module_from_spec(spec)
    loader.exec_module(module)
    return module


@pytest.mark.parametrize(
    ("start", "kind"),
    [
        (FROM_15, "postgresql 15"),
        (FROM_17, "postgresql 17"),
        (FROM_17.replace(b"17.10", b"18rc1"), "postgresql 18"),
        (FROM_17[:20], "postgresql 0"),
        (b"PGDMP", "postgresql 0"),
        (b"SQLite format 3\0", "sqlite"),
        (b"-- PostgreSQL database dump", ""),
        (b"", ""),
    ],
)
def test_dump_kind_is_detected_from_its_first_bytes(start: bytes, kind: str) -> None:
    assert load("sso-dump-kind").kind_of(start) == kind


def recover(directory: pathlib.Path, dump: bytes, clusters: str, candidate: str) -> str:
    """The result of a recovery's preflight checks for this machine, in check mode, with simulated packages."""
    programs = {"pg_lsclusters": clusters, "apt-cache": f"postgresql:\n  Installed: (none)\n  Candidate: {candidate}"}
    for name, answer in programs.items():
        (directory / name).write_text(f"#!/bin/sh\ncat <<'END'\n{answer}\nEND\n")
        (directory / name).chmod(0o755)
    (directory / "secret.age").touch()  # the passphrase is missing, so every run is refused before it starts a unit on this machine
    (directory / "database.dump").write_bytes(dump)
    host = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable, "ansible_host": "127.0.0.1"}
    groups = {name: {"hosts": {"db1": host}} for name in ("sso_database", "sso_servers")}
    (directory / "hosts.json").write_text(json.dumps(groups))
    role = {"name": "holdfast.sso.recovery", "tasks_from": "recover_preflight"}
    play = {
        "hosts": "all",
        "gather_facts": False,
        "environment": {"PATH": f"{directory}:{os.environ['PATH']}"},
        "vars": {
            "sso_distribution": "debian 12",
            "sso_recover_dump": str(directory / "database.dump"),
            "sso_recover_secret": str(directory / "secret.age"),
            "sso_backup_passphrase_file": str(directory / "passphrase"),
        },
        "tasks": [{"name": "Look", "ansible.builtin.include_role": role}],
    }
    (directory / "play.json").write_text(json.dumps([play]))
    command = [sys.executable, "-m", "ansible", "playbook", "--check", "-i", str(directory / "hosts.json"), str(directory / "play.json")]
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False)
    assert "what opens the backup is not on this control node" in " ".join(done.stdout.split()), done.stdout + done.stderr
    return done.stdout


@pytest.mark.slow
@pytest.mark.parametrize(
    ("clusters", "candidate", "is_refused"),
    [("", "15+248+deb12u1", True), ("17 main 5432 down postgres /data /log", "15+248+deb12u1", False)],
)
def test_a_recovery_to_an_older_postgresql_is_refused(tmp_path: pathlib.Path, clusters: str, candidate: str, is_refused: bool) -> None:
    """The installed PostgreSQL counts. If there is none, the version that would be installed counts."""
    output = recover(tmp_path, FROM_17, clusters, candidate)
    assert ("the dump is from PostgreSQL 17, and db1 has or would get PostgreSQL 15" in " ".join(output.split())) == is_refused, output


@pytest.mark.parametrize("message", ["it is cut off", "sh: it is cut off"])
def test_a_drill_names_the_failed_program_once(message: str) -> None:
    prover = load("sso-prove")
    with pytest.raises(prover.Refused, match=r"^sh: it is cut off$"):
        prover.run("/bin/sh", "-c", f"echo {message} >&2; exit 1")


@pytest.mark.needs("postgres")
def test_a_drill_on_an_older_postgresql_is_refused(tmp_path: pathlib.Path) -> None:
    (tmp_path / "dump").write_bytes(FROM_17.replace(b"17.10", b"99.10"))
    prover = load("sso-prove")
    with pytest.raises(prover.Refused, match=r"the dump is from PostgreSQL 99, and this host has PostgreSQL [0-9]+, which cannot restore it"):
        prover.restore_postgresql(tmp_path / "dump")
