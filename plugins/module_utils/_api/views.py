# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Converts the daemon's answers to the form of the modules' options, so that the result of an info module can be used as input.

A module and its info module use the same function. This file sends no requests and makes no decisions.
"""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields


def master_secret_view(response: t.Mapping[str, t.Any]) -> Fields:
    """What the module master_secret returns for this answer to GET /v1/secret."""
    view = {name: value for name, value in response.items() if name != "keys"}
    # Rename `keys` to `keyring`: in a template, `secret.keys` would be the method that every dictionary has.
    next_key_id = next((key["key_id"] for key in response["keys"] if key["state"] == "next"), None)
    return {**view, "keyring": response["keys"], "next_key_id": next_key_id, "state": "present" if response["current_key_id"] else "absent"}


def master_server_view(response: t.Mapping[str, t.Any]) -> Fields:
    """What the module master_server returns for this answer to GET /v1/master. An unconfirmed mastership does not count as active."""
    return {**response, "state": "active" if response["mastership"] == "active" else "inactive"}


def server_view(response: t.Mapping[str, t.Any]) -> Fields:
    """What the module server returns for this server from GET /v1/servers."""
    return {**response, "state": "enrolled"}


def status_view(response: t.Mapping[str, t.Any]) -> Fields:
    """What the module server_info returns for this answer to GET /v1/status.

    It must accept the answer of every release, because site.yml reads it to refuse an upgrade from an old one.
    """
    servers = response["servers"]
    return {
        **{name: response[name] for name in ("server", "database", "environment")},
        # None means "not known". An empty list would mean that no server is enrolled.
        "servers": None if servers is None else [server_view(server) for server in servers],
        "standbys": response.get("standbys"),
        "takeovers": response.get("takeovers"),
        "rollback": response.get("rollback"),
        "rights": response.get("rights"),
        "snapshots": response.get("snapshots"),
        "local_copy": response.get("local_copy"),
        "forgotten_changes": response.get("forgotten_changes"),
        "unfinished_deletions": response.get("unfinished_deletions", []),
    }


def application_view(response: t.Mapping[str, t.Any]) -> Fields:
    """What the module application returns for this application."""
    return {**response, "state": "present"}


def sso_role_view(response: t.Mapping[str, t.Any]) -> Fields:
    """What the module sso_role returns for this role from GET /v1/roles."""
    return {name: response[name] for name in ("role", "members", "configured")}


def application_config_view(response: t.Mapping[str, t.Any]) -> Fields:
    """What the module application_config_info returns for this configuration. Masked values are left out."""
    masked = list(response["masked"])
    properties = {name: value for name, value in response["properties"].items() if name not in masked}
    return {**response, "properties": properties, "masked": masked, "state": "present"}


def credential_mapping_view(application: str, response: t.Mapping[str, t.Any]) -> Fields:
    """What the module credential_mapping returns for this mapping: the names of the credentials that are set, but no value."""
    return {"application": application, **response, "state": "present"}


def unit_credential_view(response: t.Mapping[str, t.Any]) -> Fields:
    """What the module unit_credential returns for this credential of a unit: the place of its value."""
    return {**{name: response[name] for name in ("application", "unit", "credential", "config", "field")}, "state": "present"}
