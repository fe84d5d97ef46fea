# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether ssod needs a start, a reload or a restart, whether a restart is safe, and when it has succeeded."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.builds import Installation


class Server(t.NamedTuple):
    """A server before its restart. `status` is its answer, and is empty if it gave none.

    `may_become_master` is what its new configuration says. `database_has_master`: the database of that configuration names an active master.
    """

    status: Fields
    may_become_master: bool
    has_sealed_file: bool
    database_has_master: bool

    @property
    def own(self) -> Fields:
        return self.status.get("server") or {}

    @property
    def is_named_master(self) -> bool:
        return bool(self.own) and self.own["master"] == self.own["name"]

    @property
    def keeps_copy(self) -> bool:
        """ssod opens a sealed copy only if it may become the master. A master that was configured as a plain server still has its file."""
        if not self.may_become_master:
            return False
        if self.own.get("may_become_master"):
            return self.own["sealed_key_id"] == self.own["key_id"]
        return self.is_named_master and self.has_sealed_file

    @property
    def restart_rank(self) -> int:
        """Standbys come first: if the new version fails, they still have the keyring on their disk. The master is last, because the others need it."""
        return 2 if self.own.get("mastership", "passive") != "passive" else 0 if self.keeps_copy else 1

    @property
    def finds_master(self) -> bool:
        """After a restore, only the new database names the master. The old one may answer again, with a lower epoch."""
        environment = self.status.get("environment")
        return self.database_has_master and (not environment or environment["epoch"] < self.own["epoch"])

    @property
    def would_lose_keyring(self) -> bool:
        """A server that does not answer serves nobody, so it has nothing to lose."""
        return bool(self.own.get("key_id")) and self.own["state"] != "attached" and not (self.keeps_copy or self.finds_master)


def differences(found: Fields, wanted: Fields) -> list[str]:
    """What the module _ssod_service must do for the state `started`. `wanted` are its options."""
    unit = found["unit"]
    due = [] if unit["is_active"] and unit["is_enabled"] else ["start"]
    is_outdated = not Installation.from_fields(wanted.get("installation")).is_current
    if unit["is_active"] and (is_outdated or unit["needs_daemon_reload"] or "start" in unit["stale"]):
        due.append("restart")
    elif unit["is_active"] and "reload" in unit["stale"]:
        due.append("reload")
    return due


def is_back(before: Fields, after: Fields, version: str) -> bool:
    """Whether a server works as before its restart. systemd reports ssod as ready even without a keyring."""
    old, new = before.get("server") or {}, after.get("server")
    if not new or (version and new["version"] != version) or (old.get("state") == "attached" and new["state"] != "attached"):
        return False
    # There may have been a rotation in the meantime.
    key_id = (after["environment"] or {}).get("current_key_id") or old.get("key_id")
    return not old.get("can_decrypt") or (new["can_decrypt"] and new["key_id"] == key_id)
