# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The role pki on real files: two hosts that are directories of this machine."""

from __future__ import annotations

import json
import os
import pathlib
import subprocess
import sys
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import load_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import open_state
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.admin_key import parse_key
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.tests.unit.support.local_hosts import make_host

pytestmark = [pytest.mark.slow, pytest.mark.needs("root")]
HOSTS = ("m1", "m2")


class Place:
    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        directory = f"{path}/{{{{ _sso_asked_server | default(inventory_hostname) }}}}"
        self.hosts = {name: make_host(path / "machines" / name) | {"sso_certificate_directory": directory} for name in HOSTS}
        for name in HOSTS:
            (path / name).symlink_to(f"machines/{name}/etc/ssod/tls")

    def run(self, *options: str, entry_point: str = "main", code: int = 0, then: t.Sequence[object] = (), **variables: t.Any) -> str:
        shared = {"sso_certificate_python": sys.executable, "sso_control_dir": f"{self.path}/control", "sso_certificate_group": "root"}
        # Only the certificate of ssod or of PostgreSQL begins an environment. With the list of revoked certificates, it is PostgreSQL's.
        shared |= {"sso_certificate_takes_crl": "sso_certificate_source" not in variables, **variables}
        (self.path / "hosts.json").write_text(json.dumps({"sso_servers": {"hosts": self.hosts, "vars": shared}}))
        entry_points = ["control_node", entry_point] if entry_point.startswith("rollover") else [entry_point]
        roles = [{"ansible.builtin.import_role": {"name": "holdfast.sso.pki", "tasks_from": each, "rolespec_validate": False}} for each in entry_points]
        play = {"hosts": list(HOSTS), "gather_facts": False, "strategy": "free" if entry_point == "main" else "linear", "tasks": [*roles, *then]}
        (self.path / "play.json").write_text(json.dumps([play]))
        command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json", "--diff", "-vvv", *options]
        environment = os.environ | {"HOLDFAST_RUNNER": "false", "HOME": f"{self.path}/home"}
        done = subprocess.run(command, cwd=self.path, env=environment, capture_output=True, text=True, check=False)
        printed = done.stdout + done.stderr
        assert done.returncode == code, printed
        assert [path for path in self.path.rglob("*.key") if path.read_text().splitlines()[2] in printed] == []
        assert not (self.path / "home/.config").exists()
        return " ".join(printed.split())

    def read(self, pattern: str) -> dict[str, bytes]:
        return {str(path.relative_to(self.path)): path.read_bytes() for path in self.path.glob(pattern)}


@pytest.fixture
def place(tmp_path: pathlib.Path) -> Place:
    return Place(tmp_path)


def count_modules(printed: str) -> int:
    return printed.count("Using module file")


def test_first_run_needs_two_modules_for_a_host_and_the_second_none(place: Place) -> None:
    assert "m1 would get a private key" in place.run("--check")
    assert (place.read("m?/*"), place.read("control/*"), place.read("machines/*/run/*"), place.read("machines/*/etc/ssod/admin/*")) == ({}, {}, {}, {})
    assert count_modules(place.run()) == 2 * len(HOSTS)
    assert set(place.read("m?/ca.pem").values()) == set(place.read("control/pki/ca.pem").values())
    key, (first, second) = parse_key(place.read("control/admin.key")["control/admin.key"]), place.read("machines/*/etc/ssod/admin/state").values()
    assert first == second and open_state(first.decode(), key).trusted_pem == (place.path / "m1/ca.pem").read_text()
    again = place.run()
    assert (count_modules(again), again.count("changed=0")) == (0, len(HOSTS))


def test_passphrase_of_the_admin_key_is_hidden_in_later_tasks(place: Place) -> None:
    show = {"ansible.builtin.debug": {"msg": "{{ lookup('ansible.builtin.file', sso_control_dir ~ '/admin.key').splitlines()[-2] }}"}}
    printed = [place.run(then=[show]) for _run in range(2)]
    passphrase = parse_key((place.path / "control/admin.key").read_bytes()).passphrase
    assert [("$REDACTED$" in each, passphrase in each) for each in printed] == [(True, False)] * 2


def test_next_run_repairs_what_was_altered_by_hand(place: Place) -> None:
    place.run()
    before = place.read("m?/*")
    (place.path / "m1/server.key").chmod(0o644)
    (place.path / "m2/ca.pem").unlink()
    assert place.run("--check").count("changed=1") == len(HOSTS)
    assert not (place.path / "m2/ca.pem").exists()
    place.run()
    assert (place.read("m?/*"), (place.path / "m1/server.key").stat().st_mode & 0o777) == (before, 0o640)


def test_refused_key_is_replaced_unless_no_new_one_could_be_certified(place: Place) -> None:
    place.run()
    first = place.read("m?/server.*")
    place.run(sso_certificate_refused_keys="all")
    second = place.read("m?/server.*")
    assert set(first.values()).isdisjoint(second.values())
    (place.path / "control/admin.key").unlink()
    assert "cannot certify a new key" in place.run(sso_certificate_refused_keys="all", sso_ca_key_is_lost=True, code=2)
    assert place.read("m?/server.*") == second


def test_new_host_gets_no_new_ca_beside_a_server_that_has_one(place: Place) -> None:
    place.run("--limit", "m1")
    assert "lacks its admin key" in place.run(sso_control_dir=f"{place.path}/empty", code=2)
    assert (place.read("m2/*"), place.read("empty/*")) == ({}, {})


def test_postgresql_keeps_a_name_while_a_server_is_silent(place: Place) -> None:
    """No resolver is asked for a name with an empty label."""
    place.run("--limit", "m1", sso_certificate_names=["old..name"])
    silent = {"ansible_connection": "ssh", "ansible_ssh_executable": str(place.path / "ssh")}
    (place.path / "ssh").write_text("#!/bin/sh\nexit 255\n")
    (place.path / "ssh").chmod(0o755)
    kept = []
    for others in ({"down": silent}, {}):
        place.hosts = {name: place.hosts[name] for name in HOSTS} | others
        place.run("--limit", "m1", _sso_renewal={"service": "postgresql", "reload": ["{{ not_known_yet }}"]})
        kept.append(ca.has_dns_name(load_certificates((place.path / "m1/server.pem").read_bytes())[0], "old..name"))
    assert kept == [True, False]


@pytest.mark.parametrize("is_remote", [True, False])
def test_own_files_are_installed_once_and_wrong_ones_never(place: Place, is_remote: bool) -> None:
    place.run("--limit", "m1")
    (tls := (place.path / "m1").resolve()).rename(place.path / "own")
    tls.mkdir()
    own = {"sso_service_certificate_file": f"{place.path}/own/server.pem"}
    own |= {"sso_service_certificate_key_file": f"{place.path}/own/server.key", "sso_certificate_ca_file": f"{place.path}/own/ca.pem"}
    own |= {"sso_certificate_source": "files", "sso_certificate_files_remote": is_remote}
    assert "changed=1" in place.run("--check", "--limit", "m1", **own) and not place.read("m1/*")
    assert "the other servers know this host as m2" in place.run(code=2, **own)
    assert (sorted(place.read("m1/*").values()), place.read("m2/*")) == (sorted(place.read("own/*").values()), {})
    again = place.run("--limit", "m1", **own)
    assert ("changed=0" in again, count_modules(again)) == (True, 1)


def test_ca_is_replaced_step_by_step(place: Place) -> None:
    place.run()
    old = place.read("m1/ca.pem")["m1/ca.pem"]
    for step in ("trust", "issue", "drop"):
        cas = [each.fingerprint(each.signature_hash_algorithm).hex() for each in load_certificates((place.path / "m1/ca.pem").read_bytes())]
        for name in HOSTS:
            server = {"name": name, "certificate": {"authorities": cas, "issuer": cas[-1]}}
            place.hosts[name]["__sso_info"] = {"server": server, "environment": {"master": "m1"}, "servers": [{"name": "m1"}]}
        place.run(entry_point="rollover", sso_ca_to=step, sso_ca_rotate="now", sso_ca_drop=True)
        if step == "trust":
            assert "m1 has not completed the previous step" in place.run(entry_point="rollover", sso_ca_to="issue", code=2)
        place.run()
    assert "the environment has one CA" in place.run(entry_point="rollover_end")
    assert place.run().count("changed=0") == len(HOSTS)
    assert place.read("control/pki/former.pem") == {"control/pki/former.pem": old} and not place.read("control/pki/ca-new*")
    assert old not in place.read("m1/ca.pem")["m1/ca.pem"]


def test_host_outside_the_limit_is_not_read_over_the_connection_of_another_one(place: Place) -> None:
    place.hosts["m1"] = {"ansible_ssh_executable": "/bin/false"}
    assert "m1: it was not asked" in place.run("--limit", "m2", entry_point="control_node", code=2)


def test_ca_of_others_is_not_replaced(place: Place) -> None:
    printed = place.run(entry_point="rollover", sso_ca_to="trust", sso_certificate_source="files", code=2)
    assert "you manage the CA; to replace it, follow docs/operations/certificates.md" in printed
