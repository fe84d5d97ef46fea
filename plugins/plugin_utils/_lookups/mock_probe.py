# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Finds out for a lookup whether a host of its task is a real client or server. A lookup has no connection, so a second Ansible asks."""

from __future__ import annotations

import contextlib
import hashlib
import json
import multiprocessing
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import typing as t

from ansible import constants as C
from ansible import context
from ansible.errors import AnsibleError
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._deliveries.request import REAL_SETUP_PATHS, find_real_setup

if t.TYPE_CHECKING:
    from ansible.playbook.play import Play
    from ansible.playbook.task import Task
    from ansible.template import Templar

Variables = t.Mapping[str, t.Any]

# Passwords are left out, because the variables go into a file.
CONNECTION_VARIABLE = re.compile(r"ansible_(connection|(\w+_)?(host|port|user|args|key_file))")
PROBE_SECONDS = 30
# The user's own settings could hide the answer, or wait for an input.
PROBE_SETTINGS = {
    **{f"ANSIBLE_{name}": "false" for name in ("ASK_PASS", "ASK_VAULT_PASS", "BECOME_ASK_PASS", "LOAD_CALLBACK_PLUGINS", "NO_LOG")},
    "ANSIBLE_INVENTORY_ENABLED": "yaml",
    "ANSIBLE_YAML_FILENAME_EXT": ".json",
}


class Target(t.NamedTuple):
    """A host that may get the value of a lookup. `defaults` are the connection variables that apply unless `variables` has them."""

    name: str
    variables: Variables
    defaults: Variables


def find_real_host(variables: Variables, templar: Templar) -> str:
    """Say which host of the lookup's task is a real one, or return "". Raises SsodError if a host does not answer."""
    for target in _list_targets(variables):
        own_templar = templar.copy_with_new_env(available_variables=target.variables)
        if path := probe_real_setup(target, own_templar.template):
            return f"{target.name or 'this host'} is a real client or server: it has {path}"
    return ""


def _list_targets(variables: Variables) -> t.Iterator[Target]:
    """Yield each host that may get the value of the lookup.

    The host of the task counts even if the task runs elsewhere, because it gets the facts and the registered result.
    """
    own = Target(variables.get("inventory_hostname", ""), variables, {})
    # Only a private API leads from a lookup to its task.
    worker = multiprocessing.current_process()
    task, task_vars = getattr(worker, "_task", None), getattr(worker, "_task_vars", {})
    if task is None:
        yield own
        return
    # Ansible puts the connection of the task into `variables`. With delegation, they mix the settings of two hosts.
    runs_elsewhere = task.delegate_to or task.connection in ("local", "ansible.builtin.local")
    is_of_other_host = own.name != task_vars["inventory_hostname"]  # as in hostvars[HOST].password
    if is_of_other_host or not runs_elsewhere:
        yield own
    if is_of_other_host or runs_elsewhere:
        yield Target(task_vars["inventory_hostname"], task_vars, _read_keywords(task.get_play()))
    delegates = variables.get("ansible_delegated_vars") or task_vars.get("ansible_delegated_vars")
    if task.delegate_to and not delegates:
        delegates = _list_possible_delegates(task.delegate_to, task_vars)
    for name, each in (delegates or {}).items():
        yield Target(name, each, _read_keywords(task))


def _list_possible_delegates(delegate_to: str, task_vars: Variables) -> dict[str, Variables]:
    """Return the variables of each host that `delegate_to` may name.

    Ansible evaluates the items of a loop before `delegate_to`. If `delegate_to` is a template, it may name any host.
    """
    names = [*task_vars["groups"]["all"], "localhost"] if "{" in delegate_to else [delegate_to]
    hostvars = task_vars["hostvars"]
    return {name: hostvars[name] if name in hostvars else {} for name in names}


def _read_keywords(play_or_task: Play | Task) -> Variables:
    return {
        "ansible_connection": play_or_task.connection,
        "ansible_user": play_or_task.remote_user,
        "ansible_port": play_or_task.port,
        "ansible_private_key_file": context.CLIARGS.get("private_key_file"),
    }


def probe_real_setup(target: Target, evaluate: t.Callable[[t.Any], t.Any]) -> str:
    """Return a path that shows that the target is a real client or server, or "". Raises SsodError if the host does not answer."""
    connection = {}
    for variables in (target.defaults, target.variables):
        for name in filter(CONNECTION_VARIABLE.fullmatch, list(variables)):
            with contextlib.suppress(AnsibleError):  # it needs a later task
                connection[name] = evaluate(variables[name])
    if str(connection.get("ansible_connection")).endswith("local") or not target.name:
        return find_real_setup()
    hosts = {target.name: {name: value for name, value in connection.items() if isinstance(value, str | int)}}
    inventory = json.dumps({"all": {"hosts": hosts}}, sort_keys=True)
    # Ansible removes this directory after the run.
    answer = pathlib.Path(C.DEFAULT_LOCAL_TMP, f"holdfast-mock-{hashlib.sha256(inventory.encode()).hexdigest()}")
    with contextlib.suppress(FileNotFoundError):
        return os.readlink(answer).removeprefix("=")
    if (found := _ask_host(inventory)) is None:
        raise SsodError(
            "not-allowed",
            f"sso_mock_values is refused: {target.name} does not answer a second Ansible, so it may be a real client",
            "start the test host first, and let Ansible log in to it without a password",
        )
    with contextlib.suppress(FileExistsError):
        answer.symlink_to(f"={found}")  # unlike a file, a link is never half written
    return found


def _ask_host(inventory: str) -> str | None:
    """Run a second Ansible on the only host of `inventory`.

    Return the first of REAL_SETUP_PATHS that exists there, "" if none does, or None without an answer.
    """
    script = f'for path in {" ".join(REAL_SETUP_PATHS)}; do [ ! -e "$path" ] || echo "found $path"; done; echo "found no" more'
    with tempfile.NamedTemporaryFile("w", suffix=".json", dir=C.DEFAULT_LOCAL_TMP) as file:
        print(inventory, file=file, flush=True)
        command = [sys.executable, "-m", "ansible", "adhoc", "all", "-i", file.name, "-e", "ansible_become=false", "-m", "raw", "-a", script]
        streams: dict[str, t.Any] = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
        # Its own session has no terminal, so it cannot ask for a password.
        with subprocess.Popen(command, env=os.environ | PROBE_SETTINGS, text=True, start_new_session=True, **streams) as probe:  # noqa: S603
            try:
                printed = probe.communicate(timeout=PROBE_SECONDS)[0]
            except subprocess.TimeoutExpired:
                os.killpg(probe.pid, signal.SIGTERM)
                return None
    return next((path for path in REAL_SETUP_PATHS if f"found {path}" in printed), "" if "found no more" in printed else None)
