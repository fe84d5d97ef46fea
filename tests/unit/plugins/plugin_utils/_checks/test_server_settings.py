# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A server that could not work with its variables is refused before anything is changed."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.hosts import host_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.server_settings import server_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.settings import Settings

GROUPS = {"sso_master": ["m1"], "sso_standbys": ["m2"], "sso_database": ["db1"], "sso_servers": ["m1", "m2"]}
ALONE = {"sso_master": ["m1"], "sso_database": ["m1"], "sso_servers": ["m1"]}
PLATFORM = {"python": "3.11", "has_systemd": True, "user": "root", "name": "Debian", "distribution": "debian 12", "os": {}}
FORWARDED = {"address": "127.0.0.1:7443", "database_host": "127.0.0.1", "database_ansible_host": "127.0.0.1"}


def server(name: str = "m1", **fields: t.Any) -> Settings:
    return Settings(**{"name": name, "groups": GROUPS, "address": f"{name}:7443", "listen": "0.0.0.0:7443", "database_host": "db1", **fields})


def test_hosts_behind_forwarded_ports_are_refused() -> None:
    """Vagrant writes such an inventory. Each server would look for the others, and for the database, on itself."""
    (error,) = server_errors(server(**FORWARDED), PLATFORM)
    assert error.startswith("sso_address 127.0.0.1:7443 and sso_database_host 127.0.0.1 for m1 is an address")


@pytest.mark.parametrize(
    "fields",
    [{**FORWARDED, "groups": ALONE}, {"database_ansible_host": "127.0.0.1"}, {"database_host": "127.0.0.1"}],
    ids=["one host", "addresses beside the forwarded ports", "a proxy on each server"],
)
def test_hosts_that_reach_what_they_need_are_accepted(fields: dict[str, t.Any]) -> None:
    assert server_errors(server(**fields), PLATFORM) == []


def test_reason_that_all_servers_share_is_printed_once() -> None:
    errors = [error for name in ("m1", "m2") for error in server_errors(server(name, cache_max_age="1y", page_listen="0.0.0.0:80"), PLATFORM)]
    assert [each.partition(": ")[0] for each in refusal(errors)["reasons"]] == ["sso_page_listen is 0.0.0.0:80", "sso_sealed_cache_max_age is 1y"]


def test_server_that_does_not_check_rights_is_refused_before_its_upgrade() -> None:
    (error,) = host_errors(server(), {"platform": PLATFORM, "rights_check": "off"}, lacks_rclone=False)
    assert "ssod.toml on m1 lacks `check_rights = true`" in error and "Run the site.yml of release 0.5.0" in error
    assert host_errors(server(), {"platform": PLATFORM, "rights_check": "on"}, lacks_rclone=False) == []
