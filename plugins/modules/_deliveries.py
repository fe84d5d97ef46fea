#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Installs a plan of deliveries on a host, under a lock. The actions `delivery` and `_deliveries` make the plan."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: _deliveries
short_description: "Private: install the deliveries of a host"
version_added: 0.4.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Writes the files of the delivery service, restarts it if it has other settings, and waits for the deliveries.
  - Only the role P(holdfast.sso.client#role) and M(holdfast.sso.delivery) use this module, through an action with other options. It can change
    in any release.
options:
  request:
    description: A C(Request) of the module util C(_deliveries), as JSON. It is not logged, because a template may have a secret of Ansible.
    type: str
    required: true
extends_documentation_fragment:
  - holdfast.sso._ssod.attributes
"""

EXAMPLES = r"""
- name: Deliver the secrets of sso_deliveries
  holdfast.sso._deliveries:  # noqa: args[module]  its action has other options
    is_predicted: false
"""

RETURN = r"""
is_stale:
  description: Whether another run has changed the deliveries meanwhile.
  returned: success
  type: bool
refusals:
  description: Why the deliveries cannot work. Then they stay as they are.
  returned: success
  type: list
  elements: str
failures:
  description: Why new or changed deliveries have failed. Then the earlier ones are back.
  returned: success
  type: list
  elements: str
status:
  description: What C(ssoctl deliver status --json) has printed afterwards.
  returned: success
  type: str
"""

import contextlib
import fcntl
import glob
import json
import os
import re
import shutil
import typing as t

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.polling import poll
from ansible_collections.holdfast.sso.plugins.module_utils._deliveries import request as deliveries
from ansible_collections.holdfast.sso.plugins.module_utils._host.files import write_atomically

SPEC: dict[str, t.Any] = {"request": {"type": "str", "required": True, "no_log": True}}
LOCK_FILE = "/run/holdfast-deliveries.lock"
# How long a task waits for the tasks of other runs, and for its files (seconds).
LOCK_SECONDS = 600
DELIVERY_SECONDS = 60


def read_text(path: str) -> str:
    with contextlib.suppress(FileNotFoundError), open(path, encoding="utf-8", errors="replace", newline="") as stream:
        return stream.read()
    return ""


class Host:
    def __init__(self, module: AnsibleModule, selection: str = "") -> None:
        self._module = module
        self._selection = {deliveries.SELECTION_VARIABLE: selection}
        self.is_changed = False

    def _run(self, *command: str, **options: t.Any) -> tuple[int, str, str]:
        return self._module.run_command(list(command), expand_user_and_vars=False, **options)

    def _systemctl(self, *arguments: str) -> None:
        self._change("systemctl", *arguments)

    def _change(self, *command: str) -> None:
        """Run a command that changes the host. Raises OSError if it fails."""
        code, _output, errors = self._run(*command)
        if code != 0:
            raise OSError(f"`{' '.join(command)}` has failed: {' '.join(errors.split())}")
        self.is_changed = True

    def lock(self) -> None:
        """Wait for the lock on this host's deliveries, and hold it until the module ends."""
        descriptor = os.open(LOCK_FILE, os.O_RDWR | os.O_CREAT, 0o600)
        for _attempt in poll(LOCK_SECONDS, 0.1):  # flock has no time limit of its own
            with contextlib.suppress(BlockingIOError):
                return fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        return self._module.fail_json(msg=f"another run has changed the deliveries of this host for {LOCK_SECONDS} s: run this again when it has ended")

    def make_directory(self, path: str) -> None:
        if not os.path.exists(path):
            self._change("install", "--directory", "--mode", "0755", path)

    def write(self, path: str, content: str) -> bool:
        mode = deliveries.file_mode(path)
        if read_text(path) == content and (os.stat(path).st_mode & 0o7777, os.stat(path).st_uid) == (mode, 0):
            return False
        write_atomically(path, content.encode(), mode)
        self._module.set_default_selinux_context(path, False)
        self.is_changed = True
        return True

    def remove(self, *paths: str) -> None:
        for path in filter(os.path.lexists, paths):
            (shutil.rmtree if os.path.isdir(path) else os.unlink)(path)
            self.is_changed = True

    def check(self, document: str) -> list[str]:
        code, _output, errors = self._run(deliveries.SSOCTL, "deliver", "check", "--file", "-", data=document)
        return [] if code == 0 else [re.sub("^(ssoctl:|  -) ", "", line) for line in errors.splitlines()] or [f"ssoctl has ended with {code}"]

    def read_status(self, wait: int = 0) -> str:
        _code, output, errors = self._run(deliveries.SSOCTL, "deliver", "status", "--json", "--wait", str(wait), environ_update=self._selection)
        return output or errors

    def run_service(self, plan: t.Mapping[str, t.Any], names: t.Sequence[str]) -> str:
        """Install the plan, restart the service if that is needed, wait for the files, and return the status."""
        for directory in plan["directories"]:
            self.make_directory(directory)
        self.write(deliveries.PLAN_FILE, plan["document"])  # first, because a unit cannot start without a credential that it must load
        has_new_units = sum(self.write(path, content) for path, content in plan["unit_files"].items())
        if self._run("systemctl", "is-enabled", deliveries.SERVICE)[0] != 0:
            self._systemctl("enable", deliveries.SERVICE)
        if has_new_units or deliveries.needs_restart(self.read_status(), plan["revision"], names):
            self._systemctl("daemon-reload")
            self._systemctl("restart", deliveries.SERVICE)
        return self.read_status(DELIVERY_SECONDS if names else 5)

    def use_servers(self, config: str) -> None:
        """Write client.toml with its list of servers. A running service gets the list at once, even if the rest of the request is refused."""
        self.make_directory(os.path.dirname(deliveries.CONFIG_FILE))
        if self.write(deliveries.CONFIG_FILE, config):
            self._run("systemctl", "try-restart", deliveries.SERVICE)

    def wait_for_units(self, status: str, names: t.Collection[str], seconds: int = deliveries.UNIT_SECONDS) -> str:
        """Wait up to `seconds` until none of these deliveries is pending, and return the last status."""
        if deliveries.list_pending(status, names):
            for _attempt in poll(seconds, 2):  # the service announces no change, and each poll starts ssoctl
                if not deliveries.list_pending(status := self.read_status(DELIVERY_SECONDS), names):
                    break
        return status

    def prune(self, kept: t.Collection[str]) -> None:
        """Remove the drop-ins and credentials that are not in `kept`.

        systemd must forget a credential before its file goes. Otherwise, the unit could not start.
        """
        dropins, credentials = ([path for path in glob.glob(each) if path not in kept] for each in (deliveries.DROPINS, deliveries.CREDENTIALS))
        if dropins or credentials:
            self.remove(*dropins)
            self._systemctl("daemon-reload")
            self.remove(*credentials)
        for path in (*dropins, *credentials):
            with contextlib.suppress(OSError):  # it has other files
                os.rmdir(os.path.dirname(path))

    def start_units(self, units: t.Collection[str]) -> None:
        """Try to start these units, and ignore errors.

        The task has failed already, so a unit that does not start changes nothing about its result.
        """
        self._run("systemctl", "reset-failed", "--", *units)
        self._run("timeout", str(deliveries.UNIT_SECONDS), "systemctl", "start", "--", *units)

    def remove_service(self) -> None:
        """Stop the delivery service, and remove its own files and the credentials.

        The list of deliveries goes last, because it tells the next run that something is left.
        """
        if not (document := read_text(deliveries.PLAN_FILE)):
            return
        if os.path.exists(deliveries.UNIT_FILE):
            self._systemctl("disable", "--now", deliveries.SERVICE)
        self.prune(())
        self.remove(deliveries.STATE_DIRECTORY, deliveries.RUNTIME_DIRECTORY, json.loads(document).get("metrics_file", ""), deliveries.UNIT_FILE)
        self._systemctl("daemon-reload")
        self.remove(deliveries.PLAN_FILE)


def try_plan(host: Host, request: deliveries.Request) -> tuple[str, list[str], list[str]]:
    """Install the plan. Return the status, why the earlier deliveries must come back, and the units that have failed because of the new ones."""
    if not request.changed:
        return host.run_service(request.plan, request.names), [], []
    try:
        status = host.run_service(request.plan, request.names)
    except (OSError, SsodError) as error:
        return "", [str(error)], []
    # Also wait after an error, because the fallback would drop a restart that is still to come.
    status = host.wait_for_units(status, request.changed, request.unit_seconds)
    # A unit that is still starting stays with the service, which can revert it.
    failed = [each for each in deliveries.list_broken(status, request) if each["state"] == "unit-failed"]
    errors = [*deliveries.delivery_errors(status, request.changed), *(f"{each['name']}: {each['detail']}" for each in failed)]
    return status, errors, sorted({unit for each in failed if each["verdict"] != "stopped" for unit in each["units_down"]})


def apply_request(host: Host, request: deliveries.Request) -> dict[str, t.Any]:
    host.lock()
    if read_text(deliveries.PLAN_FILE) != request.earlier_document:
        return {"is_stale": True}
    if request.config:
        host.use_servers(request.config)
    if request.checked and (refusals := host.check(request.checked)):
        return {"refusals": refusals}
    plan = request.plan
    removed = deliveries.list_removed(request.earlier_document, plan["document"] if plan else "")
    if removed and (pending := deliveries.list_pending(host.wait_for_units(host.read_status(), removed), removed)):
        return {"refusals": ["these old files could not come back after the removal. Run this again when their units have settled", *pending]}
    status, failures, failed_units = try_plan(host, request) if plan else ("", [], [])
    if failures:
        # A failed entry would hold back the other files of its unit, and a missing credential would keep the unit from starting.
        plan = request.fallback
        status = host.run_service(plan, request.changed) if plan else ""
    if plan:
        host.prune(plan["kept"])  # last, because the service of the earlier deliveries could write a credential again
    else:
        host.remove_service()
    if failed_units:  # The service cannot take a new credential away from a unit, and no longer knows a delivery that is gone.
        host.start_units(failed_units)
    return {"status": status, "failures": failures}


def main() -> None:
    module = AnsibleModule(SPEC, supports_check_mode=True)
    request = deliveries.Request(**json.loads(module.params["request"]))
    host = Host(module, request.selection)
    try:
        result = {"refusals": host.check(request.checked) if request.checked else []} if module.check_mode else apply_request(host, request)
    except (OSError, SsodError) as error:
        module.fail_json(changed=host.is_changed, msg=f"the deliveries cannot be installed: {error}")
    module.exit_json(**{"changed": host.is_changed, "is_stale": False, "refusals": [], "failures": [], "status": "", **result})


if __name__ == "__main__":
    main()
