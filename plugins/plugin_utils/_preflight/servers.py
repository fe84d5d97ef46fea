# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which servers a playbook may add or remove, which server it asks for that, and in which order it restarts them."""

from __future__ import annotations

import typing as t

Fields = t.Mapping[str, t.Any]
Looks = t.Mapping[str, Fields]
Groups = t.Mapping[str, t.Sequence[str]]


class Summary(t.NamedTuple):
    """What the servers of an environment say. `asked` is the server to which changes are sent, or empty. `left_behind` lists
    hosts that take no part in the run and whose last report shows another version of ssod.
    """

    answering: list[str]
    environment: Fields
    enrolled: list[str]
    asked: str
    left_behind: list[str]


def summary(looks: Looks, *, removed: str = "", added: str = "", present: t.Sequence[str] = (), versions: t.Sequence[str] = ()) -> Summary:
    """`looks` has the result of server_info for each host. `present` lists the hosts that take part. `versions` lists their earlier versions of ssod."""
    answering = [name for name, look in looks.items() if "server" in look]
    informed = [looks[name] for name in answering if looks[name].get("environment")]
    first: Fields = informed[0] if informed else {}
    environment, servers = first.get("environment") or {}, first.get("servers") or ()
    # The server to add may already belong to the environment. Then it may be the only one that answers.
    is_in = ((looks.get(added) or {}).get("server") or {}).get("state") == "attached"
    excluded = {removed} if is_in else {removed, added}
    askable = [name for name in (look["server"]["name"] for look in informed) if name in answering and name not in excluded]
    master = environment.get("master")
    behind = [
        each["name"]
        for each in servers
        if each["name"] in looks and each["name"] not in present and each.get("version") and each["version"] not in versions
    ]
    return Summary(answering, environment, [each["name"] for each in servers], master if master in askable else next(iter(askable), ""), behind)


def removal_faults(host: str, groups: Groups, looks: Looks, *, rotate: t.Any, is_gone: bool) -> list[str]:
    """Every reason against removing this server. `rotate` is what the operator has said about the master secret."""
    seen = summary(looks, removed=host)
    enrolled = ", ".join(seen.enrolled)
    faults = []
    if not host:
        faults.append(f"sso_removed_server is not set: name the server with -e sso_removed_server=HOST; enrolled are {enrolled}")
    if str(rotate).lower() not in ("yes", "true", "no", "false"):
        faults.append(
            "decide about the master secret: this server held it, so copies from this server, or a backup of its disk, can open every value."
            " -e sso_rotate=yes rotates it, -e sso_rotate=no leaves it as it is"
        )
    if not seen.asked:
        faults.append("no other server answers and reaches the SSO database, which must record the removal: bring one back first")
    if not host:
        return faults
    if host not in [*groups.get("sso_servers", ()), *seen.enrolled]:
        faults.append(f"{host} is neither enrolled nor in group sso_servers: correct the name; enrolled are {enrolled}")
    if host == seen.environment.get("master"):
        faults.append(f"{host} is the master: make another server the master first (promote_master.yml -e sso_new_master=HOST)")
    if host in groups.get("sso_cluster", ()):
        faults.append(
            f"{host} is a member of the cluster, which may make it the master at any moment: take it off the cluster first"
            f" (crm_node --force --remove {host} on another member, with the host off), then out of group sso_cluster"
        )
    if looks.get(host, {}).get("unreachable") and not is_gone:
        faults.append(
            f"{host} does not answer, and would not be wiped: bring it back, or, if it is lost for good, run this with"
            " -e sso_server_is_gone=true, and destroy its disk, which may hold the master secret"
        )
    return faults


def addition_faults(host: str, groups: Groups, looks: Looks) -> list[str]:
    """Every reason against adding this server."""
    seen = summary(looks, added=host)
    faults = []
    if not host:
        faults.append("sso_new_server is not set: name the host with -e sso_new_server=HOST, and put it into group sso_servers, or sso_standbys")
    elif host not in groups.get("sso_servers", ()):
        faults.append(f"{host} is not in group sso_servers: put it there, or into sso_standbys if it is to be a standby")
    if not seen.asked:
        faults.append("no server of the environment answers and reaches the SSO database: bring one back, or make the environment with site.yml")
    if seen.environment and not seen.environment.get("master"):
        faults.append("no server is the master, so a new server would get no keyring: run promote_master.yml -e sso_new_master=HOST first")
    if host in groups.get("sso_cluster", ()):
        faults.append(f"{host} is in group sso_cluster: a member is added with site.yml, which forms the cluster anew")
    look = looks.get(host, {})
    if look.get("unreachable"):
        faults.append(f"{host} cannot be reached: {look.get('msg') or 'no reason is known'}")
    return faults


class Running(t.NamedTuple):
    """One server before a restart. `findings` is the output of tasks/run.yml. `is_written` is used in check mode: it is true if a real run
    would change a file that needs a restart. `keeps_copy` is true if the server has a keyring after a start without the master.
    """

    findings: t.Sequence[str]
    is_written: bool = False
    mastership: str = "passive"
    keeps_copy: bool = False

    @property
    def is_outdated(self) -> bool:
        """Whether it runs another version or configuration than the one on its disk."""
        return "stopped" not in self.findings and ("outdated" in self.findings or self.is_written)

    @property
    def turn(self) -> int:
        """The place in the order of restarts. Standbys come first: if the new version fails, they still have the keyring on their disk.
        The master comes last, because the others need it.
        """
        if self.mastership != "passive":
            return 2
        return 0 if self.keeps_copy else 1


def restart_order(servers: t.Mapping[str, Running]) -> list[str]:
    """The servers that need a restart, in the order in which they get it."""
    return sorted((name for name, server in servers.items() if server.is_outdated), key=lambda name: (servers[name].turn, name))
