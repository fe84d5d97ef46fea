# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Says what to do about a master that a run cannot use. It never advises a promotion while other servers are attached to that master."""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import ServerInfos, abbreviate_names


def list_attached(*, infos: ServerInfos) -> list[str]:
    """The servers that are attached to a master other than themselves. `infos` has the answer of each host."""
    servers = {name: info.get("server") or {} for name, info in infos.items()}
    return sorted(name for name, server in servers.items() if server.get("state") == "attached" and server.get("master") != name)


def advise(*, attached: t.Sequence[str], new_master: str = "HOST") -> str:
    if attached:
        verb = "was" if len(attached) == 1 else "were"
        return f"{abbreviate_names(attached)} {verb} attached to it in this run, so it needs no replacement. Check ssh, sudo and `ssoctl status` there"
    return f"bring it back, or make another server the master (promote_master.yml -e sso_new_master={new_master})"
