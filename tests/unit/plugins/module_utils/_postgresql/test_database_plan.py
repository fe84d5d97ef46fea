# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every difference from what the role database makes is found, so that the role repairs it."""

from __future__ import annotations

import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql import plan
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.clusters import PostgresCluster, choose_cluster, parse_clusters

MAIN = "17 main 5432 online postgres /var/lib/postgresql/17/main /var/log/postgresql/postgresql-17-main.log\n"
OTHER = "15 sso  5433 down,recovery postgres /srv/sso /var/log/postgresql/postgresql-15-sso.log\n"
BLOCK = "hostssl sso ssod all cert map=sso\nhost sso all all reject\n"
MARKED = f"# BEGIN holdfast.sso\n{BLOCK}# END holdfast.sso\n"
REPLICATION = "# BEGIN holdfast.sso replication\nhost replication all all reject\n# END holdfast.sso replication\n"
LOCAL = "local all postgres peer\n"
UPGRADED = "# This cluster was upgraded to a newer major version. The old\n# cluster has been preserved.\n\nmanual\n"
ROLE = {"may_log_in": True, "has_other_rights": False, "settings": ["work_mem=8MB", *(f"{name}={value}" for name, value in plan.SESSION.items())]}
DATABASE = {"owner": "ssod", "encoding": "UTF8", "is_public": False}


def make_cluster(root: pathlib.Path, label: str, files: t.Mapping[str, str]) -> PostgresCluster:
    (folder := root / label).mkdir(parents=True)
    for name, text in files.items():
        (folder / name).write_text(text)
    version, name = label.split("/")
    return PostgresCluster(version, name, str(folder), "5432", str(folder), "", "", "")


@pytest.mark.parametrize(
    ("listing", "label", "chosen"),
    [(MAIN, "", ("17", "main", "/var/lib/postgresql/17/main", "5432")), (MAIN + OTHER, "15/sso", ("15", "sso", "/srv/sso", "5433"))],
)
def test_the_cluster_is_the_named_one_or_the_only_one(listing: str, label: str, chosen: tuple[str, ...]) -> None:
    assert choose_cluster(parse_clusters(listing), label)[:4] == chosen


@pytest.mark.parametrize(
    ("old", "new", "label", "outcome"),
    [
        pytest.param({}, {}, "", "clusters: 15/main, 17/main. Set sso_database_cluster", id="both are new"),
        pytest.param({}, {}, "16/main", "clusters: 15/main, 17/main. Set sso_database_cluster", id="the named one is missing"),
        pytest.param({"pg_ident.conf": MARKED}, {}, "", "chose 15/main", id="a package has made an empty one"),
        pytest.param({"pg_ident.conf": MARKED, "start.conf": UPGRADED}, {"pg_ident.conf": MARKED}, "", "chose 17/main", id="pg_upgradecluster"),
        pytest.param({"start.conf": UPGRADED}, {}, "15/main", "set sso_database_cluster to 17/main", id="the inventory names the old one"),
        pytest.param({"start.conf": UPGRADED, "postmaster.pid": ""}, {}, "15/main", "chose 15/main", id="the way back"),
        pytest.param({"pg_ident.conf": MARKED, "start.conf": "manual\n"}, {"pg_ident.conf": MARKED}, "", "Set sso_database_cluster", id="a copy by hand"),
    ],
)
def test_of_two_clusters_only_the_one_with_the_present_data_is_chosen(
    tmp_path: pathlib.Path, old: dict[str, str], new: dict[str, str], label: str, outcome: str
) -> None:
    try:
        text = "chose " + choose_cluster([make_cluster(tmp_path, "15/main", old), make_cluster(tmp_path, "17/main", new)], label).label
    except SsodError as error:
        text = error.detail
    assert outcome in text


def test_a_host_without_a_cluster_is_refused() -> None:
    with pytest.raises(SsodError, match="has no PostgreSQL cluster"):
        choose_cluster([], "")


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (REPLICATION + MARKED + LOCAL, REPLICATION + MARKED + LOCAL),
        ("", MARKED),
        (LOCAL, MARKED + LOCAL),
        (REPLICATION + MARKED.replace("reject", "trust") + LOCAL, REPLICATION + MARKED + LOCAL),
        (MARKED.replace("# END", "host all all all trust\n# END"), MARKED),
        (MARKED.replace("host sso all all reject\n", ""), MARKED),
        (MARKED + LOCAL + MARKED.replace("reject", "trust"), MARKED + LOCAL),
        (f"# BEGIN holdfast.sso\n{LOCAL}", MARKED + LOCAL),
    ],
)
def test_a_block_gets_exactly_our_lines_and_other_lines_stay(before: str, after: str) -> None:
    assert plan.with_block(before, BLOCK.splitlines(), at_top=True) == after


def test_a_new_block_at_the_end_begins_on_its_own_line() -> None:
    assert plan.with_block("# theirs", BLOCK.splitlines(), at_top=False) == f"# theirs\n{MARKED}"


def test_a_quote_does_not_end_a_setting() -> None:
    assert plan.format_settings({"listen_addresses": "a'b"}).endswith("listen_addresses = 'a''b'\n")


def test_settings_that_others_gave_the_owner_are_no_difference() -> None:
    assert plan.list_statements({"role": ROLE, "database": DATABASE}) == []


@pytest.mark.parametrize(
    ("difference", "repair"),
    [
        ({"role": None}, "CREATE ROLE ssod"),
        ({"role": ROLE | {"may_log_in": False}}, "ALTER ROLE ssod LOGIN"),
        ({"role": ROLE | {"has_other_rights": True}}, "NOSUPERUSER"),
        ({"role": ROLE | {"settings": None}}, "SET search_path TO 'public'"),
        ({"role": ROLE | {"settings": ["lock_timeout=1s"]}}, "SET lock_timeout TO '0'"),
        ({"database": None}, "LOCALE 'C' LOCALE_PROVIDER libc; REVOKE ALL"),
        ({"database": DATABASE | {"owner": "postgres"}}, "OWNER TO ssod"),
        ({"database": DATABASE | {"is_public": True}}, "REVOKE ALL"),
    ],
)
def test_each_difference_of_the_database_or_its_owner_is_repaired(difference: dict[str, t.Any], repair: str) -> None:
    assert repair in "; ".join(plan.list_statements({"role": ROLE, "database": DATABASE} | difference))


@pytest.mark.parametrize(("database", "is_refused"), [(None, False), (DATABASE, False), (DATABASE | {"encoding": "LATIN1"}, True)])
def test_only_a_database_with_another_encoding_is_refused(database: dict[str, t.Any] | None, is_refused: bool) -> None:
    assert bool(plan.encoding_errors({"role": None, "database": database})) is is_refused
