# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Certificates for programs on other hosts: which names they may have, when they are renewed, and what check mode says."""

from __future__ import annotations

import datetime
import functools
import pathlib
import socket
import subprocess
import sys
import tomllib
import types
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.action import _program_certificate as program_certificate
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import find_x509_extension, public_key_der
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.serialization import Encoding, load_pem_private_key

ROOT = pathlib.Path(__file__).resolve().parents[4]
NOW = datetime.datetime.now(datetime.UTC)
HOSTS = {
    "m1": {"ansible_host": "192.0.2.1", "sso_address": "m1.example.com:7443"},
    "M2": {"ansible_host": "m2.example.com", "sso_certificate_names": "DNS:sso.example.com,192.0.2.2"},
}


class NoVault:
    """A run without a vault password."""

    has_password = False

    def decrypt(self, content: bytes) -> bytes:
        raise NotImplementedError

    def encrypt(self, content: bytes, like: bytes | None) -> bytes:
        raise NotImplementedError


class Issuer:
    """The action with the files of one environment."""

    def __init__(self, directory: pathlib.Path) -> None:
        self.directory, self.pki = directory / "program", directory / "pki"
        self.variables: dict[str, t.Any] = {"hostvars": HOSTS, "groups": {"sso_database": list(HOSTS)}}
        self.pki.mkdir()
        self.make_ca("ca")

    def make_ca(self, name: str) -> None:
        key = ca.generate_private_key_pem()
        (self.pki / f"{name}.key").write_bytes(key)
        (self.pki / f"{name}.pem").write_bytes(ca.create_ca_certificate(key, "e", 3650, NOW))

    def run(self, program: str = "billing.example.com", check: bool = False, **options: t.Any) -> dict[str, t.Any]:
        action = program_certificate.ActionModule.__new__(program_certificate.ActionModule)
        action._task, action._task_vars = types.SimpleNamespace(check_mode=check), self.variables
        action._templar = types.SimpleNamespace(template=lambda value: value)
        needed = {"program": program, "directory": str(self.directory), "request": None, "pki_dir": str(self.pki)}
        return action.issue({**needed, "days": 90, "renew_days": 30, **options}, ControlNodeFiles(NoVault()))

    def content(self) -> dict[str, bytes]:
        return {path.name: path.read_bytes() for path in self.directory.glob("*")}

    def certificate(self) -> x509.Certificate:
        return x509.load_pem_x509_certificate((self.directory / "client.pem").read_bytes())


@pytest.fixture
def issuer(tmp_path: pathlib.Path) -> Issuer:
    return Issuer(tmp_path)


def test_a_certificate_is_issued_once_and_renewed_when_it_is_due(issuer: Issuer) -> None:
    """Check mode predicts each run and writes nothing. The key stays the same."""
    results = []
    for renew_days in (30, 30, 91, 30):
        before = issuer.content()
        predicted = issuer.run(check=True, renew_days=renew_days)
        assert issuer.content() == before
        result = issuer.run(renew_days=renew_days)
        assert predicted == result
        after = issuer.content()
        results.append((result["changed"], sorted(name for name in after if after[name] != before.get(name))))
    assert results == [(True, ["ca.pem", "client.key", "client.pem"]), (False, []), (True, ["client.pem"]), (False, [])]
    assert (issuer.directory / "client.key").stat().st_mode & 0o777 == 0o600
    assert (issuer.pki / "issued/programs/billing.example.com.pem").read_bytes() == after["client.pem"]


def test_a_certificate_identifies_a_client_and_no_server(issuer: Issuer) -> None:
    assert issuer.run("Billing.Example.com")["principal"] == "certificate:billing.example.com"
    certificate = issuer.certificate()
    assert find_x509_extension(certificate, x509.SubjectAlternativeName).get_values_for_type(x509.DNSName) == ["billing.example.com"]
    assert list(find_x509_extension(certificate, x509.ExtendedKeyUsage)) == [x509.ExtendedKeyUsageOID.CLIENT_AUTH]


@pytest.mark.parametrize("name", ["m1", "m2", "M1.example.com", "m2.example.com", "sso.example.com"])
def test_no_program_gets_a_name_of_a_server(issuer: Issuer, name: str) -> None:
    """PostgreSQL would let a program with the name of a server log in to the SSO database."""
    with pytest.raises(ControlNodeFileError, match=f"refused: {name.lower()} is a name of the host"):
        issuer.run(name)
    assert issuer.content() == {}


@functools.cache
def name_pattern_of_ssod() -> str:
    command = [sys.executable, "-c", "from ssod.core.names import VALID_NAME_PATTERN; print(VALID_NAME_PATTERN.pattern)"]
    return subprocess.run(command, cwd=ROOT / "daemon/src", capture_output=True, text=True, check=True).stdout.strip()


@pytest.mark.parametrize(("name", "is_allowed"), [("app_1", True), ("a" * 128, True), ("a" * 129, False), ("*.a", False), ("../a", False)])
def test_programs_have_the_names_that_ssod_can_revoke(issuer: Issuer, name: str, is_allowed: bool) -> None:
    assert program_certificate.PROGRAM_NAME_PATTERN.pattern == name_pattern_of_ssod()
    if is_allowed:
        assert issuer.run(name)["changed"]
        assert not issuer.run(name)["changed"]
    else:
        with pytest.raises(ControlNodeFileError, match="cannot be the name of a program"):
            issuer.run(name)


def test_the_next_ca_issues_new_certificates_while_both_are_trusted(issuer: Issuer) -> None:
    issuer.run()
    issuer.make_ca("ca-new")
    (issuer.pki / "rollover").write_text("issue\n")
    assert issuer.run()["changed"]
    assert issuer.certificate().issuer == x509.load_pem_x509_certificate((issuer.pki / "ca-new.pem").read_bytes()).subject
    assert issuer.content()["ca.pem"] == (issuer.pki / "ca.pem").read_bytes() + (issuer.pki / "ca-new.pem").read_bytes()


@pytest.mark.parametrize("missing", ["ca.pem", "ca.key"])
def test_a_control_node_without_the_ca_is_refused(issuer: Issuer, missing: str) -> None:
    (issuer.pki / missing).unlink()
    for check in (True, False):
        with pytest.raises(ControlNodeFileError, match=f"does not have the environment's CA .missing: .*{missing}"):
            issuer.run(check=check)


def test_a_signing_request_keeps_the_key_where_it_is(issuer: Issuer, tmp_path: pathlib.Path) -> None:
    file = tmp_path / "billing.csr"
    key = ca.generate_private_key_pem()
    file.write_bytes(ca.create_csr(key))
    assert [pathlib.Path(path).name for path in issuer.run(request=str(file))["files"]] == ["client.pem", "ca.pem"]
    assert not issuer.run(request=str(file))["changed"]
    assert sorted(issuer.content()) == ["ca.pem", "client.pem"]
    assert public_key_der(issuer.certificate().public_key()) == public_key_der(load_pem_private_key(key, None).public_key())


def test_a_signing_request_that_no_server_would_accept_is_refused(issuer: Issuer, tmp_path: pathlib.Path) -> None:
    file = tmp_path / "billing.csr"
    weak = x509.CertificateSigningRequestBuilder(x509.Name([])).sign(rsa.generate_private_key(65537, 1024), hashes.SHA256())
    for content, error in ((weak.public_bytes(Encoding.PEM), "RSA key has 1024 bits"), (weak.public_bytes(Encoding.DER), "is not in PEM")):
        file.write_bytes(content)
        with pytest.raises(ControlNodeFileError, match=error):
            issuer.run(request=str(file))


@pytest.fixture
def closed_port() -> t.Iterator[str]:
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{reserved.getsockname()[1]}"


def test_a_certificate_is_renewed_during_an_outage_and_is_not_called_valid(issuer: Issuer, closed_port: str) -> None:
    issuer.variables["sso_lookup_servers"] = [closed_port]
    assert issuer.run()["unchecked"] == ""
    renewed = issuer.run(renew_days=91)
    assert renewed["changed"] and f"{closed_port}: Connection refused" in renewed["unchecked"]


def test_a_program_gets_no_second_valid_key(issuer: Issuer, tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    issuer.run()
    issuer.directory.rename(tmp_path / "laptop")
    for check in (True, False):
        with pytest.raises(ControlNodeFileError, match=r"has another key.*issued/programs/billing\.example\.com\.pem"):
            issuer.run(check=check)
    assert issuer.content() == {}
    issuer.variables["sso_lookup_servers"] = ["m1:7443"]
    monkeypatch.setattr(program_certificate, "is_key_revoked", lambda *_: True)
    assert issuer.run()["changed"]


def test_only_sso_address_replaces_an_address_of_the_configuration(issuer: Issuer, closed_port: str) -> None:
    def addresses(**hostvars: dict[str, str]) -> list[str]:
        issuer.variables = {"hostvars": HOSTS | hostvars, "groups": {"all": list(hostvars), "sso_servers": list(hostvars)}}
        issuer.variables["sso_lookup_servers"] = [closed_port]
        issuer.run()
        assert not issuer.run()["changed"]
        return [each["address"] for each in tomllib.loads(issuer.content()["client.toml"].decode())["servers"]]

    assert addresses(m1={"ansible_host": "192.0.2.1"}, s1={"ansible_host": "2001:db8::1"}) == ["192.0.2.1:7443", "[2001:db8::1]:7443"]
    assert addresses(m1={"ansible_host": "Alias"}, s1={"ansible_host": "2001:db8::1"}) == ["Alias:7443", "192.0.2.1:7443", "[2001:db8::1]:7443"]
    assert addresses(m1={"ansible_host": "192.0.2.9", "sso_address": "192.0.2.9:7443"}) == ["192.0.2.9:7443"]
