# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Red Hat's and PGDG's packages have no pg_lsclusters. Their units say where PostgreSQL is."""

from __future__ import annotations

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.clusters import PostgresCluster, read_unit_cluster


def read(unit: str, properties: str, port: str = "") -> PostgresCluster | None:
    return read_unit_cluster(lambda command: properties if "systemctl" in command else "postgres (PostgreSQL) 16.4" if "--version" in command else port, unit)


@pytest.mark.parametrize(
    ("unit", "data", "program", "port", "expected"),
    [
        ("postgresql.service", "/var/lib/pgsql/data", "/usr/bin/postmaster", "", ("16/postgresql", "/var/lib/pgsql/data", "/usr/bin", "5432")),
        ("postgresql-16.service", "/srv/16/", "/usr/pgsql-16/bin/postgres", "5433", ("16/postgresql-16", "/srv/16", "/usr/pgsql-16/bin", "5433")),
    ],
)
def test_a_unit_names_its_cluster(unit: str, data: str, program: str, port: str, expected: tuple[str, ...]) -> None:
    cluster = read(unit, f"ExecStart={{ path={program} ; argv[]={program} -D ${{PGDATA}} ; }}\nEnvironment=PG_OOM_ADJUST_VALUE=0 PGDATA={data}", port)
    assert cluster is not None
    assert (cluster.label, cluster.configuration, cluster.binaries, cluster.port) == expected
    assert cluster.is_from_unit


def test_debians_unit_for_all_clusters_is_no_cluster() -> None:
    assert read("postgresql.service", "ExecStart={ path=/bin/true ; argv[]=/bin/true ; }\nEnvironment=") is None
