# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""For the role client: gives a host the list of servers, and the entries of sso_deliveries.

Options:
  is_predicted  Whether check mode has not installed the ssoctl that would check the deliveries.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.module_utils._deliveries.request import CONFIG_FILE
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.delivery_action import REFUSED, DeliveryAction, parse_servers
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import show_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.addresses import compare_server_lists
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.yaml_values import variable_typo_warnings
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.change import Request
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal

VARIABLES = ("sso_deliveries", "sso_client_metrics_directory", "sso_client_group")


class ActionModule(DeliveryAction):
    SPEC = {"is_predicted": {"type": "bool", "default": False}}

    def execute(self, options: Result) -> Result:
        deliveries, errors = self.read_list()
        if errors:
            return refusal(errors, REFUSED)
        if self.variable("sso_mock_values") is not None:
            return self.deliver_mock_values(deliveries or (), ()) or {}
        if options["is_predicted"]:
            names = ", ".join(each["name"] for each in deliveries or ()) or "none"
            text = f"{self.host} would get this version of ssoctl, a certificate, {CONFIG_FILE} and these deliveries: {names}"
            return show_report(self, f"{text}. Its rights and the placeholders cannot be checked yet") | {"changed": True}
        for warning in variable_typo_warnings(self.variables, VARIABLES):
            self._display.warning(warning)
        host, texts = self.read_host(), self.render_templates(deliveries or ())
        config = self.make_config(host)
        # In check mode, the servers do not have their new addresses yet.
        if not self._task.check_mode and (changes := compare_server_lists(old=parse_servers(host.read(CONFIG_FILE)), new=parse_servers(config))):
            proof = self._execute_module("holdfast.sso._address_proof", {"changes": changes}, task_vars=self.variables)
            if proof.get("failed") or proof["problems"]:
                return refusal(proof.get("problems") or [proof["msg"]], REFUSED)
        request = Request(deliveries, texts, config, is_list=True, metrics_directory=str(self.variable("sso_client_metrics_directory", "")))
        return self.deliver(lambda _host: request, host)
