#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name, which runs on the control node."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: ca
short_description: "Internal: make an environment's CA on the control node, and issue and revoke certificates with it"
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - The role P(holdfast.sso.pki#role) uses this module.
  - Only Ansible's own process uses the CA's private key. The key is in no variable, argument, result or diff.
options:
  act:
    description:
      - V(make) makes the CA if it does not exist.
      - V(issue) issues a certificate if the host needs a new one.
      - V(revoke) adds certificates to the list of revoked certificates.
      - V(record) notes the time of a step of the CA's replacement, so that hosts recognize an older folder.
    type: str
    choices: [make, issue, revoke, record]
    required: true
  pki_dir:
    description: The CA's directory on the control node. A relative path begins at the directory in which the playbook was started.
    type: path
    required: true
  name:
    description: The name of the CA's files, without C(.pem), C(.key) and C(.crl).
    type: str
    default: ca
  environment:
    description: The environment's name. It becomes part of the CA's name. Required with O(act=make).
    type: str
  days:
    description:
      - Days for which the CA or the certificate is valid. A certificate never outlives its CA.
      - Without it, O(act=issue) issues a certificate that lasts as long as the CA, and replaces a shorter one.
    type: int
  replace_expired:
    description: Whether to make a new CA if the existing one has expired.
    type: bool
    default: false
  request:
    description:
      - The host's signing request. Only its public key is used.
      - Without a request, O(act=issue) issues nothing, and only returns RV(complete).
    type: str
  host:
    description: The host's name. It becomes the common name.
    type: str
  names:
    description: Names and addresses for the certificate, with or without C(DNS:) and C(IP:). The first one is the host's own name.
    type: list
    elements: str
  optional_names:
    description: More names for the certificate. A certificate is not replaced only because it lacks them.
    type: list
    elements: str
    default: []
    version_added: 0.5.0
  names_in_use:
    description: Names that the certificate keeps, if it has them.
    type: list
    elements: str
    default: []
    version_added: 0.5.0
  for_ssod:
    description: Whether the certificate is for C(ssod). Only such a certificate counts as that of an SSO server.
    type: bool
    default: false
    version_added: 0.2.0
  for_client:
    description: Whether the certificate is for a host in the group C(sso_clients). It then has only the name O(host), and no server can use it.
    type: bool
    default: false
    version_added: 0.3.0
  renew_days:
    description: A certificate with less than this many days left is replaced.
    type: int
  found:
    description: The certificate, the CA and the public key on the host, as C(tasks/authority.yml) reads them.
    type: str
    default: ""
  found_in:
    description: The directory on the host from which O(found) was read.
    type: path
  trusted:
    description: The CAs that the host must trust, as PEM.
    type: str
  newer_crl:
    description: The hosts' list of revoked certificates, if the control node lacks some of them. O(act=revoke) adds these too.
    type: str
    default: ""
    version_added: 0.5.0
  is_folder_old:
    description: Whether the hosts have a newer CA than this control node. Then O(act=issue) replaces no certificate.
    type: bool
    default: false
    version_added: 0.5.0
  revoked:
    description: Certificates to revoke, each with C(serial), in hexadecimal, and C(revoked_at). With C(key), also all that were issued for this key.
    type: list
    elements: dict
extends_documentation_fragment:
  - holdfast.sso._control_node
  - holdfast.sso._attributes
seealso:
  - module: holdfast.sso.control_node
"""

EXAMPLES = r"""
- name: Make the CA
  holdfast.sso.ca:
    act: make
    pki_dir: /home/admin/.config/holdfast/production/pki
    environment: production
    days: 3650
  run_once: true
"""

RETURN = r"""
dropped_names:
  description: The host names and IP addresses that the host's certificate would lose.
  returned: with O(act=issue), without a request, if RV(complete) is false
  type: list
  elements: str
  version_added: 0.5.0
certificate:
  description: With O(act=make), the path of the new CA. With O(act=issue), the certificate that the host has or gets, as PEM.
  returned: when a CA was made, and for O(act=issue) if RV(complete) is true or O(request) is given
  type: str
complete:
  description: Whether the host already has a suitable key and certificate, and the right CA.
  returned: for O(act=issue)
  type: bool
key:
  description: The path of the new CA's private key.
  returned: when a CA was made
  type: str
key_change:
  description: The C(new) certificate of a client, and the C(known) ones that it has had before.
  returned: for O(act=issue), if a client gets a certificate for another key than its present one
  type: dict
  version_added: 0.6.0
install:
  description: The files that must be copied to the host, each with C(name) and C(content).
  returned: for O(act=issue) if RV(complete) is true or O(request) is given
  type: list
  elements: dict
"""
