# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module delivery: one task adds, changes or removes its own deliveries of a host."""

from __future__ import annotations

import os
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._deliveries.request import CONFIG_FILE, PLAN_FILE
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.delivery_action import REFUSED, DeliveryAction, render_config
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.change import Request, write_selection
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.deliveries import Delivery, DeliveryError, read_deliveries, read_name
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.host import Host
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal

NO_CLIENT = "this host is no client yet: put it into the group sso_clients, and run site.yml or the role holdfast.sso.client"


def split_options(options: t.Mapping[str, t.Any]) -> tuple[list[object], bool]:
    """Return the entries that the task's options describe, and whether they must be absent. Raises DeliveryError."""
    single = {key: value for key, value in options.items() if key not in ("state", "deliveries") and value is not None}
    state, listed = options.get("state") or "present", options.get("deliveries")
    if state not in ("present", "absent"):
        raise DeliveryError(f"state is {state}: write present or absent")
    if listed is not None and (single or not isinstance(listed, list) or any(isinstance(each, dict) and "state" in each for each in listed)):
        raise DeliveryError("deliveries must be a list. Write state beside it, and all other options in its entries")
    return [single] if listed is None else list(listed), state == "absent"


class ActionModule(DeliveryAction):
    def read_options(self) -> Result:
        return dict(self._task.args)

    def execute(self, options: Result) -> Result:
        try:
            entries, is_absent = split_options(options)
            absent = list(map(read_name, entries)) if is_absent else []
        except DeliveryError as error:
            return refusal([str(error)], REFUSED)
        source = "deliveries" if "deliveries" in options else ""
        deliveries, errors = read_deliveries([] if is_absent else entries, self._list_template_directories(), source)
        if errors:
            return refusal(errors, REFUSED)
        return self.deliver_mock_values(deliveries, absent) or self._deliver_real_values(deliveries, absent)

    def _deliver_real_values(self, deliveries: list[Delivery], absent: list[str]) -> Result:
        texts, host = self.render_templates(deliveries), self.read_host(write_selection(deliveries, absent))
        if not host.is_root:
            return refusal(["the task needs root: add become: true"], REFUSED)
        if not deliveries and not (absent and host.read(PLAN_FILE)):
            return {"changed": False, "removed": []}
        # A server without deliveries may have no list of servers, or an old one.
        config = (render_config(host, self.list_inventory_servers()) if host.is_server else "") or host.read(CONFIG_FILE)
        if not (config and host.build):
            warning = f"{self.variables['inventory_hostname']}: unless an earlier task changes that, a real run is refused: {NO_CLIENT}"
            return {"changed": True, "removed": [], "warnings": [warning]} if self._task.check_mode else refusal([NO_CLIENT], REFUSED)
        metrics_directory = self.variable("sso_client_metrics_directory")

        def make_request(host: Host) -> Request:
            """Build the request for the host as it is now.

            Only the role client changes the servers and the metrics of a service that runs. This run may have a partial inventory.
            """
            if host.read(PLAN_FILE):
                return Request(deliveries, texts, host.read(CONFIG_FILE) or config, absent=absent)
            return Request(deliveries, texts, config, metrics_directory=metrics_directory)

        return self.deliver(make_request, host)

    def _list_template_directories(self) -> list[str]:
        """Return the directories in which ansible.builtin.template would look for a template."""
        bases = [os.path.dirname(each) if os.path.basename(each) == "tasks" else each for each in self._task.get_search_path()]
        bases += [*self._task.get_search_path(), self._loader.get_basedir()]
        return [os.path.join(base, directory) for base in dict.fromkeys(bases) for directory in ("templates", "")]
