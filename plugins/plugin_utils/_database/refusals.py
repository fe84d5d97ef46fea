# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Every reason why the roles database and database_cluster refuse an inventory."""

import re
import typing as t


def host_errors(*, name: str, engine: str, servers: t.Sequence[str]) -> list[str]:
    errors = []
    if engine != "postgresql":
        errors.append(f'sso_database_engine is "{engine}", yet {name} is in group sso_database: take the host out of the group, or remove sso_database_engine')
    if not servers:
        errors.append("group sso_servers is empty: PostgreSQL lets in only the SSO servers that the inventory names")
    return errors


def cluster_errors(*, groups: t.Mapping[str, t.Sequence[str]], address: str, reached: t.Sequence[str]) -> list[str]:
    """`address` is sso_database_address, and `reached` are the hosts of the run."""
    members, nodes, devices = (sorted(groups.get(name, ())) for name in ("sso_database", "sso_cluster", "sso_quorum_device"))
    errors = []
    if members != nodes:
        errors.append(
            f"group sso_database is [{', '.join(members)}] and group sso_cluster is [{', '.join(nodes)}]: in topology database_cluster, both must"
            " have the same hosts"
        )
    if not ((len(members) > 1 and len(members) % 2 == 1) or (len(members), len(devices)) == (2, 1)):
        errors.append(
            f"group sso_database has {len(members)} hosts, and group sso_quorum_device {len(devices)}: to lose a host without losing writes, three"
            " or five members are needed, or two members and a quorum device. Name a host in sso_quorum_device that is not a member, or add a"
            ' member, or use topology "cluster" with one database host'
        )
    if not re.match(r"([0-9.]+|[0-9a-fA-F:]+)/[0-9]+$", address):
        errors.append(f'sso_database_address is "{address}": give an address with its prefix, such as 192.0.2.50/24')
    if set(members) - set(reached):
        errors.append(
            f"this run reaches only {', '.join(name for name in members if name in reached)} of the members {', '.join(members)}: run it without"
            " --limit, and find out why the others do not answer"
        )
    return errors
