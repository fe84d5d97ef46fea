# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What site.yml does after each edit of the inventory of a running environment: it carries the edit out, or refuses before any change."""

from __future__ import annotations

import datetime
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import load_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import ownership
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.environment import EnvironmentPreflight, environment_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.server_settings import server_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.settings import Settings
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._server.standby import Server, new_standby_errors, reason_to_keep

# The group of each host, without "sso_".
INVENTORY = {"m1": "master", "m2": "standbys", "s1": "servers", "db1": "database", "web1": "clients", "mon1": "monitoring"}
ENROLLED = ("m1", "m2", "s1")
GROUPS = ("master", "standbys", "servers", "database", "clients", "monitoring", "cluster")
PLATFORM = {"python": "3.13", "has_systemd": True, "user": "root"}
TOPOLOGY = "standby_promotion"
(CA,) = load_certificates(ca.create_ca_certificate(ca.generate_private_key_pem(), "production", 1, datetime.datetime.now(datetime.UTC)))


class Situation(t.NamedTuple):
    master: str = "m1"
    standbys: tuple[str, ...] = ("m1", "m2")  # as in ssod.toml
    off: tuple[str, ...] = ()
    stopped: tuple[str, ...] = ()
    forbidden: tuple[str, ...] = ()  # sso_may_become_master: false
    engine: str = ""
    environment: str = "production"  # sso_environment, which chooses the admin key
    newer_rows: int = 0
    is_restoring: bool = False


def state_of(name: str, now: Situation, *, finds_database: bool) -> dict[str, t.Any]:
    """What the module host_state returns."""
    if name in now.off:
        return {"unreachable": True}
    if name not in ENROLLED:
        return {"host": {"parts": ["postgresql", "postgresql database"] if name == "db1" else [], "may_become_master": False}}
    host = {"parts": ["ledger", *["database"] * finds_database], "may_become_master": name in now.standbys}
    if name in now.stopped:
        return {"host": host}
    has_master = now.master in now.standbys and now.master not in now.off + now.stopped
    state = "attached" if has_master else "detached"
    return {
        "host": host,
        "server": {"name": name, "master": now.master, "key_id": "ab", "state": state, "may_become_master": name in now.standbys},
        "environment": {"id": "e", "master": now.master, "current_key_id": "ab", "master_confirmed_seconds": 1 if has_master else 99},
        "servers": [{"name": each} for each in ENROLLED],
        "local_copy": {"newer_rows": now.newer_rows},
        "rights": {"checked": True},
    }


def plan(edit: t.Mapping[str, str], now: Situation) -> str:
    """The refusals, or the hosts that may become the master afterwards. `!` marks a host that the run warns of."""
    groups = {f"sso_{group}": [name for name, own in {**INVENTORY, **edit}.items() if group in own.split()] for group in GROUPS}
    named = groups["sso_master"] + groups["sso_standbys"] + groups["sso_cluster"]
    servers = groups["sso_servers"] = sorted({*groups["sso_servers"], *named})
    engine, database = now.engine or ("postgresql" if groups["sso_database"] else "sqlite"), next(iter(groups["sso_database"]), "")
    finds_database = database == "db1" or engine == "external"
    states = {name: state_of(name, now, finds_database=finds_database) for name in servers + groups["sso_database"] + groups["sso_monitoring"]}
    present = [name for name in servers if name not in now.off]
    listed = [name for name in present if name in named and name not in now.forbidden]
    parts = {name: state["host"]["parts"] for name, state in states.items() if "host" in state}
    known = [ownership.certificate_fingerprint(CA)] if now.environment == "production" else []
    errors = ownership.foreign_ca_errors({name: {"/tls/ca.pem": ca.certificate_to_pem(CA)} for name in present}, known)
    errors += environment_errors(EnvironmentPreflight(groups, states, engine=engine, parts=parts))
    errors += new_standby_errors(states=states, listed=listed, servers=servers, topology=TOPOLOGY)
    url = "postgresql+psycopg://db/sso" if engine == "external" else None
    for name in present:
        errors += server_errors(Settings(name, groups, "a:1", "a:1", engine=engine, database_host=database, database_url=url), PLATFORM)
    if errors:
        return f"refused: {' '.join(errors)}"
    kept = [f"{name}!" for name in present if reason_to_keep(Server(name, states[name], name in listed, TOPOLOGY, now.is_restoring))]
    return " ".join(sorted(listed + kept))


HEALTHY, TAKEN_OVER, MASTER_LOST = Situation(), Situation(master="m2"), Situation(off=("m1",))
PROMOTED, EXTERNAL = Situation(master="s1", standbys=ENROLLED), Situation(engine="external")
EDITS: dict[str, tuple[dict[str, str], Situation, str]] = {
    "nothing": ({}, HEALTHY, "m1 m2"),
    "nothing, after a plain server was promoted": ({}, PROMOTED, "m1 m2 s1!"),
    "the promoted server to the standbys": ({"s1": "standbys"}, PROMOTED, "m1 m2 s1"),
    "master and standby swapped": ({"m1": "standbys", "m2": "master"}, HEALTHY, "m1 m2"),
    "master and plain server swapped": ({"m1": "servers", "s1": "master"}, HEALTHY, "m1! m2 s1"),
    "the master to the standbys": ({"m1": "standbys"}, HEALTHY, "refused: m1 is the master of this environment"),
    "a second master": ({"s1": "master"}, HEALTHY, "refused: must have exactly one"),
    "the master forbidden": ({}, Situation(forbidden=("m1",)), "m1! m2"),
    "a standby to the plain servers": ({"m2": "servers"}, HEALTHY, "m1"),
    "a standby with values that the database has lost": ({"m2": "servers"}, Situation(newer_rows=1), "m1 m2!"),
    "a standby, during a restore": ({"m2": "servers"}, Situation(is_restoring=True), "m1 m2!"),
    "a standby that has taken over": ({"m2": "servers"}, TAKEN_OVER, "m1 m2!"),
    "a master whose ssod is stopped": ({"m2": "servers"}, Situation(master="m2", stopped=("m2",)), "m1 m2!"),
    "a master that is configured as a plain server": ({"m2": "servers"}, Situation(master="m2", standbys=("m1",)), "m1 m2!"),
    "the last standby, while the master is lost": ({"m2": "servers"}, MASTER_LOST, "m2!"),
    "a plain server to the standbys": ({"s1": "standbys"}, HEALTHY, "m1 m2 s1"),
    "the same, while the master is lost": ({"s1": "standbys"}, MASTER_LOST, "refused: promote_master.yml -e sso_new_master=s1"),
    "a server to the clients": ({"s1": "clients"}, HEALTHY, "refused: sso_removed_server=s1"),
    "the same, with an external database": ({"s1": "clients", "db1": ""}, EXTERNAL, "refused: sso_removed_server=s1"),
    "a server to the monitoring": ({"m2": "monitoring"}, HEALTHY, "refused: sso_removed_server=m2"),
    "a server to the cluster": ({"m2": "cluster"}, HEALTHY, "refused: sso_topology is standby_promotion"),
    "a client to the standbys": ({"web1": "standbys"}, HEALTHY, "m1 m2 web1"),
    "the database host also a server": ({"db1": "database servers"}, HEALTHY, "m1 m2"),
    "the database to another host": ({"db1": "", "s1": "servers database"}, HEALTHY, "refused: restore_database.yml"),
    "a new first database host": ({"s1": "servers database"}, HEALTHY, "refused: restore_database.yml"),
    "a plain server dropped": ({"s1": ""}, HEALTHY, "refused: sso_removed_server=s1"),
    "a plain server dropped, with an external database": ({"s1": "", "db1": ""}, EXTERNAL, "m1 m2"),
    "the master dropped, with an external database": ({"m2": "", "db1": ""}, EXTERNAL._replace(master="m2"), "refused: m2 is the master"),
    "the group sso_master dropped": ({"m1": ""}, HEALTHY, "refused: m1 is the master"),
    "the group sso_standbys dropped": ({"m2": ""}, HEALTHY, "refused: sso_removed_server=m2"),
    "the group sso_database dropped, or the group_vars of an external one": ({"db1": ""}, HEALTHY, "refused: SQLite serves one host"),
    "all but the master dropped": ({"m2": "", "s1": "", "db1": ""}, HEALTHY, "refused: would begin an empty environment"),
    "group_vars dropped": ({}, Situation(environment="default"), "refused: m1, m2, s1: environment production"),
    "all servers dropped": (dict.fromkeys(ENROLLED, ""), HEALTHY, "refused: sso_servers"),
    "clients and monitoring dropped": ({"web1": "", "mon1": ""}, HEALTHY, "m1 m2"),
}


@pytest.mark.parametrize(("edit", "now", "expected"), EDITS.values(), ids=EDITS)
def test_edit_is_carried_out_safely_or_refused(edit: dict[str, str], now: Situation, expected: str) -> None:
    outcome = plan(edit, now)
    if expected.startswith("refused: "):
        assert outcome.startswith("refused: ")
        assert expected.removeprefix("refused: ") in outcome
    else:
        assert outcome == expected


@pytest.mark.medium
@pytest.mark.parametrize("now", [HEALTHY, TAKEN_OVER, PROMOTED, Situation(master="m2", stopped=("m2",))])
def test_no_move_of_one_or_two_hosts_takes_the_masters_role_away(now: Situation) -> None:
    moves = [{name: group} for name in INVENTORY for group in (*GROUPS, "")]
    for edit in (first | second for first in moves for second in moves):
        outcome = plan(edit, now)
        is_untouched = not {"master", "standbys", "servers"} & {(INVENTORY | edit)[now.master]}
        assert outcome.startswith("refused: ") or now.master in outcome or is_untouched, edit
