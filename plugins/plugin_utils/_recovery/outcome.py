# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether a recovery or a restore is complete, and what is left if not. It reads nothing."""

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import server_states

Fields = t.Mapping[str, t.Any]
GUIDE = "docs/operations/recovery.md#recover"
HEALTH_WARNING = 1  # the exit code of ssoctl check-health
SEE_STATUS = "See `ssoctl status` there, and run this again"


@dataclasses.dataclass(frozen=True, kw_only=True)
class Verdict:
    """`errors` fail the run. If the environment `is_working` all the same, site.yml can do the rest. `attention` is for a person to judge."""

    proved: list[str]
    silent: list[str]
    is_working: bool
    errors: list[str]
    attention: list[str]


def judge_environment(*, tested: Fields, distribution: Fields, hosts: t.Mapping[str, Fields], health: Fields) -> Verdict:
    """The master has given `tested`, the result of server_info with a self-test, its `distribution`, and the `health` of ssoctl check-health.

    `hosts` are the servers that must work. Each has the results `connected` and `undelivered` of roles/recovery/tasks/verify.yml.
    """
    states = server_states(tested)
    # A server without the database passes the self-test.
    outdated = [name for name, each in hosts.items() if not each["connected"].get("database", {}).get("reachable", True)]
    faults = [
        *(f"ssod does not answer on {name}: {each['connected'].get('msg')}. {SEE_STATUS}" for name, each in hosts.items() if "server" not in each["connected"]),
        *(f"{name} serves old values: it does not reach the database. {SEE_STATUS}" for name in outdated),
        *(f"this server does not work: {each}. {SEE_STATUS}" for each in states["unproved"]),
        *([f"not every server has the master secret: {distribution['msg']}"] if distribution.get("failed") else []),
        *([] if "server" in tested else [f"the master has not tested the servers: {tested.get('msg')}. {SEE_STATUS}"]),
    ]
    left = [f"the deliveries of {name} have failed, see above: correct that, and run site.yml" for name, each in hosts.items() if each["undelivered"]]
    if "server" in tested and not (tested["environment"] or {}).get("backup_verified_at"):
        left.append("the master secret has no verified backup: run backup_secret.yml")
    reported = f"the master reports: {health['stdout'].partition(' | ')[0] or health.get('stderr')}"
    attention = [reported] if health["rc"] == HEALTH_WARNING else []
    left += [reported] if health["rc"] > HEALTH_WARNING else []
    return Verdict(proved=sorted(states["proved"]), silent=states["silent"], is_working=not faults, errors=[*faults, *left], attention=attention)


def describe_recovery(*, note: Fields, environment: str, seconds: float, master: str, proved: t.Sequence[str]) -> list[str]:
    """`note` is what the recovery has recorded on the host of the database. It is empty if an earlier run was complete."""
    tested = f"  {master} is the master; the self-test passed on {', '.join(proved)}"
    if not note:
        return ["an earlier run has recovered these hosts from the same source, so this run has recovered no data", tested]
    proof, taken = note["proof"], note["taken"]
    return [
        f"environment {proof['environment_id']} is recovered, as {environment}, in {seconds} s",
        tested,
        f"  the old servers, now removed: {', '.join(taken['removed_servers'])}",
        f"  {proof['opened']} of {proof['values']} values were opened before; epoch {taken['epoch']}",
        "next: if the CA is a new one, give the programs and the clients its certificates. Store the values again that you have changed since",
        f"  {note.get('taken_at') or 'the time of the data'}, because a client that has such a value refuses the older one ({GUIDE})",
        "  If an old host comes back, no program may use it, because it belongs to the old environment",
        "  If anybody may have the disks of the old servers, run rotate_secret.yml",
    ]


def describe_rights(*, adopted: t.Sequence[str], unsigned: t.Sequence[str]) -> list[str]:
    not_adopted = (
        "these rows have no valid signature, and were not adopted. Delete what you did not grant. To adopt the rest, run this again with"
        " -e sso_adopt_rights=true"
    )
    lists = {"these rights were adopted. Check them, and withdraw what you did not grant": adopted, not_adopted: unsigned}
    return [line for heading, rows in lists.items() if rows for line in (heading, *(f"  {row}" for row in rows))]
