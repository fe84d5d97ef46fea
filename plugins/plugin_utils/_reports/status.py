# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Writes the table with the state of the servers, for site.yml and status.yml."""

import dataclasses
import shlex
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.master import move_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.inventory import Groups, may_become_master

Fields = t.Mapping[str, t.Any]

_row = "{!s:16} {!s:10} {!s:12} {!s:>5}  {:8}  {:18}  {}".format


@dataclasses.dataclass(frozen=True, kw_only=True)
class Status:
    """`results` are those of the module server_info, in the order in which the servers were asked. `obstacles` would prevent a cluster's failover."""

    results: t.Sequence[Fields]
    environment: str
    groups: Groups
    hostvars: t.Mapping[str, Fields]
    sources: t.Sequence[str] = ()
    topology: str = ""
    obstacles: t.Sequence[t.Mapping[str, str]] = ()

    @property
    def best(self) -> Fields:
        """The answer with the newest database, or any answer."""
        answers = [each for each in self.results if "server" in each]
        return max(answers, key=lambda each: (each["environment"] or {"epoch": -1})["epoch"], default={})

    def part(self, name: str) -> Fields:
        return self.best.get(name) or {}

    @property
    def newest(self) -> Fields:
        """Has the `master` and the `epoch`. A restored database may name an earlier master."""
        environment, server = self.part("environment"), self.part("server")
        return server if environment and server["epoch"] > environment["epoch"] else environment

    @property
    def servers(self) -> t.Sequence[Fields]:
        return self.part("everywhere").get("servers") or ()


def format_status(status: Status) -> str:
    lines = [*(_describe_environment(status) if status.part("environment") else _describe_outage(status))]
    lines += [f"CLUSTER WARNING: {each['text']}" for each in status.obstacles]
    copy = status.part("local_copy")
    if copy.get("newer_rows") or copy.get("awaits_decision") or status.part("rights").get("put_back"):
        lines.append("DATABASE HAS LOST changes of values or rights: see docs/runbooks/rolled-back.md")
    return "\n\n".join(filter(None, map("\n".join, [lines, _list_servers(status), _list_candidates(status)])))


def _describe_environment(status: Status) -> t.Iterator[str]:
    environment, master = status.part("environment"), status.newest["master"]
    yield f"environment {status.environment}: master {master or 'none'}, epoch {status.newest['epoch']}, key id {environment['current_key_id'] or 'none'}"
    if environment.get("backup_file") in ("missing", "different"):
        yield f"backup: NOT VERIFIED, its file is {environment['backup_file']}: run backup_secret.yml"
    elif environment["backup_verified_at"]:
        yield f"backup: verified {environment['backup_verified_at']}, {environment['backup_place']}"
    else:
        yield "backup: NONE"
    if master in status.groups["sso_servers"] and not may_become_master(master, status.groups, status.hostvars[master]):
        yield f"INVENTORY OUT OF DATE: it lists the master {master} as a plain server. Correct it, and run site.yml"
    if loss := status.part("snapshots").get("loss"):
        yield f"VALUES VANISHED: {loss['sentence']}. See docs/runbooks/values-vanished.md"
    if problem := status.part("database").get("collation_problem"):
        yield f"SORT ORDER CHANGED: {problem}"
    for value in status.part("forgotten_changes").get("values", ()):
        yield f"PENDING: {value['application']}/{value['name']} has had a pending value since {value['staged_at']}. See docs/guide/change-a-password.md"
    yield from (f"PARTLY DELETED: {each}" for each in status.best.get("unfinished_deletions", ()))


def _describe_outage(status: Status) -> t.Iterator[str]:
    if not status.best:
        yield f"environment {status.environment}: no server answers"
        return
    name, database, copy = status.part("server")["name"], status.part("database"), status.part("local_copy")
    yield f"environment {status.environment}: {name} cannot reach the SSO database ({database['detail']})"
    if status.topology != "database_cluster" or not any(each["kind"] == "quorum" for each in status.obstacles):
        yield f"if it is lost, see docs/runbooks/database-lost.md; the newest snapshot known there is {database.get('newest_snapshot') or 'none'}"
    if copy and copy["works"]:
        yield f"{name} serves from its local copy of {copy['current_at']}"
    elif copy:
        yield f"{name} serves nothing from its local copy, because {copy['problem']}"


def _list_servers(status: Status) -> t.Iterator[str]:
    yield _row("server", "state", "mastership", "epoch", "key id", "version", "in words")
    for each in status.servers or filter(None, [status.part("server")]):
        if each.get("answers", True):
            words = each["sentence"] or each["problem"]
            yield _row(each["name"], each["state"], each["mastership"] or "-", each["epoch"], (each["key_id"] or "-")[:8], each["version"] or "-", words)
        else:
            yield f"{each['name']:16} NO ANSWER: {each['problem']}"
    enrolled, listed = {each["name"] for each in status.servers or status.best.get("servers") or ()}, set(status.groups["sso_servers"])
    for name, result in {each["item"]: each for each in status.results}.items():
        if "server" not in result and name not in enrolled:
            yield f"{name:16} NO ANSWER: {result.get('msg', '').strip().partition('\n')[0]}"
    if status.best:
        yield from (f"{name:16} not enrolled: run site.yml" for name in sorted(listed - enrolled))
        yield from (f"{name:16} is enrolled, but not in the inventory" for name in sorted(enrolled - listed))


def _list_candidates(status: Status) -> t.Iterator[str]:
    """Nothing advises a promotion while other servers are attached to the master."""
    candidates, master = status.part("everywhere").get("candidates") or (), status.newest.get("master")
    yield from (f"{each['name']} cannot become the master: {'; '.join(each['reasons'])}" for each in candidates if not each["fit"])
    has_master = any(each["answers"] and each["state"] == "attached" and each["name"] != master for each in status.servers)
    command = f"ansible-playbook holdfast.sso.promote_master -i {' -i '.join(map(shlex.quote, status.sources))}"
    for name in (each["name"] for each in candidates if each["fit"] and not move_errors(obstacles=status.obstacles, node=each["name"])):
        yield f"{name} is fit to become the master" if has_master else f"to make {name} the master: {command} -e sso_new_master={name}"
