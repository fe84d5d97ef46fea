#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name, which runs on the control node."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: program_certificate
short_description: "Internal: issue a certificate for a program on another host"
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Writes a private key, a certificate for it and the trusted CAs to a directory on the control node, as C(client.key), C(client.pem) and
    C(ca.pem). The certificate identifies the program to C(ssod). C(client.toml) has these files and the servers, for C(ssoctl).
  - The playbook C(issue_certificate.yml) uses this module.
  - Only Ansible's own process and the files have the private keys. The keys are in no variable, argument, result or diff.
options:
  program:
    description: The DNS name of the program. C(ssod) knows the program as C(certificate:NAME).
    type: str
    required: true
  servers:
    description:
      - Hosts that have certificates of the same CA. The module refuses their names and addresses, because a program with such a name could act
        as the host, for example when it logs in to the SSO database.
    type: list
    elements: str
    required: true
  directory:
    description: The directory on the control node for the files of this program.
    type: path
    required: true
  request:
    description: A file with a signing request in PEM. The key then stays where the request was made, and C(client.key) is not written.
    type: path
  pki_dir:
    description: The CA's directory on the control node.
    type: path
    required: true
  issuer:
    description: The CA that issues the certificate, by the name of its files.
    type: str
    default: ca
  authorities:
    description: The CAs that the program must trust, by the names of their files.
    type: list
    elements: str
    default: [ca]
  days:
    description: Days for which the certificate is valid. It never outlives its CA. By default, it lasts as long as the CA.
    type: int
  renew_days:
    description: A certificate with less than this many days left is replaced.
    type: int
    required: true
extends_documentation_fragment:
  - holdfast.sso._control_node
  - holdfast.sso._attributes
seealso:
  - module: holdfast.sso.ca
"""

EXAMPLES = r"""
- name: Issue a certificate for a program
  holdfast.sso.program_certificate:
    program: billing.example.com
    servers: "{{ groups['sso_servers'] }}"
    directory: /home/admin/.config/holdfast/production/programs/billing.example.com
    pki_dir: /home/admin/.config/holdfast/production/pki
    days: 397
    renew_days: 30
  run_once: true
"""

RETURN = r"""
files:
  description: The full paths of the program's files.
  returned: success
  type: list
  elements: str
principal:
  description: The program's name in Holdfast, such as C(certificate:billing.example.com).
  returned: success
  type: str
expires_on:
  description: The day on which the certificate expires, such as C(2028-01-25).
  returned: success
  type: str
replaces_revoked_key:
  description: Whether the program gets a new key, because a server refuses its earlier one.
  returned: success
  type: bool
  version_added: 0.6.0
unchecked:
  description: Why no server could tell whether the key is revoked. Empty if one could, or if the key is new.
  returned: success
  type: str
  version_added: 0.6.0
encrypted:
  description: Whether C(client.key) is encrypted with ansible-vault.
  returned: success
  type: bool
"""
