"""Runs site.yml as a colleague whose inventory has ssh aliases in place of addresses."""

from __future__ import annotations

import json

import pytest
import yaml

from .environment import Environment, Run


def run_refused_site_without(env: Environment, *variables: str) -> Run:
    """Run site.yml without these variables of the test hosts' inventory. It must fail."""
    if not env.are_containers:
        pytest.skip("the hosts of HOLDFAST_INVENTORY have no ssh aliases")
    inventory = yaml.safe_load(env.inventories[-1].read_text(encoding="utf-8"))
    for name in variables:
        del inventory["all"]["vars"][name]
    path = env.state / "colleague.yml"
    path.write_text(json.dumps(inventory), encoding="utf-8")
    with env.using(inventories=[*env.inventories[:-1], path]):
        return env.run_failing_playbook("site")


def run_refused_site_with(env: Environment, host: str, limit: str, **variables: str) -> Run:
    """Run site.yml for the hosts in `limit`, with other variables for one host. It must fail."""
    path = env.state / "alias.yml"
    path.write_text(json.dumps({"all": {"hosts": {host: variables}}}), encoding="utf-8")
    with env.using(inventories=[*env.inventories, path]):
        return env.run_failing_playbook("site", "--limit", limit)
