"""The fixtures of the scenario snapshots."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pyrage
import pytest
from support.environment import Environment
from support.leaks import LeakSearch
from support.snapshots import SSH_KEY, Storage, create_application, store, wait_until_saved


@pytest.fixture(scope="session")
def storage(env: Environment) -> Storage:
    return Storage(env)


@pytest.fixture(scope="session", autouse=True)
def _first_value(env: Environment, storage: Storage, leak_search: LeakSearch) -> None:
    leak_search.secrets |= storage.secrets
    leak_search.homes |= dict.fromkeys(storage.secrets, "/etc/ssod/rclone.conf") | {SSH_KEY: "/etc/ssod/rclone.d/keeper"}
    create_application(env, "m1")
    store(env, "m1", "first", "of the first test")


@pytest.fixture(scope="session")
def other_inventory(env: Environment, write_inventory: Callable[..., Path]) -> Path:
    """Another environment, with SQLite and without settings for snapshots. Its backups have no passphrase."""
    identity, path = pyrage.x25519.Identity.generate(), env.state / "other.identity"
    if not path.exists():  # an earlier run on these hosts has made one
        path.touch(mode=0o600)
        path.write_text(f"# public key: {identity.to_public()}\n{identity}\n", encoding="utf-8")
    keys = {"sso_backup_recipients": [path.read_text(encoding="utf-8").split()[3]], "sso_backup_identity_file": str(path)}
    inventory = write_inventory("other", {"sso_environment": "other", "sso_control_dir": f"{env.state}/other", **keys}, sso_servers=["alone"])
    with env.using(inventories=[inventory]):
        env.run_playbook("site")
    return inventory


@pytest.fixture(scope="session")
def foreign(env: Environment, other_inventory: Path) -> bytes:
    """A snapshot of the other environment."""
    return env.ssh_bytes("alone", f"cat /var/lib/ssod/snapshots/{wait_until_saved(env, 'alone')['server alone']['snapshot']}")
