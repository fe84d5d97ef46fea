# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this doc fragment is **PRIVATE** to the collection. It can change at any time.

"""What the lookups of the collection have in common, documented once."""

from __future__ import annotations


class ModuleDocFragment:
    """Documents which server a lookup asks, and what happens to the values that it returns."""

    DOCUMENTATION = r"""
options:
  certificate:
    description:
      - Connect to the SSO servers over mutual TLS, with this certificate.
      - Give the name that C(issue_certificate.yml) got as C(sso_program). Or give the path of a certificate or its folder, with a C(/) in it.
    type: str
    version_added: 0.3.0
    vars:
      - name: sso_lookup_certificate
  key:
    description:
      - The file with the certificate's key, by default C(client.key) beside it. If ansible-vault has encrypted it, it is decrypted only in memory.
    type: str
    version_added: 0.3.0
    vars:
      - name: sso_lookup_key
  ca:
    description:
      - The file with the CA of the servers, by default C(ca.pem) beside the certificate.
    type: str
    version_added: 0.3.0
    vars:
      - name: sso_lookup_ca
  servers:
    description:
      - The servers, each as a host of the inventory, or as C(HOST) or C(HOST:PORT). By default, the group C(sso_servers).
      - The next one is asked after a failed connection or the status 503, and never after a refusal. A server that has failed comes last
        for the rest of the run.
    type: list
    elements: str
    version_added: 0.3.0
    vars:
      - name: sso_lookup_servers
  socket:
    description:
      - Without O(certificate), the unix socket of C(ssod) on the control node, because lookups run there.
    type: path
    default: /run/ssod/ssod.sock
    env:
      - name: SSOD_SOCKET
    vars:
      - name: sso_lookup_socket
notes:
  - With a certificate, the caller is C(certificate:NAME). At the socket, it is the Unix user that runs the playbook, with that user's groups.
  - A lookup never writes, and keeps no value. Each use of a variable with a lookup is one request.
  - A lookup does not show or log the values, and its errors name only fields. The task that uses a value must protect it too. Set
    C(no_log=true) on that task, and do not keep the value in a registered variable or a cached fact.
  - The values of masked fields and all credentials are hidden in the output of the rest of the run. This does not
    apply to values of fewer than four characters, to V(true), V(false) and V(null), or after a filter such as C(b64encode) has changed a value.
  - A value is always text. Ansible does not evaluate it as a template.
  - In a test, the variable C(sso_mock_values) can take the place of the servers.
"""
