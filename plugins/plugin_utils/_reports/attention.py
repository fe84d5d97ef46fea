# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides what needs attention, for sso_strict. A host that was not seen never counts as healthy."""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._client.report import delivery_concerns
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.inventory import SITE_GROUPS, Groups, may_become_master

Fields = t.Mapping[str, t.Any]


def find_concerns(*, groups: Groups, remaining: t.Sequence[str], hostvars: t.Mapping[str, Fields]) -> list[str]:
    """One sentence for each thing that needs attention. `remaining` are the hosts of this run that have not failed.

    `__sso_health` is a host's result of the module server_info.
    """
    hosts = dict.fromkeys(host for group in SITE_GROUPS for host in groups.get(group, ()))
    seen = {host: hostvars[host] for host in remaining}
    unseen = [host for host in hosts if host not in seen]
    concerns = [f"not checked, because of --limit or a failure above: {', '.join(unseen)}"] if unseen else []
    infos = {}
    for host, variables in seen.items():
        info, is_server = variables["__sso_health"], host in groups["sso_servers"]
        if not info.get("reachable", True) or "timedout" in info or (is_server and "server" not in info):
            concerns.append(f"{host} does not answer: {' '.join(info.get('msg', 'no reason is known').split())}")
            continue
        if is_server:
            infos[host] = info
            concerns += [f"{host}: {each}" for each in _server_concerns(info)]
        concerns += [f"{host}: {each}" for each in delivery_concerns(variables)]
    obstacles = [each for host in infos for each in seen[host].get("__sso_cluster_health", {}).get("member", {}).get("obstacles", ())]
    return [*concerns, *dict.fromkeys(each["text"] for each in obstacles), *_master_concerns(infos, groups, hostvars)]


def _server_concerns(info: Fields) -> t.Iterator[str]:
    server, database, copy = info["server"], info["database"], info["local_copy"]
    # ssod appends each warning to its sentence, after a semicolon. Some warnings have no field of their own.
    if server["state"] != "attached" or not server["can_encrypt"] or ";" in server["sentence"]:
        yield server["sentence"] + (f". Next: {server['next']}" if server.get("next") else "")
    yield from (f"it is not fit to be the master: {each}" for each in server.get("unfit", ()))
    if not database["reachable"]:
        yield f"it cannot reach the SSO database ({database['detail']})"
    if database.get("schema_fits") is False:
        yield "the schema of the SSO database does not fit its version: run site.yml"
    if copy and (not copy["works"] or copy["warning"]):
        yield f"its local copy is not current: {copy['problem'] or copy['warning']}"
    if copy and copy["newer_rows"]:
        yield "the SSO database has lost changes of values or rights: see docs/runbooks/rolled-back.md"


def _master_concerns(infos: t.Mapping[str, Fields], groups: Groups, hostvars: t.Mapping[str, Fields]) -> list[str]:
    """Return what needs attention in the whole environment, according to the master.

    Only the master knows its backup's file, the snapshots and the standbys at first hand.
    """
    masters = [host for host, info in infos.items() if info["server"]["mastership"] == "active" and info["environment"]]
    if len(masters) != 1:
        return [f"several servers act as the master: {', '.join(masters)}" if masters else "no active master has answered"]
    (master,) = masters
    info = infos[master]
    return [
        *_inventory_concerns(master, info, groups, hostvars[master]),
        *_environment_concerns(info),
        *_rotation_concerns(hostvars[master]["__sso_rotation_health"]),
        *_snapshot_concerns(info["snapshots"] or {}),
    ]


def _rotation_concerns(result: Fields) -> t.Iterator[str]:
    """Yield a concern if a rotation of the master secret may be incomplete. `result` is that of the module master_secret_info."""
    if "rotation" not in result:
        yield f"the master does not say whether a rotation is complete: {result.get('msg')}"
    elif result["secret"]["next_key_id"] or result["rotation"]["left"]:
        yield "a rotation of the master secret is not complete: run rotate_secret.yml"


def _inventory_concerns(master: str, info: Fields, groups: Groups, variables: Fields) -> t.Iterator[str]:
    listed, enrolled = set(groups["sso_servers"]), {each["name"] for each in info["servers"]}
    yield from (f"{host} is not enrolled: run site.yml to add it. If it was removed, take it out of the inventory" for host in sorted(listed - enrolled))
    yield from (f"{host} is enrolled, but not in the inventory: add it, or run remove_server.yml" for host in sorted(enrolled - listed))
    if not may_become_master(master, groups, variables):
        yield f"{master} is the master, but a plain server in the inventory: correct its group or its sso_may_become_master"


def _environment_concerns(info: Fields) -> t.Iterator[str]:
    if not info["environment"]["backup_verified_at"]:
        yield "the master secret has no verified backup: run backup_secret.yml"
    if since := info["environment"].get("disabled_at"):
        yield f"SSO has been disabled since {since}"
    if problem := info["database"].get("collation_problem"):
        yield f"the sort order of the SSO database has changed: {problem}"
    if (info["forgotten_changes"] or {}).get("count"):
        yield "a value has been pending for more than a day: see docs/guide/change-a-password.md"
    yield from info["unfinished_deletions"]
    yield from (f"{each['name']} cannot become the master: {'; '.join(each['reasons'])}" for each in info["standbys"] or () if not each["fit"])
    yield from (f"no standby would take over: {each}" for each in (info["takeovers"] or {}).get("prevented", ()))


def _snapshot_concerns(snapshots: Fields) -> t.Iterator[str]:
    if snapshots.get("loss"):
        yield f"{snapshots['loss']['sentence']}: see docs/runbooks/values-vanished.md"
    for place in snapshots.get("places", ()):
        if problem := place["error"] or place.get("removal_error") or (place["overdue"] and "they are overdue"):
            yield f"snapshots in {place['name']}: {problem}"
