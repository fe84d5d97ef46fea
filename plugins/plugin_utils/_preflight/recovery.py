# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether an environment can be recovered from a dump of its SSO database and a backup of its master secret."""

from __future__ import annotations

import os
import typing as t


class Dump(t.NamedTuple):
    """The dump to recover. `kind` is what files/sso-dump-kind prints about it, such as "postgresql 17". Empty if it is no dump."""

    path: str
    kind: str = ""
    sha256: str = ""

    @property
    def engine(self) -> str:
        return self.kind.partition(" ")[0]

    @property
    def version(self) -> int:
        """The major version of PostgreSQL, or 0 if it is not known."""
        return int(self.kind.partition(" ")[2] or 0)


class Target(t.NamedTuple):
    """The new environment. `version` is the major version of the PostgreSQL that restores the dump, or 0 if it is not known. `holds` lists
    the parts of an environment that each host of this run has already, and the checksum of the dump that they come from.
    """

    groups: t.Mapping[str, t.Sequence[str]]
    topology: str
    engine: str
    version: int
    holds: t.Mapping[str, t.Sequence[str]]

    @property
    def database_host(self) -> str:
        return next(iter(self.groups.get("sso_database") or self.groups.get("sso_servers") or ()), "")

    @property
    def master(self) -> str:
        return next(iter(self.groups.get("sso_master") or self.groups.get("sso_servers") or ()), "")


def recovery_faults(dump: Dump, secret: str, opener_fault: str, target: Target) -> list[str]:
    """Every reason against the recovery. `opener_fault` says what is missing to open the backup, or is empty."""
    faults = []
    if not os.path.isfile(dump.path):
        faults.append("sso_recover_dump names no file on this control node: -e sso_recover_dump=FILE, the dump of the SSO database")
    if not os.path.isfile(secret):
        faults.append("sso_recover_secret names no file on this control node: -e sso_recover_secret=FILE, the backup of the master secret")
    if opener_fault:
        faults.append(
            f"{opener_fault} (the passphrase in sso_backup_passphrase_file, an age identity in sso_backup_identity_file,"
            " or opened shares in sso_backup_share_files)"
        )
    return [*faults, *_target_faults(target), *_dump_faults(dump, target), *_holding(dump, target)]


def _target_faults(target: Target) -> t.Iterator[str]:
    if not target.groups.get("sso_servers"):
        yield "group sso_servers is empty: name the hosts to recover to"
    left_out = sorted({target.database_host, target.master} - {"", *target.holds})
    if target.holds and left_out:
        yield f"--limit leaves out {' and '.join(left_out)}, which the recovery needs: run this without --limit"
    if target.topology != "standby_promotion":
        yield (
            f"sso_topology is {target.topology}: recover to standby_promotion first, which needs one host; then make the cluster with"
            " site.yml (docs/operations/topologies.md)"
        )
    if target.engine == "external":
        yield "sso_database_engine is external: ask the people who run the database to restore the dump; docs/operations/recovery.md has the steps"


def _dump_faults(dump: Dump, target: Target) -> t.Iterator[str]:
    if not dump.engine:
        if os.path.isfile(dump.path):
            yield f"{dump.path} is neither a dump of PostgreSQL (pg_dump --format=custom) nor an SQLite database"
    elif (dump.engine, target.engine) == ("postgresql", "sqlite"):
        yield (
            "the dump is from PostgreSQL, and this inventory uses SQLite, which cannot take it: name a host for PostgreSQL in group sso_database."
            " Only the other way is possible, from SQLite to PostgreSQL"
        )
    if target.version and dump.version > target.version:
        yield (
            f"the dump is from PostgreSQL {dump.version}, and {target.database_host} has or would get PostgreSQL {target.version}, which cannot"
            f" restore it: name a host with PostgreSQL {dump.version} or later in group sso_database"
        )


def _holding(dump: Dump, target: Target) -> t.Iterator[str]:
    """Hosts that already have an environment, unless it comes from an interrupted recovery of the same dump."""
    for name, parts in target.holds.items():
        if parts and not (dump.sha256 and dump.sha256 in parts):
            yield f"{name} holds an environment already ({', '.join(parts)}): name empty hosts, or remove it there first (docs/operations/removal.md)"


def secret_backups(abouts: t.Mapping[str, t.Mapping[str, t.Any]]) -> list[dict[str, t.Any]]:
    """The backups of the master secret, the newest last. `abouts` has the content of each FILE.about.json."""
    found = [
        {"path": path.removesuffix(".about.json"), **{name: about[name] for name in ("made_at", "sha256", "protection")}} for path, about in abouts.items()
    ]
    return sorted(found, key=lambda backup: backup["made_at"])
