# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether a run has the hosts and the variables that its playbook needs. It asks no host."""

import dataclasses
import difflib
import typing as t

from ansible.module_utils.parsing.convert_bool import boolean
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.inventory import SITE_GROUPS, Groups, inventory_group_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import abbreviate_names

CERTIFIED_GROUPS = ("sso_servers", "sso_database", "sso_monitoring")


@dataclasses.dataclass(frozen=True)
class Run:
    """What the guard knows of one run of a playbook: its inventory, its --limit and its variables.

    `limited_to` has the hosts that --limit leaves, or None without --limit. `value` returns a variable, or None if it is not set. `unknown_variables`
    are set, but Holdfast does not use them. `find_hosts` returns the hosts of the inventory that match a pattern.
    """

    groups: Groups
    sources: t.Sequence[str]
    limited_to: t.AbstractSet[str] | None
    value: t.Callable[[str], t.Any]
    unknown_variables: t.Sequence[str]
    find_hosts: t.Callable[[str], t.Sequence[str]]

    def hosts(self, *groups: str) -> list[str]:
        return list(dict.fromkeys(host for group in groups for host in self.groups.get(group, ())))

    def is_set(self, variable: str) -> bool:
        return self.value(variable) not in (None, "", [])

    def is_true(self, variable: str) -> bool:
        return bool(boolean(self.value(variable), strict=False))


# Returns the reasons why a run lacks something.
Need = t.Callable[[Run], list[str]]


def _limit_errors(run: Run, hosts: t.Sequence[str], what: str) -> list[str]:
    if not hosts or run.limited_to is None or not run.limited_to.isdisjoint(hosts):
        return []
    return [f"--limit leaves out {what} ({abbreviate_names(hosts)}), where this playbook has work to do: run it without --limit"]


def _in_limit(*groups: str) -> Need:
    """Return the need that --limit leaves a host of these groups, if they have any."""
    return lambda run: _limit_errors(run, run.hosts(*groups), f"every host of {' and '.join(filter(run.hosts, groups))}")


def _group(*names: str) -> Need:
    """Return the need that the inventory has a host in one of these groups, and that --limit leaves one."""
    return lambda run: inventory_group_errors(run.groups, run.sources, next(filter(run.hosts, names), names[0])) or _in_limit(*names)(run)


def _variable(name: str, hint: str, unless: t.Sequence[str] = ()) -> Need:
    def need(run: Run) -> list[str]:
        if any(map(run.is_set, (name, *unless))):
            return []
        typo = "".join(f", but {each} is" for each in difflib.get_close_matches(name, run.unknown_variables, 1, 0.8))
        return [f"{name} is not set{typo}: {hint}"]

    return need


def _chosen_host(variable: str, otherwise: Need = lambda run: []) -> Need:
    """Return the need that `variable` matches a host of the run. If the variable is not set, `otherwise` applies."""

    def need(run: Run) -> list[str]:
        pattern = run.value(variable)
        if pattern is None:
            return otherwise(run)
        if hosts := run.find_hosts(pattern):
            return _limit_errors(run, hosts, variable)
        return inventory_group_errors(run.groups, run.sources) or [
            f"{variable} is {pattern or 'empty'}, and the inventory has no such host: name one of {abbreviate_names(run.hosts(*CERTIFIED_GROUPS, 'all'))}"
        ]

    return need


def _named_server(variable: str, choices: t.Callable[[Run], list[str]]) -> Need:
    def need(run: Run) -> list[str]:
        if inventory_group_errors(run.groups, run.sources):
            return []  # the choices would be incomplete
        host, hint = str(run.value(variable)), f"set {variable} to one of {abbreviate_names(choices(run))}, with -e {variable}=HOST"
        if not run.is_set(variable):
            return _variable(variable, hint)(run)
        return [] if host in run.hosts("sso_servers") else [f"{variable} is {host}, which is not in group sso_servers: add it there, or {hint}"]

    return need


def _named_in_limit(variable: str, group: str = "sso_servers") -> Need:
    return lambda run: _limit_errors(run, list({str(run.value(variable))}.intersection(run.hosts(group))), variable)


def _possible_masters(run: Run) -> list[str]:
    members = run.hosts("sso_cluster") if run.value("sso_topology") in ("cluster", "database_cluster") else []
    return members or run.hosts("sso_standbys", "sso_master", "sso_servers")


def _keyring_keepers(run: Run) -> list[str]:
    return run.hosts("sso_standbys", "sso_master", "sso_cluster") or run.hosts("sso_servers")


def _inventory(run: Run) -> list[str]:
    return inventory_group_errors(run.groups, run.sources)


def _managed_database(run: Run) -> list[str]:
    return DATABASE(run) if run.value("sso_database_engine") in (None, "postgresql") else []


def _own_cluster(run: Run) -> list[str]:
    is_foreign = (run.value("sso_topology"), run.value("sso_database_engine")) == ("database_cluster", "external")
    return ["others manage this cluster, because sso_database_engine is external: ask them to bring its quorum back"] if is_foreign else []


def _backup_for_dump(run: Run) -> list[str]:
    need = _variable("sso_recover_secret", "name the backup of the master secret, with -e sso_recover_secret=FILE", unless=["sso_recover_snapshot"])
    return need(run) if run.is_set("sso_recover_dump") else []


def _strictness(run: Run) -> list[str]:
    """Refuse a value of sso_strict that is neither true nor false. Ansible would read a misspelt value as false, and the run would report success."""
    value = str(run.value("sso_strict"))
    is_valid = not run.is_set("sso_strict") or value.lower() in ("true", "yes", "on", "1", "false", "no", "off", "0")
    return [] if is_valid else [f"sso_strict is {value}: use true or false"]


SERVER = _group("sso_servers")
DATABASE = _in_limit("sso_database")
STORE_HOST = _chosen_host("sso_store_host", otherwise=SERVER)
SITE_HOST = _in_limit(*SITE_GROUPS)
ROTATE_HINT = (
    "this server held the master secret, so a copy of its disk can open every value. -e sso_rotate=yes rotates the secret, -e sso_rotate=no leaves it as it is"
)

NEEDS: dict[str, list[Need]] = {
    "add_server": [SERVER, _managed_database, _named_server("sso_new_server", lambda run: run.hosts("sso_servers")), _named_in_limit("sso_new_server")],
    "answer_lost_master": [SERVER],
    "backup_environment": [SERVER, DATABASE, _chosen_host("sso_drill_host")],
    "backup_secret": [SERVER],
    "change_passphrase": [SERVER],
    # The role password checks the other variables, because they may be variables of the target.
    "change_password": [_inventory, _chosen_host("sso_target", otherwise=lambda run: _limit_errors(run, ["localhost"], "the control node"))],
    "control_node": [_group(*CERTIFIED_GROUPS)],
    "drill": [_chosen_host("sso_drill_host", otherwise=lambda run: _group("sso_database" if run.hosts("sso_database") else "sso_servers")(run))],
    "event_listener": [_group("sso_event_listener")],
    "exposure": [SERVER, _variable("sso_principal", "name the host or person, as in -e sso_principal=certificate:web1 or -e sso_principal=user:alice")],
    "export_store": [STORE_HOST],
    "import_original": [STORE_HOST, _variable("sso_original_files", "name the files to import, with -e sso_original_files=FILE,FILE")],
    "import_store": [STORE_HOST],
    "import_variables": [
        _inventory,
        STORE_HOST,
        _variable("sso_application", "name the application that gets the values, with -e sso_application=NAME"),
        _variable("sso_prefix", "choose the variables with -e sso_prefix=PREFIX, or -e sso_variables=NAME,NAME", unless=["sso_variables"]),
    ],
    "issue_certificate": [SERVER, _variable("sso_program", "give the program a DNS name, as in -e sso_program=billing.example.com")],
    "promote_master": [SERVER, _named_server("sso_new_master", _possible_masters)],
    "rebuild_cluster": [
        _group("sso_cluster"),
        _managed_database,
        _own_cluster,
        _variable("sso_lost_members", "name the members that are off for good, with -e sso_lost_members=HOST,HOST"),
    ],
    "recover": [
        SERVER,
        DATABASE,
        _variable(
            "sso_recover_snapshot",
            "add -e sso_recover_snapshot=FILE_OR_PLACE, or else -e sso_recover_dump=FILE -e sso_recover_secret=FILE",
            unless=["sso_recover_dump"],
        ),
        _backup_for_dump,
    ],
    # The inventory may have lost the host to remove already.
    "remove_client": [SERVER, _variable("sso_removed_client", "name the client with -e sso_removed_client=HOST")],
    "remove_cluster_master": [_group("sso_cluster")],
    "remove_server": [
        SERVER,
        _managed_database,
        _variable("sso_removed_server", "name the server with -e sso_removed_server=HOST"),
        _variable("sso_rotate", ROTATE_HINT),
        lambda run: [] if run.is_true("sso_server_is_gone") else _named_in_limit("sso_removed_server")(run),
    ],
    "renew_certificates": [_group(*CERTIFIED_GROUPS, "sso_clients")],
    "restore_database": [SERVER, _managed_database],
    "restore_secret": [SERVER, _named_server("sso_restore_host", _keyring_keepers), _named_in_limit("sso_restore_host")],
    "rotate_ca": [SERVER, _managed_database],
    "rotate_ca_step": [SERVER, _managed_database, _variable("sso_ca_to", "run rotate_ca.yml or undo_rotate_ca.yml, which set it")],
    "rotate_secret": [SERVER],
    "site": [_inventory, _strictness, lambda run: SITE_HOST(run) if run.is_true("sso_strict") else []],
    "status": [_group("sso_servers", "sso_clients"), _strictness],
    "undo_rotate_ca": [SERVER, _managed_database],
}
# A run without these only warns. Clients and Prometheus may also be down, and site.yml may be part of a playbook for all hosts.
OPTIONAL_NEEDS: dict[str, list[Need]] = {
    "remove_client": [_named_in_limit("sso_removed_client", "sso_clients")],
    "rotate_ca_step": [_in_limit("sso_monitoring"), _in_limit("sso_clients")],
    "site": [SITE_HOST],
}


def find_errors(playbook: str, run: Run) -> list[str]:
    return list(dict.fromkeys(error for need in NEEDS[playbook] for error in need(run)))


def find_warnings(playbook: str, run: Run) -> list[str]:
    return [warning for need in OPTIONAL_NEEDS.get(playbook, ()) for warning in need(run)]
