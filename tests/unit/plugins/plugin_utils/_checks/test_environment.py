# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The errors in an inventory or its hosts that prevent a run, and their messages to the operator."""

from __future__ import annotations

import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks import environment as checks


def environment_errors(*fields: t.Any, **named: t.Any) -> list[str]:
    return checks.environment_errors(checks.EnvironmentPreflight(*fields, **named))


Arguments = dict[str, t.Any]

GROUPS = {
    "sso_servers": ["m1", "m2", "s1"],
    "sso_master": ["m1"],
    "sso_standbys": ["m2"],
    "sso_database": ["db1"],
}
CLUSTER = {"sso_servers": ["c1", "c2", "c3", "s1"], "sso_cluster": ["c1", "c2", "c3"], "sso_database": ["c1", "c2", "c3"]}


def inventory(groups: t.Mapping[str, list[str]] | None = None, topology: str = "standby_promotion", **changes: t.Any) -> Arguments:
    groups = {**GROUPS, **(groups or {})} if topology == "standby_promotion" else groups or CLUSTER
    return {"groups": groups, "topologies": dict.fromkeys(("m1", "s1"), topology), **changes}


def server_info(name: str, master: str | None = "m1", enrolled: t.Sequence[str] = ("m1", "m2", "s1"), environment: str = "e1") -> dict[str, t.Any]:
    return {
        "server": {"name": name, "key_id": "ab" if master else None},
        "environment": {"id": environment, "master": master, "current_key_id": "ab" if master else None},
        "servers": [{"name": each} for each in enrolled],
    }


def hosts(infos: dict[str, t.Any], **arguments: t.Any) -> Arguments:
    return {"looks": infos, **arguments}


def unreachable(before: Arguments, *names: str) -> Arguments:
    return hosts(before["looks"] | {name: {"unreachable": True} for name in names})


def check_environment(inventory: Arguments, hosts: Arguments) -> list[str]:
    return environment_errors(**inventory, **hosts)


def running(*names: str, **info_arguments: t.Any) -> Arguments:
    return hosts({name: server_info(name, **info_arguments) for name in names})


NEW_HOSTS = hosts({name: {"msg": "ssod does not answer"} for name in GROUPS["sso_servers"]})


def only_error(messages: list[str]) -> str:
    assert len(messages) == 1, messages
    return messages[0]


def test_complete_inventory_is_accepted_for_new_and_existing_hosts() -> None:
    assert check_environment(inventory(), NEW_HOSTS) == []
    assert check_environment(inventory(), running("m1", "m2", "s1")) == []
    assert check_environment(inventory(), running("m1", "m2", "s1", master="m2")) == []
    assert check_environment(inventory({"sso_servers": ["only"], "sso_master": [], "sso_standbys": [], "sso_database": []}, engine="sqlite"), hosts({})) == []
    assert check_environment(inventory(topology="database_cluster", database_address="192.0.2.40/24"), hosts({})) == []


def test_inventory_file_is_refused_if_its_folder_is_needed(tmp_path: pathlib.Path) -> None:
    hosts_file = tmp_path / "hosts.yml"
    hosts_file.touch()
    (tmp_path / "groups.yml").touch()
    message = only_error(check_environment(inventory({"sso_servers": ["s1"]}, sources=[str(hosts_file)]), running("s1", "m1")))
    assert "m1 is in group sso_master and not in group sso_servers; m2 is in group sso_standbys" in message
    assert f"-i {tmp_path}," in message
    # Without any plain server, an inventory that consists of this file alone has no group sso_servers.
    assert f"-i {tmp_path}," in only_error(
        check_environment(inventory({"sso_servers": [], "sso_master": [], "sso_standbys": []}, sources=[str(hosts_file)]), NEW_HOSTS)
    )


def test_groups_outside_sso_servers_are_refused(tmp_path: pathlib.Path) -> None:
    both = [str(tmp_path / "hosts.yml"), str(tmp_path / "groups.yml")]
    for path in both:
        pathlib.Path(path).touch()
    for sources in ([], both, [str(tmp_path)]):
        assert "children of sso_servers" in only_error(check_environment(inventory({"sso_servers": ["s1"]}, sources=sources), NEW_HOSTS))


def test_run_is_refused_if_the_inventory_lacks_an_enrolled_server() -> None:
    message = only_error(check_environment(inventory(), running("m1", "m2", "s1", enrolled=("m1", "m2", "s1", "s2"))))
    assert message.startswith("s2 is enrolled") and "sso_removed_server=s2" in message
    assert check_environment(inventory(engine="external"), running("m1", enrolled=("m1", "s2"))) == []


def test_refusal_does_not_list_hundreds_of_servers() -> None:
    enrolled = ("m1", "m2", "s1", *(f"t{number:03}" for number in range(500)))
    message = only_error(check_environment(inventory(), running("m1", "m2", "s1", enrolled=enrolled)))
    assert "t009 and 490 more are enrolled" in message and "t010" not in message


def test_servers_of_two_environments_are_refused() -> None:
    existing = hosts({"m1": server_info("m1"), "m2": server_info("m2"), "s1": server_info("s1", environment="e2", enrolled=["s1", "x1"])})
    assert "different environments: m1, m2; s1" in only_error(check_environment(inventory(), existing))


def test_two_inventories_are_named_and_no_restore_is_advised() -> None:
    existing = hosts({"m1": server_info("m1"), "s1": server_info("s1", environment="e2")}) | {"parts": {"s1": ["keyring", "other database"]}}
    errors = check_environment(inventory(), existing | {"sources": ["production", "staging"]})
    assert ["and e2" in errors[0], "production and staging" in errors[1], "restore_database" in str(errors)] == [True, True, False]


def test_clone_of_a_running_server_is_called_a_copy() -> None:
    existing = hosts({"m1": server_info("m1"), "s1": server_info("s1"), "new": server_info("s1")})
    assert only_error(check_environment(inventory({"sso_servers": ["m1", "m2", "s1", "new"]}), existing)).startswith("new is a copy of the machine s1")


def test_run_is_refused_if_it_would_begin_an_environment_beside_the_existing_one() -> None:
    """A server that holds a master secret has an environment, even if its ssod does not run."""
    for engine in ("postgresql", "external"):
        for stopped in (NEW_HOSTS, running("m1")):
            message = only_error(check_environment(inventory(engine=engine), stopped | {"parts": {"m1": ["keyring", "sqlite"], "db1": []}}))
            assert message.startswith("m1 has an environment already") and "backup_environment.yml" in message and "recover.yml" in message
    assert "m1, m2 have" in only_error(check_environment(inventory(), running("m1", "m2") | {"parts": {"m1": [], "m2": [], "db1": []}}))
    one = inventory({"sso_servers": ["m1"], "sso_standbys": [], "sso_database": []}, engine="sqlite")
    assert "m1 has an environment" in only_error(check_environment(one, NEW_HOSTS | {"parts": {"m1": ["keyring"]}}))


def test_run_is_accepted_if_the_environment_has_this_database_or_no_secret() -> None:
    for parts in ({"m1": ["keyring"], "db1": ["postgresql"]}, {"m1": ["keyring"]}, {"m1": ["sqlite"], "db1": []}):
        assert check_environment(inventory(), NEW_HOSTS | {"parts": parts}) == []
    one = inventory({"sso_servers": ["m1"], "sso_standbys": [], "sso_database": []}, engine="sqlite")
    assert check_environment(one, NEW_HOSTS | {"parts": {"m1": ["keyring", "sqlite"]}}) == []


def test_changed_server_name_is_refused() -> None:
    message = only_error(check_environment(inventory({"sso_servers": ["m1", "m2", "new"]}), hosts({"m1": server_info("m1"), "new": server_info("s1")})))
    assert message.startswith("the server on host new is s1")


def test_error_names_the_master_that_the_inventory_lacks() -> None:
    message = only_error(check_environment(inventory({"sso_servers": ["m2", "s1"], "sso_master": []}), running("m2", "s1", master="m2", enrolled=("m2", "s1"))))
    assert "m2 is the master of this environment: write it there, and take it out of group sso_standbys" in message
    assert "the master of a new environment" in only_error(check_environment(inventory({"sso_master": []}), NEW_HOSTS))


def test_unreachable_host_stops_the_run_only_if_others_need_it() -> None:
    existing = running("m1", "m2", "s1")
    assert check_environment(inventory(), unreachable(existing, "s1")) == []
    assert check_environment(inventory(), unreachable(existing, "m1")) == []
    assert "db1 does not answer, and the SSO database is there" in only_error(check_environment(inventory(), unreachable(existing, "db1", "s1")))
    assert check_environment(inventory(engine="external"), unreachable(existing, "db1")) == []
    assert "m1 does not answer, and is to be the master of this new environment" in only_error(check_environment(inventory(), unreachable(NEW_HOSTS, "m1")))
    assert check_environment(inventory(), unreachable(NEW_HOSTS, "s1")) == []


def test_run_is_refused_if_a_cluster_member_does_not_answer() -> None:
    whole = inventory(topology="database_cluster", database_address="192.0.2.40/24")
    assert "c2 does not answer: a cluster" in only_error(check_environment(whole, unreachable(hosts({}), "c2")))
    assert check_environment(whole, unreachable(hosts({}), "s1")) == []


def test_topology_that_contradicts_the_groups_or_hosts_is_refused() -> None:
    assert "Pacemaker still manages the master on m1" in only_error(check_environment(inventory(), hosts({}, managed=["m1"])))
    assert "group sso_cluster has 2 hosts" in only_error(check_environment(inventory({"sso_cluster": ["m1", "m2"]}), NEW_HOSTS))
    mixed = inventory() | {"topologies": {"m1": "cluster", "s1": "standby_promotion"}}
    assert "has one topology" in check_environment(mixed, NEW_HOSTS)[0]
    named = inventory({**CLUSTER, "sso_master": ["c1"]}, "cluster")
    assert "c1 is in group sso_master or sso_standbys" in only_error(check_environment(named, hosts({})))
    assert "name two members and a quorum device" in only_error(
        check_environment(inventory({"sso_servers": ["c1"], "sso_cluster": ["c1"]}, "cluster"), hosts({}))
    )
    other = inventory({**CLUSTER, "sso_database": ["db1"]}, "database_cluster")
    assert [message.partition(":")[0] for message in check_environment(other, hosts({}))] == ["sso_topology is database_cluster"] * 2


def test_only_the_groups_are_checked_if_no_host_was_asked() -> None:
    assert environment_errors(GROUPS) == []
    assert environment_errors({**GROUPS, "sso_master": []}) == []
    assert "m2 is in group sso_standbys" in only_error(environment_errors({**GROUPS, "sso_servers": ["m1", "s1"]}))


def test_unreachable_database_host_is_refused() -> None:
    infos = {"m1": server_info("m1"), "db1": {"unreachable": True}}
    assert "db1 does not answer" in only_error(environment_errors(GROUPS, looks=infos, topologies={"m1": "standby_promotion"}))


@pytest.mark.parametrize(("admitted", "is_refused"), [(["m1"], True), (["m1", "s1"], False)])
def test_new_server_needs_the_database_in_the_run_unless_that_admits_it_already(admitted: list[str], is_refused: bool) -> None:
    groups = {"sso_master": ["m1"], "sso_servers": ["m1", "s1"], "sso_database": ["db1"]}
    others = [{"item": "db1", "host": {"admitted_servers": admitted}}]
    errors = environment_errors(groups=groups, looks={"s1": {"host": {"rights_check": "new"}}}, others=others)
    assert ["add_server.yml -e sso_new_server=s1" in each for each in errors] == [True] * is_refused
