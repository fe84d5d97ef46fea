# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An inventory whose hosts could not reach each other is refused before anything is changed."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys
import typing as t

import pytest

LOCAL = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
GROUPS = {"sso_master": ["m1"], "sso_standbys": ["m2"], "sso_database": ["db1"], "sso_servers": ["m1", "m2"]}
FACTS = {"fqdn": "m.example.com"}
HOST = {"platform": {"python": "3.11", "has_systemd": True, "user": "root", "name": "Debian", "distribution": "debian 12", "os": {}}, "parts": []}
ALONE = {"sso_master": ["m1"], "sso_database": ["m1"], "sso_servers": ["m1"]}


def preflight_output(directory: pathlib.Path, groups: dict[str, list[str]], **variables: t.Any) -> str:
    """What the first task of site.yml about the inventory says of these hosts, in check mode."""
    hosts = {name: LOCAL for names in groups.values() for name in names}
    variables |= {"_sso_is_server": "{{ 'sso_servers' in group_names }}", "_sso_found_host": HOST | variables.pop("found", {})}
    inventory = {"all": {"hosts": hosts, "vars": variables}, **{group: {"hosts": {name: {} for name in names}} for group, names in groups.items()}}
    (directory / "hosts.json").write_text(json.dumps(inventory))
    role = {"name": "holdfast.sso.server", "tasks_from": "check/inventory"}
    play = {"hosts": "all", "gather_facts": False, "vars": {"ansible_facts": FACTS}, "tasks": [{"name": "Check", "ansible.builtin.include_role": role}]}
    (directory / "play.json").write_text(json.dumps([play]))
    command = [sys.executable, "-m", "ansible", "playbook", "--check", "-i", str(directory / "hosts.json"), str(directory / "play.json")]
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False)
    assert done.returncode in (0, 2), done.stderr
    assert (done.returncode == 2) == ('"msg": "refused"' in done.stdout), done.stdout
    return " ".join(done.stdout.split()) if done.returncode else ""


@pytest.mark.slow
def test_hosts_behind_forwarded_ports_are_refused(tmp_path: pathlib.Path) -> None:
    """Vagrant writes such an inventory. Each server would look for the others, and for the database, on itself."""
    output = preflight_output(tmp_path, GROUPS, ansible_host="127.0.0.1")
    assert "sso_address 127.0.0.1:7443 and sso_database_host 127.0.0.1 for m1 is an address" in output


@pytest.mark.slow
def test_a_reason_that_all_servers_share_is_printed_once(tmp_path: pathlib.Path) -> None:
    output = preflight_output(tmp_path, GROUPS, sso_sealed_cache_max_age="1y", sso_page_listen="0.0.0.0:80")
    assert [output.count("sso_sealed_cache_max_age is 1y"), output.count("sso_page_listen is 0.0.0.0:80")] == [1, 1]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("groups", "variables"),
    [
        (ALONE, {"ansible_host": "127.0.0.1"}),
        (GROUPS, {"ansible_host": "127.0.0.1", "sso_address": "{{ inventory_hostname }}:7443", "sso_database_host": "db1"}),
        # A proxy on each server, and an address from facts.
        (GROUPS, {"sso_database_host": "127.0.0.1", "sso_address": "{{ ansible_facts.fqdn }}:7443"}),
    ],
)
def test_hosts_that_reach_what_they_need_are_accepted(tmp_path: pathlib.Path, groups: dict[str, list[str]], variables: dict[str, t.Any]) -> None:
    assert preflight_output(tmp_path, groups, **variables) == ""


@pytest.mark.slow
def test_a_server_that_does_not_check_rights_is_refused_before_its_upgrade(tmp_path: pathlib.Path) -> None:
    output = preflight_output(tmp_path, ALONE, ansible_host="127.0.0.1", found={"rights_check": "off"})
    assert "ssod.toml on m1 lacks `check_rights = true`" in output
    assert "Run the site.yml of release 0.5.0" in output
    assert preflight_output(tmp_path, ALONE, ansible_host="127.0.0.1", found={"rights_check": "on"}) == ""
