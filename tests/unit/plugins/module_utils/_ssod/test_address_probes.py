# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A new address is proved with real sockets, and with real TLS."""

from __future__ import annotations

import contextlib
import datetime
import pathlib
import socket
import socketserver
import ssl
import threading
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import addresses
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.kept_names import collect_names_in_use


@contextlib.contextmanager
def serving(pem: pathlib.Path) -> t.Iterator[str]:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pem)

    class Handshake(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with contextlib.suppress(OSError):
                context.wrap_socket(self.request, server_side=True).close()

    with socketserver.TCPServer(("127.0.0.1", 0), Handshake) as server:
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        try:
            yield f"127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()


@pytest.fixture
def places(tmp_path: pathlib.Path) -> t.Iterator[dict[str, str]]:
    """The addresses of the servers m1 and m2, of a port without a listener, and a name that no resolver accepts."""
    now, ca_key, key = datetime.datetime.now(datetime.UTC), ca.generate_private_key_pem(), ca.generate_private_key_pem()
    (tmp_path / "ca.pem").write_bytes(ca.create_ca_certificate(ca_key, "e", 1, now))
    authority = ca.load_ca((tmp_path / "ca.pem").read_bytes(), ca_key)
    for name in ("m1", "m2"):
        certificate = ca.issue_certificate(authority, ca.create_csr(key), ca.CertificateSpec(name, ca.subject_alternative_names([name]), 1), now)
        (tmp_path / name).write_text(ca.certificate_to_pem(certificate) + key.decode())
    with serving(tmp_path / "m1") as first, serving(tmp_path / "m2") as second, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        yield {"m1": first, "m2": second, "closed": f"127.0.0.1:{closed.getsockname()[1]}", "alias": "m1..alias:7443"}


@pytest.mark.parametrize(
    ("old", "new", "flags", "problem"),
    [
        ("closed", "m1", ["is_required"], ""),
        ("m1", "alias", ["exists_later"], "this name has no address there"),
        ("m1", "m2", ["listens_later"], "m1 does not answer there"),
        ("closed", "m2", ["is_required"], "m1 does not answer there"),
        ("closed", "m2", [], ""),
        ("m1", "closed", [], "nothing listens there"),
        ("m1", "closed", ["listens_later"], ""),
        ("closed", "closed", ["is_required"], ""),
    ],
)
def test_new_address_must_lead_to_its_server(tmp_path: pathlib.Path, places: dict[str, str], old: str, new: str, flags: list[str], problem: str) -> None:
    change = addresses.AddressChange(places[old], places[new], "m1", **dict.fromkeys(flags, True))
    assert addresses.find_problem(change, str(tmp_path / "ca.pem")).partition(" (")[0] == problem


def test_configured_addresses_have_no_password(tmp_path: pathlib.Path) -> None:
    lines = ['address = "m1:7443"', 'listen = "[::]:7443"', 'url = "postgresql+psycopg://ssod:secret@[::1]:5432/sso?a=b"', "[page]", 'listen = "[::1]:80"']
    (tmp_path / "ssod.toml").write_text("\n".join(lines))
    assert addresses.read_configured_addresses(str(tmp_path / "ssod.toml")) == {"address": "m1:7443", "listen": "[::]:7443", "database": "[::1]:5432"}


def test_name_is_in_use_only_while_it_leads_somewhere(places: dict[str, str]) -> None:
    assert addresses.find_configured_hosts([places["closed"], places["alias"], ""]) == ["127.0.0.1"]
    assert [addresses.leads_to_this_host(name) for name in ("127.0.0.1", "203.0.113.77", "m1..alias")] == [True, False, False]


def test_server_that_is_down_may_use_any_name() -> None:
    assert collect_names_in_use(dropped=["old"], results=[{"names": []}]) == []
    assert collect_names_in_use(dropped=["old"], results=[{"names": []}, {"reachable": False}]) == ["old"]


@pytest.mark.parametrize(
    ("hosts", "address", "has_remote_users", "works"),
    [
        (["127.0.0.1", "127.0.1.1"], "203.0.113.77", True, False),
        (["127.0.1.1"], "127.0.257", True, False),  # like a name, this resolves to 127.0.1.1
        (["127.0.1.1"], "127.0.257", False, True),
        (["127.0.0.1"], "127.0.1.1", False, False),
        (["127.0.0.1"], "127.0.0.1", True, True),
        (["0.0.0.0"], "127.0.1.1", False, True),
        (["192.0.2.1"], "203.0.113.77", True, True),
        (["m1..alias"], "203.0.113.77", True, False),
    ],
)
def test_listener_must_cover_the_address(hosts: list[str], address: str, has_remote_users: bool, works: bool) -> None:
    assert (addresses.find_listener_problem(addresses.Listener("sso_listen", hosts, address, has_remote_users)) == "") is works
