# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""What the actions `delivery` and `_deliveries` share: they read the host, plan a change, and let the module _deliveries make it."""

import json
import typing as t

from ansible.template import trust_as_template
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._deliveries import request as paths
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.shell import ShellAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.change import Change, Request, plan_change, render_file
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.deliveries import Delivery
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.host import SCRIPT, Host, parse_host
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.mock import list_credential_files, make_mock_files
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.servers import list_servers
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.mock import find_mock_values, refuse_mock_values
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal

Result = dict[str, t.Any]

REFUSED = "refused, and the deliveries of this host stay as they are"
# Each further attempt means that another run has made its change.
MAX_ATTEMPTS = 50
# An earlier task of a real run may remove these causes of a refusal.
CURABLE_REFUSALS = ("this host has no ", "--add certificate:")


def render_config(host: Host, servers: t.Sequence[t.Mapping[str, str]]) -> str:
    """Return the content of the host's client.toml, or "" without a server.

    An SSO server uses the certificate of ssod, so that its removal revokes one key.
    """
    return render_file("client.toml.j2", tls="/etc/ssod/tls" if host.is_server else "/etc/ssoctl/tls", servers=servers) if servers else ""


def list_inventory_servers(task_vars: t.Mapping[str, t.Any]) -> list[dict[str, str]]:
    return list_servers(name=task_vars["inventory_hostname"], servers=task_vars["groups"].get("sso_servers", ()), hostvars=task_vars["hostvars"])


class DeliveryAction(ShellAction):
    def read_host(self) -> Host:
        return parse_host(self.run_first_script(SCRIPT))

    def render_templates(self, deliveries: t.Iterable[Delivery]) -> dict[str, str]:
        """Render the Jinja of each delivery's template, and return the texts by `dest`."""
        lookup = trust_as_template("lookup('ansible.builtin.template', _sso_entry.template, template_vars={'template_destpath': _sso_entry.dest})")
        texts = {each["dest"]: self._templar.evaluate_expression(lookup, local_variables={"_sso_entry": each}) for each in deliveries if each["template"]}
        return {dest: "" if text is None else str(text) for dest, text in texts.items()}

    def deliver_mock_values(self, deliveries: t.Sequence[Delivery], absent: t.Sequence[str], task_vars: dict[str, t.Any]) -> Result | None:
        """Write the deliveries with the values of sso_mock_values, and return the task's result. Return None if that variable is not set."""
        try:
            if (mock := find_mock_values(task_vars, self._templar.template)) is None:
                return None
        except SsodError as error:
            return refusal([error.full_message()], REFUSED)
        made = make_mock_files(deliveries, self.render_templates(deliveries), mock)
        if made.errors:
            return refusal(made.errors, REFUSED)
        request = {"files": made.files, "absent": [path for name in absent for path in list_credential_files(name)]}
        done = self._execute_module("holdfast.sso._mock_deliveries", {"request": json.dumps(request)}, task_vars=task_vars)
        if done.get("real_setup"):
            return refusal([refuse_mock_values([f"this host is a real client or server: it has {done['real_setup']}"]).full_message()], REFUSED)
        if done.get("failed"):
            return done
        removed = [name for name in absent if set(list_credential_files(name)) & set(done["paths"])]
        result = {"changed": done["changed"], "removed": removed}
        return result | ({"diff": {"prepared": "\n".join(done["paths"])}} if self._task.diff and done["changed"] else {})

    def deliver(self, make_request: t.Callable[[Host], Request], host: Host, task_vars: dict[str, t.Any]) -> Result:
        for _attempt in range(MAX_ATTEMPTS):
            request = make_request(host)
            change = plan_change(request, host)
            if change.errors:
                return refusal(change.errors, REFUSED)
            done = self._apply(change, host, task_vars) if change.is_due else {"changed": False, "status": host.status}
            if done.get("failed"):
                return done
            if not done.get("is_stale"):
                return self._report(request, change, done, task_vars["inventory_hostname"])
            host = self.read_host()
        return refusal(["other runs change the deliveries of this host all the time: run this again"], REFUSED)

    def _apply(self, change: Change, host: Host, task_vars: dict[str, t.Any]) -> Result:
        request, is_checking = change.request, self._task.check_mode
        if is_checking and host.read(paths.CONFIG_FILE) != request.config:
            request = request._replace(checked="")  # ssoctl would ask other servers
        done = self._execute_module("holdfast.sso._deliveries", {"request": json.dumps(request._asdict())}, task_vars=task_vars)
        return done | {"changed": True, "status": host.status} if is_checking and not done.get("failed") else done

    def _report(self, request: Request, change: Change, done: Result, host_name: str) -> Result:
        refusals, names, warnings = done.get("refusals", []), change.request.names, list(change.warnings)
        reasons = refusals[1:]  # below a heading
        if self._task.check_mode and not request.is_list and reasons and all(any(each in line for each in CURABLE_REFUSALS) for line in reasons):
            warnings += [f"unless an earlier task changes that, a real run is refused: {line}" for line in reasons]
        elif refusals:
            return refusal(refusals, REFUSED) | {"changed": done["changed"] and not self._task.check_mode}
        if done.get("failures"):
            others = [name for name in change.request.changed if not any(each.startswith(f"{name}: ") for each in done["failures"])]
            notes = [f"{name} is taken back too. If it is new, its file may be there, and gets no changes" for name in others]
            return refusal([*done["failures"], *notes], "these deliveries have failed, so the host has its earlier ones again") | {"changed": True}
        if not self._task.check_mode:
            if broken := [f"{each['name']}: {each['detail']}" for each in paths.list_broken(done["status"], change.request)]:
                return refusal(broken, "the files are delivered, but units that worked before this task do not work now") | {"changed": True}
            warnings += [f"its unit may still fail: {each}" for each in paths.list_pending(done["status"], change.request.changed)]
        status = paths.parse_status(done["status"]) or {"deliveries": []}
        for each in (each for each in status["deliveries"] if each["name"] in names):
            texts = (each.get("warning"), each["state"] == "unit-failed" and each["detail"])
            warnings += [f"{each['name']}: {text}" for text in texts if text]
        result = {"changed": done["changed"], "removed": change.removed, "warnings": [f"{host_name}: {each}" for each in warnings]}
        result |= {"diff": change.diffs} if self._task.diff and change.diffs else {}
        result |= {"status": done["status"]} if request.is_list else {}
        if change.request.plan and not self._task.check_mode and (errors := paths.delivery_errors(done["status"], names)):
            return refusal(errors, "these deliveries have failed, and their old files stay") | result
        return result
