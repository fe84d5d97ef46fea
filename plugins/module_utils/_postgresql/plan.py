# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Decides which work of the role database is due on a host. It reads no file and sends no query."""

from __future__ import annotations

import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.clusters import PostgresCluster

BLOCK_BEGIN, BLOCK_END = "# BEGIN holdfast.sso", "# END holdfast.sso"


def choose_cluster(clusters: t.Sequence[PostgresCluster], label: str) -> PostgresCluster | None:
    """The cluster with this label. Without a label, it is the only cluster. None if there is no such cluster."""
    matching = [each for each in clusters if label in ("", each.label)]
    return matching[0] if len(matching) == 1 else None


def cluster_choice_error(clusters: t.Sequence[PostgresCluster]) -> str:
    """What to do if `choose_cluster` has found none."""
    if not clusters:
        return "this host has no PostgreSQL cluster: install PostgreSQL with site.yml, or make a cluster (Debian: pg_createcluster)"
    return f"this host has these PostgreSQL clusters: {', '.join(each.label for each in clusters)}. Set sso_database_cluster to the one for the SSO database"


def missing_packages(wanted: t.Sequence[str], statuses: str, extended_states: str) -> list[str]:
    """The packages that are not completely installed, or that `apt autoremove` could remove.

    `statuses` has a line "NAME STATUS" for each package. `extended_states` is apt's file of that name.
    """
    automatic = re.findall(r"^Package: (\S+)\n(?:.+\n)*?Auto-Installed: 1$", extended_states, re.MULTILINE)
    return [name for name in wanted if f"{name} installed" not in statuses.splitlines() or name in automatic]


def read_block(text: str) -> list[str] | None:
    """The lines between our markers, as ansible.builtin.blockinfile writes them."""
    lines = text.split("\n")
    if lines.count(BLOCK_BEGIN) != 1 or lines.count(BLOCK_END) != 1:
        return None
    return lines[lines.index(BLOCK_BEGIN) + 1 : lines.index(BLOCK_END)]


def has_block(text: str, block: str) -> bool:
    return read_block(text) == block.splitlines()


def read_logins(lines: t.Iterable[str]) -> dict[str, str]:
    """The lines of pg_ident.conf, by the name of their server."""
    return {line.split('"')[1]: line for line in lines if line.count('"') == 2}


def encoding_errors(found: t.Mapping[str, t.Any], name: str) -> list[str]:
    """Refuse an existing database with another encoding, which PostgreSQL cannot change. `found` is as for `is_database_complete`."""
    if found["database"] is None or found["database"]["encoding"] == "UTF8":
        return []
    return [f"the database {name} exists with the encoding {found['database']['encoding']}, and ssod needs UTF8: rename it, or drop it if nobody needs it"]


def is_database_complete(found: t.Mapping[str, t.Any], owner: str, session: t.Mapping[str, str]) -> bool:
    """Whether the SSO database and its owner are as the role makes them. `found` has the rows of both, or None for a missing one."""
    role, database = found["role"], found["database"]
    if role is None or database is None:
        return False
    has_session = {f"{name}={value}" for name, value in session.items()} <= set(role["settings"] or [])
    is_role_complete = role["may_log_in"] and not role["has_other_rights"] and has_session
    return is_role_complete and (database["owner"], database["encoding"]) == (owner, "UTF8") and not database["is_public"]
