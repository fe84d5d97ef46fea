# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which server signs rows of the SSO database."""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import ServerInfo

HostVariables = t.Mapping[str, t.Mapping[str, t.Any]]


def rank_signer(state: ServerInfo) -> int:
    """How likely a server is to sign an enrolment later in the run. 0 means that it has no keyring. `state` is from the module host_state."""
    server = state.get("server") or {}
    if server.get("removed") or (server.get("certificate") or {}).get("revoked"):
        return 0
    if can_sign(state):
        return 3
    # The run may bring its database back, or start its ssod.
    return 2 if _has_keyring(state) else 1 if "keyring" in state.get("host", {}).get("parts", ()) else 0


def can_sign(info: ServerInfo) -> bool:
    """Whether this server signs what it writes, and can write now."""
    is_removed = ((info.get("server") or {}).get("certificate") or {}).get("revoked")
    return _has_keyring(info) and bool(info.get("environment")) and not is_removed


def choose_signer(*, servers: t.Sequence[str], hostvars: HostVariables) -> str:
    """The server that adopts rows, or "" if none can. The master comes first, because it has every secret."""
    infos = {name: hostvars[name].get("__sso_rights") or {} for name in servers}
    signers = [name for name in servers if can_sign(infos[name])]
    return min(signers, key=lambda name: infos[name]["server"]["mastership"] != "active", default="")


def _has_keyring(info: ServerInfo) -> bool:
    """A borrowed keyring does not count, because it cannot sign."""
    server = info.get("server") or {}
    return bool(server.get("key_id")) and not server.get("keyring_borrowed")
