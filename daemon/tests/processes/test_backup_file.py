"""The status calls a backup verified only while its file is there, and a new backup destroys no secret."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest
from servers import IDENTITY, Fleet, Server
from snapshot_fixtures import ssoctl


def run(server: Server, *words: str | Path) -> str:
    done = ssoctl(*words, server=server)
    assert done.returncode == 0, done.stderr
    return done.stdout


def back_up(server: Server, file: Path) -> None:
    run(server, "secret", "backup", "--output", file, "--recipient", str(IDENTITY.to_public()))


@pytest.mark.parametrize("fault", ["different", "missing"])
def test_status_names_a_lost_file_until_the_next_backup(fleet: Callable[..., Fleet], tmp_path: Path, fault: str) -> None:
    m1, file = fleet("m1")["m1"], tmp_path / "secret.age"
    back_up(m1, file)
    if fault == "missing":
        file.unlink()
    else:
        file.write_bytes(b"the backup of another environment")
    status = m1.ok("GET", "/v1/status")
    assert (status["environment"]["backup_file"], status["environment"]["backup_verified_at"]) == (fault, None)
    assert m1.decrypt(m1.encrypt(b"still works")) == b"still works"
    assert f"NOT VERIFIED: m1:{file} is {fault}" in run(m1, "status")
    health = ssoctl("check-health", server=m1)
    assert (health.returncode, f"verified backup is {fault}" in health.stdout) == (1, True)
    assert f"verified backup is {fault}" in " ".join(m1.ok("GET", "/v1/page")["concerns"])
    back_up(m1, file)
    environment = m1.ok("GET", "/v1/status")["environment"]
    assert (environment["backup_file"], bool(environment["backup_verified_at"])) == ("intact", True)


def test_a_rotation_and_a_prune_leave_one_file(fleet: Callable[..., Fleet], tmp_path: Path) -> None:
    m1, file = fleet("m1")["m1"], tmp_path / "secret.age"
    back_up(m1, file)
    run(m1, "secret", "rotate", "--yes", "--output", file, "--recipient", str(IDENTITY.to_public()))
    run(m1, "secret", "prune", "--yes", "--days", "0", "--keep", "0")
    assert len(m1.ok("GET", "/v1/secret")["pruned_key_ids"]) == 1
    back_up(m1, file)
    assert list(tmp_path.glob("*.age")) == [file]
