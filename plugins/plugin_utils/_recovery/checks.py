# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether an environment can be recovered from a snapshot, or from a dump of its SSO database and a backup of its master secret."""

import dataclasses
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._ssod.layout import CONFIG, SEALED_KEYRING, SQLITE_DATABASE
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import STANDBY_TOPOLOGY, Groups
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.snapshot_source import local_file

Fields = t.Mapping[str, t.Any]
# What a host holds are files, the lines of its mark, and parts that begin like these.
DATABASE_PART, ENVIRONMENT_PART = "the database sso of PostgreSQL", "environment "


@dataclasses.dataclass(frozen=True)
class RecoveryPreflight:
    """What a recovery has, and what its hosts already hold.

    `kind` is the engine that wrote the dump, or empty if the file is no dump. `version` is that of the PostgreSQL that would restore it, or 0.
    `opener_fault` says what is missing to open the backup. With `snapshot`, the dump and the backup need not exist yet.
    """

    dump: str
    secret: str
    groups: Groups
    kind: str = ""  # what files/sso-dump-kind prints, such as "postgresql 17"
    mark: str = ""  # what the hosts of this recovery have among their parts
    opener_fault: str = ""
    topology: str = STANDBY_TOPOLOGY
    engine: str = "postgresql"
    version: int = 0
    holds: t.Mapping[str, t.Sequence[str]] | None = None
    snapshot: str = ""
    rclone_config: str = ""
    has_files: bool = False

    @property
    def dump_engine(self) -> str:
        return self.kind.partition(" ")[0]

    @property
    def dump_version(self) -> int:
        """The major version of PostgreSQL, or 0 if it is not known."""
        return int(self.kind.partition(" ")[2] or 0)

    @property
    def database_host(self) -> str:
        return choose_database_host(self.groups)

    @property
    def master(self) -> str:
        return next(iter(self.groups.get("sso_master") or self.groups.get("sso_servers") or ()), "")


def choose_database_host(groups: Groups) -> str:
    return next(iter(groups.get("sso_database") or groups.get("sso_servers") or ()), "")


def drop_stale_mark(parts: t.Sequence[str], environments: t.Collection[str]) -> list[str]:
    """A mark outlasts the removal of its environment. It does not count on a host whose ledger has only other `environments`."""
    marked = {each.removeprefix(ENVIRONMENT_PART) for each in parts if each.startswith(ENVIRONMENT_PART)}
    is_stale = marked and environments and marked.isdisjoint(environments)
    return [each for each in parts if not is_stale or each.startswith(("/", DATABASE_PART))]


def plan_recovery(recovery: RecoveryPreflight) -> dict[str, t.Any]:
    """What a recovery without errors has left to do.

    It `unpacks` its snapshot until the database and a server have all that is in it. `errors_if_empty` apply if the database turns out to
    have no data: servers run only after a recovery has filled it, so it was lost since.
    """
    holds = recovery.holds or {}
    parts, on_database_host = [part for each in holds.values() for part in each], holds[recovery.database_host]
    is_filled = any(each == SQLITE_DATABASE or each.startswith(DATABASE_PART) for each in on_database_host)
    return {
        **{name: getattr(recovery, name) for name in ("dump", "secret", "mark", "master", "database_host")},
        "is_from_sqlite": recovery.dump_engine == "sqlite",
        "environment": next((each for each in parts if each.startswith(ENVIRONMENT_PART)), ""),
        "trying_host": "" if recovery.mark in on_database_host else recovery.database_host,
        "unpacks": bool(recovery.snapshot) and not (is_filled and SEALED_KEYRING in parts),
        "errors_if_empty": [
            f"{name} holds an environment already, and the SSO database has no data: run restore_database.yml, or remove the environment"
            " there first (docs/operations/removal.md)"
            for name, each in holds.items()
            if CONFIG in each
        ],
    }


def recovery_errors(recovery: RecoveryPreflight) -> list[str]:
    """Every reason against the recovery."""
    return [*_recovery_file_errors(recovery), *_recovery_inventory_errors(recovery), *_database_dump_errors(recovery), *_host_not_empty_errors(recovery)]


def _recovery_file_errors(recovery: RecoveryPreflight) -> t.Iterator[str]:
    if recovery.snapshot:
        yield from _snapshot_errors(recovery)
    elif not os.path.isfile(recovery.dump):
        yield (
            "sso_recover_dump is not a file on this control node: -e sso_recover_dump=FILE, the dump of the SSO database. Or recover from a"
            " snapshot: -e sso_recover_snapshot=FILE_OR_PLACE"
        )
    if not recovery.snapshot and not os.path.isfile(recovery.secret):
        yield "sso_recover_secret is not a file on this control node: -e sso_recover_secret=FILE, the backup of the master secret"
    if recovery.opener_fault:
        yield (
            f"{recovery.opener_fault} (the admin key, a passphrase in sso_backup_passphrase_file, an age identity in sso_backup_identity_file,"
            " or opened shares in sso_backup_share_files)"
        )


def _snapshot_errors(recovery: RecoveryPreflight) -> t.Iterator[str]:
    if recovery.has_files:
        yield "sso_recover_snapshot replaces sso_recover_dump and sso_recover_secret: give either the snapshot or the two files"
    if local_file(recovery.snapshot) or recovery.snapshot.startswith("/"):
        return
    if ":" not in recovery.snapshot:
        yield "sso_recover_snapshot is not a file on this control node, a full path on the first server, or REMOTE:PATH of rclone"
    elif not os.path.isfile(recovery.rclone_config):
        yield f"{recovery.rclone_config} is not a file on this control node: -e sso_snapshot_rclone_config=FILE, which defines the remote of rclone"


def _recovery_inventory_errors(recovery: RecoveryPreflight) -> t.Iterator[str]:
    if not recovery.groups.get("sso_servers"):
        yield "group sso_servers is empty: name the hosts to recover to"
    left_out = sorted({recovery.database_host, recovery.master} - {"", *(recovery.holds or ())})
    if recovery.holds and left_out:
        yield f"--limit leaves out {' and '.join(left_out)}, which the recovery needs: run this without --limit"
    if recovery.topology != STANDBY_TOPOLOGY:
        yield (
            f"sso_topology is {recovery.topology}: recover to standby_promotion first, which needs one host; then make the cluster with"
            " site.yml (docs/operations/topologies.md)"
        )
    if recovery.engine == "external":
        yield "sso_database_engine is external: ask the people who run the database to restore the dump; docs/operations/recovery.md has the steps"


def _database_dump_errors(recovery: RecoveryPreflight) -> t.Iterator[str]:
    if not recovery.dump_engine:
        if os.path.isfile(recovery.dump):
            yield f"{recovery.dump} is neither a dump of PostgreSQL (pg_dump --format=custom) nor an SQLite database"
    elif (recovery.dump_engine, recovery.engine) == ("postgresql", "sqlite"):
        yield (
            "the dump is from PostgreSQL, and this inventory uses SQLite, which cannot restore it: name a host for PostgreSQL in group sso_database."
            " Only the other way is possible, from SQLite to PostgreSQL"
        )
    if recovery.version and recovery.dump_version > recovery.version:
        yield (
            f"the dump is from PostgreSQL {recovery.dump_version}, and {recovery.database_host} has or would get PostgreSQL {recovery.version}, which cannot"
            f" restore it: name a host with PostgreSQL {recovery.dump_version} or later in group sso_database"
        )


def _host_not_empty_errors(recovery: RecoveryPreflight) -> t.Iterator[str]:
    """Hosts that already have an environment, unless it comes from an interrupted recovery of the same dump."""
    for name, parts in (recovery.holds or {}).items():
        if parts and not (recovery.mark and recovery.mark in parts):
            yield f"{name} holds an environment already ({', '.join(parts)}): name empty hosts, or remove it there first (docs/operations/removal.md)"


def unsigned_errors(proof: Fields, *, adopts: bool) -> list[str]:
    if adopts or not proof["unsigned"]:
        return []
    return [
        "most rows of this database are not signed, so the servers would reject them",
        "if the old servers signed their rows, somebody has removed the signatures: use an older snapshot or dump",
        "if you trust this one, run this again with -e sso_adopt_rights=true, and read the list of adopted rights",
    ]


def list_needed_groups(principals: t.Iterable[str], renamed: t.Mapping[str, str]) -> list[str]:
    """The Unix groups that have rights, under their new names."""
    return sorted({name.removeprefix("group:") for name in (renamed.get(each, each) for each in principals) if name.startswith("group:")})


def group_errors(needed: t.Sequence[str], answers: t.Sequence[Fields]) -> list[str]:
    """Each answer is the result of `getent group` on the server `item`. That ends with 2 if a group is missing."""
    errors = []
    for answer in answers if needed else ():
        if answer.get("rc") not in (0, 2):
            errors.append(f"the groups of {answer['item']} cannot be read: {answer.get('stderr') or answer.get('msg')}")
            continue
        found = {line.partition(":")[0] for line in answer["stdout"].splitlines()}
        errors += [f"{answer['item']} has no group {group}" for group in needed if group not in found]
    advice = 'create these groups on the hosts, or give them other names in sso_recover_principals ({"group:OLD": "group:NEW"}); then run this again'
    return [*errors, advice] if errors else []
