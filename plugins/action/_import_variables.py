# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads variables on the control node, and lets the module store them. No value becomes an argument, a fact or a result of a task."""

from __future__ import annotations

import typing as t

from ansible.utils.display import Display
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import first_dns_name, load_certificates
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import SsodError
from ansible_collections.holdfast.sso.plugins.plugin_utils._control_node.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookup import environment_variables, find_endpoints, remote_reader
from ansible_collections.holdfast.sso.plugins.plugin_utils._refusal import NOTHING_CHANGED, refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._remote.certificate import CertificateFiles, find_certificate_files
from ansible_collections.holdfast.sso.plugins.plugin_utils._variable_import import find_variables

NO_CERTIFICATE = "sso_lookup_certificate is not set, so the lookups work only on an SSO server (docs/guide/move-from-ansible-vault.md)"


class ActionModule(ControlNodeAction):
    _requires_connection = True
    SPEC = {
        "application": {"type": "str", "required": True},
        "config": {"type": "str", "required": True},
        "prefix": {"type": "str", "default": ""},
        "names": {"type": "list", "elements": "str", "default": []},
        "hosts": {"type": "list", "elements": "str", "required": True},
        "overwrite": {"type": "bool", "default": False},
        "caller": {"type": "str", "required": True},
    }

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        hosts = {host: self._task_vars["hostvars"][host] for host in options["hosts"]}
        if not hosts:
            return refusal(["sso_source_hosts matches no host of the inventory"], NOTHING_CHANGED)
        found = find_variables(hosts, options["prefix"], options["names"], options["application"], options["config"])
        if found.errors:
            return refusal(found.errors, NOTHING_CHANGED)
        # The lookups will run for the hosts that have the variables, so use the certificate of these hosts.
        owners = (each for each in hosts.values() if "sso_lookup_certificate" in each and any(name in each for name in found.lines))
        self._variables = next(owners, {})
        try:
            certificate = self._find_certificate()
            reader = certificate and remote_reader(certificate, find_endpoints(self._lookup_servers(), self._task_vars), self._loader)
        except SsodError as error:
            return refusal([error.full_message()], NOTHING_CHANGED)
        user = _principal(files.read(certificate.certificate)) if certificate else f"user:{options['caller']}"
        arguments = {name: options[name] for name in ("application", "overwrite", "caller")}
        result = self._execute_module(module_args={**arguments, "configs": found.configs, "user": user}, task_vars=self._task_vars)
        result.pop("invocation", None)
        if result.get("failed"):
            return result
        if reader and not self._task.check_mode:
            try:
                for config, values in found.configs.items():
                    stored = reader.get("applications", options["application"], "config", config, reveal="true")["properties"]
                    if not values.items() <= stored.items():
                        raise SsodError("version-conflict", "they get other values", "run this again")
            except SsodError as error:
                return {**result, "failed": True, "msg": f"The values are stored, but lookups do not work yet: {error.full_message()}"}
        for warning in found.warnings + ([] if reader else [NO_CERTIFICATE]):
            Display().warning(warning)
        lines = list(found.lines.values())
        heading = "After a run without --check, these lines will replace the variables:" if self._task.check_mode else "Replace the variables with these lines:"
        # A task would print them as JSON, with backslashes that nobody can paste.
        Display().display("\n".join([*result["summary"], heading, "", *lines, ""]))
        return {**result, "lines": lines}

    def _find_certificate(self) -> CertificateFiles | None:
        get = self._variables.get
        name = get("sso_lookup_certificate")
        return find_certificate_files(name, get("sso_lookup_key"), get("sso_lookup_ca"), environment_variables(self._task_vars, get)) if name else None

    def _lookup_servers(self) -> list[str]:
        servers = self._variables.get("sso_lookup_servers") or []
        return servers.split(",") if isinstance(servers, str) else list(servers)


def _principal(pem: bytes) -> str:
    name = first_dns_name(load_certificates(pem)[0])
    if not name:
        raise ControlNodeFileError("the certificate in sso_lookup_certificate has no DNS name, so it can get no rights: issue one with a DNS name")
    return f"certificate:{name}"
