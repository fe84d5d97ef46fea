# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The program that installs renewed certificates on a host, with files that change as certbot and certmonger change them."""

from __future__ import annotations

import dataclasses
import datetime
import grp
import os
import pathlib
import pwd
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_key_hash
from ansible_collections.holdfast.sso.plugins.module_utils._pki.validate import CertificateRequirements
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.roles.pki.files import renewal
from cryptography import x509

DAY = datetime.timedelta(days=1)


def now() -> datetime.datetime:
    return datetime.datetime.now(datetime.UTC)


def make_ca() -> ca.CertificateAuthority:
    key = ca.generate_private_key_pem()
    return ca.load_ca(ca.create_ca_certificate(key, "corp", 3650, now() - 400 * DAY), key)


AUTHORITY, KEY, OTHER_KEY = make_ca(), ca.generate_private_key_pem(), ca.generate_private_key_pem()


def issue(key: bytes = KEY, *, by: ca.CertificateAuthority = AUTHORITY, age: int = 0, **changes: t.Any) -> bytes:
    spec = dataclasses.replace(ca.CertificateSpec("m1", ca.subject_alternative_names(["DNS:m1"]), 90), **changes)
    return ca.certificate_to_pem(ca.issue_certificate(by, ca.create_csr(key), spec, now() - age * DAY)).encode()


class Host:
    """A host after site.yml. Its service appends the installed certificate to the file `loaded` at each reload."""

    def __init__(self, root: pathlib.Path) -> None:
        self.root, self.tls, self.certificate, self.key = root, root / "tls", root / "fullchain.pem", root / "privkey.pem"
        self.tls.mkdir()
        self.first = (issue(), KEY)
        files = {self.certificate: self.first[0], self.key: KEY, self.tls / "server.pem": self.first[0], self.tls / "server.key": KEY, root / "loaded": b""}
        for path, content in (files | {self.tls / "ca.pem": ca.certificate_to_pem(AUTHORITY.certificate).encode()}).items():
            path.write_bytes(content)
        self.settings = renewal.Settings(
            certificate=str(self.certificate),
            key=str(self.key),
            directory=str(self.tls),
            owner=pwd.getpwuid(os.getuid()).pw_name,
            group=grp.getgrgid(os.getgid()).gr_name,
            key_mode="0640",
            requirements=CertificateRequirements("m1", "m1", [], ["serverAuth", "clientAuth"]),
            is_ssod=True,
            server_keys=str(root / "server-keys"),
            reload=["sh", "-c", f"cat {self.tls}/server.pem >>{root}/loaded"],
            postgresql_flag="",
        )

    def run(self, later: datetime.timedelta = renewal.SETTLING_TIME, **changes: t.Any) -> str:
        problem = renewal.renew(dataclasses.replace(self.settings, **changes), now() + later)
        report = self.tls / "not-renewed"
        assert (report.read_text() if report.exists() else "") == problem
        return problem

    def installed(self) -> tuple[bytes, bytes]:
        return (self.tls / "server.pem").read_bytes(), (self.tls / "server.key").read_bytes()

    def loaded(self) -> bytes:
        return (self.root / "loaded").read_bytes()


@pytest.fixture
def host(tmp_path: pathlib.Path) -> Host:
    return Host(tmp_path)


def test_renewed_certificate_is_installed_and_loaded_once(host: Host) -> None:
    assert (host.run(), host.loaded()) == ("", b"")
    host.certificate.write_bytes(new := issue())
    assert [host.run(datetime.timedelta(0)), host.run()] == ["", ""]
    assert (host.installed(), host.loaded()) == ((new, KEY), new)
    assert {path.name: path.stat().st_mode & 0o777 for path in host.tls.iterdir() if path.name != "ca.pem"} == {"server.pem": 0o644, "server.key": 0o640}


BAD_FILES: dict[str, tuple[bytes | None, bytes, str]] = {
    "missing": (None, KEY, "No such file or directory"),
    "empty": (b"", KEY, "is empty"),
    "cut off": (issue()[:300], KEY, "is cut off"),
    "expired": (issue(age=100), KEY, "expired on"),
    "of another CA": (issue(by=make_ca()), KEY, "the chain is incomplete"),
    "for another host": (issue(names=[x509.DNSName("m2")]), KEY, "is for m2"),
    "without a common name": (issue(name="x" * 65), KEY, "has no common name"),
    "without clientAuth": (issue(usages=[x509.ExtendedKeyUsageOID.SERVER_AUTH]), KEY, "may not be used for clientAuth"),
    "for another key": (issue(OTHER_KEY), KEY, "is not the key of"),
    "with a new key of ssod": (issue(OTHER_KEY), OTHER_KEY, "--reuse-key"),
}


@pytest.mark.parametrize("case", BAD_FILES)
def test_bad_files_are_refused_until_they_are_corrected(host: Host, case: str) -> None:
    certificate, key, reason = BAD_FILES[case]
    host.certificate.unlink()
    host.key.write_bytes(key)
    if certificate is not None:
        host.certificate.write_bytes(certificate)
    problem = host.run()
    assert reason in problem
    assert key.decode().splitlines()[1] not in problem
    assert (host.installed(), host.loaded()) == (host.first, b"")
    host.certificate.write_bytes(new := issue())
    host.key.write_bytes(KEY)
    assert (host.run(), host.loaded()) == ("", new)


def test_key_that_comes_before_its_certificate_is_no_fault(host: Host) -> None:
    """certbot replaces one link after the other."""
    new = {host.key: OTHER_KEY, host.certificate: issue(OTHER_KEY)}
    for link, content in new.items():
        assert host.installed() == host.first
        link.with_suffix(".2").write_bytes(content)
        link.unlink()
        assert host.run(datetime.timedelta(0), is_ssod=False) == ""
        link.symlink_to(link.with_suffix(".2"))
        assert host.run(datetime.timedelta(0), is_ssod=False) == ""
    assert host.installed() == (new[host.certificate], OTHER_KEY)


def test_other_service_does_not_get_a_key_of_ssod(host: Host) -> None:
    host.certificate.write_bytes(new := issue(OTHER_KEY))
    host.key.write_bytes(OTHER_KEY)
    (host.root / "server-keys").write_text(f"{certificate_key_hash(x509.load_pem_x509_certificate(new))} m1\n")
    assert "is a key of ssod" in host.run(is_ssod=False)
    assert host.installed() == host.first


@pytest.mark.parametrize("copied", [["server.pem"], ["server.pem", "server.key"]])
def test_new_key_of_ssod_is_reported_until_the_playbook_has_listed_it(host: Host, copied: list[str]) -> None:
    """The playbook copies the certificate, then the key, and then writes the list."""
    new = issue(OTHER_KEY)
    old_line, new_line = (f"{certificate_key_hash(x509.load_pem_x509_certificate(each))} m1\n" for each in (host.first[0], new))
    (host.root / "server-keys").write_text(old_line)
    assert host.run() == ""
    host.certificate.write_bytes(new)
    host.key.write_bytes(OTHER_KEY)
    for name in copied:
        (host.tls / name).write_bytes({"server.pem": new, "server.key": OTHER_KEY}[name])
    before = host.installed()
    assert "run renew_certificates.yml" in host.run()
    assert (host.installed(), host.loaded()) == (before, b"")
    (host.root / "server-keys").write_text(new_line + old_line)
    assert (host.run(), host.installed()) == ("", (new, OTHER_KEY))


def test_failed_reload_is_reported_and_repeated(host: Host) -> None:
    host.certificate.write_bytes(new := issue())
    assert host.run(reload=["sh", "-c", "echo it hangs >&2; exit 1"]) == "the service could not be reloaded: it hangs"
    assert (host.run(), host.loaded()) == ("", new)


def test_flag_of_postgresql_is_set_while_the_reload_fails(host: Host) -> None:
    flag = host.root / "flag.conf"
    postgresql = {"is_ssod": False, "postgresql_flag": str(flag)}
    host.certificate.write_bytes(new := issue())
    for _minute in range(2):
        assert "could not be reloaded" in host.run(reload=["false"], **postgresql)
        assert flag.read_bytes() == renewal.POSTGRESQL_FLAG
    reload = ["sh", "-c", f"[ ! -e {flag} ] && {host.settings.reload[2]}"]
    assert (host.run(reload=reload, **postgresql), flag.exists(), host.loaded()) == ("", False, new)


def test_next_run_completes_an_installation_that_ended_after_the_key(host: Host) -> None:
    host.certificate.write_bytes(new := issue(OTHER_KEY))
    for path in (host.key, host.tls / "server.key"):
        path.write_bytes(OTHER_KEY)
    assert (host.run(is_ssod=False), host.installed(), host.loaded()) == ("", (new, OTHER_KEY), new)


@pytest.mark.parametrize(("days", "quiet", "overdue"), [(90, 68, 70), (7, 4, 6)])
def test_postgresql_is_told_of_an_overdue_renewal(host: Host, days: int, quiet: int, overdue: int) -> None:
    flag = host.root / "flag.conf"
    postgresql = {"is_ssod": False, "postgresql_flag": str(flag)}
    host.certificate.write_bytes(new := issue(days=days))
    assert [host.run(**postgresql), host.run(quiet * DAY, **postgresql), flag.exists()] == ["", "", False]
    for _minute in range(2):
        assert "check the tool that renews it" in host.run(overdue * DAY, **postgresql)
    assert (flag.read_bytes(), host.loaded()) == (renewal.POSTGRESQL_FLAG, 2 * new)
    host.certificate.write_bytes(issue())
    assert (host.run(**postgresql), flag.exists()) == ("", False)


def link_in_shared_directory(host: Host, target: pathlib.Path) -> pathlib.Path:
    """A link in a directory that not only root can change."""
    (host.root / "shared").mkdir()
    (host.root / "shared").chmod(0o770)
    (host.root / "shared" / "link").symlink_to(target)
    return host.root / "shared" / "link"


@pytest.mark.parametrize("below", ["", "conf.d"])
def test_flag_is_neither_written_nor_deleted_through_a_link(host: Host, below: str) -> None:
    (elsewhere := host.root / "elsewhere" / below).mkdir(parents=True)
    postgresql = {"is_ssod": False, "postgresql_flag": str(link_in_shared_directory(host, host.root / "elsewhere") / below / "flag.conf")}
    assert "link must be a directory" in host.run(80 * DAY, **postgresql)
    assert list(elsewhere.iterdir()) == []
    (elsewhere / "flag.conf").write_bytes(b"foreign")
    host.certificate.write_bytes(new := issue())
    assert "link must be a directory" in host.run(**postgresql)
    assert (elsewhere / "flag.conf").read_bytes() == b"foreign"
    assert host.loaded().endswith(new)


def test_certificate_is_not_installed_through_a_link(host: Host) -> None:
    host.certificate.write_bytes(issue())
    with pytest.raises(OSError, match="link must be a directory"):
        host.run(directory=str(link_in_shared_directory(host, host.tls)))
    assert (host.installed(), sorted(path.name for path in host.tls.iterdir())) == (host.first, ["ca.pem", "server.key", "server.pem"])
