"""Imports files of Enterprise Single Sign-On with the playbook, and reads the imported values on other servers."""

from __future__ import annotations

import csv
import secrets

import pytest
from support.environment import Environment
from support.leaks import LeakSearch
from support.people import Person, random_value

pytestmark = [pytest.mark.incremental, pytest.mark.usefixtures("store")]
PASSWORD, PIN = random_value(), random_value()
# An import gives no rights under the name of a deleted application.
CRANES, BERTHS = (f"{name}{secrets.token_hex(4)}" for name in ("Cranes", "Berths"))
APPLICATIONS = r"""<sso>
  <application name="{cranes}">
    <appUserAccount>HARBOUR\Pilots</appUserAccount>
    <field ordinal="0" label="Host" masked="no">crane.example.com</field>
    <field ordinal="1" label="Password" masked="yes">{password}</field>
    <flags configStoreApp="yes" enableApp="yes"/>
  </application>
  <application name="{berths}">
    <appUserAccount>HARBOUR\Pilots</appUserAccount>
    <field ordinal="0" label="Login" masked="no"/>
    <field ordinal="1" label="PIN" masked="yes"/>
    <flags enableApp="yes"/>
  </application>
</sso>
"""
MAPPINGS = r"""<sso>
  <mapping>
    <windowsDomain>HARBOUR</windowsDomain>
    <windowsUserId>alice</windowsUserId>
    <externalApplication>{berths}</externalApplication>
    <externalUserId>0042</externalUserId>
  </mapping>
</sso>
"""
ACCOUNTS = r"""'HARBOUR\Pilots': group:hf-alice
'HARBOUR\alice': user:hf-alice
"""


@pytest.fixture(scope="module")
def options(env: Environment, leak_search: LeakSearch) -> list[str]:
    """Write the files to import, but not the list of accounts. Returns the playbook's options."""
    leak_search.secrets |= {"the imported password": PASSWORD.encode(), "the imported PIN": PIN.encode()}
    applications, mappings, accounts = (env.state / name for name in ("applications.xml", "mappings.xml", "accounts.yml"))
    applications.write_text(APPLICATIONS.format(password=PASSWORD, cranes=CRANES, berths=BERTHS))
    mappings.write_text(MAPPINGS.format(berths=BERTHS))
    accounts.unlink(missing_ok=True)
    return ["--diff", "-e", f"sso_original_files={applications},{mappings}", "-e", f"sso_original_accounts={accounts}"]


def test_first_import_asks_who_the_windows_accounts_are(env: Environment, options: list[str]) -> None:
    env.run_failing_playbook("import_original", *options)
    listed = (env.state / "accounts.yml").read_text()
    assert r"HARBOUR\Pilots" in listed
    assert r"HARBOUR\alice" in listed


def test_second_import_stores_everything_and_a_third_changes_nothing(env: Environment, options: list[str]) -> None:
    (env.state / "accounts.yml").write_text(ACCOUNTS)
    assert env.run_playbook("import_original", *options).changed > 0
    assert env.run_playbook("import_original", *options).changed == 0


def test_user_reads_the_imported_configuration(alice: Person) -> None:
    response = alice.send("s1", "GET", f"/v1/applications/{CRANES}/config/ConfigProperties?reveal=true")
    assert response.body["properties"] == {"Host": "crane.example.com", "Password": PASSWORD}


def test_user_reads_credentials_from_the_table_that_the_import_wrote(env: Environment, alice: Person) -> None:
    with (env.state / "mappings" / f"{BERTHS}.csv").open(newline="", encoding="utf-8-sig") as table:
        header, *rows = csv.reader(table)
    filled = [header, *([PIN if column == "PIN" else value for column, value in zip(header, row, strict=True)] for row in rows)]
    load = f"umask 077; cat >/dev/shm/Berths.csv && ssoctl mapping load {BERTHS} /dev/shm/Berths.csv && rm /dev/shm/Berths.csv"
    env.ssh("m1", load, stdin="".join(",".join(row) + "\n" for row in filled).encode())
    own = alice.send("m2", "GET", f"/v1/applications/{BERTHS}/credentials").body
    assert (own["external_id"], own["credentials"]) == ("0042", {"PIN": PIN})
