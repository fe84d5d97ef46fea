"""Somebody deletes the SQLite file of the running server."""

from __future__ import annotations

from collections.abc import Callable

from support.environment import Environment


def test_deleted_file_is_restored_and_never_begun_again(env: Environment, read_password: Callable[[], str], password: str) -> None:
    env.ssh("sso1", "ssoctl snapshot create && rm /var/lib/ssod/sso.db")
    refusal = env.run_failing_playbook("site")
    assert ("run restore_database.yml" in refusal.text, refusal.changed) == (True, 0)
    assert not env.host("sso1").file("/var/lib/ssod/sso.db").exists
    env.run_playbook("restore_database")
    assert read_password() == password
    env.wait_until_healthy()
    assert env.run_playbook("site").changes == []
    assert list((env.state / "control").rglob(".restoring")) == []
