#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name, which needs only a shell on the host."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: tls_files
short_description: "Internal: read the certificates and public keys of a host"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Returns the permissions and the content of each file that exists.
  - For a file whose name ends with C(.key), it returns only the public key. If the host has no C(openssl), it returns no content for it.
  - For a backup, whose name ends with C(.age), it returns only the beginning of the header, in base64.
options:
  paths:
    description: The files.
    type: list
    elements: str
    required: true
extends_documentation_fragment:
  - holdfast.sso._attributes.info
"""

EXAMPLES = r"""
- name: Read the CA that ssod trusts
  holdfast.sso.tls_files:
    paths: [/etc/ssod/tls/ca.pem]
  register: found
"""

RETURN = r"""
stdout:
  description: For each file, the line C(== MODE OWNER GROUP PATH), and then its content.
  returned: success
  type: str
"""
