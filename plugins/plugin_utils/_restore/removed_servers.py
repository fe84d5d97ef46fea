# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Keeps a restore from an old checkout from setting up a server that a colleague has removed."""

from __future__ import annotations

import contextlib
import pathlib
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.ca import revoked_serials


def removed_server_errors(*, states: t.Mapping[str, t.Mapping[str, t.Any]], servers: t.Sequence[str], crl: str) -> list[str]:
    """`states` has the result of the module host_state for each host. If the folder's `crl` has the removal, the inventory is as new as the
    folder, and lists the host on purpose.
    """
    ledgers = {name: state["host"]["ledger"]["environments"] for name, state in states.items() if "ledger" in state.get("host", {})}
    removed = [each for environments in ledgers.values() for ledger in environments.values() for each in ledger.get("removed", {}).items()]
    known: set[int] = set()
    with contextlib.suppress(OSError, ValueError):
        known = revoked_serials(pathlib.Path(crl).read_bytes())
    unknown = {name for name, serials in removed if {int(each, 16) for each in serials} - known}
    return [
        f"{name} was removed from the environment, and this inventory would give it the master secret again. Take it out of group sso_servers,"
        " and run this again: you do not need a newer folder. To add the host on purpose, run site.yml afterwards"
        for name in servers
        if name in unknown and ledgers.get(name) == {}  # a host that was added again has a ledger, and one that is off gets nothing
    ]
