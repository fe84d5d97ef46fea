"""ssoctl reports what the check of the cluster finds. A check that does not answer never counts as a healthy cluster."""

from __future__ import annotations

import socket
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from pathlib import Path

import msgspec
import pytest
from ssoctl_samples import status_document

from ssod.cli.server.cluster import Obstacle, ask_cluster_check
from ssod.cli.server.health import Health, find_health_problems
from ssod.schemas.status import Status


@pytest.mark.parametrize(
    ("answer", "kinds"),
    [(b"[]", []), (b'[{"kind": "ban", "text": "x", "member": "c1"}]', ["ban"]), (b"", ["unknown"]), (b'[{"kind"', ["unknown"])],
)
def test_only_a_complete_answer_counts(tmp_path: Path, answer: bytes, kinds: list[str]) -> None:
    path = str(tmp_path / "s")
    with socket.socket(socket.AF_UNIX) as listener, ThreadPoolExecutor(1) as pool:
        listener.bind(path)
        listener.listen()
        asking = pool.submit(ask_cluster_check, path)
        with listener.accept()[0] as connection:
            connection.sendall(answer)
        assert [each.kind for each in asking.result()] == kinds


def test_missing_check_is_a_warning(tmp_path: Path) -> None:
    (obstacle,) = ask_cluster_check(str(tmp_path / "s"))
    assert "run site.yml" in obstacle.text


@pytest.mark.parametrize(("kind", "health", "names_restore"), [("quorum", Health.CRITICAL, False), ("ban", Health.WARNING, True)])
def test_nobody_is_sent_to_restore_a_database_that_lacks_only_a_quorum(kind: str, health: Health, names_restore: bool) -> None:
    database = {"reachable": False, "kind": "postgresql", "detail": "gone", "schema_fits": None}
    status = msgspec.convert(status_document() | {"database": database}, Status)
    findings = list(find_health_problems(status, 30, datetime.now(UTC), [Obstacle(kind, "the cluster says so")]))
    assert (health, "the cluster says so") in findings
    assert any("if it is lost" in each.text for each in findings) == names_restore
