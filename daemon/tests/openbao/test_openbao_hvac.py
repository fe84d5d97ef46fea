"""hvac, the client for Python, and curl work at the local port."""

from __future__ import annotations

import base64
import json
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

import hvac
import pytest
from databases import create_schema
from hvac.exceptions import InvalidRequest
from pki import Authority
from servers import Fleet

GUIDE = Path(__file__).parents[3] / "docs" / "guide" / "openbao-api.md"
VALUE = base64.b64encode(b"value").decode()


@pytest.fixture(scope="module")
def address(tmp_path_factory: pytest.TempPathFactory, authority: Authority) -> Iterator[str]:
    root = tmp_path_factory.mktemp("hvac")
    fleet = Fleet(root, authority, f"sqlite:///{root}/sso.db")
    create_schema(fleet.url)
    fleet.add("m1")
    try:
        port = fleet["m1"].listen_locally()
        fleet.make_ready()
        fleet["m1"].ok("PUT", "/v1/applications/app/config/in", {"properties": {"host": "h", "password": "s3cret"}})
        yield f"http://127.0.0.1:{port}"
    finally:
        fleet.stop()


@pytest.fixture
def client(address: str) -> Iterator[hvac.Client]:
    made = hvac.Client(address, token="")
    made.session.trust_env = False  # use no proxy
    with made.session:
        yield made


@pytest.mark.parametrize("mount", ["approle", "billing-prod", "teams/billing/approle"])
def test_login_with_an_approle_works_at_any_mount(client: hvac.Client, mount: str) -> None:
    client.auth.approle.login("role", "secret", mount_point=mount)
    assert client.is_authenticated()
    assert client.secrets.kv.v2.read_secret_version("app/in", raise_on_deleted_version=True)["data"]["data"]["password"] == "s3cret"


@pytest.mark.parametrize(("mount", "max_versions"), [("secret", 0), ("kv/app", 10)])
def test_settings_of_an_engine_can_be_read_and_sent_back(client: hvac.Client, mount: str, max_versions: int) -> None:
    kv = client.secrets.kv.v2
    settings = kv.read_configuration(mount)["data"]
    assert (settings["max_versions"], settings["cas_required"]) == (max_versions, False)
    assert kv.configure(max_versions, cas_required=False, mount_point=mount).status_code == 204
    for change in ({"max_versions": 3}, {"max_versions": max_versions, "cas_required": True}):
        with pytest.raises(InvalidRequest, match="cannot be changed"):
            kv.configure(**change, mount_point=mount)


def test_subkeys_name_the_fields(client: hvac.Client) -> None:
    assert client.read("kv/app/subkeys/in")["data"]["subkeys"] == {"host": None, "password": None}


def test_transit_encrypts_rewraps_and_decrypts(client: hvac.Client) -> None:
    transit = client.secrets.transit
    first = transit.encrypt_data("app:key", VALUE)["data"]["ciphertext"]
    second = transit.rewrap_data("app:key", first)["data"]["ciphertext"]
    assert transit.decrypt_data("app:key", second)["data"]["plaintext"] == VALUE


def test_transit_refuses_the_operations_that_the_guide_excludes(client: hvac.Client) -> None:
    (row,) = re.findall(r"^\| transit \|.*\|(.*)\|$", GUIDE.read_text(), re.MULTILINE)
    paths, options = (re.findall(r"`(\w+)`", each) for each in row.split("The options"))
    assert "datakey" in paths
    assert "associated_data" in options
    for path in paths:
        with pytest.raises(InvalidRequest, match="not this path"):
            client.write_data(f"transit/{path}/app:key")
    for option in options:
        with pytest.raises(InvalidRequest, match=f"{option} cannot be given"):
            client.write_data("transit/encrypt/app:key", data={"plaintext": VALUE, option: VALUE})


@pytest.mark.needs("curl")
def test_bearer_token_is_enough(address: str) -> None:
    command = ["curl", "--silent", "--fail", "--noproxy", "*", "--oauth2-bearer", "none", f"{address}/v1/secret/data/app/in"]
    assert json.loads(subprocess.check_output(command))["data"]["data"]["password"] == "s3cret"
