# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes and updates the files of the environment's CA, with the functions of plugin_utils/_pki/ca.py. Only this process has the CA's
key.
"""

from __future__ import annotations

import datetime
import os
import pathlib
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_key_hash, load_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder import ca_history, ownership
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ca_files import inherited_revocations, make_ca, utc_now
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.job import lasting_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.runner import LastingFile
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca, kept_names
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.issued import identify_certificate, read_client_copies

HOST_FILES = ("server.pem", "ca.pem", "server.key", ca_history.FILE_NAME)


class ActionModule(ControlNodeAction):
    PATH_OPTIONS = ("pki_dir",)
    SPEC = {
        "act": {"type": "str", "choices": ["make", "issue", "revoke", "record"], "required": True},
        "pki_dir": {"type": "path", "required": True},
        "name": {"type": "str", "default": "ca"},
        "environment": {"type": "str"},
        "days": {"type": "int"},
        "replace_expired": {"type": "bool", "default": False},
        "request": {"type": "str"},
        "host": {"type": "str"},
        "names": {"type": "list", "elements": "str"},
        "optional_names": {"type": "list", "elements": "str", "default": []},
        "names_in_use": {"type": "list", "elements": "str", "default": []},
        "for_ssod": {"type": "bool", "default": False},
        "for_client": {"type": "bool", "default": False},
        "renew_days": {"type": "int"},
        "found": {"type": "str", "default": ""},
        "found_in": {"type": "path"},
        "trusted": {"type": "str"},
        "is_folder_old": {"type": "bool", "default": False},
        "newer_crl": {"type": "str", "default": ""},
        "revoked": {"type": "list", "elements": "dict"},
    }
    SPEC_RULES = {
        "required_if": [
            ("act", "make", ("environment", "days")),
            ("act", "issue", ("host", "names", "renew_days", "found_in", "trusted")),
            ("act", "revoke", ("revoked",)),
        ]
    }

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        stem = f"{options['pki_dir']}/{options['name']}"
        try:
            return getattr(self, f"_{options['act']}")(options, files, stem)
        except ca.CaError as error:
            raise ControlNodeFileError(f"{stem}: {error}") from None

    def _make(self, options: dict[str, t.Any], files: ControlNodeFiles, stem: str) -> dict[str, t.Any]:
        return make_ca(files, stem, options["environment"], options["days"], replace_expired=options["replace_expired"], check_mode=self._task.check_mode)

    def _record(self, options: dict[str, t.Any], files: ControlNodeFiles, _stem: str) -> dict[str, t.Any]:
        if not self._task.check_mode:
            ca_history.record_change(files, options["pki_dir"], utc_now())
        return {"changed": True}

    def _issue(self, options: dict[str, t.Any], files: ControlNodeFiles, stem: str) -> dict[str, t.Any]:
        """Return the files that the host needs. Empty if it has them already. While the CA's key is lost, the host keeps its
        certificate.

        Without a signing request, issue nothing, and only check whether the host has all files. The host's public key in `found` is
        enough for that.
        """
        now, request, directory = utc_now(), (options["request"] or "").encode(), options["found_in"]
        authority = load_certificates(files.read(f"{stem}.pem"))[0]
        host_files = ownership.parse_host_files(options["found"])
        before = {name: host_files.get(f"{directory}/{name}", ownership.HostFile("", b"")) for name in HOST_FILES}
        current = next(iter(load_certificates(before["server.pem"].content)), None)
        if options["is_folder_old"]:
            if current is not None:
                return {"complete": True, "certificate": ca.certificate_to_pem(current), "install": []}
            _require_trusted(authority, options["trusted"], options["host"])
        spec, dropped_names = _describe_certificate(options, current)
        if not request and not ca.is_host_public_key(before["server.key"].content):
            return {"complete": False, "dropped_names": dropped_names}
        is_due = ca.certificate_needs_renewal(current, authority, request or before["server.key"].content, spec, options["renew_days"], now)
        keeps_certificate = is_due and current is not None and not os.path.exists(f"{stem}.key")
        is_due, extra = is_due and not keeps_certificate, {}
        if is_due and request and not self._task.check_mode:
            issued = ca.issue_certificate(ca.load_ca(files.read(f"{stem}.pem"), files.read(f"{stem}.key")), request, spec, now)
            _refuse_revoked_key(files, stem, issued, current, f"{directory}/server.key on {options['host']}")
            if options["for_ssod"] and current is not None:
                _refuse_copied_key(options["host"], current, issued, f"{directory}/server.key")
            if options["for_client"]:
                extra = _describe_key_change(options["pki_dir"], options["host"], current, issued)
            _record_issued(files, stem, issued)
            current = issued
        certificate = ca.certificate_to_pem(current) if current else ""
        # The history is last, so that a host never claims a step that it has not taken.
        history = "" if options["is_folder_old"] else ca_history.content_for_host(files, options["pki_dir"], before[ca_history.FILE_NAME].content)
        wanted = {"server.pem": "" if keeps_certificate else certificate, "ca.pem": options["trusted"], ca_history.FILE_NAME: history}
        install = _files_to_install(before, wanted)
        is_complete = not (is_due or install)
        if not is_complete and not request:
            return {"complete": False, "dropped_names": dropped_names}
        if warnings := [each for each in (ca.ca_expiry_warning(authority, options["days"], now), is_due and _lost_copy_warning(stem)) if each]:
            extra["warnings"] = warnings
        return {"changed": is_due, "complete": is_complete, "certificate": certificate, "install": install, **extra}

    def _revoke(self, options: dict[str, t.Any], files: ControlNodeFiles, stem: str) -> dict[str, t.Any]:
        """Add certificates to the list of revoked ones, and all others that were issued for their keys."""
        path = f"{stem}.crl"
        revoked = [
            ca.Revocation(serial, _parse_ssod_time(each["revoked_at"]))
            for each in options["revoked"]
            for serial in sorted({int(each["serial"], 16), *_issued_serials(stem, each.get("key", ""))})
        ]
        revoked += [ca.Revocation(serial, utc_now()) for serial in sorted(ca_history.list_serials(options.get("newer_crl", "").encode()))]
        if self._task.check_mode and not os.path.exists(f"{stem}.pem"):
            return {"changed": True}  # in a real run, an earlier task makes the CA
        authority = ca.load_ca(files.read(f"{stem}.pem"), files.read(f"{stem}.key"))
        crl = ca.update_crl(authority, files.read(path) if os.path.exists(path) else None, inherited_revocations(files, stem) + revoked, utc_now())
        if crl is not None and not self._task.check_mode:
            files.write_public(path, crl)
        return {"changed": crl is not None}


def _require_trusted(authority: t.Any, trusted: str, host: str) -> None:
    if authority not in load_certificates(trusted.encode()):
        raise ca.CaError(f"{host} needs a certificate, but the other hosts no longer trust this CA: get the newer folder, and run this again")


def _describe_certificate(options: t.Mapping[str, t.Any], current: t.Any) -> tuple[ca.CertificateSpec, list[str]]:
    """The certificate that the host should have, and the addresses of the `current` one that it lacks."""
    if options["for_client"]:
        return ca.client_host_spec(options["host"], options["days"]), []
    required = ca.subject_alternative_names(options["names"])
    # The first name of a list keeps its case.
    optional, in_use = (ca.subject_alternative_names([options["names"][0], *options[each]]) for each in ("optional_names", "names_in_use"))
    present = kept_names.read_present_names(current, load_certificates(options["trusted"].encode()), required[0])
    names = kept_names.choose_names(present=present, required=required, optional=optional, in_use=in_use)
    return ca.CertificateSpec(options["host"], names, options["days"], for_ssod=options["for_ssod"]), kept_names.list_dropped_addresses(present, names)


def _issued_directory(stem: str) -> pathlib.Path:
    """Has a copy of each certificate that a host got, because the SSO database knows only those that an ssod has used. Each has its own
    file, so that parallel tasks and control nodes do not conflict.
    """
    return pathlib.Path(stem).with_name("issued")


def _record_issued(files: ControlNodeFiles, stem: str, certificate: t.Any) -> None:
    path = _issued_directory(stem) / f"{certificate_key_hash(certificate)}-{certificate.serial_number:x}.pem"
    files.write_public(str(path), ca.certificate_to_pem(certificate).encode())


def _describe_key_change(pki_dir: str, host: str, before: t.Any, after: t.Any) -> dict[str, t.Any]:
    """The `key_change` of a client, unless it keeps its key. Rights go by the name, so the servers must refuse the earlier keys."""
    if before is not None and certificate_key_hash(before) == certificate_key_hash(after):
        return {}
    return {"key_change": {"new": identify_certificate(after), "known": [identify_certificate(each) for each in read_client_copies(pki_dir, host)]}}


def _lost_copy_warning(stem: str) -> str:
    """This is no refusal, because a certificate that expires does more harm than a lost copy."""
    errors = lasting_errors([LastingFile("the copies of new certificates", str(_issued_directory(stem)))])
    return f"{errors[0]}. Commit them, or remove_server.yml can revoke only the certificates that ssod has used" if errors else ""


def _issued_serials(stem: str, key: str) -> set[int]:
    found = (re.fullmatch(rf"{re.escape(key)}-([0-9a-f]+)\.pem", path.name) for path in _issued_directory(stem).glob("*.pem"))
    return {int(match[1], 16) for match in found if match}


def _refuse_revoked_key(files: ControlNodeFiles, stem: str, new: t.Any, current: t.Any, key_file: str) -> None:
    """PostgreSQL would accept a new certificate for a revoked key, because its list has only the earlier serial numbers."""
    key = certificate_key_hash(new)
    serials = _issued_serials(stem, key) | ({current.serial_number} if current and certificate_key_hash(current) == key else set())
    if os.path.exists(f"{stem}.crl") and serials & ca.revoked_serials(files.read(f"{stem}.crl")):
        raise ca.CaError(f"the key {key_file} was revoked with its server: take the host out of the inventory, or delete the key and run add_server.yml")


def _refuse_copied_key(host: str, current: t.Any, new: t.Any, key_file: str) -> None:
    """A removal revokes a key. So removing the copy of a machine would also lock out the original."""
    if certificate_key_hash(current) == certificate_key_hash(new) and not ca.has_dns_name(current, host):
        raise ca.CaError(f"{host} has the key of another server, {current.subject.rfc4514_string()}: delete {key_file} on {host}, and run this again")


def _files_to_install(before: t.Mapping[str, ownership.HostFile], contents: t.Mapping[str, str]) -> list[dict[str, str]]:
    """The files that the host lacks, or has with other content or permissions. A file with empty content is left as it is."""
    return [
        {"name": name, "content": content}
        for name, content in contents.items()
        if content and before[name] != ownership.HostFile("644 root root", content.strip().encode())
    ]


def _parse_ssod_time(text: str) -> datetime.datetime:
    """Parse a time that ssod has written, and convert it to UTC."""
    return datetime.datetime.fromisoformat(text.replace("Z", "+00:00")).astimezone(datetime.UTC)
