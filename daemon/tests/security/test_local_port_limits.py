"""Who can reach the local port for existing programs, and whose rights they get. openbao/test_openbao.py tests the headers."""

from __future__ import annotations

import json
import pwd
import socket
import subprocess
import sys
from collections.abc import Iterator
from http.client import HTTPConnection, HTTPResponse
from pathlib import Path

import pytest
from api_requests import acting_as
from databases import create_schema
from pki import Authority
from servers import OWN_USER, Server
from waiting import LIMIT, wait_for

from ssod.config import read_config_file
from ssod.errors import ConfigurationRefused

WHO_AM_I = "/v1/auth/token/lookup-self"
ASK = f"""
import http.client, json, sys
connection = http.client.HTTPConnection("127.0.0.1", int(sys.argv[1]))
connection.request("GET", "{WHO_AM_I}", headers={{"X-Vault-Request": "true"}})
print(json.load(connection.getresponse())["data"]["display_name"])
"""


def new_server(root: Path, authority: Authority) -> Server:
    url = f"sqlite:///{root}/sso.db"
    create_schema(url)
    return Server(root, authority, "m1", url)


@pytest.fixture(scope="module")
def port(tmp_path_factory: pytest.TempPathFactory, authority: Authority) -> Iterator[int]:
    server = new_server(tmp_path_factory.mktemp("local-port"), authority)
    port = server.listen_locally()
    try:
        server.start()
        yield port
    finally:
        server.stop()


def ask(port: int, *wrapper: str) -> subprocess.CompletedProcess[str]:
    command = [*wrapper, sys.executable, "-I", "-c", ASK, str(port)]
    return subprocess.run(command, capture_output=True, text=True, timeout=LIMIT, check=False)


def test_request_of_a_web_site_is_never_permitted(port: int) -> None:
    """Before a browser sends the header X-Vault-Request for a web site, it asks with OPTIONS."""
    connection = HTTPConnection("127.0.0.1", port, timeout=LIMIT)
    headers = {"Origin": "https://site.example", "Access-Control-Request-Headers": "x-vault-request"}
    connection.request("OPTIONS", WHO_AM_I, headers=headers | {"Access-Control-Request-Method": "GET"})
    response = connection.getresponse()
    connection.close()
    assert response.status == 403
    assert [name for name, _ in response.getheaders() if name.lower().startswith("access-control-")] == []


@pytest.mark.needs("root")
def test_request_through_a_proxy_that_does_not_mark_it_has_the_rights_of_the_proxy(port: int) -> None:
    with socket.create_server(("127.0.0.1", 0)) as proxy:
        with acting_as(pwd.getpwnam("nobody").pw_uid):
            sender = socket.create_connection(proxy.getsockname(), LIMIT)
        with acting_as(pwd.getpwnam("games").pw_uid):
            forwarded = socket.create_connection(("127.0.0.1", port), LIMIT)
        with sender, forwarded, proxy.accept()[0] as accepted:
            sender.sendall(f"GET {WHO_AM_I} HTTP/1.1\r\nHost: localhost\r\nX-Vault-Request: true\r\n\r\n".encode())
            forwarded.sendall(accepted.recv(4096))
            with HTTPResponse(forwarded) as response:
                response.begin()
                assert json.load(response)["data"]["display_name"] == "user:games"


@pytest.mark.needs("user namespaces")
def test_container_with_its_own_network_cannot_connect(port: int) -> None:
    assert ask(port, "unshare", "--map-root-user").stdout.strip() == OWN_USER
    assert "Network is unreachable" in ask(port, "unshare", "--map-root-user", "--net").stderr


@pytest.mark.needs("root")
def test_root_of_a_container_with_the_network_of_the_host_is_root(port: int) -> None:
    assert ask(port, "unshare", "--mount", "--pid", "--fork", "--ipc", "--uts").stdout.strip() == "user:root"


def test_server_says_that_another_program_has_the_port(tmp_path: Path, authority: Authority) -> None:
    server = new_server(tmp_path, authority)
    port = server.listen_locally()
    with socket.create_server(("127.0.0.1", port)) as other:
        try:
            server.start()
            warning = f"is not served at 127.0.0.1:{port}: Address already in use"
            wait_for(lambda: warning in server.log.read_text(), "the taken port is logged")
            with socket.create_connection(("127.0.0.1", port), LIMIT) as client, other.accept()[0] as accepted:
                client.sendall(b"a value")
                assert accepted.recv(100) == b"a value"
        finally:
            server.stop()


@pytest.mark.parametrize("host", ["0.0.0.0", "[::]", "192.0.2.1", "localhost"])  # noqa: S104  ssod must refuse it
def test_local_port_must_have_a_loopback_address(tmp_path: Path, authority: Authority, host: str) -> None:
    server = new_server(tmp_path, authority)
    server.config.write_text(f'{server.config.read_text()}[local_api]\nlisten = "{host}:8200"\n')
    with pytest.raises(ConfigurationRefused) as refusal:
        read_config_file(server.config)
    assert "is not a loopback address" in " ".join(refusal.value.conditions)
