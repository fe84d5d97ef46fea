# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lookups over mutual TLS: which server they ask, and how they load their key. The scenario runner does the same with real servers."""

from __future__ import annotations

import contextlib
import datetime
import http.server
import json
import os
import pathlib
import runpy
import socket
import ssl
import subprocess
import sys
import threading
import typing as t

import pytest
import yaml
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import VaultSecret
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.vault import AnsibleVault
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.certificate import find_certificate_files, load_tls_context
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.client import RemoteReader
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.servers import list_endpoints
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca

PROJECT = pathlib.Path(__file__).resolve().parents[4]
SHARED = runpy.run_path(str(PROJECT / "daemon/tests/support/reader_cases.py"))


class Site:
    """A CA, a certificate whose key ansible-vault has encrypted, and servers that always answer with one status."""

    def __init__(self, root: pathlib.Path, stack: contextlib.ExitStack) -> None:
        self.root, self._stack = root, stack
        self.hostvars: dict[str, dict[str, t.Any]] = {}
        self.asked: list[str] = []
        self._now, key = datetime.datetime.now(datetime.UTC), ca.generate_private_key_pem()
        (root / "ca.pem").write_bytes(ca.create_ca_certificate(key, "test", 2, self._now))
        self._authority = ca.load_ca((root / "ca.pem").read_bytes(), key)
        loader = DataLoader()
        loader.set_vault_secrets([("default", VaultSecret(b"password"))])
        self.files = ControlNodeFiles(AnsibleVault(loader))
        key_file = self._issue("client")[1]
        self.files.write_secret(str(key_file), key_file.read_bytes(), like="")

    def _issue(self, name: str) -> tuple[pathlib.Path, pathlib.Path]:
        key, paths = ca.generate_private_key_pem(), (self.root / f"{name}.pem", self.root / f"{name}.key")
        spec = ca.CertificateSpec(name, ca.subject_alternative_names([f"DNS:{name}"]), 1)
        paths[0].write_text(ca.certificate_to_pem(ca.issue_certificate(self._authority, ca.create_csr(key), spec, self._now)))
        paths[1].write_bytes(key)
        return paths

    def add_server(self, name: str, status: int, certificate: str = "", *, announces_close: bool = True) -> None:
        """The server closes each connection after one answer."""
        asked = self.asked

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.0" if announces_close else "HTTP/1.1"

            def do_GET(self) -> None:
                asked.append(name)
                content = json.dumps({"detail": f"{name} says {status}", "properties": {"server": name}, "masked": []}).encode()
                self.send_response(status)
                self.send_header("Content-Length", str(len(content)))
                self.end_headers()
                self.wfile.write(content)
                self.close_connection = True

        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=self.root / "ca.pem")
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_cert_chain(*self._issue(certificate or name))
        server = self._stack.enter_context(http.server.HTTPServer(("127.0.0.1", 0), Handler))
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}).start()
        self._stack.callback(server.shutdown)
        self.hostvars[name] = {"ansible_host": "127.0.0.1", "sso_port": server.server_port}

    def add_frozen_server(self, name: str) -> socket.socket:
        listener = self._stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        listener.setblocking(False)
        self.hostvars[name] = {"ansible_host": "127.0.0.1", "sso_address": f"127.0.0.1:{listener.getsockname()[1]}"}
        return listener

    def add_scripted_server(self, answers: list[dict[str, t.Any]]) -> None:
        name, context = f"m{len(self.hostvars)}", ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*self._issue(name))
        self.hostvars[name] = {"ansible_host": "127.0.0.1", "sso_port": SHARED["serve_answers"](self._stack, context, answers, len(self.hostvars))}

    def read(self) -> str:
        return self.reader().get("any")["detail"]

    def reader(self) -> RemoteReader:
        """As a new worker does, which shares only the directory with the others."""
        context = load_tls_context(find_certificate_files(str(self.root), None, None, {}.get), self.files)
        endpoints = list_endpoints([], {"all": list(self.hostvars), "sso_servers": list(self.hostvars)}, self.hostvars)
        return RemoteReader(context, endpoints, str(self.root))


@pytest.fixture
def site(tmp_path: pathlib.Path) -> t.Iterator[Site]:
    with contextlib.ExitStack() as stack:
        yield Site(tmp_path, stack)


def test_only_the_first_lookup_asks_the_servers_that_fail(site: Site) -> None:
    frozen = site.add_frozen_server("m1")
    site.add_server("m2", 503)
    site.add_server("s1", 200)
    assert [site.read(), site.read()] == ["s1 says 200"] * 2
    assert site.asked == ["m2", "s1", "s1"]
    frozen.accept()[0].close()
    with pytest.raises(BlockingIOError):
        frozen.accept()


@pytest.mark.parametrize("case", SHARED["CASES"])
def test_lookups_follow_the_rule_of_all_readers(site: Site, case: str) -> None:
    steps, answers = SHARED["CASES"][case], list[dict[str, t.Any]]()
    for _answer in steps[0]["servers"]:
        site.add_scripted_server(answers)
    for step in steps:
        answers[:] = step["servers"]
        try:
            got = site.reader().get("applications", "app", "config", "db")["properties"]["password"]
        except SsodError as error:
            got = getattr(error, "status", error.problem)
        assert got == step["gets"]


def test_play_waits_only_once_for_a_dead_server_while_no_server_has_the_database(site: Site) -> None:
    site.add_scripted_server([{"value": "1", "rank": [1, 1], "offline": True}])
    frozen = site.add_frozen_server("dead")
    assert [site.reader().get("applications", "app", "config", name)["version"] for name in "ab"] == [1, 1]
    frozen.accept()[0].close()
    with pytest.raises(BlockingIOError):
        frozen.accept()


def test_server_that_has_failed_earlier_in_the_play_is_asked_again(site: Site) -> None:
    answers: list[dict[str, t.Any]] = [{"value": "1", "rank": [1, 1], "offline": True}, {"status": 503}]
    for _answer in answers:
        site.add_scripted_server(answers)
    assert site.reader().get("applications", "app", "config", "db")["version"] == 1
    answers[1] = {"value": "2", "rank": [2, 2]}
    for record in (site.root / "holdfast-failed-servers").iterdir():
        os.utime(record, (1, 1))
    assert site.reader().get("applications", "app", "config", "db")["version"] == 2


@pytest.mark.parametrize("announces_close", [True, False])
def test_next_lookup_of_a_task_connects_again_if_the_server_has_closed_the_connection(site: Site, announces_close: bool) -> None:
    site.add_server("m1", 200, announces_close=announces_close)
    reader = site.reader()
    assert [reader.get("any")["detail"] for _lookup in range(2)] == ["m1 says 200"] * 2


@pytest.mark.parametrize("status", [403, 404])
def test_refusal_is_final(site: Site, status: int) -> None:
    site.add_server("m1", status)
    site.add_server("m2", 200)
    with pytest.raises(SsodError, match=f"m1 says {status}"):
        site.read()
    assert site.asked == ["m1"]


def test_error_names_the_reason_of_each_server(site: Site) -> None:
    site.add_server("m1", 503)
    site.add_server("m2", 200, certificate="somebody-else")
    with pytest.raises(SsodError) as error:
        site.read()
    unavailable, wrong_name = error.value.conditions
    assert unavailable == f"m1 (127.0.0.1:{site.hostvars['m1']['sso_port']}): m1 says 503"
    assert "its certificate is not accepted: Hostname mismatch" in wrong_name
    assert site.asked == ["m1"]


def run_ansible(site: Site, *arguments: str) -> str:
    """The host web1 has the variable `server`, which is a lookup. Returns the output."""
    web = {"sso_lookup_certificate": str(site.root), "server": "{{ lookup('holdfast.sso.config', 'billing/db', field='server') }}"}
    (site.root / "hosts.yml").write_text(json.dumps({"sso_servers": {"hosts": site.hostvars}, "web": {"hosts": {"web1": web}}}))
    (site.root / "password").write_text("password")
    (site.root / "ansible_collections/holdfast").mkdir(parents=True)
    (site.root / "ansible_collections/holdfast/sso").symlink_to(PROJECT)
    variables = {"PATH": os.defpath, "LC_ALL": "C.UTF-8", "HOME": str(site.root), "ANSIBLE_COLLECTIONS_PATH": str(site.root)}
    command = [sys.executable, "-m", "ansible", *arguments, "-i", "hosts.yml", "--vault-password-file", "password"]
    done = subprocess.run(command, cwd=site.root, env=variables, input="", capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.mark.medium
def test_lookup_finds_the_servers_when_it_is_read_through_hostvars(site: Site) -> None:
    site.add_server("m1", 200)
    assert "read from m1" in run_ansible(site, "adhoc", "localhost", "-m", "debug", "-a", "msg='read from {{ hostvars.web1.server }}'")


@pytest.mark.medium
def test_first_task_of_the_guide_keeps_the_key_and_no_value(site: Site) -> None:
    site.add_server("m1", 200)
    guide = (PROJECT / "docs/guide/lookups.md").read_text(encoding="utf-8")
    (first,) = yaml.safe_load(guide.partition("Begin such a play with this task:\n\n```yaml")[2].partition("```")[0])
    # Only a key that the main process has loaded can work after this.
    damage = {"copy": {"content": "no key", "dest": f"{site.root}/client.key"}, "vars": {"ansible_connection": "local"}}
    read = {"assert": {"that": "server == 'm1'"}}
    (site.root / "play.json").write_text(json.dumps([{"hosts": "web", "gather_facts": False, "tasks": [first, damage, read, read]}]))
    run_ansible(site, "playbook", "play.json")
    assert site.asked == ["m1", "m1"]


def test_wrong_files_are_named(site: Site) -> None:
    paths = find_certificate_files(str(site.root / "client.pem"), None, None, {}.get)
    with pytest.raises(SsodError, match=r"client\.key is encrypted with ansible-vault, and this run has no vault password"):
        load_tls_context(paths, ControlNodeFiles(AnsibleVault(DataLoader())))
    with pytest.raises(SsodError, match="are not a certificate and its key"):
        load_tls_context(paths._replace(key=paths.ca), site.files)
    with pytest.raises(SsodError, match="has no certificate in PEM"):
        load_tls_context(paths._replace(ca=paths.key), site.files)
    with pytest.raises(SsodError, match=f"there is no {site.root}/programs/laptop"):
        find_certificate_files("Laptop", None, None, {"sso_control_dir": site.root}.get)
