# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether restore_database.yml may start, which server fills the database, and what an interrupted run has left to do."""

import base64
import dataclasses
import functools
import json
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import STANDBY_TOPOLOGY, Groups
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.snapshot_source import local_file

Fields = t.Mapping[str, t.Any]

# `ssoctl database restore` raises the epoch by this much. So a database with such an epoch has been restored.
EPOCH_INCREASE = 1_000_000
# After this time, a run that was never completed no longer counts if the environment works. Somebody has completed it by hand.
MAX_NOTE_SECONDS = 86400
MAX_LEDGERS = 10


@dataclasses.dataclass(frozen=True)
class Restore:
    """`states` has the result of the module host_state for each host of the run. `now` is in seconds since 1970. The other fields are
    sso_topology, sso_database_engine, sso_snapshot, sso_recover_dump, sso_replace_database and sso_newer_rows.
    """

    states: t.Mapping[str, Fields]
    groups: Groups
    now: float
    topology: str = STANDBY_TOPOLOGY
    engine: str = "postgresql"
    snapshot: str = ""
    dump: str = ""
    replace: bool = False
    newer_rows: str = "auto"

    def hosts(self, *groups: str) -> list[str]:
        return list(dict.fromkeys(name for group in groups for name in self.groups.get(group, ())))

    @functools.cached_property
    def servers(self) -> dict[str, Fields]:
        """The state of each server whose host answers."""
        return {name: self.states[name] for name in self.hosts("sso_servers") if "ledger" in self.states.get(name, {}).get("host", {})}

    @functools.cached_property
    def survivors(self) -> list[str]:
        return [name for name, state in self.servers.items() if state["host"]["ledger"]["environments"]]

    @property
    def candidates(self) -> list[str]:
        """The hosts that may become the master, and that answer. The inventory may still list a promoted server as a plain one."""
        names = self.hosts("sso_master", "sso_standbys", "sso_cluster") or self.hosts("sso_servers")
        if self.topology == STANDBY_TOPOLOGY:
            names += [name for name, state in self.servers.items() if name not in names and state["host"].get("may_become_master")]
        return [name for name in names if name in self.servers]

    @functools.cached_property
    def database(self) -> Fields:
        """What the SSO database of the inventory has. If no server reaches it, the `error` of one."""
        answers = [state["host"]["database"] for state in self.servers.values() if state["host"]["database"]]
        return max(answers, key=lambda each: ("error" not in each, each["has_data"]), default={"error": "no server has ssod"})

    @property
    def silent_members(self) -> list[str]:
        return [name for name in self.hosts("sso_cluster", "sso_quorum_device") if "host" not in self.states.get(name, {})]

    @property
    def unlisted_members(self) -> list[str]:
        """The members that the inventory lacks. All members must name one, because a member that was off may have missed a removal."""
        lists = (self.servers[name]["host"]["cluster_members"] for name in self.hosts("sso_cluster") if name in self.servers)
        known = [set(each) for each in lists if each]
        return sorted(set.intersection(*known).difference(self.hosts("sso_cluster"))) if known else []

    @property
    def lacks_member(self) -> bool:
        """Whether a member was removed, and has no successor yet. The members and the quorum device then have an even number."""
        members, is_ours = self.hosts("sso_cluster"), self.topology == "cluster" or self.engine != "external"
        return len(members) == 1 or (bool(members) and is_ours and len(self.hosts("sso_cluster", "sso_quorum_device")) % 2 == 0)

    @property
    def request(self) -> dict[str, t.Any]:
        return {"snapshot": self.snapshot, "dump": self.dump, "replace": self.replace}

    @functools.cached_property
    def continued(self) -> tuple[str, Fields] | None:
        """The server and the note of an interrupted run that has filled the database."""
        is_working = all(state.get("server", {}).get("can_encrypt") for state in self.servers.values())
        for name in self.candidates:
            note = self.servers[name]["host"]["restore_note"]
            if not note or note["environment_id"] != self.database.get("environment") or self.database["epoch"] < note["min_epoch"]:
                continue
            # With `replace`, another request is a new restore. Without it, that would be refused, and the first one would stay incomplete.
            if (note["request"] == self.request or not self.replace) and not (is_working and abs(self.now - note["began"]) > MAX_NOTE_SECONDS):
                return name, note
        return None


def plan_restore(restore: Restore) -> dict[str, t.Any]:
    """Decide whether the run may start, which server fills the database, and what an interrupted run has left to do.

    errors            the reasons against the run. If there is one, the other members are missing
    server            fills the database. `is_master` says whether it is the master now
    note              what an interrupted run has recorded, if that run has filled the database. `request` is for a new note
    newer_rows        what to do with the newer rows of the local copies: restore, keep or discard
    snapshot_hosts    look for snapshots. `saved_places` is what the servers remember of the places
    ledger_hosts      have the ledgers to read
    environments      the `key_ids` that each environment of the ledgers requires, and the `min_epoch` of its restored database
    sets_up_database  whether PostgreSQL must be set up
    silent_members    the hosts of a cluster that do not answer
    lacks_member      whether the cluster has too few members for site.yml
    """
    if errors := [*_argument_errors(restore), *_host_errors(restore)] or list(_database_errors(restore)):
        return {"errors": errors}
    server, note = restore.continued or (min(restore.candidates, key=lambda name: _rank(restore.servers[name])), {})
    ledgers = {name: restore.servers[name]["host"]["ledger"] for name in restore.survivors}
    # Equal files are read once. Those with the highest epoch come first, and among them those of the master and the standbys.
    ranked = sorted(ledgers, key=lambda name: (-max(each["epoch"] for each in ledgers[name]["environments"].values()), name not in restore.candidates))
    is_cluster_filled = restore.topology == "database_cluster" and "error" not in restore.database
    return {
        "errors": [],
        "server": server,
        "is_master": _is_master(restore.servers[server]),
        "note": note,
        "request": restore.request,
        "newer_rows": _choose_newer_rows(restore.newer_rows, note.get("request", restore.request)),
        "snapshot_hosts": [name for name in restore.candidates if name == server or name in restore.survivors],
        "ledger_hosts": list({ledgers[name]["sha256"]: name for name in reversed(ranked)}.values())[::-1][:MAX_LEDGERS],
        "environments": _describe_environments(ledgers.values(), restore.database.get("epoch", 0)),
        "sets_up_database": restore.engine == "postgresql" and not is_cluster_filled,
        "silent_members": restore.silent_members,
        "lacks_member": restore.lacks_member,
        "saved_places": [place for state in restore.servers.values() for place in (state.get("snapshots") or {}).get("places", ()) if place["snapshot"]],
    }


def choose_plays(plan: Fields, *, topology: str, check_mode: bool) -> dict[str, t.Any]:
    """Which plays of restore_database.yml have work. `source` is what the run opens: a `dump`, a `snapshot`, or "" if an earlier run has.

    site.yml refuses a cluster with a dead or missing member. Then the servers still need the address of the database, unless that is part of
    the cluster.
    """
    is_incomplete = bool(plan["silent_members"] or plan["lacks_member"])
    role = "database_cluster" if topology == "database_cluster" else "database"
    return {
        "source": "" if plan["note"] else "dump" if plan["request"]["dump"] else "snapshot",
        "database_role": role if plan["sets_up_database"] and not (plan["note"] or check_mode) else "",
        "runs_site": not (is_incomplete or check_mode),
        "runs_only_servers": is_incomplete and topology == "cluster" and not check_mode,
    }


def _choose_newer_rows(choice: str, request: Fields) -> str:
    """Whoever names a snapshot or a dump may want its older state. A place stands for its newest snapshot."""
    if choice != "auto":
        return choice
    return "keep" if request["dump"] or request["snapshot"].endswith(".snapshot") or local_file(request["snapshot"]) else "restore"


def _describe_environments(ledgers: t.Iterable[Fields], present_epoch: int) -> dict[str, Fields]:
    environments: dict[str, Fields] = {}
    for name, seen in (each for ledger in ledgers for each in ledger["environments"].items()):
        known = environments.get(name, {"key_ids": [], "min_epoch": present_epoch + EPOCH_INCREASE})
        environments[name] = {"key_ids": sorted({*known["key_ids"], *seen["key_ids"]}), "min_epoch": max(known["min_epoch"], seen["epoch"] + EPOCH_INCREASE)}
    return environments


def _is_master(state: Fields) -> bool:
    server = state.get("server") or {}
    return bool(server.get("mastership", "passive") != "passive" or (server.get("managed_by") == "cluster" and server["mandate"]))


def _rank(state: Fields) -> tuple[bool, ...]:
    """The master stays the master. Otherwise, take the server that needs the least: one with the keyring, or one on which a run has begun."""
    return not _is_master(state), "keyring" not in state["host"]["parts"], not state["host"]["restore_note"]


def _argument_errors(restore: Restore) -> t.Iterator[str]:
    if restore.snapshot and restore.dump:
        yield "sso_snapshot and sso_recover_dump are both set: name only one of them"
    if restore.dump and not os.path.isfile(restore.dump):
        yield f"sso_recover_dump is {restore.dump}, which is not a file on this control node"
    if left_out := [name for name in restore.hosts("sso_servers", "sso_database") if name not in restore.states]:
        yield f"--limit leaves out {', '.join(left_out)}, and a restore needs the ledgers of all servers: run this without --limit"


def _host_errors(restore: Restore) -> t.Iterator[str]:
    if not restore.survivors:
        yield (
            "no server that answers has an environment: start one that has. If all servers are lost, run recover.yml"
            " (docs/operations/recovery.md). For a new environment, run site.yml"
        )
    elif not restore.candidates:
        yield "no host answers that may become the master: put a new host or a server into group sso_master"
    elif restore.topology != STANDBY_TOPOLOGY and not any("agent" in restore.servers[name]["host"]["parts"] for name in restore.candidates):
        yield "no member of the cluster has survived: set sso_topology to standby_promotion for the restore, and then make the cluster with site.yml"
    for name in restore.unlisted_members:
        yield f"{name} is a member of the cluster, and group sso_cluster lacks it: put it back, even if it is dead. remove_server.yml removes a member"


def _database_errors(restore: Restore) -> t.Iterator[str]:
    database, replace = restore.database, "add -e sso_replace_database=true"
    if restore.continued:
        return
    if database.get("has_data") and not restore.replace:
        damage = f" that cannot be read ({database['error']})" if "error" in database else ""
        yield f"the SSO database has data{damage}. To save that data on this control node and replace it, {replace}"
    elif not restore.replace and (users := [name for name, state in restore.servers.items() if (state.get("environment") or {}).get("current_key_id")]):
        yield f"{users[0]} still uses a database that has data, and the inventory names another one. To give up the changes since the snapshot, {replace}"
    if "error" in database and restore.engine == "external":
        yield f"no server reaches the database at sso_database_url: {database['error']}. Ask its owners for an empty database or schema"
    if "error" in database and restore.topology == "database_cluster" and restore.silent_members:
        yield f"the SSO database must be set up, which needs all members of the cluster: bring {', '.join(restore.silent_members)} back first"
    elif "error" in database and restore.topology == "database_cluster" and restore.lacks_member:
        yield "the SSO database must be set up, which needs all members of the cluster: name a successor for the removed one in the inventory"


def join_ledgers(slurped: t.Sequence[Fields]) -> str:
    """One file with all ledgers in these results of ansible.builtin.slurp."""
    ledgers = [ledger for each in slurped for ledger in json.loads(base64.b64decode(each["content"]))["ledgers"]]
    return json.dumps({"format": "holdfast ledger 1", "ledgers": ledgers})


def choose_backups(backups: t.Sequence[Fields], needed: t.Sequence[str], held: t.Sequence[str]) -> list[Fields]:
    """Those of the backups that give a server the secrets that it lacks. Each has its `key_ids`, and the earlier ones are preferred."""
    missing, chosen = set(needed) - set(held), []
    for backup in backups:
        if missing & set(backup["key_ids"]):
            chosen.append(backup)
            missing -= set(backup["key_ids"])
    return chosen
