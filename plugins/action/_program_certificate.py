# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Issues a certificate for a program on another host, and says what to do with it. Only the control node has the private key.

Options:
  issued  The result of the first call, which has made the certificate. The servers record it before this call writes it.
"""

from __future__ import annotations

import contextlib
import json
import re
import shlex
import tomllib
import typing as t

from ansible.errors import AnsibleError
from ansible_collections.holdfast.sso.plugins.filter.host_port import host_port
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._host.ports import split_address
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_expiry, certificate_key_hash, first_dns_name
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import records
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.authorities import utc_now
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import Session, edit_session, read_session, refuse
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.pki_action import PkiAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import show_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.revocation import is_key_revoked
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.servers import Address, list_endpoints
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import full_path
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_list
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.issued import load_first

# The names that ssod accepts when it revokes a certificate (VALID_NAME_PATTERN in its core/names.py).
PROGRAM_NAME_PATTERN = re.compile(r"[A-Za-z0-9]([A-Za-z0-9._-]{0,126}[A-Za-z0-9])?")
# Matches the host variables whose names and addresses may be in the host's certificate.
ADDRESS_VARIABLE_PATTERN = re.compile(r"ansible_host|sso_(.*_)?(address|host|names)")
# The groups whose hosts have certificates of the environment's CA.
CERTIFIED_GROUPS = ("sso_servers", "sso_database", "sso_monitoring", "sso_event_listener", "sso_clients")

CONFIG_HEADER = "# issue_certificate.yml writes this file. To keep your own changes, remove this line."


class ActionModule(DecidingAction, PkiAction):
    SPEC = {"issued": {"type": "dict"}}

    def act(self, options: Result) -> Result:
        self.name = str(self.variable("sso_program")).lower()
        self.directory = f"{self.places.program_dir}/{self.name}"
        self.request_file = full_path(self.variable("sso_program_request"))
        self.days, self.renew_days = int(self.variable("sso_certificate_days") or 0) or None, int(self.variable("sso_certificate_renew_days"))
        if options["issued"]:
            return self._deliver(read_session(self.files), options["issued"])
        refuse(self._list_errors())
        return self._issue(read_session(self.files))

    def _list_errors(self) -> list[str]:
        name, hostvars = self.name, self.variables["hostvars"]
        if not self.uses_ca:
            return [
                f'sso_certificate_source is "files", so your own CA issues the certificates: let it issue one for clients, with {name} as its first DNS name'
            ]
        if not PROGRAM_NAME_PATTERN.fullmatch(name):
            return [f"{name!r} cannot be the name of a program: use a DNS name of 1 to 128 letters, digits, and . _ - inside"]
        return [
            f"{name} is a name of the host {host}, and with a certificate for it, a program could act as that host. Choose another name"
            for host in dict.fromkeys(host for group in CERTIFIED_GROUPS for host in self.group(group))
            if name == host.lower() or _is_name_of_host(name, hostvars[host])
        ]

    def _issue(self, session: Session) -> Result:
        """The key stays the same, unless it is revoked or the control node lacks it. A recorded key is never enough: a leaver may have it."""
        refuse(["an earlier run has not finished a change of the environment's state: run site.yml first"] if session.required else [])
        files, state, key_file = self.files, session.state, f"{self.directory}/client.key"
        refuse([] if state.authorities else ["the environment has no CA yet: run site.yml first"])
        authority, trusted = records.load_authority(state.issuer), state.trusted_pem.encode()
        new_key = None if self.request_file or files.exists(key_file) else ca.generate_private_key_pem()
        request = files.read(self.request_file) if self.request_file else ca.create_csr(new_key or files.read(key_file))
        spec = ca.CertificateSpec(self.name, ca.subject_alternative_names([f"DNS:{self.name}"]), self.days, ca.client_key_usages())
        current = _read_certificate(f"{self.directory}/client.pem", files)
        if current is None or ca.certificate_needs_renewal(current, authority.certificate, request, spec, self.renew_days, utc_now()):
            current = ca.issue_certificate(authority, request, spec, utc_now())
        is_revoked, unchecked = (False, "") if new_key else self._ask_servers(certificate_key_hash(current), authority, spec, trusted)
        if is_revoked and self.request_file:
            raise ca.CaError(f"the key of {self.request_file} is revoked: make a new key and a new signing request")
        if is_revoked:
            new_key = ca.generate_private_key_pem()
            current = ca.issue_certificate(authority, ca.create_csr(new_key), spec, utc_now())
        others = {certificate_key_hash(each): each for each in _list_other_valid(session, current)}
        earlier = [ca.certificate_to_pem(each) for key, each in others.items() if not self._ask_servers(key, authority, spec, trusted)[0]]
        if new_key and self._task.check_mode:
            files.require_encryptable(key_file, like=session.find_encrypted_file())
        elif new_key:
            files.write_secret(key_file, new_key, like=session.find_encrypted_file())
        with edit_session(files) as edited:
            edited.records |= records.make_record(records.PROGRAM, current)
            self.name_takers(edited)
        if warning := ca.ca_expiry_warning(authority.certificate, self.days, utc_now()):
            self._display.warning(warning)
        found = {"earlier": earlier, "has_new_key": bool(new_key), "replaces_revoked_key": is_revoked, "unchecked": unchecked}
        return {"changed": bool(new_key), "certificate": ca.certificate_to_pem(current), **found}

    def _deliver(self, session: Session, issued: Result) -> Result:
        """Write the files that are missing or outdated."""
        files, (certificate,) = self.files, load_first(issued["certificate"].encode())
        key_file, config_file = f"{self.directory}/client.key", f"{self.directory}/client.toml"
        contents = {f"{self.directory}/client.pem": issued["certificate"], f"{self.directory}/ca.pem": session.state.trusted_pem}
        present = files.read(config_file).decode(errors="replace") if files.exists(config_file) else CONFIG_HEADER
        if present.startswith(CONFIG_HEADER) and (config := self._render_client_config(_read_addresses(present))):
            contents[config_file] = config
        earlier = {f"{self.directory}/earlier-{certificate_key_hash(load_first(pem.encode())[0])[:8]}.pem": pem for pem in issued["earlier"]}
        changed = {path: text.encode() for path, text in (contents | earlier).items() if not files.exists(path) or files.read(path) != text.encode()}
        if self._task.check_mode:
            return {"changed": bool(changed)}
        for path, content in changed.items():
            files.write_public(path, content)
        lines = ["its earlier key is revoked, so it has a new one"] if issued["replaces_revoked_key"] else []
        if issued["has_new_key"] and earlier and not lines:
            lines.append(f"THIS IS A NEW KEY, because this control node had no {key_file}")
        if issued["unchecked"]:
            lines.append(f"NOT KNOWN whether its key is revoked: {issued['unchecked']}")
        paths = [*([] if self.request_file else [key_file]), *contents]
        lines += [f"{self.name} has a certificate until {certificate_expiry(certificate):%Y-%m-%d}. Copy these files to its host:", *paths]
        if not self.request_file and files.is_encrypted(key_file):
            lines.append(f"client.key is encrypted. To read it: ansible-vault decrypt --output - {key_file}")
        when = f"in the last {self.renew_days} days of the certificate, to renew it" if self.days else "when you replace the CA"
        lines += [
            f"next: give the program access to an application, on any SSO server: ssoctl application users APP --add certificate:{self.name}",
            *(f"AN EARLIER KEY OF THIS NAME HAS THE SAME RIGHTS. When nobody should use it, run `ssoctl servers revoke` with {path}" for path in earlier),
            f"to use ssoctl with it: export SSOD_CLIENT_CONFIG={shlex.quote(paths[-1])}",
            f"later: run this again {when}",
        ]
        return show_report(self, lines) | {"changed": bool(changed)}

    def _ask_servers(self, key: str, authority: ca.CertificateAuthority, spec: ca.CertificateSpec, trusted: bytes) -> tuple[bool, str]:
        """Whether the key is revoked, and why no server could tell. An outage must not keep a certificate from being renewed."""
        try:
            servers = self.variable("sso_lookup_servers", ())
            endpoints = list_endpoints(as_list(servers), self.variables.get("groups", {}), self.variables["hostvars"])
            return is_key_revoked(key, endpoints, authority, spec, trusted), ""
        except SsodError as error:
            return False, error.full_message()

    def _render_client_config(self, present: t.Sequence[Address]) -> str:
        """Like a lookup, ssoctl tries both addresses of each server. The paths are relative, so the folder can move."""
        if not (groups := self.variables.get("groups", {})).get("sso_servers"):
            return ""
        hostvars = self.variables["hostvars"]
        wanted = dict.fromkeys(filter(None, (each.find_address() for each in list_endpoints((), groups, hostvars))))
        # ansible_host may be only for ssh, and this playbook reads no address. So only sso_address replaces an address that the file has.
        kept = [each for each in present if each in wanted or (each.name in groups["sso_servers"] and "sso_address" not in hostvars[each.name])]
        lines = [CONFIG_HEADER, 'certificate = "client.pem"', 'key = "client.key"', 'ca = "ca.pem"']
        for each in (*(each for each in wanted if each not in kept), *kept):
            lines += ["", "[[servers]]", f"name = {json.dumps(each.name)}", f"address = {json.dumps(host_port(each.host, each.port))}"]
        return "\n".join(lines) + "\n"


def _list_other_valid(session: Session, new: t.Any) -> list[t.Any]:
    """Return the valid certificates with the same name and another key."""
    valid = records.list_valid_programs(session.state, session.records, utc_now())
    return [each for each in valid if first_dns_name(each) == first_dns_name(new) and certificate_key_hash(each) != certificate_key_hash(new)]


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
    return next(iter(load_first(files.read(path))), None) if files.exists(path) else None
