# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The files that a host gets from the CA on the control node."""

from __future__ import annotations

import dataclasses
import datetime
import pathlib
import shutil
import types
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_key_hash, find_x509_extension
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ca_folder import CaFolder
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.host_certificate import HostCertificate
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ownership import HostFile
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.service import Service
from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa

NOW = datetime.datetime.now(datetime.UTC)
FILES = ControlNodeFiles(t.cast("t.Any", types.SimpleNamespace(has_password=False)))
SERVICE = Service(host="s1", directory="/tls", names=["DNS:s1"], days=30, renew_days=10)


class Machine:
    """A host that keeps its key, and installs what it is given."""

    def __init__(self, folder: CaFolder, key: bytes | None = None) -> None:
        self.folder, self.found = folder, dict[str, HostFile]()
        self.use_key(key or ca.generate_private_key_pem())

    def use_key(self, key: bytes) -> None:
        public = serialization.load_pem_private_key(key, None).public_key()
        self.found["/tls/server.key"] = HostFile(
            "640 root root", public.public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo)
        )
        self.request = ca.create_csr(key)

    def look(self, *, newer_cas: str | None = None, names_in_use: t.Sequence[str] = (), **service: t.Any) -> HostCertificate:
        return HostCertificate(self.folder, dataclasses.replace(SERVICE, **service), dict(self.found), newer_cas, names_in_use=names_in_use)

    def converge(self, **options: t.Any) -> x509.Certificate | None:
        """Return the certificate, if one was issued."""
        host = self.look(**options)
        new = host.issue(self.request) if host.is_due(self.request) else None
        for name, text in host.list_missing_files(ca.certificate_to_pem(new) if new else "").items():
            self.found[f"/tls/{name}"] = HostFile("644 root root", text.strip().encode())
        return new


@pytest.fixture
def folder(tmp_path: pathlib.Path) -> CaFolder:
    made = CaFolder(FILES, str(tmp_path))
    assert made.make("ca", "e", 100, replace_expired=False)
    return made


def revoke(folder: CaFolder, certificate: x509.Certificate) -> bool:
    return folder.revoke("ca", [ca.Revocation(each, NOW) for each in folder.list_serials(certificate_key_hash(certificate))])


def test_job_is_told_that_it_would_lose_the_copy_of_a_certificate(folder: CaFolder, monkeypatch: pytest.MonkeyPatch) -> None:
    assert folder.lost_copy_warning() == ""
    monkeypatch.setenv("HOLDFAST_RUNNER", "Rundeck")
    monkeypatch.chdir(folder.directory)
    assert f"would not outlast this job of Rundeck: {folder.directory}/issued " in folder.lost_copy_warning()


def test_host_keeps_its_certificate_while_the_ca_key_is_lost(folder: CaFolder) -> None:
    machine = Machine(folder)
    machine.converge()
    pathlib.Path(folder.path("ca.key")).unlink()
    folder.make("ca-new", "e", 100, replace_expired=False)
    folder.record_step("trust")
    host = machine.look(names=["DNS:s1", "another"])
    assert (host.is_due(), list(host.list_missing_files())) == (False, ["ca.pem", "ca-history.json"])


def test_old_folder_changes_no_host_and_gives_a_new_one_the_cas_of_the_others(folder: CaFolder) -> None:
    existing, new = Machine(folder), Machine(folder)
    existing.converge()
    stranger = ca.create_ca_certificate(ca.generate_private_key_pem(), "e", 100, NOW).decode()
    host = existing.look(newer_cas=stranger, days=5)
    assert (host.is_due(), host.list_missing_files()) == (False, {})
    with pytest.raises(ca.CaError, match="the other hosts no longer trust this CA"):
        new.look(newer_cas=stranger).require_trusted_issuer()
    host = new.look(newer_cas=folder.read_trusted() + stranger)
    host.require_trusted_issuer()
    assert host.list_missing_files() == {"ca.pem": folder.read_trusted() + stranger}


def test_copy_of_a_server_gets_no_certificate_for_the_key_of_the_original(folder: CaFolder) -> None:
    machine = Machine(folder)
    machine.converge(kind="ssod")
    with pytest.raises(ca.CaError, match=r"s2 has the key of another server, CN=s1.* a copy"):
        machine.converge(kind="ssod", host="s2", names=["DNS:s2"])
    machine.use_key(ca.generate_private_key_pem())
    assert machine.converge(kind="ssod", host="s2", names=["DNS:s2"])


def test_host_needs_a_signing_request_only_for_a_new_certificate(folder: CaFolder) -> None:
    machine = Machine(folder)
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


def test_only_ssod_gets_the_mark_and_an_older_certificate_is_replaced(folder: CaFolder) -> None:
    machine = Machine(folder)
    issued = [machine.converge(kind=kind) for kind in ("", "ssod", "ssod", "", "client")]
    subjects = [each and [part.value for part in each.subject] for each in issued]
    assert subjects == [["s1"], ["Holdfast ssod", "s1"], None, ["s1"], ["client s1"]]
    assert ca.is_client_only(issued[-1])


def test_only_a_new_key_of_a_client_is_a_key_change(folder: CaFolder) -> None:
    machine = Machine(folder)
    assert machine.look().describe_key_change(machine.look().issue(machine.request)) == {}
    old = machine.converge(kind="client")
    client = machine.look(kind="client")
    assert client.describe_key_change(client.issue(machine.request)) == {}
    change = client.describe_key_change(client.issue(ca.create_csr(ca.generate_private_key_pem())))
    assert certificate_key_hash(old) in {each["key"] for each in change["known"]} - {change["new"]["key"]}


def test_revocation_covers_every_certificate_of_the_key(folder: CaFolder) -> None:
    """The SSO database knows only the short certificate, because ssod was down when its host got the long one."""
    removed, other = Machine(folder), Machine(folder)
    short, long = removed.converge(), removed.converge(days=None)
    other.converge()
    assert [revoke(folder, short) for _run in range(2)] == [True, False]
    assert folder.list_revoked("ca") == {short.serial_number, long.serial_number}
    with pytest.raises(ca.CaError, match=r"server\.key on s1 was revoked"):
        dataclasses.replace(removed.look(), found={}).issue(removed.request)
    shutil.rmtree(folder.path("issued"))
    with pytest.raises(ca.CaError, match="was revoked"):
        removed.converge()
    assert other.converge(days=5)


@pytest.mark.parametrize("has_expired", [False, True])
def test_next_ca_issues_nothing_for_a_revoked_key(folder: CaFolder, has_expired: bool) -> None:
    removed, key = Machine(folder), pathlib.Path(folder.path("ca.key")).read_bytes()
    revoke(folder, removed.converge())
    if has_expired:
        pathlib.Path(folder.path("ca.pem")).write_bytes(ca.create_ca_certificate(key, "e", 100, NOW - datetime.timedelta(days=200)))
        assert folder.make("ca", "e", 100, replace_expired=True)
    else:
        assert [folder.make("ca-new", "e", 100, replace_expired=True), folder.revoke("ca-new", []), folder.revoke("ca-new", [])] == [True, True, False]
        folder.record_step("drop")
        assert [folder.end_replacement() for _run in range(2)] == [True, False]
    assert pathlib.Path(folder.path("ca.key")).read_bytes() != key and folder.has("former.pem")
    with pytest.raises(ca.CaError, match="was revoked"):
        removed.converge()
    assert Machine(folder).converge()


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
def test_certificate_keeps_only_its_own_names_that_are_in_use(folder: CaFolder, changes: dict[str, t.Any], names: list[str] | None) -> None:
    machine, present = Machine(folder), {"names": ["DNS:s1", "192.0.2.1"]}
    machine.converge(**present)
    assert machine.look().dropped_names == ["192.0.2.1"]
    new = machine.converge(**present | changes)
    assert (new and [str(each.value) for each in find_x509_extension(new, x509.SubjectAlternativeName)]) == names


def test_certificate_of_another_ca_proves_no_name(folder: CaFolder, tmp_path: pathlib.Path) -> None:
    machine = Machine(CaFolder(FILES, f"{tmp_path}/other"))
    machine.folder.make("ca", "e", 100, replace_expired=False)
    machine.converge(names=["DNS:s1", "db1"])
    machine.folder = folder
    assert not ca.has_dns_name(machine.converge(names_in_use=["db1"], ssh_host="db1"), "db1")
