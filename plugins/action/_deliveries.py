# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""For the role client: reads the deliveries of a host, checks them before an upgrade, or gives it the list of servers and the entries of sso_deliveries."""

from __future__ import annotations

import json
import shlex
import tomllib
import typing as t

from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible_collections.holdfast.sso.plugins.module_utils._deliveries.request import CONFIG_FILE, CREDENTIALS_DIRECTORY, PLAN_FILE, SSOCTL, parse_status
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.delivery_action import (
    REFUSED,
    DeliveryAction,
    Result,
    list_inventory_servers,
    render_config,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.login import ask_patiently
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.addresses import compare_server_lists
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.yaml_values import variable_typo_warnings
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.change import Request
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.checks import list_template_directories
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.deliveries import read_deliveries
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.host import Entry, Host
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.plan import document_entry
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.upgrade import list_staying, make_script
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.host import is_lenient
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal

SPEC = {
    "act": {"type": "str", "choices": ["read", "check_upgrade", "apply", "mock"], "required": True},
    "deliveries": {"type": "list", "elements": "dict"},
    "metrics_directory": {"type": "str", "default": ""},
}
VARIABLES = ("sso_deliveries", "sso_client_metrics_directory", "sso_client_group")
ASK_SERVERS = """file=$(mktemp) || exit
printf %s {config} >"$file"
SSOD_CLIENT_CONFIG=$file {ssoctl} status --json </dev/null
rm "$file"
"""


def parse_servers(config: str) -> dict[str, str]:
    """Return the address of each server in the text of a client.toml, by its name. A damaged text has none."""
    try:
        return {each["name"]: each["address"] for each in tomllib.loads(config).get("servers", ())}
    except (tomllib.TOMLDecodeError, KeyError):
        return {}


class ActionModule(DeliveryAction):
    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> Result:
        super().run(tmp, task_vars)
        _unused, options = self.validate_argument_spec(argument_spec=SPEC)
        if options["act"] == "mock":
            return self._mock_list(options["deliveries"] or [], task_vars or {})
        if options["act"] == "check_upgrade":
            return {"changed": False, "misfits": self._find_misfits(options["deliveries"], task_vars or {})}
        return self._read(task_vars or {}) if options["act"] == "read" else self._apply_list(options, task_vars or {})

    def _mock_list(self, entries: list[object], task_vars: dict[str, t.Any]) -> Result:
        directories = list_template_directories(task_vars.get("inventory_dir") or "", task_vars["ansible_search_path"])
        deliveries, errors = read_deliveries(entries, directories)
        return refusal(errors, REFUSED) if errors else self.deliver_mock_values(deliveries, (), task_vars) or {"changed": False}

    def _find_misfits(self, entries: list[object] | None, task_vars: dict[str, t.Any]) -> list[str]:
        """Describe each value that the host delivers now, and that this release would refuse.

        A host that cannot be checked stops no run, because that run may be needed to repair it. Its files stay in any case.
        """
        name = task_vars["inventory_hostname"]
        try:
            host = ask_patiently(self, self.read_host, task_vars)
            if PLAN_FILE not in host.files or not is_lenient(builds=[host.build]):
                return []
            script = make_script(list_staying(host.read_document(), self._render_list(entries, task_vars)))
            found = json.loads(self.run_script(script))
        except (AnsibleError, ValueError) as error:
            found = {"misfits": [], "problem": " ".join(str(error).split())}
        if found["problem"]:
            self._display.warning(f"{name}: it is not known whether this release accepts the values of its deliveries ({found['problem']})")
        return [f"{name}: {each}" for each in found["misfits"]]

    def _render_list(self, entries: list[object] | None, task_vars: dict[str, t.Any]) -> list[Entry] | None:
        """Return sso_deliveries in the form of deliveries.json. Return None if it is not set, or if the run will refuse it."""
        directories = list_template_directories(task_vars.get("inventory_dir") or "", task_vars["ansible_search_path"])
        deliveries, errors = read_deliveries(entries or [], directories)
        if entries is None or errors:
            return None
        texts = self.render_templates(deliveries)
        return [document_entry(each, texts.get(each["dest"], ""), CREDENTIALS_DIRECTORY) for each in deliveries]

    def _make_config(self, host: Host, task_vars: dict[str, t.Any]) -> str:
        """Return the new content of the host's client.toml, with the servers of the inventory.

        The inventory may be partial. So the host forgets a server only if the other servers say that it is no longer enrolled.
        """
        servers = list_inventory_servers(task_vars)
        config, known = render_config(host, servers), parse_servers(host.read(CONFIG_FILE))
        if not (unlisted := [name for name in known if name not in {each["name"] for each in servers}]) or not servers:
            return config
        enrolled = (parse_status(self.run_script(ASK_SERVERS.format(config=shlex.quote(config), ssoctl=SSOCTL))) or {}).get("servers")
        if kept := [name for name in unlisted if not enrolled or name in {each["name"] for each in enrolled}]:
            self._display.warning(f"the inventory lacks these servers, and clients keep them while they may be enrolled: {', '.join(sorted(kept))}")
        return render_config(host, [*servers, *({"name": name, "address": known[name]} for name in kept)])

    def _read(self, task_vars: dict[str, t.Any]) -> Result:
        try:
            host = ask_patiently(self, self.read_host, task_vars)
        except AnsibleConnectionFailure as error:
            return {"changed": False, "reachable": False, "msg": str(error)}
        config, wanted = host.read(CONFIG_FILE), self._make_config(host, task_vars)
        return {
            "changed": False,
            "status": host.status,
            "has_deliveries": PLAN_FILE in host.files,
            "is_set_up": bool(config and host.build) and (bool(host.status) or PLAN_FILE not in host.files),
            "has_old_servers": bool(config and wanted) and parse_servers(config) != parse_servers(wanted),
        }

    def _apply_list(self, options: dict[str, t.Any], task_vars: dict[str, t.Any]) -> Result:
        for warning in variable_typo_warnings(task_vars, VARIABLES):
            self._display.warning(warning)
        host, texts = self.read_host(), self.render_templates(options["deliveries"] or ())
        config = self._make_config(host, task_vars)
        # In check mode, the servers do not have their new addresses yet.
        if not self._task.check_mode and (changes := compare_server_lists(old=parse_servers(host.read(CONFIG_FILE)), new=parse_servers(config))):
            proof = self._execute_module("holdfast.sso._address_proof", {"changes": changes}, task_vars=task_vars)
            if proof.get("failed") or proof["problems"]:
                return refusal(proof.get("problems") or [proof["msg"]], REFUSED)
        request = Request(options["deliveries"], texts, config, is_list=True, metrics_directory=options["metrics_directory"])
        return self.deliver(lambda _host: request, host, task_vars)
