#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Signs the rows of the SSO database that have no valid signature, as they are."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: rights_adoption
short_description: Adopt the rights that are not signed
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Signs the rows of the SSO database that have no valid signature, as they are. The servers then accept them.
  - Anybody who can write to the database may have written such a row. List the rows in check mode first, and never run this module regularly.
  - The server on the managed host needs the keyring, and the caller must be an SSO administrator.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.attributes
  - holdfast.sso._ssod.actiongroup
options:
  servers:
    description:
      - The names of all servers of the environment. If the database has another server, the task fails and adopts nothing.
    type: list
    elements: str
    required: true
seealso:
  - module: holdfast.sso.server
  - module: holdfast.sso.server_info
"""

EXAMPLES = r"""
- name: List the rights that are not signed
  holdfast.sso.rights_adoption:
    servers: "{{ groups['sso_servers'] }}"
  become: true
  check_mode: true
  register: result

- name: Show them
  ansible.builtin.debug:
    var: result.adoption.lines
"""

RETURN = r"""
adoption:
  description: The rows that were adopted. In check mode, those that would be adopted.
  returned: success
  type: dict
  contains:
    rights:
      description: The rows other than configurations and mappings, each with its C(table), C(name), C(cause) and C(grants).
      type: list
      elements: dict
    configs:
      description: The number of configurations.
      type: int
    mappings:
      description: The number of mappings.
      type: int
    lines:
      description: The same as text for people. Empty if every row is signed.
      type: list
      elements: str
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodClient, SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import ChangePlan, Fields, SsoModule

# There may be a million rows of these tables, so the result only counts them.
COUNTED_TABLES = {"config": "configs", "mapping": "mappings"}


def adopt_rows(api: SsodClient, dry_run: bool) -> t.Iterator[Fields]:
    """The rows without a valid signature, from all pages."""
    after = None
    while True:
        page = api.post("rights", "adopt", body={"dry_run": dry_run, "after": after})
        yield from page["rows"]
        after = page["next"]
        if after is None:
            return


def summarize_rows(rows: t.Iterable[Fields]) -> Fields:
    rights, counts = [], dict.fromkeys(COUNTED_TABLES.values(), 0)
    for row in rows:
        if row["table"] in COUNTED_TABLES:
            counts[COUNTED_TABLES[row["table"]]] += 1
        else:
            rights.append(row)
    lines = [": ".join(filter(None, [f"{row['table']} {row['name']} ({row['cause']})", ", ".join(row["grants"])])) for row in rights]
    return {"rights": rights, **counts, "lines": lines + [f"{name}: {count}" for name, count in counts.items() if count]}


def refuse_unknown_servers(module: SsoModule, adoption: Fields, outcome: str) -> None:
    """An enrolled server gets the keyring. The database can give each request another answer, so look at both."""
    names = {server["name"] for server in module.api.get("servers")["servers"]}
    names.update(row["name"] for row in adoption["rights"] if row["table"] == "server")
    unknown = sorted(names.difference(module.params["servers"]))
    if unknown:
        raise SsodError(
            "unknown-server",
            f"the SSO database has servers that the inventory does not name: {', '.join(unknown)}. {outcome}",
            "if such a server is yours, add it to the inventory. If not, find out who wrote the row, and remove it with `ssoctl servers remove NAME`",
        )


def main() -> None:
    module = SsoModule({"servers": {"type": "list", "elements": "str", "required": True}}, returns="adoption")

    def adopt() -> Fields:
        adoption = summarize_rows(adopt_rows(module.api, dry_run=False))
        refuse_unknown_servers(module, adoption, "They were added during the adoption, and may have been adopted")
        return adoption

    with module.reporting_errors():
        found = summarize_rows(adopt_rows(module.api, dry_run=True))
        refuse_unknown_servers(module, found, "Nothing was adopted")
        plan = ChangePlan(bool(found["lines"]), found)
        adoption = module.apply_plan(plan, adopt)
        module.exit_with_diff(plan, {"not signed": adoption["lines"]}, {"not signed": []}, adoption)


if __name__ == "__main__":
    main()
