# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The files that a host gets from the environment's CA."""

from __future__ import annotations

import dataclasses
import datetime
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_key_hash, find_x509_extension
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import authorities, records
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.host_certificate import HostCertificate
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.ownership import HostFile
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import Authority, State
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.service import Service
from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa

NOW = datetime.datetime.now(datetime.UTC)
SETTINGS = authorities.Settings("e", uses_ca=True, days=100)
SERVICE = Service(host="s1", directory="/tls", names=["DNS:s1"], days=30, renew_days=10)


@dataclasses.dataclass
class Issuer:
    """What the servers keep."""

    state: State = dataclasses.field(default_factory=lambda: State(authorities=[authorities.make_authority(SETTINGS)]))
    recorded: dict[str, str] = dataclasses.field(default_factory=dict)

    def revoke(self, certificate: x509.Certificate) -> None:
        self.recorded |= records.sign_missing_crls(self.state, self.recorded, NOW, [ca.Revocation(certificate.serial_number, NOW)])


@pytest.fixture
def issuer() -> Issuer:
    return Issuer()


class Machine:
    """A host that keeps its key, and installs what it is given."""

    def __init__(self, issuer: Issuer, key: bytes | None = None) -> None:
        self.issuer, self.found = issuer, dict[str, HostFile]()
        self.use_key(key or ca.generate_private_key_pem())

    def use_key(self, key: bytes) -> None:
        public = serialization.load_pem_private_key(key, None).public_key()
        self.found["/tls/server.key"] = HostFile(
            "640 root root", public.public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo)
        )
        self.request = ca.create_csr(key)

    def look(self, *, names_in_use: t.Sequence[str] = (), **service: t.Any) -> HostCertificate:
        return HostCertificate(self.issuer.state, self.issuer.recorded, dataclasses.replace(SERVICE, **service), dict(self.found), names_in_use)

    def converge(self, **options: t.Any) -> x509.Certificate | None:
        """Return the certificate, if one was issued."""
        host = self.look(**options)
        new = host.issue(self.request) if host.is_due(self.request) else None
        self.issuer.recorded |= records.make_record(records.HOST, new) if new else {}
        for name, text in host.list_missing_files(ca.certificate_to_pem(new) if new else "").items():
            self.found[f"/tls/{name}"] = HostFile("644 root root", text.strip().encode())
        return new


def test_copy_of_a_server_gets_no_certificate_for_the_key_of_the_original(issuer: Issuer) -> None:
    machine = Machine(issuer)
    machine.converge(kind="ssod")
    with pytest.raises(ca.CaError, match=r"s2 has the key of another server, CN=s1.* a copy"):
        machine.converge(kind="ssod", host="s2", names=["DNS:s2"])
    machine.use_key(ca.generate_private_key_pem())
    assert machine.converge(kind="ssod", host="s2", names=["DNS:s2"])


def test_host_needs_a_signing_request_only_for_a_new_certificate(issuer: Issuer) -> None:
    machine = Machine(issuer)
    assert machine.look().is_due()
    machine.converge()
    assert (machine.look().is_due(), machine.look().has_key, machine.look().list_missing_files()) == (False, True, {})
    assert not machine.look(owner="postgres").has_key
    machine.use_key(ca.generate_private_key_pem())
    assert machine.look().is_due()
    other = rsa.generate_private_key(65537, 2048)
    machine.use_key(other.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()))
    machine.converge()
    assert machine.look().is_due()


def test_only_ssod_gets_the_mark_and_an_older_certificate_is_replaced(issuer: Issuer) -> None:
    machine = Machine(issuer)
    issued = [machine.converge(kind=kind) for kind in ("", "ssod", "ssod", "", "client")]
    subjects = [each and [part.value for part in each.subject] for each in issued]
    assert subjects == [["s1"], ["Holdfast ssod", "s1"], None, ["s1"], ["client s1"]]
    assert ca.is_client_only(issued[-1])


def test_only_a_new_key_of_a_client_is_a_key_change(issuer: Issuer) -> None:
    machine = Machine(issuer)
    assert machine.look().describe_key_change(machine.look().issue(machine.request)) == {}
    old = machine.converge(kind="client")
    client = machine.look(kind="client")
    assert client.describe_key_change(client.issue(machine.request)) == {}
    change = client.describe_key_change(client.issue(ca.create_csr(ca.generate_private_key_pem())))
    assert certificate_key_hash(old) in {each["key"] for each in change["known"]} - {change["new"]["key"]}


@pytest.mark.parametrize(
    ("changes", "names"),
    [
        pytest.param({"ssh_host": "alias"}, None, id="another address for ssh changes nothing"),
        pytest.param({"names": ["DNS:s1", "new"], "ssh_host": "alias"}, ["s1", "new"], id="an unused name goes, and no alias comes"),
        pytest.param({"names": ["DNS:s1"], "ssh_host": "192.0.2.1"}, None, id="an address for ssh may stay"),
        pytest.param({"names": ["DNS:s1", "new"], "names_in_use": ["192.0.2.1"]}, ["s1", "new", "192.0.2.1"], id="a name in use stays"),
        pytest.param({"names": ["DNS:s1"], "names_in_use": ["192.0.2.1", "db1"]}, None, id="a host gains no name"),
        pytest.param({"names": ["DNS:s2"], "host": "s2", "names_in_use": ["s1", "192.0.2.1"]}, ["s2"], id="a clone keeps nothing"),
    ],
)
def test_certificate_keeps_only_its_own_names_that_are_in_use(issuer: Issuer, changes: dict[str, t.Any], names: list[str] | None) -> None:
    machine, present = Machine(issuer), {"names": ["DNS:s1", "192.0.2.1"]}
    machine.converge(**present)
    assert machine.look().dropped_names == ["192.0.2.1"]
    new = machine.converge(**present | changes)
    assert (new and [str(each.value) for each in find_x509_extension(new, x509.SubjectAlternativeName)]) == names


def test_certificate_of_another_ca_proves_no_name(issuer: Issuer) -> None:
    machine = Machine(Issuer())
    machine.converge(names=["DNS:s1", "db1"])
    machine.issuer = issuer
    assert not ca.has_dns_name(machine.converge(names_in_use=["db1"], ssh_host="db1"), "db1")


def test_host_keeps_its_certificate_while_the_ca_key_is_lost(issuer: Issuer) -> None:
    machine = Machine(issuer)
    machine.converge()
    issuer.state = authorities.take_step(State(authorities=[Authority(issuer.state.issuer.pem)]), "trust", SETTINGS)
    host = machine.look(names=["DNS:s1", "another"])
    assert (host.is_due(), list(host.list_missing_files())) == (False, ["ca.pem"])
    with pytest.raises(ca.CaError, match="the key of the CA is lost"):
        Machine(issuer).converge()


@pytest.mark.parametrize("steps", [[], ["trust", "issue", "drop"]], ids=["the same CA", "the next CA"])
def test_revoked_key_gets_no_certificate_if_the_records_or_the_host_show_it(issuer: Issuer, steps: list[str]) -> None:
    removed = Machine(issuer)
    issuer.revoke(removed.converge())
    for step in steps:
        issuer.state = authorities.take_step(issuer.state, step, SETTINGS)
    issuer.state = authorities.end_replacement(issuer.state)
    with pytest.raises(ca.CaError, match=r"server\.key on s1 was revoked"):
        dataclasses.replace(removed.look(), found={}).issue(removed.request)
    issuer.recorded = {name: text for name, text in issuer.recorded.items() if name.startswith(records.CRL)}
    with pytest.raises(ca.CaError, match="was revoked"):
        removed.converge(days=5)
    assert Machine(issuer).converge()


def test_only_postgresql_gets_the_list_of_revoked_certificates(issuer: Issuer) -> None:
    machine = Machine(issuer)
    machine.converge(takes_crl=True)
    assert "/tls/revoked.crl" not in machine.found
    issuer.revoke(Machine(issuer).converge())
    assert [list(machine.look(takes_crl=each).list_missing_files()) for each in (True, False)] == [["revoked.crl"], []]
