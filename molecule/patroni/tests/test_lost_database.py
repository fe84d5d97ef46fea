"""The external database has lost all tables. Its role owns only one schema, and connects through PgBouncer."""

from __future__ import annotations

import pytest
from support.environment import Environment
from support.patroni import Patroni
from support.snapshots import create_application, drop_tables, read, store

pytestmark = pytest.mark.order(1)


def test_empty_external_database_is_restored_and_never_begun_again(env: Environment, patroni: Patroni) -> None:
    patroni.use_route("pgbouncer")
    create_application(env, env.master())
    store(env, env.master(), "kept", "by the snapshot")
    env.ssh(env.master(), "ssoctl snapshot create")
    drop_tables(env, patroni.primary, "holdfast")
    refusal = env.run_failing_playbook("site")
    assert ("run restore_database.yml" in refusal.text, refusal.changed) == (True, 0)
    env.run_playbook("restore_database")
    assert {read(env, host, "kept") for host in env.servers} == {"by the snapshot"}
    env.wait_until_healthy()
