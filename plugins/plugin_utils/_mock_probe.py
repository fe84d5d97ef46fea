# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Finds out for a lookup whether its host is a real client or server. A lookup has no connection, so a second Ansible asks the host."""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import typing as t

from ansible import constants as C
from ansible.errors import AnsibleError
from ansible_collections.holdfast.sso.plugins.module_utils._deliveries import REAL_SETUP_PATHS, find_real_setup
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import SsodError

# Passwords are left out, because the variables go into a file.
CONNECTION_VARIABLE = re.compile(r"ansible_(connection|(\w+_)?(host|port|user|args|key_file))")
PROBE_SECONDS = 30
# The user's own settings could hide the answer, or wait for an input.
PROBE_SETTINGS = {
    **{f"ANSIBLE_{name}": "false" for name in ("ASK_PASS", "ASK_VAULT_PASS", "BECOME_ASK_PASS", "LOAD_CALLBACK_PLUGINS", "NO_LOG")},
    "ANSIBLE_INVENTORY_ENABLED": "yaml",
    "ANSIBLE_YAML_FILENAME_EXT": ".json",
}


def probe_real_setup(variables: t.Mapping[str, t.Any], evaluate: t.Callable[[t.Any], t.Any]) -> str:
    """Like `find_real_setup`, on the host. Raises SsodError if the host does not answer."""
    connection = {}
    for name in filter(CONNECTION_VARIABLE.fullmatch, list(variables)):
        with contextlib.suppress(AnsibleError):  # it needs a later task
            connection[name] = evaluate(variables[name])
    if str(connection.get("ansible_connection")).endswith("local") or "inventory_hostname" not in variables:
        return find_real_setup()
    hosts = {variables["inventory_hostname"]: {name: value for name, value in connection.items() if isinstance(value, str | int)}}
    inventory = json.dumps({"all": {"hosts": hosts}}, sort_keys=True)
    # Ansible removes this directory after the run.
    answer = pathlib.Path(C.DEFAULT_LOCAL_TMP, f"holdfast-mock-{hashlib.sha256(inventory.encode()).hexdigest()}")
    with contextlib.suppress(FileNotFoundError):
        return os.readlink(answer).removeprefix("=")
    if (found := _ask_host(inventory)) is None:
        raise SsodError(
            "not-allowed",
            f"sso_mock_values is refused: {variables['inventory_hostname']} does not answer a second Ansible, so it may be a real client",
            "start the test host first, and let Ansible log in to it without a password",
        )
    with contextlib.suppress(FileExistsError):
        answer.symlink_to(f"={found}")  # unlike a file, a link is never half written
    return found


def _ask_host(inventory: str) -> str | None:
    """None if it does not answer."""
    script = f'for path in {" ".join(REAL_SETUP_PATHS)}; do [ ! -e "$path" ] || echo "found $path"; done; echo "found no" more'
    with tempfile.NamedTemporaryFile("w", suffix=".json", dir=C.DEFAULT_LOCAL_TMP) as file:
        print(inventory, file=file, flush=True)
        command = [sys.executable, "-m", "ansible", "adhoc", "all", "-i", file.name, "-e", "ansible_become=false", "-m", "raw", "-a", script]
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
        # Its own session has no terminal, so it cannot ask for a password.
        with subprocess.Popen(command, env=os.environ | PROBE_SETTINGS, text=True, start_new_session=True, **streams) as probe:  # noqa: S603
            try:
                printed = probe.communicate(timeout=PROBE_SECONDS)[0]
            except subprocess.TimeoutExpired:
                os.killpg(probe.pid, signal.SIGTERM)
                return None
    return next((path for path in REAL_SETUP_PATHS if f"found {path}" in printed), "" if "found no more" in printed else None)
