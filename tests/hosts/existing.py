"""Gives an environment the hosts of somebody's inventory instead of containers, so that a scenario can run on real machines."""

from __future__ import annotations

import json
from pathlib import Path

from . import access
from .errors import UsageError
from .spec import Specification
from .system import run

MARKER = "existing-hosts"  # the scenarios find this file in the environment's directory
KEY = "ansible_ssh_private_key_file"


def use_existing_hosts(directory: Path, specification: Specification, inventory: Path) -> Path:
    """Write the environment's inventory, with the groups of the specification and the variables of `inventory`. Returns its path."""
    if (directory / "env.json").exists():
        raise UsageError(f"environment {directory.name!r} has containers: run `testhosts down {directory.name}` first")
    found = json.loads(run(["ansible-inventory", "--inventory", str(inventory), "--list"]).stdout)["_meta"]["hostvars"]
    names = [host.name for host in specification.hosts]
    if missing := [name for name in names if not {"ansible_host", KEY} <= found.get(name, {}).keys()]:
        raise UsageError(f"{inventory} must have these hosts, each with ansible_host and {KEY}: {', '.join(missing)}")
    keys = {Path(found[name].pop(KEY)).expanduser().absolute() for name in names}
    if len(keys) > 1:
        raise UsageError(f"{inventory}: all hosts must have the same {KEY}")
    directory.mkdir(parents=True, exist_ok=True, mode=0o700)
    (directory / MARKER).touch()
    # The scenarios keep the control node's files beside the key.
    (directory / "key").unlink(missing_ok=True)
    (directory / "key").symlink_to(keys.pop())
    hosts = [access.InventoryHost(host.name, host.groups, found[host.name]) for host in specification.hosts]
    return access.write_inventory(directory, {"ansible_ssh_common_args": "-o StrictHostKeyChecking=yes"}, hosts)
