# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides what a playbook may do with the servers: which to add or remove, and which to send changes to."""

import typing as t

STANDBY_TOPOLOGY = "standby_promotion"

ServerInfo = t.Mapping[str, t.Any]  # the result of the module server_info on one host, also if it failed
ServerInfos = t.Mapping[str, ServerInfo]  # by host
Groups = t.Mapping[str, t.Sequence[str]]


def abbreviate_names(names: t.Sequence[str], limit: int = 10) -> str:
    """The first names, and the number of the others, because an environment can have hundreds of servers."""
    return ", ".join(names) if len(names) <= limit else f"{', '.join(names[:limit])} and {len(names) - limit} more"


def candidate_hosts(groups: Groups, topology: str) -> list[str]:
    """The hosts that can replace a lost master, in this order."""
    if topology != STANDBY_TOPOLOGY:
        return list(groups.get("sso_cluster", ()))
    return [*groups.get("sso_standbys", ()), *groups.get("sso_master", ())]


def environment_summary(
    infos: ServerInfos, removed: str = "", added: str = "", present: t.Sequence[str] = (), versions: t.Sequence[str] = ()
) -> dict[str, t.Any]:
    """What the servers say about the environment. `versions` are those that the `present` hosts had before the run."""
    answering = [name for name, info in infos.items() if "server" in info]
    connected = [infos[name] for name in answering if infos[name].get("environment")]
    first = connected[0] if connected else {}
    environment, servers = first.get("environment") or {}, first.get("servers") or ()
    # The server to add may already belong to the environment. Then it may be the only one that answers.
    is_attached = ((infos.get(added) or {}).get("server") or {}).get("state") == "attached"
    excluded = {removed} if is_attached else {removed, added}
    usable = [name for name in (info["server"]["name"] for info in connected) if name in answering and name not in excluded]
    # Only a server with the keyring can sign a change.
    usable = [name for name in usable if infos[name]["server"].get("key_id")] or usable
    master = environment.get("master")
    absent = [each for each in servers if each["name"] in infos and each["name"] not in present]
    return {
        "answering": answering,
        "environment": environment,
        "enrolled": [each["name"] for each in servers],
        "asked": master if master in usable else next(iter(usable), ""),
        "left_behind": [each["name"] for each in absent if each.get("version") and each["version"] not in versions],
    }


def left_out_of_rotation(infos: ServerInfos, named: t.Sequence[str], follows_removal: bool) -> list[str]:
    """The servers that need not have the next secret before it becomes the current one."""
    summary = environment_summary(infos)
    silent = [name for name in summary["enrolled"] if name not in summary["answering"]] if follows_removal else []
    return list(dict.fromkeys([*named, *silent]))


def removal_errors(host: str, groups: Groups, looks: ServerInfos, rotate: t.Any = "", is_gone: bool = False, leaving: ServerInfo | None = None) -> list[str]:
    """Every reason against removing this server. `leaving` is the plan by which it leaves its cluster."""
    if leaving and leaving["errors"]:
        return list(leaving["errors"])  # the other reasons may follow from these
    steps = leaving["steps"] if leaving else []
    summary = environment_summary(looks, removed=host)
    enrolled = ", ".join(summary["enrolled"])
    errors = []
    if not host:
        errors.append(f"sso_removed_server is not set: name the server with -e sso_removed_server=HOST; enrolled are {enrolled}")
    if str(rotate).lower() not in ("yes", "true", "no", "false"):
        errors.append(
            "decide about the master secret: this server held it, so copies from this server, or a backup of its disk, can open every value."
            " -e sso_rotate=yes rotates it, -e sso_rotate=no leaves it as it is"
        )
    if not summary["asked"]:
        errors.append("no other server answers and reaches the SSO database, which must record the removal: bring one back first")
    if not host:
        return errors
    if host not in [*groups.get("sso_servers", ()), *summary["enrolled"]] and not steps:
        errors.append(f"{host} is neither enrolled nor in group sso_servers: correct the name; enrolled are {enrolled}")
    if host == summary["environment"].get("master") and not any("sso-master-clone" in step["moved"] for step in steps):
        errors.append(f"{host} is the master: make another server the master first (promote_master.yml -e sso_new_master=HOST)")
    if host in groups.get("sso_cluster", ()) and not leaving:
        errors.append(
            f"{host} is a member of the cluster, which others manage and which may make it the master at any moment: ask them to take it off"
            " the cluster, then move it from group sso_cluster to sso_servers"
        )
    if looks.get(host, {}).get("unreachable") and not is_gone:
        errors.append(
            f"{host} does not answer, and would not be wiped: bring it back, or, if it is lost for good, run this with"
            " -e sso_server_is_gone=true, and destroy its disk, which may hold the master secret"
        )
    return errors


def addition_errors(host: str, groups: Groups, looks: ServerInfos) -> list[str]:
    """Every reason against adding this server."""
    summary = environment_summary(looks, added=host)
    errors = []
    if not host:
        errors.append("sso_new_server is not set: name the host with -e sso_new_server=HOST, and put it into group sso_servers, or sso_standbys")
    elif host not in groups.get("sso_servers", ()):
        errors.append(f"{host} is not in group sso_servers: put it there, or into sso_standbys if it is to be a standby")
    if not summary["asked"]:
        errors.append("no server of the environment answers and reaches the SSO database: bring one back, or make the environment with site.yml")
    if summary["environment"] and not summary["environment"].get("master"):
        errors.append("no server is the master, so a new server would get no keyring: run promote_master.yml -e sso_new_master=HOST first")
    if host in groups.get("sso_cluster", ()):
        errors.append(f"{host} is in group sso_cluster: a member is added with site.yml, which forms the cluster again")
    info = looks.get(host, {})
    if info.get("unreachable"):
        errors.append(f"{host} cannot be reached: {info.get('msg') or 'no reason is known'}")
    return errors


def server_states(info: ServerInfo, proof: ServerInfo | None = None) -> dict[str, t.Any]:
    """The states of all servers, and their names by state. `proof` is a later result of server_info, with a self-test."""
    servers = _polled_server_states(proof or {}) or _polled_server_states(info)
    answering = [each for each in servers if each["answers"]]
    return {
        "servers": servers,
        "answering": sorted(each["name"] for each in answering),
        "silent": sorted(each["name"] for each in servers if not each["answers"]),
        "proved": [each["name"] for each in servers if each["proved"]],
        "unproved": [f"{each['name']}: {each['problem']}" for each in answering if each["proved"] is False],
    }


def _polled_server_states(info: ServerInfo) -> list[t.Mapping[str, t.Any]]:
    return list((info.get("everywhere") or {}).get("servers") or ())
