#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Make or install a private key, and write the files of its certificate."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _certificate
short_description: "Private: make or install a private key, and write the files of its certificate"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - The private key is C(server.key) in O(directory). It is in no option, result or diff.
  - Only the roles of this collection use this module. It can change in any release.
options:
  directory:
    description: The directory of the key and the certificate. Without it, the module only removes the O(timer).
    type: str
  owner:
    description: The owner of the key.
    type: str
  group:
    description: The group of the key.
    type: str
  key_mode:
    description: The mode of the key.
    type: str
  make_key:
    description: Whether to make a key if the host has no suitable one, and to return a signing request.
    type: bool
    default: false
  refused_keys:
    description: The SHA-256 of each public key that the host must not keep, or V(all).
    type: list
    elements: str
    default: []
  files:
    description: The content of public files in O(directory), by name. They are replaced in this order.
    type: dict
    default: {}
  needs_matching_key:
    description: Whether to change nothing, and to return RV(lacks_key), unless the host has the key of C(server.pem) in O(files).
    type: bool
    default: false
  new_key_file:
    description: A file on the host with the key to install.
    type: str
  sources:
    description: The files on the host to check and to install.
    type: dict
    suboptions:
      certificate: {description: The certificate., type: path}
      key: {description: Its private key., type: path}
      ca: {description: The CAs., type: path}
  requirements:
    description: What the certificate in O(sources) must allow.
    type: dict
  timer:
    description: The C(unit) that installs renewed certificates, with the content of its C(files), or with the files that must be C(absent).
    type: dict
requirements:
  - I(cryptography)
attributes:
  diff_mode:
    support: full
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._attributes
"""

EXAMPLES = r"""
- name: Give this host a key, a certificate and the CA
  holdfast.sso._certificate:
"""

RETURN = r"""
request:
  description: The signing request, as PEM. Empty if check mode has not made the key.
  returned: with O(make_key)
  type: str
lacks_key:
  description: Whether the module needs O(new_key_file).
  returned: with O(needs_matching_key)
  type: bool
"""

import contextlib
import hashlib
import os
import pathlib
import typing as t

from ansible.module_utils.basic import missing_required_lib
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._host.files import read_file_if_exists, staged_file
from ansible_collections.holdfast.sso.plugins.module_utils._host.programs import run_program
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_key_hash, load_certificates, public_key_der
from ansible_collections.holdfast.sso.plugins.module_utils._pki.own_files import read_checked_files

try:
    from cryptography import x509
    from cryptography.exceptions import UnsupportedAlgorithm
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.asymmetric import ec
except ImportError:
    x509 = None  # type: ignore[assignment]

SPEC: dict[str, t.Any] = {
    "directory": {"type": "str"},
    "owner": {"type": "str"},
    "group": {"type": "str"},
    "key_mode": {"type": "str", "no_log": False},
    "make_key": {"type": "bool", "default": False},
    "refused_keys": {"type": "list", "elements": "str", "default": [], "no_log": False},
    "files": {"type": "dict", "default": {}},
    "needs_matching_key": {"type": "bool", "default": False},
    "new_key_file": {"type": "str", "no_log": False},
    "sources": {"type": "dict", "options": {"certificate": {"type": "path"}, "key": {"type": "path", "no_log": False}, "ca": {"type": "path"}}},
    "requirements": {"type": "dict"},
    "timer": {"type": "dict"},
}
PKCS8_HEADER = b"-----BEGIN PRIVATE KEY-----"


class Host:
    """Changes the host, unless the module runs in check mode. `result` says what has changed."""

    def __init__(self, module: SsoModule) -> None:
        self.module = module
        self.key_file = f"{module.params['directory']}/server.key"
        self.result: Fields = {"changed": False, "diff": []}

    def write(self, contents: t.Mapping[str, bytes]) -> None:
        """Write all files before replacing the first, so that a full disk cannot leave a key without its certificate."""
        with contextlib.ExitStack() as stack:
            staged = {}
            for path, content in contents.items():
                before = read_file_if_exists(path)
                if before == content:
                    self.result["changed"] |= self._set_permissions(path, is_key=path == self.key_file)
                    continue
                self.result["changed"] = True
                if self.module._diff and path != self.key_file:
                    texts = {"before": (before or b"").decode(errors="replace"), "after": content.decode(errors="replace")}
                    self.result["diff"].append({"before_header": path, "after_header": path, **texts})
                if not self.module.check_mode:
                    staged[path] = stack.enter_context(staged_file(path))
                    staged[path].write(content)
                    self._set_permissions(staged[path].path, is_key=path == self.key_file)
            for path, each in staged.items():
                each.commit()
                self.module.set_default_selinux_context(path, False)

    def update_timer(self) -> None:
        """Call this before the other changes. With its earlier settings, the timer could install the earlier files again."""
        timer = self.module.params["timer"] or {}
        if "files" in timer:
            self._install_timer(timer["unit"], timer["files"])
        elif timer and os.path.exists(timer["absent"][-1]):
            self._remove_timer(timer["unit"], timer["absent"])

    def _install_timer(self, unit: str, files: t.Mapping[str, str]) -> None:
        for directory in () if self.module.check_mode else {os.path.dirname(path) for path in files}:
            _make_public_directory(pathlib.Path(directory))
        self.write({path: content.encode() for path, content in files.items()})
        shown = self._systemctl("show", "--property=ActiveState,UnitFileState,NeedDaemonReload", f"{unit}.timer", f"{unit}.service").split()
        is_running = "ActiveState=active" in shown and "UnitFileState=enabled" in shown and "NeedDaemonReload=yes" not in shown
        self.result["changed"] |= not is_running
        if self.result["changed"] and not self.module.check_mode:
            self._systemctl("daemon-reload")
            self._systemctl("enable", "--now", f"{unit}.timer")

    def _remove_timer(self, unit: str, paths: t.Sequence[str]) -> None:
        self.result["changed"] = True
        if self.module.check_mode:
            return
        self._systemctl("disable", "--now", f"{unit}.timer")
        for verb in ("stop", "reset-failed"):
            self._systemctl(verb, f"{unit}.*")  # with a pattern, systemctl accepts a unit that is not loaded
        for path in paths:
            pathlib.Path(path).unlink(missing_ok=True)

    def _systemctl(self, *arguments: str) -> str:
        return run_program(self.module, ["systemctl", *arguments])

    def _set_permissions(self, path: str, *, is_key: bool) -> bool:
        params = self.module.params
        mode, owner, group = (params["key_mode"], params["owner"], params["group"]) if is_key else ("0644", "root", "root")
        changed = self.module.set_owner_if_different(path, owner, False)
        changed = self.module.set_group_if_different(path, group, changed)
        return bool(self.module.set_mode_if_different(path, mode, changed))


def _make_public_directory(path: pathlib.Path) -> None:
    if not path.is_dir():
        _make_public_directory(path.parent)
        path.mkdir()
        path.chmod(0o755)


def load_key(pem: bytes | None) -> t.Any:
    """None if the key is missing, damaged or encrypted."""
    try:
        return serialization.load_pem_private_key(pem or b"", None)
    except (ValueError, TypeError, UnsupportedAlgorithm):
        return None


def hash_key(key: t.Any) -> str:
    return hashlib.sha256(public_key_der(key.public_key())).hexdigest() if key else ""


def is_refused(key: t.Any, refused: t.Collection[str]) -> bool:
    return "all" in refused or hash_key(key) in refused


def make_request(host: Host) -> str:
    """The CA uses only the key of the request. Every TLS 1.3 library and every supported PostgreSQL can use P-256."""
    pem = read_file_if_exists(host.key_file) or b""
    key = load_key(pem)
    is_suitable = PKCS8_HEADER in pem and isinstance(key, ec.EllipticCurvePrivateKey) and key.curve.name == "secp256r1"
    is_new = not is_suitable or is_refused(key, host.module.params["refused_keys"])
    if is_new:
        key = ec.generate_private_key(ec.SECP256R1())
        pem = key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    host.update_timer()
    host.write({host.key_file: pem})
    if is_new and host.module.check_mode:
        return ""
    request = x509.CertificateSigningRequestBuilder().subject_name(x509.Name([])).sign(key, hashes.SHA256())
    return request.public_bytes(serialization.Encoding.PEM).decode()


def install_files(host: Host) -> Fields:
    params = host.module.params
    files = {name: content.encode() for name, content in params["files"].items()}
    key = read_file_if_exists(params["new_key_file"] or host.key_file)
    if params["sources"]:
        certificate, source, authorities = read_checked_files(params["sources"], params["requirements"], lambda path: pathlib.Path(path).read_bytes())
        key, files = source.content, {"server.pem": certificate.content, "ca.pem": authorities.content}
    elif params["needs_matching_key"] and hash_key(load_key(key)) != certificate_key_hash(load_certificates(files["server.pem"])[0]):
        if not host.module.check_mode and not params["new_key_file"]:
            return {"lacks_key": True}
        key = key if params["new_key_file"] else b"another key"
    elif not host.module.check_mode and (key is None or (params["refused_keys"] and is_refused(load_key(key), params["refused_keys"]))):
        next_step = "replace the CA, whose key is lost (docs/operations/control-node.md#if-the-key-is-lost)"
        raise SsodError("key-unusable", f"{host.key_file} is missing or refused, and this control node cannot certify a new key", next_step)
    host.update_timer()
    host.write({**({} if key is None else {host.key_file: key}), **{f"{params['directory']}/{name}": content for name, content in files.items()}})
    return {}


def main() -> None:
    module = SsoModule(SPEC)
    host = Host(module)
    result: dict[str, t.Any] = {}
    with module.reporting_errors(lambda: {"changed": host.result["changed"]}):
        if not module.params["directory"]:
            host.update_timer()
        elif x509 is None and module.check_mode:
            module.warn("Python's cryptography is not installed here yet: the files cannot be checked")
            result = {"changed": True, "request": ""}
        elif x509 is None:
            module.fail_json(msg=missing_required_lib("cryptography"))
        else:
            result = {"request": make_request(host)} if module.params["make_key"] else install_files(host)
    module.exit_json(**{**host.result, **result})


if __name__ == "__main__":
    main()
