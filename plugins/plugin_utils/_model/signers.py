# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which server signs rows of the SSO database."""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import ServerInfo

HostVariables = t.Mapping[str, t.Mapping[str, t.Any]]


def possible_signers(servers: t.Sequence[str], hostvars: HostVariables) -> list[str]:
    """The servers to ask for the keyring, the most promising first. New hosts and hosts that did not answer are left out."""

    def rank(name: str) -> tuple[bool, bool]:
        is_in_this_run = "_sso_is_unconfigured" in hostvars[name]
        return not _has_keyring(hostvars[name].get("__sso_info") or {}), not is_in_this_run

    def may_sign(variables: t.Mapping[str, t.Any]) -> bool:
        return not _is_new(variables) and not (variables.get("__sso_info") or {}).get("unreachable")

    return sorted((name for name in servers if may_sign(hostvars[name])), key=rank)


def _is_new(variables: t.Mapping[str, t.Any]) -> bool:
    """Whether the host has no ssod yet. An earlier playbook of the run may have found it new, and has then set it up."""
    return bool(variables.get("_sso_is_unconfigured")) and "server" not in (variables.get("__sso_info") or {})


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
