#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the history: changes, versions, or an old configuration. It has no option to reveal masked values."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: history_info
short_description: Read who has changed what, and which versions are kept
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - With O(config) or O(principal), it lists the versions of this entry. Otherwise it lists the changes of one application, or of all.
  - With O(version), it reads one version of a configuration. It cannot reveal masked values, because logs and fact caches keep what a module
    returns. Nobody can read the old credentials of a mapping.
  - If the application or the entry has no history, the list is empty.
  - C(docs/guide/history.md) explains what the history keeps, and who may read it.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.info_attributes
  - holdfast.sso._ssod.actiongroup
options:
  application:
    description:
      - The application's name. It is required with O(config) or O(principal).
    type: str
  config:
    description:
      - The name of a configuration.
    type: str
  principal:
    description:
      - The principal of a mapping, such as C(user:alice).
    type: str
  version:
    description:
      - Read this version of O(config). If it is not kept, the task fails and says why. The audit log records the read.
    type: int
  since:
    description:
      - List only the changes from this time on. Give it with a time zone, such as C(2026-11-23T12:00:00Z).
    type: str
seealso:
  - module: holdfast.sso.history
"""

EXAMPLES = r"""
- name: Read who has changed what in the last 7 days
  holdfast.sso.history_info:
    since: "{{ '%Y-%m-%dT%H:%M:%SZ' | strftime(now().timestamp() - 7 * 86400, utc=true) }}"
  become: true
  register: week

- name: List the versions of the gateway's configuration
  holdfast.sso.history_info:
    application: payroll
    config: gateway
  become: true
  register: gateway

- name: Read which host it had in version 3
  holdfast.sso.history_info:
    application: payroll
    config: gateway
    version: 3
  become: true
  register: old
"""

RETURN = r"""
changes:
  description: The changes, newest first.
  returned: success, without O(config) and O(principal)
  type: list
  elements: dict
  contains:
    time:
      description: When it happened.
      type: str
    application:
      description: The application's name.
      type: str
    kind:
      description: V(application), V(config) or V(mapping).
      type: str
    name:
      description: The name of the application or configuration, or the principal of the mapping.
      type: str
    action:
      description: V(create), V(change), V(rollback), V(delete), V(undelete) or V(destroy).
      type: str
    version:
      description: The version that was written, deleted, undeleted or destroyed.
      type: int
    restored:
      description: The old version that came back, or V(null).
      type: int
    caller:
      description: Who made the change.
      type: str
    server:
      description: The server on which it was made.
      type: str
    fields:
      description: The names of what has changed.
      type: list
      elements: str
    removed:
      description: Those of the fields that have no value any more.
      type: list
      elements: str
    written_back_at:
      description: When a repair has written this change back after a restore of the database, or V(null).
      type: str
    former_version:
      description: The number that the version had before that repair, or V(null) if it is the same.
      type: int
versions:
  description: The versions of the entry, newest first.
  returned: success, with O(config) or O(principal), and without O(version)
  type: list
  elements: dict
  contains:
    version:
      description: Its number.
      type: int
    state:
      description:
        - V(current), or V(kept) or V(deleted) for a version that can come back.
        - V(destroyed), V(expired), V(unreadable), V(missing), V(lost) or V(moved) for a version that cannot.
      type: str
    written:
      description: The change that wrote it, as in RV(changes). It is V(null) if a server without history wrote it.
      type: dict
    deleted:
      description: The change that deleted it, or V(null).
      type: dict
    destroyed:
      description: The change that destroyed it, or V(null).
      type: dict
config:
  description: The version of the configuration, as M(holdfast.sso.application_config_info) returns a configuration.
  returned: success, with O(version)
  type: dict
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodClient
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import application_config_view
from ansible_collections.holdfast.sso.plugins.module_utils._store.history import ENTRY_OPTIONS, entry_path

SPEC: dict[str, t.Any] = {"application": {"type": "str"}, **ENTRY_OPTIONS, "version": {"type": "int"}, "since": {"type": "str"}}


def read_changes(api: SsodClient, params: t.Mapping[str, t.Any]) -> list[Fields]:
    query = {name: params[name] for name in ("application", "since") if params[name] is not None}
    changes: list[Fields] = []
    while True:
        page = api.find("changes", **query) or {"changes": [], "next": None}
        changes += page["changes"]
        if page["next"] is None:
            return changes
        query["after"] = page["next"]


def read_history(api: SsodClient, params: t.Mapping[str, t.Any]) -> Fields:
    path = entry_path(params)
    if path is None:
        return {"changes": read_changes(api, params)}
    if params["version"] is not None:
        return {"config": application_config_view(api.get(*path, "versions", str(params["version"])))}
    history = api.find(*path, "history")
    return {"versions": history["versions"] if history else []}


def main() -> None:
    module = SsoModule(
        SPEC,
        mutually_exclusive=[("config", "principal", "since")],
        required_by={"config": "application", "principal": "application", "version": "config"},
    )
    with module.reporting_errors():
        module.exit_unchanged(**read_history(module.api, module.params))


if __name__ == "__main__":
    main()
