# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Issues a certificate for a program on another host, and says what to do with it. It logs in to no host.

Only this process and the files on the control node have the private keys.

Options:
  program     The DNS name of the program.
  source      The `sso_certificate_source`.
  directory   The directory that has a folder for each program.
  request     A file with a signing request. The key then stays where the request was made.
  pki_dir     The CA's directory.
  days        For how many days the certificate is valid. By default, it lasts as long as the CA.
  renew_days  A certificate with less than this many days left is replaced.
"""

from __future__ import annotations

import contextlib
import datetime
import json
import os
import re
import shlex
import tomllib
import typing as t

from ansible.errors import AnsibleError
from ansible_collections.holdfast.sso.plugins.filter.host_port import host_port
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._host.ports import split_address
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_expiry, certificate_key_hash, is_issued_by, load_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import show_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ca_folder import CaFolder
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.revocation import is_key_revoked
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.servers import Address, list_endpoints
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_list
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.issued import program_copy

# The names that ssod accepts when it revokes a certificate (VALID_NAME_PATTERN in its core/names.py).
PROGRAM_NAME_PATTERN = re.compile(r"[A-Za-z0-9]([A-Za-z0-9._-]{0,126}[A-Za-z0-9])?")
# Matches the host variables whose names and addresses may be in the host's certificate.
ADDRESS_VARIABLE_PATTERN = re.compile(r"ansible_host|sso_(.*_)?(address|host|names)")
# The groups whose hosts have certificates of the environment's CA.
CERTIFIED_GROUPS = ("sso_servers", "sso_database", "sso_monitoring", "sso_event_listener", "sso_clients")

CONFIG_HEADER = "# issue_certificate.yml writes this file. To keep your own changes, remove this line."


class ActionModule(ControlNodeAction):
    PATH_OPTIONS = ("directory", "request", "pki_dir")
    SPEC = {
        "program": {"type": "str", "required": True},
        "source": {"type": "str", "default": "environment_ca"},
        "directory": {"type": "path", "required": True},
        "request": {"type": "path"},
        "pki_dir": {"type": "path", "required": True},
        "days": {"type": "int"},
        "renew_days": {"type": "int", "required": True},
    }

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        if options["source"] != "environment_ca":
            reason = (
                'sso_certificate_source is "files", so your own CA issues the certificates of this environment: let it issue one for clients,'
                f" with {options['program']} as its first DNS name"
            )
            return refusal([reason])
        issued = self.issue(options | {"directory": f"{options['directory']}/{options['program'].lower()}"}, files)
        report = {} if self._task.check_mode else show_report(self, _describe_next_steps(options, issued))
        return report | {name: issued[name] for name in ("changed", "warnings") if name in issued}

    def issue(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        """Write the program's files into `directory`."""
        name, folder = options["program"].lower(), CaFolder(files, options["pki_dir"], check_mode=self._task.check_mode)
        if not PROGRAM_NAME_PATTERN.fullmatch(name):
            raise ControlNodeFileError(f"{name!r} cannot be the name of a program: use a DNS name of 1 to 128 letters, digits, and . _ - inside")
        for server in dict.fromkeys(host for group in CERTIFIED_GROUPS for host in self._task_vars["groups"].get(group, ())):
            if name == server.lower() or _is_name_of_host(name, self._task_vars["hostvars"][server]):
                raise ControlNodeFileError(
                    f"refused: {name} is a name of the host {server}, and with a certificate for it, a program could act as that host. Choose another name"
                )
        missing = [folder.path(each) for each in (f"{folder.issuer}.pem", f"{folder.issuer}.key") if not folder.has(each)]
        if missing:
            raise ControlNodeFileError(
                f"this control node does not have the environment's CA (missing: {', '.join(missing)}). Bring the folder from the control node that made"
                " the environment, or set sso_control_dir to the folder that your team shares (docs/operations/control-node.md)"
            )
        try:
            return self._issue_certificate(name, folder, options, files)
        except ca.CaError as error:
            raise ControlNodeFileError(f"{name}: {error}") from None

    def _issue_certificate(self, name: str, folder: CaFolder, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        """Write the files that are missing, outdated or about to expire. The key stays the same, unless it is revoked."""
        now = datetime.datetime.now(datetime.UTC)
        key_file, certificate_file, ca_file = (f"{options['directory']}/{each}" for each in ("client.key", "client.pem", "ca.pem"))
        authority, ca_key_file = folder.load_authority(folder.issuer), folder.path(f"{folder.issuer}.key")
        new_key = None
        if options["request"]:
            request = files.read(options["request"])
        else:
            new_key = None if os.path.exists(key_file) else ca.generate_private_key_pem()
            request = ca.create_csr(new_key or files.read(key_file))
        spec = ca.CertificateSpec(name, ca.subject_alternative_names([f"DNS:{name}"]), options["days"], ca.client_key_usages())
        current = _read_certificate(certificate_file, files)
        if current is None or ca.certificate_needs_renewal(current, authority.certificate, request, spec, options["renew_days"], now):
            current = ca.issue_certificate(authority, request, spec, now)
        trusted = folder.read_trusted().encode()
        is_revoked, unchecked = (False, "") if new_key else self._ask_servers(certificate_key_hash(current), authority, spec, trusted)
        if is_revoked and options["request"]:
            raise ca.CaError(f"the key of {options['request']} is revoked: make a new key and a new signing request")
        if is_revoked:
            new_key = ca.generate_private_key_pem()
            current = ca.issue_certificate(authority, ca.create_csr(new_key), spec, now)
        # Only this copy records the earlier key. Nobody could revoke that key after the copy is replaced.
        copy, earlier = program_copy(folder.directory, name), folder.read_program_copy(name)
        if (
            earlier
            and _has_other_valid_key(earlier, current, authority, now)
            and not self._ask_servers(certificate_key_hash(earlier), authority, spec, trusted)[0]
        ):
            raise ca.CaError(
                f"it has another key, which no server has confirmed as revoked. Revoke that with `ssoctl servers revoke` and the file {copy}, or bring"
                f" its files back to {options['directory']}. For a second host or laptop, choose another name"
            )
        contents = {certificate_file: ca.certificate_to_pem(current).encode(), ca_file: trusted}
        config_file = f"{options['directory']}/client.toml"
        present = files.read(config_file).decode(errors="replace") if os.path.exists(config_file) else CONFIG_HEADER
        if present.startswith(CONFIG_HEADER) and (config := self._render_client_config(_read_addresses(present))):
            contents[config_file] = config.encode()
        changed = {path: content for path, content in contents.items() if not os.path.exists(path) or files.read(path) != content}
        if not self._task.check_mode:
            if new_key:
                files.write_secret(key_file, new_key, like=ca_key_file)
            for path, content in changed.items():
                files.write_public(path, content)
            if earlier is None or certificate_file in changed:
                folder.record_program(name, current)
        elif new_key:
            files.require_encryptable(key_file, like=ca_key_file)
        warning = ca.ca_expiry_warning(authority.certificate, options["days"], now)
        return {
            "changed": bool(new_key or changed),
            "files": [*([] if options["request"] else [key_file]), *contents],
            "principal": f"certificate:{name}",
            "expires_on": f"{certificate_expiry(current):%Y-%m-%d}",
            "encrypted": not options["request"] and (files.has_password if new_key else files.is_encrypted(key_file)),
            "replaces_revoked_key": is_revoked,
            "unchecked": unchecked,
            **({"warnings": [warning]} if warning else {}),
        }

    def _ask_servers(self, key: str, authority: ca.CertificateAuthority, spec: ca.CertificateSpec, trusted: bytes) -> tuple[bool, str]:
        """Whether the key is revoked, and why no server could tell. An outage must not keep a certificate from being renewed."""
        try:
            servers = self._templar.template(self._task_vars["sso_lookup_servers"]) if "sso_lookup_servers" in self._task_vars else ()
            endpoints = list_endpoints(as_list(servers), self._task_vars.get("groups", {}), self._task_vars["hostvars"])
            return is_key_revoked(key, endpoints, authority, spec, trusted), ""
        except SsodError as error:
            return False, error.full_message()

    def _render_client_config(self, present: t.Sequence[Address]) -> str:
        """Like a lookup, ssoctl tries both addresses of each server. The paths are relative, so the folder can move."""
        if not (groups := self._task_vars.get("groups", {})).get("sso_servers"):
            return ""
        hostvars = self._task_vars["hostvars"]
        wanted = dict.fromkeys(filter(None, (each.find_address() for each in list_endpoints((), groups, hostvars))))
        # ansible_host may be only for ssh, and this playbook asks no host. So only sso_address replaces an address that the file has.
        kept = [each for each in present if each in wanted or (each.name in groups["sso_servers"] and "sso_address" not in hostvars[each.name])]
        lines = [CONFIG_HEADER, 'certificate = "client.pem"', 'key = "client.key"', 'ca = "ca.pem"']
        for each in (*(each for each in wanted if each not in kept), *kept):
            lines += ["", "[[servers]]", f"name = {json.dumps(each.name)}", f"address = {json.dumps(host_port(each.host, each.port))}"]
        return "\n".join(lines) + "\n"


def _describe_next_steps(options: t.Mapping[str, t.Any], issued: t.Mapping[str, t.Any]) -> list[str]:
    lines = ["its earlier key is revoked, so it has a new one"] if issued["replaces_revoked_key"] else []
    if issued["unchecked"]:
        lines.append(f"NOT KNOWN whether its key is revoked: {issued['unchecked']}")
    lines += [f"{options['program'].lower()} has a certificate until {issued['expires_on']}. Copy these files to its host:", *issued["files"]]
    if issued["encrypted"]:
        lines.append(f"client.key is encrypted. To read it: ansible-vault decrypt --output - {issued['files'][0]}")
    when = f"in the last {options['renew_days']} days of the certificate, to renew it" if options["days"] else "when you replace the CA"
    return [
        *lines,
        f"next: give the program access to an application, on any SSO server: ssoctl application users APP --add {issued['principal']}",
        f"to use ssoctl with it: export SSOD_CLIENT_CONFIG={shlex.quote(issued['files'][-1])}",
        f"later: run this again {when}",
    ]


def _has_other_valid_key(earlier: t.Any, new: t.Any, authority: ca.CertificateAuthority, now: datetime.datetime) -> bool:
    """A certificate of the previous CA ends with that CA."""
    if certificate_key_hash(earlier) == certificate_key_hash(new):
        return False
    return is_issued_by(earlier, authority.certificate) and certificate_expiry(earlier) > now


def _read_addresses(config: str) -> list[Address]:
    """The servers in a client.toml. A damaged file has none."""
    try:
        return [Address(*split_address(each["address"]), each["name"]) for each in tomllib.loads(config)["servers"]]
    except (ValueError, LookupError, TypeError):
        return []


def _is_name_of_host(name: str, variables: t.Mapping[str, t.Any]) -> bool:
    """Whether one of the host's `ADDRESS_VARIABLE_PATTERN` contains the name. The names in the host's certificate come from these variables."""
    pattern = re.compile(rf"(?<![\w.-]){re.escape(name)}(?![\w.-])", re.IGNORECASE)
    for variable in filter(ADDRESS_VARIABLE_PATTERN.fullmatch, variables):
        with contextlib.suppress(AnsibleError):  # the value needs facts, which were not gathered
            if pattern.search(str(variables[variable])):
                return True
    return False


def _read_certificate(path: str, files: ControlNodeFiles) -> t.Any:
    """The certificate in a file. None if there is none, or if it is damaged."""
    with contextlib.suppress(ValueError):
        return next(iter(load_certificates(files.read(path))), None) if os.path.exists(path) else None
    return None
