# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""With a real server: a replaced, removed or revoked key gets nothing, and the list of what it has read is complete."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys
import typing as t

import pytest
from actors import Program
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import load_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.issued import identify_certificate
from ansible_collections.holdfast.sso.tests.unit.support.local_hosts import make_host
from ansible_collections.holdfast.sso.tests.unit.support.rig import Outcome, run_module
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from databases import create_schema
from pki import Authority
from servers import FIELDS, Fleet, Server

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[Server]:
    root = tmp_path_factory.mktemp("keys")
    fleet = Fleet(root, Authority(), f"sqlite:///{root}/sso.db")
    create_schema(fleet.url)
    try:
        fleet.add("m1")
        fleet.make_ready()
        yield fleet["m1"]
    finally:
        fleet.stop()


def store(server: Server, application: str, password: str = "first", **lists: list[str]) -> None:
    server.ok("PUT", f"/v1/applications/{application}", {"enabled": True, "description": "kept", "fields": FIELDS, **lists})
    server.ok("PUT", f"/v1/applications/{application}/config/db", {"properties": {"password": password}})


def can_read(client: Program, application: str) -> bool:
    return client.call("GET", f"/v1/applications/{application}/config/db?reveal=true")[0] == 200


def identify(path: pathlib.Path) -> dict[str, str]:
    return identify_certificate(load_certificates(path.read_bytes())[0])


def change_access(server: Server, name: str, state: str, **options: t.Any) -> Outcome:
    return run_module("_client_access", socket=str(server.socket), name=name, state=state, **options)


def test_new_key_of_a_client_ends_those_in_the_database_and_those_in_the_folder(server: Server) -> None:
    recorded, in_folder, new, other = (Program(server, name) for name in ("web1", "web1", "web1", "web2"))
    store(server, "rebuilt", users=[new.principal, other.principal])
    assert change_access(server, "web2", "present", new=identify(other.files[0])).changed
    assert change_access(server, "web1", "present", new=identify(recorded.files[0])).changed
    options = {"new": identify(new.files[0]), "known": [identify(each.files[0]) for each in (in_folder, new)]}
    assert change_access(server, "Web1", "present", check=True, **options).changed
    assert can_read(recorded, "rebuilt") and can_read(in_folder, "rebuilt")
    assert [change_access(server, "Web1", "present", **options).changed for _run in range(2)] == [True, False]
    assert "has been revoked" in change_access(server, "web1", "present", new=identify(recorded.files[0]))["msg"]
    assert [can_read(each, "rebuilt") for each in (recorded, in_folder, new, other)] == [False, False, True, True]


def test_removed_client_is_in_no_list_so_even_an_unknown_key_gets_nothing(server: Server) -> None:
    recorded, unknown, other = (Program(server, name) for name in ("web3", "web3", "web4"))
    store(server, "used", users=["certificate:WEB3", other.principal])
    store(server, "managed", users=[other.principal], administrators=[unknown.principal])
    server.ok("PUT", "/v1/roles/sso_affiliate_administrator", {"members": [unknown.principal, "certificate:admin"]})
    assert change_access(server, "web3", "present", new=identify(recorded.files[0])).changed
    before, predicted = server.ok("GET", "/v1/applications/used"), change_access(server, "web3", "absent", check=True)
    assert can_read(recorded, "used") and can_read(unknown, "managed")
    lists = ["application managed", "application used", "role sso_affiliate_administrator"]
    assert predicted["taken_out_of"] == change_access(server, "web3", "absent")["taken_out_of"] == lists
    assert recorded.refused("GET", "/v1/status") == "certificate-revoked"
    assert [can_read(each, application) for each in (unknown, other) for application in ("used", "managed")] == [False, False, True, True]
    assert server.ok("GET", "/v1/applications/used") == before | {"users": [other.principal], "version": before["version"] + 1}
    assert "certificate:admin" in json.dumps(server.ok("GET", "/v1/roles"))
    assert not change_access(server, "web3", "absent").changed


def test_application_stays_enabled_without_its_last_client_and_its_export_can_be_imported(server: Server) -> None:
    store(server, "lonely", users=["certificate:web7"])
    assert change_access(server, "web7", "absent").changed
    application = server.ok("GET", "/v1/applications/lonely")
    assert (application["enabled"], application["users"]) == (True, [])
    page = server.ok("GET", "/v1/export")
    assert "lonely" in json.dumps(page["applications"])
    server.ok("POST", "/v1/import?dry_run=true", {"format": page["format"], "applications": page["applications"]})


@pytest.mark.parametrize(("name", "words"), [("web9", "check the name"), ("M1", "m1 is an enrolled server")])
def test_removal_refuses_a_name_that_is_no_client(server: Server, name: str, words: str) -> None:
    assert words in change_access(server, name, "absent")["msg"]


def test_program_with_a_revoked_key_gets_a_new_one_and_its_signing_request_is_refused(server: Server, tmp_path: pathlib.Path) -> None:
    (tmp_path / "pki").mkdir(mode=0o700)
    server.authority.write(tmp_path / "pki/ca.pem")
    (tmp_path / "pki/ca.key").touch(0o600)
    (tmp_path / "pki/ca.key").write_bytes(server.authority.key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
    host = make_host(tmp_path / "m1") | {"sso_address": server.address, "sso_control_dir": str(tmp_path)}
    server.authority.write(tmp_path / "m1/etc/ssod/tls/ca.pem")
    (tmp_path / "hosts.json").write_text(json.dumps({"sso_servers": {"hosts": {"m1": host}}}))
    files = tuple(tmp_path / "programs/job" / name for name in ("client.pem", "client.key"))

    def issue(*options: str, code: int = 0) -> str:
        command = [sys.executable, "-m", "ansible", "playbook", "holdfast.sso.issue_certificate", "-i", "hosts.json", "-e", "sso_program=job", *options]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
        assert done.returncode == code, done.stdout + done.stderr
        return " ".join(done.stdout.split())

    issue()
    first = identify(files[0])
    assert "NOT KNOWN" not in issue() and identify(files[0]) == first
    (tmp_path / "job.csr").write_bytes(ca.create_csr(files[1].read_bytes()))
    server.ok("PUT", f"/v1/revocations/{first.pop('key')}", {"name": "job", **first})
    assert "make a new key and a new signing request" in issue("-e", f"sso_program_request={tmp_path}/job.csr", code=2)
    assert "its earlier key is revoked" in issue()
    assert server.call("GET", "/v1/status", files=files)[0] == 200


def test_exposure_names_every_configuration_that_has_a_seen_password(server: Server) -> None:
    thief = Program(server, "web5")
    store(server, "read", "the stolen one", users=[thief.principal])
    for application, password in (("copied", "the stolen one"), ("unrelated", "another one"), ("staged", "another one")):
        store(server, application, password, users=["certificate:web6"])
    server.ok("POST", "/v1/applications/staged/config/db/stage", {"properties": {"password": "the stolen one"}})
    store(server, "off", "the stolen one", users=["certificate:web6"])
    server.ok("PUT", "/v1/applications/off", {"enabled": False, "fields": FIELDS})
    assert can_read(thief, "read")
    server.ok("DELETE", "/v1/applications/read/config/db")
    summary = [sys.executable, "-m", "ssod.cli", "audit", "summary", "--json", "--config", str(server.config), thief.principal]
    log = subprocess.run(summary, env={"SSOD_SOCKET": str(server.socket)}, capture_output=True, text=True, check=True).stdout
    report = "\n".join(run_module("_exposure", socket=str(server.socket), principal=thief.principal, logs={"m1": log})["lines"])
    assert "copied/db: STILL CURRENT: password, as seen in read/db" in report and "staged/db.next: STILL CURRENT: password" in report
    assert "read/db: DELETED HERE" in report and "off: NOT COMPARED" in report
    assert "unrelated" not in report and "the stolen one" not in report
