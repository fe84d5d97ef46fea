# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads one client, and returns a `Survey` of plugin_utils/_client/checks.py. It needs no other client, so it works with every strategy.

A host that is down is a normal result, because a large fleet always has one.

Options:
  purpose  `set_up` also refuses what cannot work. `removal` also reads the certificate.
"""

from __future__ import annotations

import dataclasses
import shlex

from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible_collections.holdfast.sso.plugins.module_utils._deliveries.request import CONFIG_FILE, UNIT_FILE
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import layout
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.delivery_action import REFUSED, DeliveryAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_state import HostStateAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.checks import Client, Survey, client_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.host import is_lenient
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal

TLS = "/etc/ssoctl/tls"


class ActionModule(DeliveryAction, HostStateAction):
    SPEC = {"purpose": {"type": "str", "choices": ["set_up", "renewal", "removal"], "required": True}}

    def execute(self, options: Result) -> Result:
        purpose = options["purpose"]
        if purpose == "set_up" and self.variable("sso_mock_values") is not None:
            return dataclasses.asdict(Survey())
        survey = self._read(with_certificate=purpose == "removal")
        if purpose == "set_up" and survey.reachable:
            return self._refuse(survey) or dataclasses.asdict(survey)
        if purpose == "renewal" and survey.msg:
            self._display.warning(f"the client {self.host} does not answer, and keeps its certificate and its CA. When it is back, run renew_certificates.yml")
            if survey.reachable:
                return refusal([survey.msg])
        return dataclasses.asdict(survey)

    def _read(self, *, with_certificate: bool) -> Survey:
        read = {"listed": [CONFIG_FILE, TLS, UNIT_FILE, layout.CONFIG]}
        try:
            with self.limit_time(self.variables):
                state = self._keep(self.read_host_state(self.variables, read, str(self.variable("sso_distribution", ""))))
                certificate = self.run_first_script(f"head -c 65536 {TLS}/server.pem || true") if with_certificate else ""
        except AnsibleError as error:
            return Survey(reachable=not isinstance(error, AnsibleConnectionFailure), msg=str(error))
        if "host" not in state:
            return Survey(msg=state["msg"], certificate=certificate)
        files = state["host"].get("files", {})
        return Survey(
            found=state["host"],
            needs_ssoctl="sso_servers" not in self.variables["group_names"],
            is_set_up=CONFIG_FILE in files,
            lacks_directories=not {CONFIG_FILE, TLS} <= files.keys(),
            has_service=UNIT_FILE in files,
            certificate=certificate,
        )

    def _refuse(self, survey: Survey) -> Result | None:
        if survey.msg:
            return refusal([survey.msg], REFUSED)
        errors = self.read_list()[1]
        if not survey.needs_ssoctl:  # site.yml has checked a server, and its upgrade
            return refusal(errors, REFUSED) if errors else None
        client = Client(
            name=self.host,
            has_servers=bool(self.variables["groups"].get("sso_servers")),
            platform=survey.found["platform"],
            is_set_up=survey.is_set_up,
            runs_ssod=layout.CONFIG in survey.found.get("files", {}),
            missing_group=self._find_missing_group(),
        )
        if errors := errors + client_errors(client):
            return refusal(errors, REFUSED)
        return self.check_upgrade() if is_lenient(builds=[survey.found["current"]]) else None

    def _find_missing_group(self) -> str:
        group = str(self.variable("sso_client_group"))
        return "" if group == "root" or self.run_script(f"getent group {shlex.quote(group)} || true") else group
