# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides when rights are adopted, and when a server starts to check them.

Only what the hosts keep on their own disks counts here: ssod.toml, and the ledger behind `rights.ever_checked`. The SSO database can delay
a step, but it can neither cause an adoption nor keep the check off on a new server.
"""

from __future__ import annotations

import json
import pathlib
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.servers import ServerInfo

# The role server records `_sso_rights_check` for each host of the run: "on" or "off" as in its ssod.toml, or as a new host will get it.
HostVariables = t.Mapping[str, t.Mapping[str, t.Any]]


def possible_signers(servers: t.Sequence[str], hostvars: HostVariables) -> list[str]:
    """The servers to ask for the keyring, the most promising first. New hosts and hosts that did not answer are left out."""

    def rank(name: str) -> tuple[bool, bool]:
        return not _has_keyring(hostvars[name].get("__sso_info") or {}), "_sso_rights_check" not in hostvars[name]

    def may_sign(variables: t.Mapping[str, t.Any]) -> bool:
        return not _is_new(variables) and not (variables.get("__sso_info") or {}).get("unreachable")

    return sorted((name for name in servers if may_sign(hostvars[name])), key=rank)


def _is_new(variables: t.Mapping[str, t.Any]) -> bool:
    """Whether the host has no ssod yet. An earlier playbook of the run may have found it new, and has then set it up."""
    return bool(variables.get("_sso_is_unconfigured")) and "server" not in (variables.get("__sso_info") or {})


def can_sign(info: ServerInfo) -> bool:
    """Whether this server signs what it writes, and can write now."""
    is_removed = ((info.get("server") or {}).get("certificate") or {}).get("revoked")
    return _has_keyring(info) and bool(info.get("rights")) and bool(info.get("environment")) and not is_removed


def new_server_checks_rights(answers: t.Sequence[ServerInfo], servers: t.Sequence[str], hostvars: HostVariables) -> bool:
    """A new server checks rights, unless other servers show that their environment has never done so."""
    settings = {hostvars[name].get("_sso_rights_check") for name in servers if not _is_new(hostvars[name])}
    if "on" in settings or any(map(_has_checked, answers)):
        return True
    return "off" not in settings and not any("server" in info for info in answers)


def rights_plan(servers: t.Sequence[str], hostvars: HostVariables, adopt: bool = False, predict: bool = False) -> dict[str, t.Any]:
    """What to do about servers that do not check rights."""
    settings = {name: hostvars[name].get("_sso_rights_check") for name in servers}
    infos = {name: hostvars[name].get("__sso_rights") or {} for name in servers}
    is_on = "on" in settings.values()
    is_first = not is_on and not any(map(_has_checked, infos.values()))
    signers = sorted((name for name in servers if can_sign(infos[name])), key=lambda name: infos[name]["server"]["mastership"] != "active")
    # A server that is left out may be an old one, or the only one that remembers an earlier check.
    missing = [] if is_on else [name for name in servers if not infos[name].get("rights")]
    would_be_installed = predict and bool(missing) and all(settings[name] for name in missing)
    if would_be_installed:
        obstacle = (
            f"{', '.join(missing)} would first get this version. Then the run would adopt the present rights, show them, and switch the check"
            f" of rights on{'' if adopt else '. If this environment has checked rights before, it would adopt nothing'}"
        )
    elif missing:
        obstacle = (
            f"no rights were adopted, and the servers do not check rights: this run has not seen {', '.join(missing)} with this version."
            " Run site.yml without --limit when all servers answer. Remove a server that is gone for good with remove_server.yml"
        )
    elif not signers:
        obstacle = (
            "no rights were adopted, and no check was switched on: no server of this run has the master secret and reaches the SSO database."
            " Run site.yml again when one does"
        )
    else:
        obstacle = ""
    return {
        "obstacle": obstacle,
        "would_change": would_be_installed,
        "signer": next(iter(signers), ""),
        "adopts": adopt or is_first,
        "switches_on": "off" in settings.values(),
    }


def dump_needs_adoption(dump: str, sha256: str, has_signatures: bool) -> bool:
    """Whether a recovery adopts the rows of this dump. Whoever wrote to the database could remove its signatures, so the manifest counts first."""
    try:
        manifest = json.loads(pathlib.Path(dump).with_name("manifest.json").read_text(encoding="utf-8"))
    except FileNotFoundError:
        manifest = {}
    if manifest.get("rights_checked"):
        return False
    is_described = "rights_checked" in manifest and manifest["database"]["sha256"] == sha256
    return is_described or not has_signatures


def _has_keyring(info: ServerInfo) -> bool:
    """A borrowed keyring does not count, because it cannot sign."""
    server = info.get("server") or {}
    return bool(server.get("key_id")) and not server.get("keyring_borrowed")


def _has_checked(info: ServerInfo) -> bool:
    rights = info.get("rights") or {}
    return bool(rights.get("checked") or rights.get("ever_checked"))
