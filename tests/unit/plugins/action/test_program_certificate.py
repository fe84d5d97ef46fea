# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Certificates for programs on other hosts: which names they may have, when they are renewed, and what check mode says."""

from __future__ import annotations

import functools
import pathlib
import subprocess
import sys
import tomllib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.action import _program_certificate as program_certificate
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import find_x509_extension, public_key_der
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.tests.unit.support.admin_world import Failed, Laptop, World
from ansible_collections.holdfast.sso.tests.unit.support.fake_vault import FakeVault
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.serialization import Encoding, load_pem_private_key

ROOT = pathlib.Path(__file__).resolve().parents[4]
HOSTS = {
    "m1": {"ansible_host": "192.0.2.1", "sso_address": "m1.example.com:7443"},
    "m2": {"ansible_host": "m2.example.com", "sso_certificate_names": "DNS:sso.example.com,192.0.2.2"},
}


class Issuer:
    def __init__(self, laptop: Laptop) -> None:
        self.laptop, self.directory = laptop, laptop.folder / "programs/billing.example.com"

    def run(self, program: str = "billing.example.com", **variables: t.Any) -> dict[str, t.Any]:
        return self.laptop.issue_certificate(program, **{"of_hosts": HOSTS, "sso_certificate_days": 90} | variables)

    def report(self, **variables: t.Any) -> str:
        return "\n".join(self.run(**variables)["msg"])

    def content(self) -> dict[str, bytes]:
        return {path.name: path.read_bytes() for path in self.directory.glob("*")}

    def certificate(self) -> x509.Certificate:
        return x509.load_pem_x509_certificate((self.directory / "client.pem").read_bytes())


@pytest.fixture
def issuer(running: World) -> Issuer:
    return Issuer(running.bob)


def test_a_certificate_is_issued_once_and_renewed_when_it_is_due(issuer: Issuer, running: World) -> None:
    """Check mode predicts each run and writes nothing. The key stays the same."""
    results = []
    for renew_days in (30, 30, 91, 30):
        before, disks = issuer.content(), running.read_disks()
        predicted = issuer.run(check=True, sso_certificate_renew_days=renew_days)["changed"]
        assert (issuer.content(), running.read_disks()) == (before, disks)
        assert issuer.run(sso_certificate_renew_days=renew_days)["changed"] == predicted
        after = issuer.content()
        results.append((predicted, sorted(name for name in after if after[name] != before.get(name))))
    assert results == [(True, ["ca.pem", "client.key", "client.pem", "client.toml"]), (False, []), (True, ["client.pem"]), (False, [])]
    assert (issuer.directory / "client.key").stat().st_mode & 0o777 == 0o600
    assert all(after["client.pem"].decode() in host.directory.values() for host in running.servers.values())


def test_a_certificate_identifies_a_client_and_no_server(issuer: Issuer) -> None:
    assert "--add certificate:billing.example.com" in issuer.report(program="Billing.Example.com")
    certificate = issuer.certificate()
    assert find_x509_extension(certificate, x509.SubjectAlternativeName).get_values_for_type(x509.DNSName) == ["billing.example.com"]
    assert list(find_x509_extension(certificate, x509.ExtendedKeyUsage)) == [x509.ExtendedKeyUsageOID.CLIENT_AUTH]


@pytest.mark.parametrize("name", ["db1", "M2", "M1.example.com", "m2.example.com", "sso.example.com"])
def test_no_program_gets_a_name_of_a_server(issuer: Issuer, name: str) -> None:
    """PostgreSQL would let a program with the name of a server log in to the SSO database."""
    with pytest.raises(Failed, match=f"{name.lower()} is a name of the host"):
        issuer.run(name)
    assert not issuer.directory.parent.exists()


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
        with pytest.raises(Failed, match="cannot be the name of a program"):
            issuer.run(name)


def test_the_next_ca_waits_for_the_programs_and_issues_while_both_are_trusted(issuer: Issuer, running: World) -> None:
    issuer.run()
    with pytest.raises(Failed, match=r"unless they trust the new CA: billing\.example\.com"):
        running.alice.rotate_ca("trust", "issue", sso_ca_programs_trust=False)
    running.alice.rotate_ca("issue")
    assert issuer.run()["changed"]
    assert issuer.certificate().issuer == x509.load_pem_x509_certificate((running.alice.folder / "pki/ca-new.pem").read_bytes()).subject
    assert issuer.content()["ca.pem"] == b"".join((running.alice.folder / "pki" / name).read_bytes() for name in ("ca.pem", "ca-new.pem"))


@pytest.mark.parametrize("check", [True, False])
def test_a_control_node_without_the_admin_key_is_refused(issuer: Issuer, check: bool) -> None:
    issuer.laptop.key_file.unlink()
    with pytest.raises(Failed, match="lacks its admin key"):
        issuer.run(check=check)


def test_one_server_is_enough_even_during_another_run_but_none_is_not(issuer: Issuer, running: World) -> None:
    running.switch_off(*running.servers)
    with pytest.raises(Failed, match="m1: no route to host"):
        issuer.run()
    running.switch_off("m1", "m2")
    running.hosts["s1"].holder = "site.yml of alice"
    with running.killing("records", "s1"):
        issuer.run()
    assert list(issuer.content()) == ["client.key"]
    assert issuer.run()["changed"]


def test_no_certificate_comes_from_an_unfinished_change(issuer: Issuer, running: World) -> None:
    with running.killing("state", "m1"):
        running.alice.rotate_ca("trust")
    before = running.read_disks()
    with pytest.raises(Failed, match=r"has not finished a change.*run site\.yml first"):
        issuer.run()
    assert (running.read_disks(), issuer.content()) == (before, {})


def test_key_of_a_program_gets_the_vault_password_of_the_admin_key(issuer: Issuer) -> None:
    issuer.laptop.write("admin.key", FakeVault("prod").encrypt(issuer.laptop.key_file.read_bytes(), None))
    issuer.laptop.vault = FakeVault("dev", "prod")
    assert "client.key is encrypted" in issuer.report()
    assert issuer.content()["client.key"].startswith(b"$ANSIBLE_VAULT;prod;")


def test_a_signing_request_keeps_the_key_where_it_is(issuer: Issuer) -> None:
    key = ca.generate_private_key_pem()
    file = issuer.laptop.write("billing.csr", ca.create_csr(key))
    assert "client.key" not in issuer.report(sso_program_request=file)
    assert not issuer.run(sso_program_request=file)["changed"]
    assert sorted(issuer.content()) == ["ca.pem", "client.pem", "client.toml"]
    assert public_key_der(issuer.certificate().public_key()) == public_key_der(load_pem_private_key(key, None).public_key())


def test_a_signing_request_that_no_server_would_accept_is_refused(issuer: Issuer) -> None:
    weak = x509.CertificateSigningRequestBuilder(x509.Name([])).sign(rsa.generate_private_key(65537, 1024), hashes.SHA256())
    for content, error in ((weak.public_bytes(Encoding.PEM), "RSA key has 1024 bits"), (weak.public_bytes(Encoding.DER), "is not in PEM")):
        with pytest.raises(Failed, match=error):
            issuer.run(sso_program_request=issuer.laptop.write("billing.csr", content))


def test_a_certificate_is_renewed_during_an_outage_and_is_not_called_valid(issuer: Issuer, running: World) -> None:
    assert "NOT KNOWN" not in issuer.report()
    first, report = issuer.certificate(), issuer.report(sso_certificate_renew_days=91)
    assert issuer.certificate() != first
    assert "NOT KNOWN whether its key is revoked" in report and f"{running.closed_port}: Connection refused" in report


def test_colleague_makes_a_new_key_and_is_told_of_the_earlier_one(issuer: Issuer, running: World) -> None:
    issuer.run()
    colleague = Issuer(running.alice)
    report = colleague.report()
    (earlier,) = colleague.directory.glob("earlier-*.pem")
    assert "THIS IS A NEW KEY" in report and f"`ssoctl servers revoke` with {earlier}" in report
    assert (earlier.read_bytes(), colleague.certificate().public_key() == issuer.certificate().public_key()) == (issuer.content()["client.pem"], False)


def test_revoked_key_is_replaced(issuer: Issuer, monkeypatch: pytest.MonkeyPatch) -> None:
    issuer.run()
    first = issuer.content()["client.key"]
    monkeypatch.setattr(program_certificate, "is_key_revoked", lambda *_: True)
    report = issuer.report()
    assert issuer.content()["client.key"] != first and "its earlier key is revoked" in report and "SAME RIGHTS" not in report
    with pytest.raises(Failed, match="is revoked: make a new key"):
        issuer.run(sso_program_request=issuer.laptop.write("billing.csr", ca.create_csr(first)))


def test_only_sso_address_replaces_an_address_of_the_configuration(issuer: Issuer) -> None:
    def addresses(**hostvars: dict[str, str]) -> list[str]:
        inventory = {"of_hosts": hostvars, "groups": {"all": list(hostvars), "sso_servers": list(hostvars)}}
        issuer.run(**inventory)
        assert not issuer.run(**inventory)["changed"]
        return [each["address"] for each in tomllib.loads(issuer.content()["client.toml"].decode())["servers"]]

    assert addresses(m1={"ansible_host": "192.0.2.1"}, s1={"ansible_host": "2001:db8::1"}) == ["192.0.2.1:7443", "[2001:db8::1]:7443"]
    assert addresses(m1={"ansible_host": "Alias"}, s1={"ansible_host": "2001:db8::1"}) == ["Alias:7443", "192.0.2.1:7443", "[2001:db8::1]:7443"]
    assert addresses(m1={"ansible_host": "192.0.2.9", "sso_address": "192.0.2.9:7443"}) == ["192.0.2.9:7443"]
