# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The files that a host gets from the CA on the control node."""

from __future__ import annotations

import datetime
import pathlib
import shutil
import types
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.action.ca import ActionModule
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_key_hash
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.x509.oid import NameOID

NOW = datetime.datetime.now(datetime.UTC)


class DirectoryFiles:
    """The files of the control node, in a directory."""

    has_password = False

    def read(self, path: str) -> bytes:
        return pathlib.Path(path).read_bytes()

    def write_public(self, path: str, content: bytes) -> None:
        pathlib.Path(path).parent.mkdir(exist_ok=True)
        pathlib.Path(path).write_bytes(content)

    def write_secret(self, path: str, content: bytes, _like: str) -> None:
        self.write_public(path, content)

    def require_encryptable(self, _path: str, _like: str) -> None:
        """These files are not encrypted."""


def signing_request(private: bytes | None = None) -> str:
    """A signing request, with a new key by default."""
    key = serialization.load_pem_private_key(private or ca.generate_private_key_pem(), None)
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "s1")])
    signed = x509.CertificateSigningRequestBuilder().subject_name(name).sign(key, hashes.SHA256())  # type: ignore[arg-type]
    return signed.public_bytes(serialization.Encoding.PEM).decode()


def issue(pki: pathlib.Path, host_files: str, *, check: bool = False, **changes: t.Any) -> dict[str, t.Any]:
    action = ActionModule.__new__(ActionModule)
    action._task = types.SimpleNamespace(check_mode=check)
    options = {"request": signing_request(), "host": "s1", "names": ["DNS:s1"], "days": 30, "renew_days": 10, "found": host_files}
    options |= {"optional_names": [], "names_in_use": [], "is_folder_old": False, "pki_dir": str(pki)}
    options |= {"found_in": "/etc/ssod/tls", "trusted": "both CAs\n", "for_ssod": False, "for_client": False} | changes
    return action._issue(options, DirectoryFiles(), str(pki / "ca"))  # type: ignore[arg-type]


def test_job_is_told_that_it_would_lose_the_copy_of_a_certificate(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    key = ca.generate_private_key_pem()
    (tmp_path / "ca.pem").write_bytes(ca.create_ca_certificate(key, "e", 3650, NOW))
    (tmp_path / "ca.key").write_bytes(key)
    assert "warnings" not in issue(tmp_path, "")
    monkeypatch.setenv("HOLDFAST_RUNNER", "Rundeck")
    monkeypatch.chdir(tmp_path)
    (warning,) = issue(tmp_path, "")["warnings"]
    assert f"would not outlast this job of Rundeck: {tmp_path}/issued " in warning


def test_host_keeps_its_certificate_while_the_ca_key_is_lost(tmp_path: pathlib.Path) -> None:
    """The host's certificate may come from any CA, and its file may contain others. Only the list of trusted CAs changes."""
    key = ca.generate_private_key_pem()
    (tmp_path / "ca.pem").write_bytes(ca.create_ca_certificate(key, "e", 100, NOW))
    (tmp_path / "ca.key").write_bytes(key)
    overrides = issue(tmp_path, "")
    assert overrides["changed"] and [each["name"] for each in overrides["install"]] == ["server.pem", "ca.pem"]
    (tmp_path / "ca.key").unlink()
    kept = issue(tmp_path, f"== 644 root root /etc/ssod/tls/server.pem\n{overrides['certificate']}")
    assert (kept["changed"], kept["certificate"]) == (False, overrides["certificate"])
    assert [each["name"] for each in kept["install"]] == ["ca.pem"]


def test_copy_of_a_server_gets_no_certificate_for_the_key_of_the_original(tmp_path: pathlib.Path) -> None:
    authority, key = ca.generate_private_key_pem(), ca.generate_private_key_pem()
    (tmp_path / "ca.pem").write_bytes(ca.create_ca_certificate(authority, "e", 100, NOW))
    (tmp_path / "ca.key").write_bytes(authority)
    copied = f"== 644 root root /etc/ssod/tls/server.pem\n{issue(tmp_path, '', request=signing_request(key), for_ssod=True)['certificate']}"
    as_copy: dict[str, t.Any] = {"host": "s2", "names": ["DNS:s2"], "for_ssod": True}
    with pytest.raises(ca.CaError, match="s2 has the key of another server, CN=s1"):
        issue(tmp_path, copied, request=signing_request(key), **as_copy)
    assert issue(tmp_path, copied, **as_copy)["changed"]


def test_host_makes_a_signing_request_only_if_something_is_missing(tmp_path: pathlib.Path) -> None:
    authority, key = ca.generate_private_key_pem(), ca.generate_private_key_pem()
    (tmp_path / "ca.pem").write_bytes(ca.create_ca_certificate(authority, "e", 100, NOW))
    (tmp_path / "ca.key").write_bytes(authority)
    certificate = issue(tmp_path, "", request=signing_request(key))["certificate"]

    def is_complete(private: bytes = key, certificate: str = certificate, trusted: str = "both CAs") -> bool:
        public = serialization.load_pem_private_key(private, None).public_key()
        output = public.public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo).decode()
        files = {"server.pem": certificate, "ca.pem": trusted}
        host_files = "\n".join(f"== 644 root root /etc/ssod/tls/{name}\n{content}" for name, content in files.items())
        inspected = issue(tmp_path, f"{host_files}\n== 640 root ssod /etc/ssod/tls/server.key\n{output}", request=None)
        assert not inspected.get("changed") and not inspected.get("install")
        return inspected["complete"]

    assert is_complete()
    assert not is_complete(private=ca.generate_private_key_pem())
    assert not is_complete(certificate="")
    assert not is_complete(trusted="one CA")
    other = rsa.generate_private_key(65537, 2048)
    kind = other.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    assert not is_complete(private=kind, certificate=issue(tmp_path, "", request=signing_request(kind))["certificate"])
    assert issue(tmp_path, "", request=None) == {"complete": False, "dropped_names": []}


def test_only_ssod_gets_the_mark_and_an_older_certificate_is_replaced(tmp_path: pathlib.Path) -> None:
    authority, request = ca.generate_private_key_pem(), signing_request()
    (tmp_path / "ca.pem").write_bytes(ca.create_ca_certificate(authority, "e", 100, NOW))
    (tmp_path / "ca.key").write_bytes(authority)
    host_files, seen = "", []
    for for_ssod in (False, True, True, False):
        issued = issue(tmp_path, host_files, request=request, for_ssod=for_ssod)
        host_files = f"== 644 root root /etc/ssod/tls/server.pem\n{issued['certificate']}"
        seen.append((issued["changed"], [each.value for each in x509.load_pem_x509_certificate(issued["certificate"].encode()).subject]))
    assert seen == [(True, ["s1"]), (True, ["Holdfast ssod", "s1"]), (False, ["Holdfast ssod", "s1"]), (True, ["s1"])]
    client = x509.load_pem_x509_certificate(issue(tmp_path, host_files, request=request, for_client=True)["certificate"].encode())
    assert [each.value for each in client.subject] == ["client s1"] and ca.is_client_only(client)


def test_only_a_new_key_of_a_client_is_a_key_change_until_the_host_has_its_certificate(tmp_path: pathlib.Path) -> None:
    authority, first, second = ca.generate_private_key_pem(), signing_request(), signing_request()
    (tmp_path / "ca.pem").write_bytes(ca.create_ca_certificate(authority, "e", 100, NOW))
    (tmp_path / "ca.key").write_bytes(authority)
    assert "key_change" not in issue(tmp_path, "")
    old = issue(tmp_path, "", request=first, for_client=True)
    host_files = f"== 644 root root /etc/ssod/tls/server.pem\n{old['certificate']}"
    for _interrupted in range(2):
        assert old["key_change"]["new"] in issue(tmp_path, host_files, request=second, for_client=True)["key_change"]["known"]
    renewed = issue(tmp_path, host_files, request=first, for_client=True, renew_days=31)
    assert renewed["changed"] and "key_change" not in renewed


def test_check_mode_issues_no_certificate(tmp_path: pathlib.Path) -> None:
    key = ca.generate_private_key_pem()
    (tmp_path / "ca.pem").write_bytes(ca.create_ca_certificate(key, "e", 100, NOW))
    (tmp_path / "ca.key").write_bytes(key)
    predicted = issue(tmp_path, "", check=True)
    assert (predicted["changed"], predicted["certificate"]) == (True, "")
    assert not (tmp_path / "issued").exists()


def test_revocation_covers_every_certificate_of_the_key(tmp_path: pathlib.Path) -> None:
    """The SSO database knows only the short certificate, because ssod was down when its host got the long one."""
    key, request = ca.generate_private_key_pem(), signing_request()
    (tmp_path / "ca.pem").write_bytes(ca.create_ca_certificate(key, "e", 100, NOW))
    (tmp_path / "ca.key").write_bytes(key)
    results = [issue(tmp_path, "", request=request), issue(tmp_path, "", request=request, days=None), issue(tmp_path, "")]
    short, long, _other_key = (x509.load_pem_x509_certificate(each["certificate"].encode()) for each in results)
    action = ActionModule.__new__(ActionModule)
    action._task = types.SimpleNamespace(check_mode=False)
    options = {"revoked": [{"key": certificate_key_hash(short), "serial": f"{short.serial_number:x}", "revoked_at": "2026-11-29T13:00:00Z"}]}
    assert [action._revoke(options, DirectoryFiles(), str(tmp_path / "ca"))["changed"] for _run in range(2)] == [True, False]  # type: ignore[arg-type]
    assert ca.revoked_serials((tmp_path / "ca.crl").read_bytes()) == {short.serial_number, long.serial_number}
    with pytest.raises(ca.CaError, match=r"server\.key on s1 was revoked"):
        issue(tmp_path, "", request=request)
    shutil.rmtree(tmp_path / "issued")  # an earlier version kept no copies
    host_files = f"== 644 root root /etc/ssod/tls/server.pem\n{results[0]['certificate']}"
    with pytest.raises(ca.CaError, match="was revoked"):
        issue(tmp_path, host_files, request=request, days=None)
    assert issue(tmp_path, host_files)["changed"]


@pytest.mark.parametrize("has_expired", [False, True])
def test_next_ca_issues_nothing_for_a_revoked_key(tmp_path: pathlib.Path, has_expired: bool) -> None:
    """An expired CA is replaced in place. Otherwise, the steps are those of rollover_make.yml and rollover_end.yml."""
    key, request = ca.generate_private_key_pem(), signing_request()
    (tmp_path / "ca.pem").write_bytes(ca.create_ca_certificate(key, "e", 100, NOW))
    (tmp_path / "ca.key").write_bytes(key)
    action = ActionModule.__new__(ActionModule)
    action._task = types.SimpleNamespace(check_mode=False)

    def run(act: str, name: str, **changes: t.Any) -> bool:
        options = {"act": act, "pki_dir": str(tmp_path), "name": name, "environment": "e", "days": 100, "replace_expired": True, "revoked": []}
        return action.execute(options | changes, DirectoryFiles())["changed"]  # type: ignore[arg-type]

    removed = x509.load_pem_x509_certificate(issue(tmp_path, "", request=request)["certificate"].encode())
    assert run("revoke", "ca", revoked=[{"serial": f"{removed.serial_number:x}", "revoked_at": "2026-11-29T13:00:00Z"}])
    if has_expired:
        (tmp_path / "ca.pem").write_bytes(ca.create_ca_certificate(key, "e", 100, NOW - datetime.timedelta(days=200)))
        assert run("make", "ca")
    else:
        assert [run("make", "ca-new"), run("revoke", "ca-new"), run("revoke", "ca-new")] == [True, True, False]
        for suffix in ("key", "pem", "crl"):
            (tmp_path / f"ca-new.{suffix}").replace(tmp_path / f"ca.{suffix}")
    assert (tmp_path / "ca.key").read_bytes() != key
    with pytest.raises(ca.CaError, match="was revoked"):
        issue(tmp_path, "", request=request)
    assert issue(tmp_path, "")["changed"]


@pytest.mark.parametrize(
    ("changes", "names"),
    [
        pytest.param({"optional_names": ["alias"]}, None, id="another address for ssh changes nothing"),
        pytest.param({"names": ["DNS:s1", "new"], "optional_names": ["alias"]}, ["s1", "alias", "new"], id="an unused name goes"),
        pytest.param({"names": ["DNS:s1", "new"], "names_in_use": ["192.0.2.1"]}, ["s1", "new", "192.0.2.1"], id="a name in use stays"),
        pytest.param({"names": ["DNS:s1"], "names_in_use": ["192.0.2.1", "db1"]}, None, id="a host gains no name"),
        pytest.param({"names": ["DNS:s1"], "names_in_use": ["192.0.2.1"], "trusted": "other\n"}, ["s1"], id="a foreign certificate proves nothing"),
        pytest.param({"names": ["DNS:s2"], "host": "s2", "names_in_use": ["s1", "192.0.2.1"]}, ["s2"], id="a clone keeps nothing"),
    ],
)
def test_certificate_keeps_only_its_own_names_that_are_in_use(tmp_path: pathlib.Path, changes: dict[str, t.Any], names: list[str] | None) -> None:
    key = ca.generate_private_key_pem()
    (tmp_path / "ca.pem").write_bytes(ca.create_ca_certificate(key, "e", 100, NOW))
    (tmp_path / "ca.key").write_bytes(key)
    options = {"request": signing_request(), "trusted": (tmp_path / "ca.pem").read_text(), "names": ["DNS:s1", "192.0.2.1"]}
    host_files = f"== 644 root root /etc/ssod/tls/server.pem\n{issue(tmp_path, '', **options)['certificate']}"
    assert issue(tmp_path, host_files, **options | {"request": None, "names": ["DNS:s1"]})["dropped_names"] == ["192.0.2.1"]
    result = issue(tmp_path, host_files, **options | changes)
    found = x509.load_pem_x509_certificate(result["certificate"].encode()).extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    assert ([str(each.value) for each in found] if result["changed"] else None) == names
