#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks a certificate, its key and its CA, and refuses them if a host could not use them. It changes nothing."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: certificate_files
short_description: "Internal: refuse a certificate that a host cannot use"
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Reads a certificate with its chain, its private key and its CA, on the host or on the control node. If something is wrong, the task
    fails and lists every fault.
  - The role P(holdfast.sso.pki#role) uses this module before it installs your certificates.
  - On the control node, files that ansible-vault has encrypted are read with the vault passwords of the run. The module looks for a relative
    path in the same places as M(ansible.builtin.copy).
options:
  certificate:
    description: The file with the certificate, followed by those of intermediate CAs.
    type: path
    required: true
  key:
    description: The file with the private key.
    type: path
    required: true
  ca:
    description: The file with the trusted CAs.
    type: path
    required: true
  remote:
    description: Whether the files are on the host. With V(false), they are on the control node.
    type: bool
    default: true
  server_name:
    description: The name by which other SSO servers know the host. It must be one of the DNS names. Case does not matter.
    type: str
  database_login:
    description: The name by which PostgreSQL knows the host. It must be the common name.
    type: str
  reached_at:
    description: Names and addresses that the certificate must contain.
    type: list
    elements: str
    default: []
  usages:
    description: What the certificate must be valid for.
    type: list
    elements: str
    choices: [serverAuth, clientAuth]
    default: [serverAuth, clientAuth]
requirements:
  - I(cryptography)
extends_documentation_fragment:
  - holdfast.sso._attributes.info
"""

EXAMPLES = r"""
- name: Refuse a certificate that this host cannot use
  holdfast.sso.certificate_files:
    certificate: /etc/ssl/acme/sso.pem
    key: /etc/ssl/acme/sso.key
    ca: /etc/ssl/acme/ca.pem
    server_name: "{{ inventory_hostname }}"
"""

RETURN = r""" # """

import datetime
import typing as t

from ansible.module_utils.basic import AnsibleModule, missing_required_lib
from ansible_collections.holdfast.sso.plugins.module_utils._pki import validate
from ansible_collections.holdfast.sso.plugins.module_utils._pki.openssl import openssl_verify_errors

SPEC: dict[str, t.Any] = {
    "certificate": {"type": "path", "required": True},
    "key": {"type": "path", "required": True, "no_log": False},
    "ca": {"type": "path", "required": True},
    "remote": {"type": "bool", "default": True},
    "server_name": {"type": "str"},
    "database_login": {"type": "str"},
    "reached_at": {"type": "list", "elements": "str", "default": []},
    "usages": {"type": "list", "elements": "str", "choices": ["serverAuth", "clientAuth"], "default": ["serverAuth", "clientAuth"]},
}


def check_certificate_files(options: t.Mapping[str, t.Any], read: t.Callable[[str], bytes]) -> dict[str, t.Any]:
    """The result of the module, on the host or on the control node. `read` raises OSError if a file cannot be read."""
    files, unreadable = [], []
    for option in ("certificate", "key", "ca"):
        try:
            files.append(validate.PemFile(options[option], read(options[option])))
        except OSError as error:
            unreadable.append(f"{options[option]} cannot be read: {error.strerror}")
    requirements = validate.CertificateRequirements(options["server_name"], options["database_login"], options["reached_at"], options["usages"])
    errors = (
        unreadable
        or validate.certificate_errors(*files, requirements, datetime.datetime.now(datetime.timezone.utc))
        or openssl_verify_errors(files[0], files[2], requirements.usages)
    )
    if errors:
        return {"failed": True, "msg": "; ".join(["refused, and nothing was installed: the certificate that you provided cannot be used", *errors])}
    return {}


def _read_file_bytes(path: str) -> bytes:
    with open(path, "rb") as stream:
        return stream.read()


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    if validate.x509 is None:
        if module.check_mode:
            module.exit_json(changed=False, skipped=True, msg="Python's cryptography is not installed here yet: the files cannot be checked")
        module.fail_json(msg=missing_required_lib("cryptography"))
    result = check_certificate_files(module.params, _read_file_bytes)
    if result:
        module.fail_json(**result)
    module.exit_json(changed=False)


if __name__ == "__main__":
    main()
