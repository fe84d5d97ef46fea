# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides what the role master must do, or why it refuses. It reads nothing, and never chooses a master for an environment that had one."""

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.protection import Protection
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.advice import advise

Fields = t.Mapping[str, t.Any]
# A master that is not part of the run counts as active for this long after its last confirmation in the database.
MAX_UNCONFIRMED_SECONDS = 15


@dataclasses.dataclass(frozen=True)
class MasterRun:
    """The run of a playbook. Only the `purpose` site continues if the master does not answer.

    `first_master` is that of a new environment. `predicted_snapshots` says whether check mode would have switched snapshots on.
    `silent` servers have not answered, each with the reason. The role server has run on the `configured` ones. `attached` follow another
    server. `backup_files` has what each server says of the recorded backup's file. `snapshot_keys` describes that file of each surveyed server.
    """

    purpose: str
    asked: str
    servers: t.Sequence[str]
    play_hosts: t.Sequence[str]
    remaining_hosts: t.Sequence[str]
    first_master: str
    silent: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    attached: t.Sequence[str] = ()
    configured: t.Sequence[str] = ()
    is_cluster: bool = False
    must_be_master: bool = False
    predicted_snapshots: bool | None = None
    check_mode: bool = False
    backup_files: t.Sequence[str] = ()
    snapshot_keys: t.Mapping[str, Fields | None] = dataclasses.field(default_factory=dict)


@dataclasses.dataclass(frozen=True)
class MasterPlan:
    master: str | None
    epoch: int
    # They open the next backup. Empty for a passphrase.
    recipients: list[str]
    needs_shares: bool
    has_new_protection: bool
    is_first_backup: bool = False
    # There is a master that has not failed in this run.
    is_available: bool = False
    # The master or its secret is missing, or another server was asked. Ask the master again afterwards.
    needs_setup: bool = False
    needs_secret: bool = False
    # No server has a verified backup with the present protection, or the key for snapshots does not belong to it.
    needs_backup: bool = False
    needs_snapshot_key_copies: bool = False
    # The verified backup on the control node.
    kept_backup: str | None = None
    # The standbys that can get the key for snapshots in this run, and all enrolled ones.
    standbys: list[str] = dataclasses.field(default_factory=list)
    all_standbys: list[str] = dataclasses.field(default_factory=list)


def server_to_ask(states: t.Mapping[str, Fields]) -> str:
    """The best server to ask: the master, or one that reaches the SSO database, or one that answers. Empty if none answers."""

    def rank(name: str) -> tuple[bool, bool, str]:
        environment = states[name].get("environment") or {}
        return not environment, environment.get("master") != name, name

    return min((name for name, state in states.items() if "server" in state), key=rank, default="")


def master_errors(run: MasterRun, state: Fields) -> list[str]:
    """Why the role must not continue. `state` is the result of the module master_state_info."""
    if not state["environment"]:
        return [
            f"{run.asked} cannot reach the SSO database, which names the master ({state['database'].get('detail') or 'no detail'}), and no other"
            " server that answers can: bring it back first (docs/runbooks/database-unreachable.md)"
        ]
    master_check = _present_master_errors if state["environment"]["master"] else _missing_master_errors
    return [*master_check(run, state["environment"]), *_secret_errors(run, state)]


def plan_master(run: MasterRun, state: Fields, protection: Protection, kept_backup: str | None) -> MasterPlan:
    """What is to do if there are no errors. `kept_backup` is the control node's copy of the recorded backup, if it has the wanted protection."""
    environment, secret = state["environment"], state["secret"]
    master = environment["master"]
    plan = MasterPlan(master, environment["epoch"], list(protection.recipients), protection.needs_shares, protection.is_new)
    if master is None:
        # Check mode makes no master, so it cannot predict more than that. With a cluster, only check mode gets here.
        return dataclasses.replace(plan, needs_setup=not run.is_cluster, needs_secret=not run.check_mode)
    if _is_left_out(run, master):
        return plan
    plan = dataclasses.replace(plan, is_available=True, needs_secret=environment["current_key_id"] is None)
    if secret is None:
        return dataclasses.replace(plan, needs_setup=True)
    recorded, key = secret["backup"] or {}, state["snapshot_key"]
    wants_key = key["wanted"] if run.predicted_snapshots is None else run.predicted_snapshots
    is_kept = kept_backup is not None and recorded.get("key_id") == secret["current_key_id"]
    # The file may be on an earlier master. If this master may not read its own, the module master_secret_backup looks at it.
    is_file_in_doubt = environment.get("backup_file") not in {None, "intact"} or not {"missing", "different"}.isdisjoint(run.backup_files)
    standbys = [name for name in _enrolled_standbys(state) if _is_available(run, name)]
    return dataclasses.replace(
        plan,
        needs_setup=plan.needs_secret,
        needs_backup=not is_kept or is_file_in_doubt or (wants_key and key["backup"] != recorded["sha256"]),
        needs_snapshot_key_copies=not all(_have_same_snapshot_key(run, master, name) for name in standbys) or (wants_key and key["has_wrong_permissions"]),
        kept_backup=kept_backup,
        standbys=standbys,
        all_standbys=_enrolled_standbys(state),
        is_first_backup=not recorded,
    )


def _have_same_snapshot_key(run: MasterRun, master: str, standby: str) -> bool:
    return {master, standby} <= run.snapshot_keys.keys() and run.snapshot_keys[master] == run.snapshot_keys[standby]


def _is_left_out(run: MasterRun, host: str | None) -> bool:
    """Whether the host was part of this run, and did not answer or failed. This is false for a host that --limit excludes."""
    return host in run.play_hosts and host not in run.remaining_hosts


def _enrolled_standbys(state: Fields) -> list[str]:
    return [each["name"] for each in state["servers"] or () if each["may_become_master"] and each["name"] != state["environment"]["master"]]


def _is_available(run: MasterRun, host: str) -> bool:
    """Whether the server answers, or the role server has just run on it. The others get their files at the next run of site.yml."""
    return host in run.remaining_hosts and (host not in run.silent or host in run.configured)


def _missing_master_errors(run: MasterRun, environment: Fields) -> t.Iterator[str]:
    if run.is_cluster:
        # In check mode on clean hosts, the cluster does not exist yet.
        if not run.check_mode or run.purpose in ("rotate", "passphrase"):
            yield "no server is the master, and the cluster decides which is: see crm_mon --one-shot on a member, and ssoctl status there"
    elif environment["current_key_id"]:
        yield (
            f"no server is the master, and the environment has a master secret ({environment['current_key_id']}): run promote_master.yml"
            " -e sso_new_master=HOST, with the host that is to be the master"
        )
    elif run.first_master not in run.remaining_hosts:
        yield (
            f"{run.first_master} must become the master of this new environment, but is not part of this run: run this again without --limit,"
            " or name another host in group sso_master"
        )
    elif run.must_be_master and not run.check_mode:
        yield f"{run.asked} has stopped being the master during this run: run this again"


def _present_master_errors(run: MasterRun, environment: Fields) -> t.Iterator[str]:
    master = environment["master"]
    if master not in run.servers:
        otherwise = "" if run.attached else ", or make another server the master with promote_master.yml -e sso_new_master=HOST"
        yield f"the master is {master}, which is not in group sso_servers: add it there (if you named a file with -i, name its folder){otherwise}"
    elif run.must_be_master and master != run.asked:
        yield f"the master has moved from {run.asked} to {master} during this run: run this again"
    elif run.purpose != "site" and master in run.silent:
        yield (
            f"{master} is the master and does not answer ({run.silent[master].strip() or 'no reason is known'}):"
            f" {advise(attached=run.attached)}, then run this again"
        )
    # If the master is part of the run and does not answer, the other hosts continue, and the end of site.yml names the master.
    elif run.purpose == "site" and master not in run.play_hosts and (environment.get("master_confirmed_seconds") or 0) >= MAX_UNCONFIRMED_SECONDS:
        yield (
            f"the hosts of this run are configured, but the master {master} is not active: {advise(attached=run.attached)}."
            " Then run site.yml to check that the hosts have the master secret"
        )


def _secret_errors(run: MasterRun, state: Fields) -> t.Iterator[str]:
    if state["environment"]["current_key_id"] or _is_left_out(run, state["environment"]["master"]):
        return
    if run.purpose == "rotate":
        yield "the environment has no master secret to rotate; run site.yml, which makes one"
    elif run.purpose == "passphrase":
        yield "the environment has no master secret yet, and so no backup; run site.yml, which makes both"
    elif unknown := [each["name"] for each in state["servers"] or () if each["name"] not in run.servers]:
        yield (
            f"no master secret was made, because it would be given to servers that the inventory does not name: {', '.join(unknown)}. If such a"
            " server is yours, add it to the inventory. If not, find out who wrote the row, and remove it with `ssoctl servers remove NAME`"
        )


def unlisted_server_errors(run: MasterRun, state: Fields) -> list[str]:
    """A server that misses a change of the environment's state would go on accepting the old admin key, or the old recipients."""
    unlisted = [each["name"] for each in state["servers"] or () if each["name"] not in run.servers]
    return [f"{name} is enrolled and not in the inventory: add it there, or remove it (remove_server.yml)" for name in unlisted]
