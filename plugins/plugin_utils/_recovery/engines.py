# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The commands with which a recovery turns the dump in the scratch place into the SSO database. It runs nothing.

The database has a temporary name until it is ready for the new servers. So the run after an interrupted one begins again.
"""

import dataclasses
import shlex
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._ssod.layout import SQLITE_DATABASE, STATE, USER
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.scratch import PLACE

Fields = t.Mapping[str, t.Any]


@dataclasses.dataclass(frozen=True, kw_only=True)
class Engine:
    """`user` opens the temporary database at `url`, in a unit with these `properties`. The other fields are scripts of the shell."""

    user: str
    url: str
    properties: t.Sequence[str]
    # Prints `recovered` if the SSO database has an environment.
    find: str
    load: str
    discard: str
    publish: str


def describe_sqlite() -> Engine:
    file = f"{SQLITE_DATABASE}.recovery"
    discard, install = f"rm -f {file}*", f"install --owner={USER} --group={USER}"
    return Engine(
        user=USER,
        url=f"sqlite:///{file}",
        properties=[f"User={USER}", f"ReadWritePaths={STATE}"],
        find=f"[ ! -e {SQLITE_DATABASE} ] || echo recovered",
        load=f"{install} --directory --mode=0700 {STATE}\n{discard}\n{install} --mode=0600 {PLACE}/dump {file}",
        discard=discard,
        # The last process that closes the database empties its journal. If there still is one, its changes would be lost.
        publish=f"[ ! -s {file}-wal ]\nrm -f {file}-*\nsync {file}\nmv {file} {SQLITE_DATABASE}",
    )


def describe_postgresql(cluster: Fields, *, ssoctl: str, is_from_sqlite: bool, move_to_public: str) -> Engine:
    """`move_to_public` is the text of roles/recovery/files/move-to-public.sql."""
    as_postgres, port = "/usr/sbin/runuser -u postgres --", int(cluster["port"])
    url = f"postgresql+psycopg://postgres@/sso_recovery?host=/run/postgresql&port={port}&options=-c%20role%3Dssod"

    def psql(statement: str, database: str = "postgres") -> str:
        options = f"--no-psqlrc --quiet --tuples-only --no-align --set=ON_ERROR_STOP=1 --port={port} --dbname={database}"
        return f"{as_postgres} psql {options} --command={shlex.quote(statement)}"

    if is_from_sqlite:
        fill = [
            f"install --directory --owner=postgres --mode=0700 {PLACE}/sqlite",  # even to read, SQLite may write files beside the database
            f"install --owner=postgres --mode=0600 {PLACE}/dump {PLACE}/sqlite/dump",
            f"{as_postgres} {ssoctl} database copy {PLACE}/sqlite/dump --database {shlex.quote(url)}",
        ]
    else:
        options = "--dbname=sso_recovery --role=ssod --no-owner --no-privileges --exit-on-error --single-transaction"
        fill = [f"{as_postgres} pg_restore --port={port} {options} <{PLACE}/dump", psql(move_to_public, "sso_recovery")]
    discard = psql("DROP DATABASE IF EXISTS sso_recovery WITH (FORCE)")
    locale = "LOCALE 'C' LOCALE_PROVIDER libc" if major_version(cluster) >= 15 else "LOCALE 'C'"
    create = psql(f"CREATE DATABASE sso_recovery OWNER ssod TEMPLATE template0 ENCODING 'UTF8' {locale}")
    return Engine(
        user="postgres",
        url=url,
        properties=["User=postgres"],
        find=psql("SELECT 'recovered' WHERE to_regclass('environment') IS NOT NULL", "sso"),
        load="\n".join([discard, create, psql("REVOKE ALL ON DATABASE sso_recovery FROM PUBLIC"), *fill]),
        discard=discard,
        publish="\n".join([psql("DROP DATABASE IF EXISTS sso"), psql("ALTER DATABASE sso_recovery RENAME TO sso")]),
    )


def find_cluster(clusters: t.Sequence[Fields], label: str, port: int) -> Fields | None:
    """The cluster that sso_database_cluster names. Without a name, the one on the database's port comes first, and then the last one."""
    matching = [each for each in clusters if label in ("", f"{each['version']}/{each['name']}")]
    return max(reversed(matching), key=lambda each: int(each["port"]) == port, default=None)


def major_version(cluster: Fields) -> int:
    return int(cluster["version"].partition(".")[0])
