# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether site.yml would begin a new environment where one exists. That may be on these hosts, or in the control node's folder."""

import dataclasses
import glob
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.environment_id import GUIDE, OWN_FOLDER
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import Groups

RESTORE = "run restore_database.yml (docs/runbooks/database-lost.md)"


@dataclasses.dataclass(frozen=True)
class Survey:
    """What is known of all hosts. `silent` hosts did not answer. `parts` lists for each host what it has:

    keyring, ledger: a sealed copy of the master secret, and a ledger with a master secret
    sqlite, postgresql: an SSO database that its ssod uses, and any PostgreSQL
    database, empty database, other database: what a server has found at the URL of the inventory
    postgresql database, no postgresql database: whether the host's PostgreSQL has an SSO database
    """

    groups: Groups
    parts: t.Mapping[str, t.Sequence[str]]
    engine: str = "postgresql"
    silent: t.Sequence[str] = ()
    backup_dir: str = ""
    is_new: bool = False
    key_holders: t.Collection[str] = ()

    def having(self, *wanted: str) -> list[str]:
        return sorted(name for name, parts in self.parts.items() if set(wanted) & set(parts))

    @property
    def holders(self) -> list[str]:
        """The servers that have a master secret or have seen one, even if their ssod does not run."""
        return sorted({*self.having("keyring", "ledger"), *(name for name in self.key_holders if name in self.parts)})

    @property
    def is_database_new(self) -> bool:
        if self.having("empty database"):
            return True
        if self.engine == "sqlite":
            return not set(self.holders) & set(self.having("sqlite"))
        names = list(self.groups.get("sso_database", ()))
        used = names if set(names) == set(self.groups.get("sso_cluster", ())) else names[:1]  # without a cluster, servers use the first host
        hosts = [self.parts[name] for name in used if name in self.parts]
        is_blank = bool(hosts) and all("postgresql" not in parts or "no postgresql database" in parts for parts in hosts)
        return is_blank and not self.having("database")

    @property
    def shows_environment(self) -> bool:
        """Whether a host that answers has an environment."""
        return bool(self.holders or self.having("database", "postgresql database"))


def new_environment_errors(survey: Survey) -> t.Iterator[str]:
    holders, in_sqlite = survey.holders, sorted(set(survey.holders) & set(survey.having("sqlite")))
    if in_sqlite and survey.engine != "sqlite":
        yield (
            f"{_have(in_sqlite)} an environment already, and the SSO database of this inventory is a new one: the run would begin an empty"
            " environment there. To keep the data, run backup_environment.yml with the inventory as it was, then recover.yml with the new one"
            f" (docs/operations/topologies.md, From one server to several). If the SQLite file is lost, {RESTORE}. To delete the environment, see"
            " docs/operations/removal.md"
        )
    elif strangers := survey.having("other database"):
        yield (
            f"{_have(strangers)} an environment already, and the SSO database of this inventory has another one. Correct the inventory, or"
            f" {RESTORE}. To move the {'host' if len(strangers) == 1 else 'hosts'} to the other environment, see docs/operations/removal.md"
        )
    elif holders and survey.is_database_new:
        yield (
            f"{_have(holders)} an environment already, and the SSO database of this inventory is a new one, or has lost its data: the run would"
            f" begin an empty environment there. To get the data back, {RESTORE}. To give up all values and begin again, see"
            " docs/operations/removal.md"
        )
    elif not survey.shows_environment:
        yield from _used_folder_errors(survey)


def _used_folder_errors(survey: Survey) -> t.Iterator[str]:
    """New servers cannot ask an external database yet, and it may have the folder's environment. The role master decides then."""
    silent = [name for name in survey.silent if name in survey.groups.get("sso_servers", ())]
    if not (survey.is_database_new or survey.is_new or silent) or not (survey.backup_dir and glob.glob(f"{glob.escape(survey.backup_dir)}/*.age")):
        return
    if silent and not survey.is_new:
        yield f"{', '.join(silent)} did not answer, and may have the environment of this folder. If so, bring the host back, and {RESTORE}"
    yield (
        f"the run would begin a new environment, but {survey.backup_dir} has backups of an existing one. If its hosts are lost, run"
        " recover.yml to get the values back"
        f" (docs/operations/recovery.md). A new environment never gets the CA or the passphrase of another one. So to begin one, {OWN_FOLDER} ({GUIDE})"
    )


def _have(names: t.Sequence[str], limit: int = 10) -> str:
    more = f" and {len(names) - limit} more" if len(names) > limit else ""
    return f"{', '.join(names[:limit])}{more} {'has' if len(names) == 1 else 'have'}"
