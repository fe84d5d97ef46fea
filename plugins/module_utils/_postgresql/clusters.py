# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Finds the PostgreSQL clusters of this host. Debian and Ubuntu list them with pg_lsclusters. Red Hat and PGDG have one unit for each."""

from __future__ import annotations

import glob
import os
import pathlib
import re
import shlex
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.plan import read_block

# pg_upgradecluster writes this into start.conf of the old cluster, and keeps the cluster.
UPGRADED = re.compile(r"was upgraded to a newer major version.*^manual$", re.DOTALL | re.MULTILINE)
UNIT_FILES = ("/usr/lib/systemd/system/postgresql*.service", "/etc/systemd/system/postgresql*.service")

# Runs a command of the shell, and returns what it prints.
Shell = t.Callable[[str], str]


class PostgresCluster(t.NamedTuple):
    version: str
    name: str
    data_directory: str
    port: str
    configuration: str  # the directory with postgresql.conf
    binaries: str
    unit: str
    log: str  # a pattern of the shell

    @property
    def label(self) -> str:
        return f"{self.version}/{self.name}"

    @property
    def is_from_unit(self) -> bool:
        """Then no package has initialized its data, has made its conf.d, or starts it at boot."""
        return not self.unit.startswith("postgresql@")

    @property
    def needs_initdb(self) -> bool:
        return self.is_from_unit and not os.path.exists(f"{self.data_directory}/PG_VERSION")

    def read(self, name: str) -> str:
        return read_text(f"{self.configuration}/{name}")


def read_text(path: str) -> str:
    """A missing file is empty. Other people's comments may be in any encoding."""
    return pathlib.Path(path).read_bytes().decode(errors="surrogateescape") if os.path.isfile(path) else ""


def choose_cluster(clusters: t.Sequence[PostgresCluster], label: str) -> PostgresCluster:
    """The cluster with this label. Without a label, it is the only one, or else the only one that has the role's logins. Raises SsodError.

    It is never one that pg_upgradecluster has replaced, because that one has old data.
    """
    matching = [each for each in clusters if label in ("", each.label)]
    successors = {old: new for old in matching for new in clusters if _replaces(new, old)}
    if label and successors:
        new = successors[matching[0]].label
        raise SsodError("cluster-replaced", f"pg_upgradecluster has replaced {label} with {new}: set sso_database_cluster to {new}")
    candidates = [each for each in matching if each not in successors]
    if len(candidates) > 1:
        candidates = [each for each in candidates if read_block(each.read("pg_ident.conf")) is not None]
    if len(candidates) == 1:
        return candidates[0]
    if not clusters:
        raise SsodError("no-cluster", "this host has no PostgreSQL cluster: install PostgreSQL with site.yml, or make a cluster (Debian: pg_createcluster)")
    labels = ", ".join(each.label for each in clusters)
    raise SsodError("several-clusters", f"this host has these PostgreSQL clusters: {labels}. Set sso_database_cluster to the one for the SSO database")


def _replaces(new: PostgresCluster, old: PostgresCluster) -> bool:
    """An old cluster that runs again is somebody's way back."""
    is_retired = UPGRADED.search(old.read("start.conf")) and not os.path.exists(f"{old.data_directory}/postmaster.pid")
    return bool(is_retired) and new.name == old.name and float(new.version) > float(old.version)


def find_clusters(shell: Shell) -> list[PostgresCluster]:
    if clusters := parse_clusters(shell("pg_lsclusters --no-header")):
        return clusters
    units = sorted({os.path.basename(path) for pattern in UNIT_FILES for path in glob.glob(pattern) if "@" not in path})
    return [cluster for cluster in (read_unit_cluster(shell, unit) for unit in units) if cluster]


def parse_clusters(listing: str) -> list[PostgresCluster]:
    """The clusters in the output of `pg_lsclusters --no-header`."""
    clusters = []
    for version, name, port, _status, _owner, data_directory, *log in map(str.split, listing.splitlines()):
        places = f"/etc/postgresql/{version}/{name}", f"/usr/lib/postgresql/{version}/bin", f"postgresql@{version}-{name}.service"
        clusters.append(PostgresCluster(version, name, data_directory, port, *places, " ".join(log)))
    return clusters


def read_unit_cluster(shell: Shell, unit: str) -> PostgresCluster | None:
    """None if the unit names no data directory, like Debian's postgresql.service."""
    properties = shell(f"systemctl show --property Environment,ExecStart {shlex.quote(unit)}")
    data, program = re.search(r"\bPGDATA=([^\s\"]+)", properties), re.search(r"\bpath=(\S+)", properties)
    if not data or not program:
        return None
    directory, binaries = os.path.normpath(data[1]), os.path.dirname(program[1])
    postgres = shlex.quote(os.path.join(binaries, "postgres"))
    version = re.search(r"[0-9]+", shell(f"{postgres} --version"))
    port = shell(f"cd {shlex.quote(directory)} && {{ sed -n 4p postmaster.pid || {postgres} -C port -D .; }}") or "5432"
    return PostgresCluster(version[0], unit[: -len(".service")], directory, port, directory, binaries, unit, f"{directory}/log/*") if version else None
