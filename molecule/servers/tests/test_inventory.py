"""A run sees only a part of the inventory."""

from __future__ import annotations

import json
import shutil
from collections.abc import Callable
from pathlib import Path

import pytest
from support.environment import Environment
from support.hosts import PROJECT


@pytest.mark.usefixtures("unrestarted_servers")
def test_inventory_that_would_lock_the_master_out_is_refused(env: Environment, tmp_path: Path) -> None:
    shutil.copy(PROJECT / "inventories" / "standby" / "groups.yml", tmp_path)
    groups = {"sso_master": "m1", "sso_standbys": "m2", "sso_servers": "s1", "sso_database": "m1"}
    children = {group: {"hosts": {name: env.variables[name]}} for group, name in groups.items()}
    (tmp_path / "hosts.yml").write_text(json.dumps({"all": {"children": children}}), encoding="utf-8")
    with env.using(inventories=[tmp_path / "hosts.yml"]):
        refusal = env.run_failing_playbook("site")
    assert f"-i {tmp_path}" in refusal.text
    assert refusal.changed == 0


@pytest.mark.usefixtures("unrestarted_servers")
def test_server_that_the_inventory_lacks_keeps_its_login(env: Environment, write_inventory: Callable[..., Path]) -> None:
    partial = write_inventory("partial", {}, sso_servers=["m1", "m2"], sso_master=["m1"], sso_standbys=["m2"], sso_database=["m1"])
    with env.using(inventories=[PROJECT / "tests" / "hosts" / "inventory" / "hosts.yml", partial]):
        assert "the inventory lacks s1" in env.run_playbook("renew_certificates").text
    assert env.host("s1").run("runuser -u ssod -- ssoctl database migrate --check --config /etc/ssod/ssod.toml").rc == 0
