# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""What the actions for deliveries share: they read the host, plan a change, and let the module _deliveries make it."""

import json
import shlex
import tomllib
import typing as t

from ansible.errors import AnsibleError
from ansible.template import trust_as_template
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._deliveries import request as paths
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.client_action import ClientAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.login import ask_patiently
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.change import Change, Request, plan_change, render_file
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.checks import list_template_directories
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.deliveries import Delivery, read_deliveries
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.host import SCRIPT, Entry, Host, parse_host
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.mock import list_credential_files, make_mock_files
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.plan import document_entry
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.servers import list_servers
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.upgrade import list_staying, make_script
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.mock import find_mock_values, refuse_mock_values
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.host import is_lenient
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_list

REFUSED = "refused, and the deliveries of this host stay as they are"
# Each further attempt means that another run has made its change.
MAX_ATTEMPTS = 50
# An earlier task of a real run may remove these causes of a refusal.
CURABLE_REFUSALS = ("this host has no ", "--add certificate:")
ASK_SERVERS = """file=$(mktemp) || exit
printf %s {config} >"$file"
SSOD_CLIENT_CONFIG=$file {ssoctl} status --json </dev/null
rm "$file"
"""


def render_config(host: Host, servers: t.Sequence[t.Mapping[str, str]]) -> str:
    """Return the content of the host's client.toml, or "" without a server.

    An SSO server uses the certificate of ssod, so that its removal revokes one key.
    """
    return render_file("client.toml.j2", tls="/etc/ssod/tls" if host.is_server else "/etc/ssoctl/tls", servers=servers) if servers else ""


def parse_servers(config: str) -> dict[str, str]:
    """Return the address of each server in the text of a client.toml, by its name. A damaged text has none."""
    try:
        return {each["name"]: each["address"] for each in tomllib.loads(config).get("servers", ())}
    except tomllib.TOMLDecodeError, KeyError:
        return {}


class DeliveryAction(ClientAction):
    def read_host(self, selection: str = "") -> Host:
        return parse_host(self.run_first_script(f"export {paths.SELECTION_VARIABLE}={shlex.quote(selection)}{SCRIPT}"))

    def read_list(self) -> tuple[list[Delivery] | None, list[str]]:
        """The valid entries of sso_deliveries, or None if that is not set, and the errors of the others."""
        if (given := self.variable("sso_deliveries", "")) == "":
            return None, []
        return read_deliveries(as_list(given), list_template_directories(self.variables.get("inventory_dir") or "", self.variables["ansible_search_path"]))

    def list_inventory_servers(self) -> list[dict[str, str]]:
        servers = self.variables["groups"].get("sso_servers", ())
        return list_servers(name=self.variables["inventory_hostname"], servers=servers, hostvars=self.variables["hostvars"])

    def make_config(self, host: Host) -> str:
        """Return the new content of the host's client.toml, with the servers of the inventory.

        The inventory may be partial. So the host forgets a server only if the other servers say that it is no longer enrolled.
        """
        servers = self.list_inventory_servers()
        config, known = render_config(host, servers), parse_servers(host.read(paths.CONFIG_FILE))
        if not (unlisted := [name for name in known if name not in {each["name"] for each in servers}]) or not servers:
            return config
        enrolled = (paths.parse_status(self.run_script(ASK_SERVERS.format(config=shlex.quote(config), ssoctl=paths.SSOCTL))) or {}).get("servers")
        if kept := [name for name in unlisted if not enrolled or name in {each["name"] for each in enrolled}]:
            self._display.warning(f"the inventory lacks these servers, and clients keep them while they may be enrolled: {', '.join(sorted(kept))}")
        return render_config(host, [*servers, *({"name": name, "address": known[name]} for name in kept)])

    def check_upgrade(self) -> Result | None:
        """A refusal if the host delivers a value that this release would refuse. It changes nothing, and no value leaves the host.

        A host that cannot be checked stops no run, because that run may be needed to repair it. Its files stay in any case.
        """
        try:
            with self.limit_time(self.variables, 120):
                host = ask_patiently(self, self.read_host, self.variables)
                if paths.PLAN_FILE not in host.files or not is_lenient(builds=[host.build]):
                    return None
                found = json.loads(self.run_script(make_script(list_staying(host.read_document(), self._render_list()))))
        except (AnsibleError, KeyError, TypeError, ValueError) as error:
            found = {"misfits": [], "problem": " ".join(str(error).split())}
        if found["problem"]:
            self._display.warning(f"{self.host}: it is not known whether this release accepts the values of its deliveries ({found['problem']})")
        if not found["misfits"]:
            return None
        advice = "Next: correct these templates. If a task holdfast.sso.delivery has one, run that task. Then run this again"
        return refusal([*(f"{self.host}: {each}" for each in found["misfits"]), advice], "the upgrade was refused, and the deliveries go on as before")

    def _render_list(self) -> list[Entry] | None:
        """Return sso_deliveries in the form of deliveries.json. Return None if it is not set, or if the run will refuse it."""
        deliveries, errors = self.read_list()
        if deliveries is None or errors:
            return None
        texts = self.render_templates(deliveries)
        return [document_entry(each, texts.get(each["dest"], ""), paths.CREDENTIALS_DIRECTORY) for each in deliveries]

    def render_templates(self, deliveries: t.Iterable[Delivery]) -> dict[str, str]:
        """Render the Jinja of each delivery's template, and return the texts by `dest`."""
        lookup = trust_as_template("lookup('ansible.builtin.template', _holdfast_entry.template, template_vars={'template_destpath': _holdfast_entry.dest})")
        texts = {each["dest"]: self._templar.evaluate_expression(lookup, local_variables={"_holdfast_entry": each}) for each in deliveries if each["template"]}
        return {dest: "" if text is None else str(text) for dest, text in texts.items()}

    def deliver_mock_values(self, deliveries: t.Sequence[Delivery], absent: t.Sequence[str]) -> Result | None:
        """Write the deliveries with the values of sso_mock_values, and return the task's result. Return None if that variable is not set."""
        try:
            if (mock := find_mock_values(self.variables, self._templar.template)) is None:
                return None
        except SsodError as error:
            return refusal([error.full_message()], REFUSED)
        made = make_mock_files(deliveries, self.render_templates(deliveries), mock)
        if made.errors:
            return refusal(made.errors, REFUSED)
        request = {"files": made.files, "absent": [path for name in absent for path in list_credential_files(name)]}
        done = self._execute_module("holdfast.sso._mock_deliveries", {"request": json.dumps(request)}, task_vars=self.variables)
        if done.get("real_setup"):
            return refusal([refuse_mock_values([f"this host is a real client or server: it has {done['real_setup']}"]).full_message()], REFUSED)
        if done.get("failed"):
            return done
        removed = [name for name in absent if set(list_credential_files(name)) & set(done["paths"])]
        result = {"changed": done["changed"], "removed": removed}
        return result | ({"diff": {"prepared": "\n".join(done["paths"])}} if self._task.diff and done["changed"] else {})

    def deliver(self, make_request: t.Callable[[Host], Request], host: Host) -> Result:
        for _attempt in range(MAX_ATTEMPTS):
            request = make_request(host)
            change = plan_change(request, host)
            if change.errors:
                return refusal(change.errors, REFUSED)
            done = self._apply(change, host) if change.is_due else {"changed": False, "status": host.status}
            if done.get("failed"):
                return done
            if not done.get("is_stale"):
                return self._report(request, change, done, self.variables["inventory_hostname"])
            host = self.read_host(change.request.selection)
        return refusal(["other runs change the deliveries of this host all the time: run this again"], REFUSED)

    def _apply(self, change: Change, host: Host) -> Result:
        request, is_checking = change.request, self._task.check_mode
        if is_checking and host.read(paths.CONFIG_FILE) != request.config:
            request = request._replace(checked="")  # ssoctl would ask other servers
        done = self._execute_module("holdfast.sso._deliveries", {"request": json.dumps(request._asdict())}, task_vars=self.variables)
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
