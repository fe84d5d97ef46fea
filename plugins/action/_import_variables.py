# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads variables on the control node, and lets the module store them. No value becomes an argument, a fact or a result of a task."""

from __future__ import annotations

import os
import typing as t

from ansible.errors import AnsibleError
from ansible.inventory.group import Group
from ansible.inventory.host import Host
from ansible.utils.display import Display
from ansible.vars.plugins import get_vars_from_inventory_sources
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.masking import is_printed_intact
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import first_dns_name, load_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.base import environment_variables, find_endpoints, remote_reader
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.certificate import CertificateFiles, find_certificate_files
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.client import RemoteReader
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import NOTHING_CHANGED, refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._store.variable_import import find_unused_definitions, find_variables

NO_CERTIFICATE = "sso_lookup_certificate is not set, so the lookups work only on an SSO server (docs/guide/move-from-ansible-vault.md)"


class ActionModule(ControlNodeAction):
    _requires_connection = True
    PATH_OPTIONS = ("file",)
    SPEC = {
        "application": {"type": "str", "required": True},
        "config": {"type": "str", "required": True},
        "prefix": {"type": "str", "default": ""},
        "names": {"type": "list", "elements": "str", "default": []},
        "hosts": {"type": "list", "elements": "str", "required": True},
        "overwrite": {"type": "bool", "default": False},
        "caller": {"type": "str", "required": True},
        "file": {"type": "path", "default": "imported-variables.txt"},
    }

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        hosts = {host: self._task_vars["hostvars"][host] for host in options["hosts"]}
        if not hosts:
            return refusal(["sso_source_hosts matches no host of the inventory"], NOTHING_CHANGED)
        found = find_variables(hosts, options["prefix"], options["names"], options["application"], options["config"])
        if found.errors:
            return refusal(found.errors, NOTHING_CHANGED)
        try:
            readers = self._open_readers(each for each in hosts.values() if any(name in each for name in found.lines))
        except SsodError as error:
            return refusal([error.full_message()], NOTHING_CHANGED)
        user = _principal(files.read(next(iter(readers)).certificate)) if readers else f"user:{options['caller']}"
        arguments = {name: options[name] for name in ("application", "overwrite", "caller")}
        result = self._execute_module(module_args={**arguments, "configs": found.configs, "user": user}, task_vars=self._task_vars)
        result.pop("invocation", None)
        if result.get("failed"):
            return result
        try:
            for reader in () if self._task.check_mode else readers.values():
                _read_back(reader, options["application"], found.configs)
        except SsodError as error:
            return {**result, "failed": True, "msg": f"The values are stored, but lookups do not work yet: {error.full_message()}"}
        unused = find_unused_definitions(self._read_definitions(hosts), hosts, options["prefix"], options["names"])
        for warning in found.warnings + unused + ([] if readers else [NO_CERTIFICATE]):
            Display().warning(warning)
        lines = list(found.lines.values())
        # A task would print them as JSON, with backslashes that nobody can paste.
        Display().display("\n".join([*result["summary"], *self._offer_lines(lines, options["file"], files)]))
        return {**result, "lines": lines}

    def _offer_lines(self, lines: list[str], path: str, files: ControlNodeFiles) -> list[str]:
        """Write the lines to the file, and return what to print. Lines with hidden parts are not printed, because somebody would paste them."""
        text = "".join(f"{line}\n" for line in lines)
        is_intact = is_printed_intact(text)
        if self._task.check_mode:
            if is_intact:
                return ["After a run without --check, these lines will replace the variables:", "", text]
            return [f"A run without --check writes the lines that replace the variables to {path}"]
        try:
            files.write_with_umask(path, text.encode())
        except ControlNodeFileError as error:
            if not is_intact:
                raise ControlNodeFileError(
                    f"The values are stored, but Ansible would hide parts of the lines that replace them, and {error}."
                    " Next: run this again with -e sso_lines_file=FILE"
                ) from None
            Display().warning(str(error))
            return ["Replace the variables with these lines:", "", text]
        if is_intact:
            return [f"Replace the variables with these lines, which are also in {path}:", "", text]
        return [f"Replace the variables with the lines in {path}", "They are not shown here, because Ansible would hide parts of them."]

    def _open_readers(self, owners: t.Iterable[t.Mapping[str, t.Any]]) -> dict[CertificateFiles, RemoteReader]:
        """The lookups will run for the hosts that have the variables, so each certificate of these hosts must work."""
        readers = {}
        for get in (each.get for each in owners if each.get("sso_lookup_certificate")):
            paths = find_certificate_files(
                get("sso_lookup_certificate", ""), get("sso_lookup_key"), get("sso_lookup_ca"), environment_variables(self._task_vars, get)
            )
            if paths not in readers:
                servers = get("sso_lookup_servers") or []
                endpoints = find_endpoints(servers.split(",") if isinstance(servers, str) else list(servers), self._task_vars)
                readers[paths] = remote_reader(paths, endpoints, self._loader)
        return readers

    def _read_definitions(self, hosts: t.Iterable[str]) -> dict[str, t.Mapping[str, t.Any]]:
        """What the files of each group and host define, whether or not a host gets it. A user's playbook may lie in the working directory."""
        sources, found = self._task_vars["ansible_inventory_sources"], {}
        owners = {f"group_vars/{name}": Group(name) for name in self._task_vars["groups"]} | {f"host_vars/{name}": Host(name) for name in hosts}
        is_inventory = any(os.path.realpath(each if os.path.isdir(each) else os.path.dirname(each)) == os.getcwd() for each in sources)
        for prefix, directories in {"": sources, "./": [] if is_inventory else [os.getcwd()]}.items():
            for name, owner in owners.items():
                try:
                    found[prefix + name] = get_vars_from_inventory_sources(self._loader, directories, [owner], "task")
                except AnsibleError:
                    Display().warning(f"NOT IMPORTED: this run cannot read {prefix}{name}, which may have another vault password")
        return found


def _read_back(reader: RemoteReader, application: str, configs: t.Mapping[str, t.Mapping[str, str]]) -> None:
    for config, values in configs.items():
        if not values.items() <= reader.get("applications", application, "config", config, reveal="true")["properties"].items():
            raise SsodError("version-conflict", "they get other values", "run this again")


def _principal(pem: bytes) -> str:
    name = first_dns_name(load_certificates(pem)[0])
    if not name:
        raise ControlNodeFileError("the certificate in sso_lookup_certificate has no DNS name, so it can get no rights: issue one with a DNS name")
    return f"certificate:{name}"
