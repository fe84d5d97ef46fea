# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Settings that a running PostgreSQL has not yet loaded from its files, and settings that prevent its use as SSO database."""

from __future__ import annotations

import dataclasses

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.settings import (
    DesiredPostgresSettings,
    PostgresConfigLine,
    PostgresState,
    files_needing_reload,
    postgres_settings_errors,
    postgres_settings_warnings,
    settings_needing_restart,
)

MAIN_FILE = "/etc/postgresql/17/main/postgresql.conf"
OUR_FILE = "/etc/postgresql/17/main/conf.d/holdfast.conf"
LATER_FILE = "/etc/postgresql/17/main/conf.d/shop.conf"
EARLIER_FILE = "/etc/postgresql/17/main/conf.d/aaa.conf"
ALTER_SYSTEM_FILE = "/var/lib/postgresql/17/main/postgresql.auto.conf"
SNAKEOIL = "/etc/ssl/certs/ssl-cert-snakeoil.pem"
SETTINGS = {
    "port": "5432",
    "listen_addresses": "*",
    "max_connections": "300",
    "ssl": "on",
    "ssl_cert_file": "/etc/postgresql/tls/server.pem",
    "ssl_ca_file": "/etc/postgresql/tls/ca.pem",
}
DESIRED = DesiredPostgresSettings(SETTINGS, OUR_FILE, "sso")
DEBIAN_DEFAULTS = {"port": "5432", "listen_addresses": "localhost", "max_connections": "100", "ssl": "on", "ssl_cert_file": SNAKEOIL, "ssl_ca_file": ""}
NEW = PostgresState(
    effective=DEBIAN_DEFAULTS,
    needs_restart=frozenset({"port", "listen_addresses", "max_connections"}),
    lines=(PostgresConfigLine(MAIN_FILE, 64, "port", "5432"), PostgresConfigLine(MAIN_FILE, 65, "max_connections", "100")),
    databases=frozenset({"postgres"}),
    loaded_at=1000.0,
    now=2000.0,
    changed={MAIN_FILE: 900.0},
)


def configured_state(*others: PostgresConfigLine, **in_force: str) -> PostgresState:
    """The state of a PostgreSQL that has loaded our settings. `others` are the lines of other configuration files."""
    ours = [PostgresConfigLine(OUR_FILE, number, name, value) for number, (name, value) in enumerate(SETTINGS.items(), 3)]
    lines = [*NEW.lines, *(line for line in others if line.file == EARLIER_FILE), *ours, *(line for line in others if line.file != EARLIER_FILE)]
    return dataclasses.replace(NEW, effective=SETTINGS | in_force, lines=tuple(lines))


def test_new_postgresql_is_accepted() -> None:
    assert postgres_settings_errors(NEW, DESIRED) == []
    assert settings_needing_restart(NEW, DESIRED) == ["listen_addresses", "max_connections"]


def test_no_restart_is_needed_if_all_settings_are_in_effect() -> None:
    assert (
        postgres_settings_errors(configured_state(), DESIRED),
        settings_needing_restart(configured_state(), DESIRED),
        files_needing_reload(configured_state()),
    ) == (
        [],
        [],
        [],
    )


def test_restart_is_still_due_after_an_interrupted_run() -> None:
    assert settings_needing_restart(configured_state(listen_addresses="localhost"), DESIRED) == ["listen_addresses"]


def test_lower_max_connections_also_needs_a_restart() -> None:
    lower = dataclasses.replace(DESIRED, settings=SETTINGS | {"max_connections": "60"})
    assert settings_needing_restart(configured_state(), lower) == ["max_connections"]


def test_file_that_changed_after_loading_counts_as_unread() -> None:
    state = dataclasses.replace(configured_state(), changed={MAIN_FILE: 900.0, OUR_FILE: 1000.5})
    assert files_needing_reload(state) == [OUR_FILE]


def test_all_files_count_as_unread_after_the_clock_was_set_back() -> None:
    state = dataclasses.replace(configured_state(), loaded_at=5000.0, changed={MAIN_FILE: 900.0, OUR_FILE: 950.0})
    assert files_needing_reload(state) == [OUR_FILE, MAIN_FILE]


@pytest.mark.parametrize("file", [ALTER_SYSTEM_FILE, LATER_FILE])
@pytest.mark.parametrize("is_written", [True, False])
def test_listen_addresses_that_exclude_servers_are_refused(file: str, is_written: bool) -> None:
    line = PostgresConfigLine(file, 7, "listen_addresses", "localhost, 127.0.0.1")
    state = configured_state(line) if is_written else dataclasses.replace(NEW, lines=(*NEW.lines, line))
    (refusal,) = postgres_settings_errors(state, DESIRED)
    assert "listen_addresses" in refusal
    assert "sso_database_listen" in refusal
    assert ("ALTER SYSTEM RESET listen_addresses" if file == ALTER_SYSTEM_FILE else f"{LATER_FILE} line 7") in refusal


def test_setting_that_ours_overrides_is_accepted() -> None:
    assert postgres_settings_errors(configured_state(PostgresConfigLine(EARLIER_FILE, 1, "port", "5433")), DESIRED) == []


def test_existing_network_listen_addresses_are_accepted() -> None:
    state = configured_state(PostgresConfigLine(ALTER_SYSTEM_FILE, 3, "listen_addresses", "192.0.2.11, localhost"), listen_addresses="192.0.2.11, localhost")
    assert (postgres_settings_errors(state, DESIRED), settings_needing_restart(state, DESIRED)) == ([], [])


def test_other_ca_file_is_accepted_if_it_includes_our_ca() -> None:
    state = configured_state(PostgresConfigLine(ALTER_SYSTEM_FILE, 3, "ssl_ca_file", "/etc/ssl/both.pem"))
    assert len(postgres_settings_errors(state, DESIRED)) == 1
    assert postgres_settings_errors(dataclasses.replace(state, trusts_our_ca=True), DESIRED) == []


def test_overridden_max_connections_causes_a_warning() -> None:
    state = configured_state(PostgresConfigLine(ALTER_SYSTEM_FILE, 3, "max_connections", "500"), max_connections="500")
    assert postgres_settings_errors(state, DESIRED) == []
    assert "ALTER SYSTEM" in postgres_settings_warnings(state, DESIRED)[0]


def test_port_used_by_another_program_is_refused() -> None:
    assert "sso_database_port" in postgres_settings_errors(dataclasses.replace(configured_state(port="5433"), port_is_taken=True), DESIRED)[0]


SHARED = dataclasses.replace(NEW, databases=frozenset({"postgres", "shop"}))


@pytest.mark.parametrize(
    ("name", "value", "expected"),
    [
        ("port", "5433", "set sso_database_port to 5433"),
        ("max_connections", "1000", "sso_database_max_connections"),
        ("ssl_cert_file", "/etc/ssl/shop.pem", "/etc/ssl/shop.pem"),
        ("ssl_ca_file", "/etc/ssl/shop-ca.pem", "/etc/ssl/shop-ca.pem"),
    ],
)
def test_settings_that_other_databases_need_are_not_changed(name: str, value: str, expected: str) -> None:
    state = dataclasses.replace(SHARED, effective=DEBIAN_DEFAULTS | {name: value})
    (refusal,) = postgres_settings_errors(state, DESIRED)
    assert expected in refusal
    assert "shop" in refusal
    assert postgres_settings_errors(dataclasses.replace(state, databases=NEW.databases), DESIRED) == [], "there is nobody who could lose something"


def test_shared_postgresql_that_we_configured_accepts_new_settings() -> None:
    state = dataclasses.replace(configured_state(port="5433", max_connections="1000"), databases=SHARED.databases)
    assert postgres_settings_errors(state, DESIRED) == []


def test_a_database_of_another_program_with_our_name_is_refused() -> None:
    taken = dataclasses.replace(NEW, databases=frozenset({"postgres", "sso"}), name_is_taken=True)
    assert ["the database sso exists and has tables of another program" in error for error in postgres_settings_errors(taken, DESIRED)] == [True]
    assert postgres_settings_errors(dataclasses.replace(taken, name_is_taken=False), DESIRED) == []
