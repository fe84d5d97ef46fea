# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the deliveries of a host, for the report in plugin_utils/_client/report.py. A host that is down is a normal result."""

from __future__ import annotations

from ansible.errors import AnsibleConnectionFailure
from ansible_collections.holdfast.sso.plugins.module_utils._deliveries.request import CONFIG_FILE, PLAN_FILE, SSOCTL
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.delivery_action import DeliveryAction, parse_servers
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.login import ask_patiently

FIND_REVOCATION = f"timeout 10 {SSOCTL} status </dev/null 2>&1 | grep -o 'the certificate of .* has been revoked since [0-9TZ:+-]*' || true"


class ActionModule(DeliveryAction):
    def execute(self, options: Result) -> Result:
        try:
            with self.limit_time(self.variables, 60):
                return self._read()
        except AnsibleConnectionFailure as error:
            return {"reachable": False, "msg": str(error)}

    def _read(self) -> Result:
        host = ask_patiently(self, self.read_host, self.variables)
        config, wanted, has_deliveries = host.read(CONFIG_FILE), self.make_config(host), PLAN_FILE in host.files
        return {
            "status": host.status,
            "has_deliveries": has_deliveries,
            "is_set_up": bool(config and host.build) and (bool(host.status) or not has_deliveries),
            "has_old_servers": bool(config and wanted) and parse_servers(config) != parse_servers(wanted),
            # The status of a delivery names a revocation itself.
            "revocation": self.run_script(FIND_REVOCATION).strip() if config and not (has_deliveries or host.is_server) else "",
        }
