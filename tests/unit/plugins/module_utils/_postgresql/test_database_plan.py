# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every difference from what the role database makes is found, so that the role repairs it."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql import plan
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.clusters import parse_clusters

MAIN = "17 main 5432 online postgres /var/lib/postgresql/17/main /var/log/postgresql/postgresql-17-main.log\n"
OTHER = "15 sso  5433 down,recovery postgres /srv/sso /var/log/postgresql/postgresql-15-sso.log\n"
BLOCK = "hostssl sso ssod all cert map=sso\nhost sso all all reject\n"
MARKED = f"# BEGIN holdfast.sso\n{BLOCK}# END holdfast.sso\n"
REPLICATION = "# BEGIN holdfast.sso replication\nhost replication all all reject\n# END holdfast.sso replication\n"
ROLE = {"may_log_in": True, "has_other_rights": False, "settings": ["work_mem=8MB", "lock_timeout=0"]}
DATABASE = {"owner": "ssod", "encoding": "UTF8", "is_public": False}


@pytest.mark.parametrize(
    ("listing", "label", "chosen"),
    [
        (MAIN, "", ("17", "main", "/var/lib/postgresql/17/main", "5432")),
        (MAIN + OTHER, "15/sso", ("15", "sso", "/srv/sso", "5433")),
        (MAIN + OTHER, "", None),
        (MAIN, "15/sso", None),
        ("", "", None),
    ],
)
def test_the_cluster_is_the_named_one_or_the_only_one(listing: str, label: str, chosen: tuple[str, ...] | None) -> None:
    cluster = plan.choose_cluster(parse_clusters(listing), label)
    assert (cluster[:4] if cluster else None) == chosen


def test_the_refusal_names_the_clusters_to_choose_from() -> None:
    assert "17/main, 15/sso. Set sso_database_cluster" in plan.cluster_choice_error(parse_clusters(MAIN + OTHER))
    assert "has no PostgreSQL cluster" in plan.cluster_choice_error([])


def test_a_package_is_missing_unless_it_is_completely_installed_and_would_stay() -> None:
    statuses = "manual installed\nmarked installed\nautomatic installed\ninterrupted half-configured\nremoved config-files\n"
    states = "Package: marked\nArchitecture: amd64\nAuto-Installed: 0\n\nPackage: automatic\nArchitecture: amd64\nAuto-Installed: 1\n\n"
    missing = ["automatic", "interrupted", "removed", "unknown"]
    assert plan.missing_packages(["manual", "marked", *missing], statuses, states) == missing


@pytest.mark.parametrize(
    ("text", "is_there"),
    [
        (f"{REPLICATION}{MARKED}local all postgres peer\n", True),
        ("", False),
        (BLOCK, False),
        (MARKED.replace("reject", "trust"), False),
        (MARKED.replace("# END", "host all all all trust\n# END"), False),
        (MARKED.replace("host sso all all reject\n", ""), False),
        (MARKED + MARKED.replace("reject", "trust"), False),
    ],
)
def test_a_block_must_have_exactly_our_lines(text: str, is_there: bool) -> None:
    assert plan.has_block(text, BLOCK) is is_there


def test_settings_that_others_gave_the_owner_are_no_difference() -> None:
    assert plan.is_database_complete({"role": ROLE, "database": DATABASE}, "ssod", {"lock_timeout": "0"})


@pytest.mark.parametrize(
    "difference",
    [
        {"role": None},
        {"role": ROLE | {"may_log_in": False}},
        {"role": ROLE | {"has_other_rights": True}},
        {"role": ROLE | {"settings": None}},
        {"role": ROLE | {"settings": ["lock_timeout=1s"]}},
        {"database": None},
        {"database": DATABASE | {"owner": "postgres"}},
        {"database": DATABASE | {"encoding": "LATIN1"}},
        {"database": DATABASE | {"is_public": True}},
    ],
)
def test_each_difference_of_the_database_or_its_owner_is_found(difference: dict[str, t.Any]) -> None:
    assert not plan.is_database_complete({"role": ROLE, "database": DATABASE} | difference, "ssod", {"lock_timeout": "0"})


@pytest.mark.parametrize(("database", "is_refused"), [(None, False), (DATABASE, False), (DATABASE | {"encoding": "LATIN1"}, True)])
def test_only_a_database_with_another_encoding_is_refused(database: dict[str, t.Any] | None, is_refused: bool) -> None:
    assert bool(plan.encoding_errors({"role": None, "database": database}, "sso")) is is_refused
