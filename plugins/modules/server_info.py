#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the state of this server, of the database, of the environment and of every enrolled server."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: server_info
short_description: Read the state of the SSO servers
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Reads the state of the server on the managed host, of the SSO database, of the environment and of every enrolled server. Every caller
    may use it.
options:
  selftest:
    description:
      - Whether to encrypt a random value under the current master secret and decrypt it again. If the server refuses to encrypt, the task
        fails with the server's reason.
    type: bool
    default: false
  revocations:
    description:
      - Whether to read the certificates that this server refuses. Only an SSO administrator may do that.
    type: bool
    default: false
  everywhere:
    description:
      - Whether to ask every other enrolled server too. The server on the managed host asks them over TLS, so Ansible logs in to this host
        only. With O(selftest=true), each server makes the test. Only an SSO administrator may do that.
    type: bool
    default: false
  may_be_down:
    description:
      - Whether the task succeeds if the host cannot be reached. It then returns only RV(reachable) and C(msg), with the reason.
    type: bool
    default: false
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.info_attributes
  - holdfast.sso._ssod.actiongroup
seealso:
  - module: holdfast.sso.server
  - module: holdfast.sso.master_server_info
"""

EXAMPLES = r"""
- name: Read the state of the servers
  holdfast.sso.server_info:
  become: true
  register: result

- name: Stop if this server is detached
  ansible.builtin.assert:
    that: result.server.state == 'attached'
    fail_msg: "{{ result.server.sentence }}"

- name: Prove that this server encrypts and decrypts
  holdfast.sso.server_info:
    selftest: true
  become: true
"""

RETURN = r"""
reachable:
  description: V(false) if the host cannot be reached. Otherwise, it is not returned.
  returned: with O(may_be_down=true)
  type: bool
server:
  description: The server on the managed host, with its C(name), C(state), C(sentence), C(key_id), C(mastership) and more.
  returned: success
  type: dict
  contains:
    managed_by:
      description: Who decides which server is the master, V(operator) or V(cluster).
      type: str
    mandate:
      description: Whether C(managed_by) allows this server to act as the master. Always true for an operator.
      type: bool
    unfit:
      description:
        - Every reason why this server could not become the master now, except for the state of the database. Always empty on a server that
          is neither a standby nor the master.
      type: list
      elements: str
    sealing:
      description:
        - About the server's sealed (encrypted) copy of the master secret. C(key) is the name of the key that seals new copies,
          C(sealed_under) is the key of the present copy, and C(problem) says what is wrong. C(cache) is set on a plain server that keeps a
          sealed cache.
      type: dict
    certificate:
      description:
        - The certificate that this server uses now, with its C(key), C(serial), C(days_left) and C(issuer). C(authorities) are the CAs by
          which this server checks others, and C(revoked) says whether the certificate is revoked.
        - If a CA above the certificate expires earlier, C(expiring_authority) names this CA, and C(days_left) is for this CA.
      type: dict
database:
  description: Whether the SSO database can be reached, and its kind.
  returned: success
  type: dict
environment:
  description: The environment's master, epoch, current key id and last verified backup. V(none) while the database cannot be reached.
  returned: success
  type: dict
servers:
  description:
    - Every enrolled server, as M(holdfast.sso.server) returns it, with what it last reported.
    - V(none) while the database cannot be reached.
  returned: success
  type: list
  elements: dict
snapshots:
  description: What each place has saved, as C(ssoctl snapshot status --json) shows it. V(none) if snapshots are off.
  returned: success
  type: dict
  version_added: 0.2.0
local_copy:
  description:
    - Whether the server would start and serve without the database (C(works)), and if not, why (C(problem)).
    - V(none) if it keeps no local copy.
  returned: success
  type: dict
  version_added: 0.3.0
forgotten_changes:
  description: The C(count) of values that have been pending for more than a day, and those C(values) that the caller may list. V(none) before 0.3.0.
  returned: success
  type: dict
  version_added: 0.3.0
unfinished_deletions:
  description: A sentence for each application that is partly deleted, because a deletion still runs or was interrupted.
  returned: success
  type: list
  elements: str
  version_added: 0.6.0
standbys:
  description: For each standby, its C(name), whether it is C(fit) to become the master, and the C(reasons) why not. V(none) except on the master.
  returned: success
  type: list
  elements: dict
  version_added: 0.4.0
takeovers:
  description: The state of automatic takeovers. C(prevented) has the reasons why none would happen. V(none) if they are off, or if this is not known.
  returned: success
  type: dict
  version_added: 0.4.0
rollback:
  description: What the database has C(lost) in a rollback, and the C(missing_key_ids) of this server. V(none) if nothing is lost or missing.
  returned: success
  type: dict
  version_added: 0.4.0
rights:
  description: The check of signed rights.
  returned: success
  type: dict
  contains:
    checked:
      description: Always V(true), because every server checks rights.
      type: bool
    ever_checked:
      description: Whether a server of this environment has ever checked rights. The SSO database cannot change this.
      type: bool
    rejected:
      description: The number of rows that this server rejects.
      type: int
    put_back:
      description: How many of these rows have a valid signature, but are older than what this server knows. A restore causes that.
      type: int
    sentence:
      description: What is wrong with these rows, or V(none).
      type: str
revocations:
  description:
    - The certificates that this server refuses, with C(name), C(key), C(serial), C(expires_at) and C(revoked_at).
    - V(none) if you did not ask for them.
  returned: success
  type: list
  elements: dict
everywhere:
  description: What every enrolled server says. V(none) if you did not ask for it.
  returned: success
  type: dict
  contains:
    servers:
      description:
        - Every enrolled server with its C(name), C(state), C(mastership), C(epoch), C(key_id), C(version) and C(sentence).
        - C(answers) says whether it answered, and C(problem) why not. C(proved) is the result of its self-test.
      type: list
      elements: dict
    candidates:
      description:
        - Every server that may become master, except the master itself. C(fit) says whether it can now, and C(reasons) why not.
        - V(none) while the database cannot be reached.
      type: list
      elements: dict
selftest:
  description:
    - The result of the test, with the C(key_id) that was used and the C(micros) that it took.
    - V(none) if you did not ask for it, and with O(everywhere=true), where RV(everywhere) has the results.
  returned: success
  type: dict
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodClient, SsodRefusal
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import status_view

SERVER_INFO_FLAGS = ("selftest", "revocations", "everywhere", "may_be_down")


def poll_all_servers(api: SsodClient, selftest: bool) -> dict[str, t.Any]:
    """The state of all servers, asked through this one."""
    servers = api.post("look", body={"selftest": selftest})["servers"]
    unreachable = {each["name"]: f"it does not answer: {each['problem']}" for each in servers if not each["answers"]}
    try:
        candidates = api.get("master", "candidates")["candidates"]
        # ssod judges a candidate by its last report in the database. That report stays valid for minutes after the host has died. So also
        # check whether the candidate has answered just now.
        return {"servers": servers, "candidates": [_mark_unreachable_candidate(each, unreachable.get(each["name"])) for each in candidates]}
    except SsodRefusal as refusal:
        if refusal.problem == "database-unavailable":
            return {"servers": servers, "candidates": None}
        raise


def _mark_unreachable_candidate(candidate: dict[str, t.Any], problem: str | None) -> dict[str, t.Any]:
    return candidate if problem is None else {**candidate, "fit": False, "after": None, "reasons": [problem]}


def main() -> None:
    module = SsoModule({name: {"type": "bool", "default": False} for name in SERVER_INFO_FLAGS})
    with module.reporting_errors():
        everywhere = poll_all_servers(module.api, module.params["selftest"]) if module.params["everywhere"] else None
        selftest = module.api.post("selftest", body={}) if module.params["selftest"] and everywhere is None else None
        module.exit_unchanged(
            **status_view(module.api.get("status")),
            everywhere=everywhere,
            selftest=selftest,
            revocations=module.api.get("revocations")["revocations"] if module.params["revocations"] else None,
        )


if __name__ == "__main__":
    main()
