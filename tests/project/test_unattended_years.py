"""Real servers and a real PostgreSQL work on the last day of their CA, with the files that the role pki made on its first day."""

from __future__ import annotations

import contextlib
import datetime
import pathlib
import typing as t

import psycopg
import pytest
import yaml
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from cryptography import x509
from databases import create_schema
from postgres import SUPERUSER, Postgres
from servers import Fleet
from waiting import wait_for

pytestmark = [pytest.mark.slow, pytest.mark.needs("postgres")]

DEFAULTS = yaml.safe_load((pathlib.Path(__file__).parents[2] / "roles/pki/defaults/main.yml").read_text())
FIRST_DAY = datetime.datetime.now(datetime.UTC) - datetime.timedelta(days=DEFAULTS["sso_ca_days"], hours=-2)


class OldAuthority:
    """The environment's CA on its first day, with the methods of the Authority of the daemon's tests."""

    def __init__(self) -> None:
        key = ca.generate_private_key_pem()
        self.ca = ca.load_ca(ca.create_ca_certificate(key, "old", DEFAULTS["sso_ca_days"], FIRST_DAY), key)

    def write(self, path: pathlib.Path) -> pathlib.Path:
        path.write_text(ca.certificate_to_pem(self.ca.certificate))
        path.chmod(0o644)
        return path

    def issue(self, directory: pathlib.Path, name: str, days: int | None = DEFAULTS.get("sso_certificate_days")) -> tuple[pathlib.Path, pathlib.Path]:
        key, files = ca.generate_private_key_pem(), (directory / f"{name}.pem", directory / f"{name}.key")
        spec = ca.CertificateSpec(name, ca.subject_alternative_names([f"DNS:{name}", "127.0.0.1"]), days, for_ssod=name in ("m1", "s1"))
        files[0].write_text(ca.certificate_to_pem(ca.issue_certificate(self.ca, ca.create_csr(key), spec, FIRST_DAY)))
        files[1].touch(0o600)
        files[1].write_bytes(key)
        return files


def database_url(postgres: Postgres, files: tuple[pathlib.Path, pathlib.Path]) -> str:
    tls = f"sslmode=verify-full&sslrootcert={postgres.directory}/ca.pem&sslcert={files[0]}&sslkey={files[1]}"
    return f"postgresql+psycopg://{SUPERUSER}@127.0.0.1:{postgres.port}/postgres?{tls}"


def start_with_revocation(postgres: Postgres, authority: OldAuthority, revoked: pathlib.Path) -> None:
    """Start PostgreSQL so that it requires a certificate, and checks it against a list from the first day."""
    serial = x509.load_pem_x509_certificate(revoked.read_bytes()).serial_number
    crl, data = postgres.directory / "revoked.crl", postgres.directory / "data"
    crl.write_bytes(ca.update_crl(authority.ca, None, [ca.Revocation(serial, FIRST_DAY)], FIRST_DAY) or b"")
    crl.chmod(0o644)
    with (data / "postgresql.conf").open("a") as settings:
        settings.write(f"ssl_ca_file = '{authority.write(postgres.directory / 'ca.pem')}'\nssl_crl_file = '{crl}'\n")
    (data / "pg_hba.conf").write_text("local all all trust\nhostssl all all all trust clientcert=verify-ca\n")
    postgres.start()


def test_environment_works_two_hours_before_its_ca_ends(tmp_path: pathlib.Path) -> None:
    authority: t.Any = OldAuthority()
    removed, short = authority.issue(tmp_path, "removed"), authority.issue(tmp_path, "short", days=397)
    with contextlib.ExitStack() as stack:
        postgres, fleet = Postgres(authority), Fleet(tmp_path, authority, "")
        stack.callback(postgres.remove)
        stack.callback(fleet.stop)
        start_with_revocation(postgres, authority, removed[0])
        fleet.add("m1", "s1")
        for server in fleet.servers:
            server.configure("database", f'url = "{database_url(postgres, server.files)}"')
        m1, s1 = fleet.servers
        create_schema(database_url(postgres, m1.files))
        fleet.make_ready()

        ciphertext = m1.encrypt(b"value")
        s1.stop()
        s1.start()
        wait_for(lambda: s1.status()["can_encrypt"], "s1 has the keyring again")
        assert s1.decrypt(ciphertext) == b"value"
        assert s1.call("GET", "/metrics", files=authority.issue(tmp_path, "prometheus"))[0] == 200
        assert f"the CA {authority.ca.name} of its certificate expires in 0 days" in s1.status()["sentence"]
        for files, reason in ((removed, "certificate revoked"), (short, "certificate expired")):
            with pytest.raises(psycopg.OperationalError, match=reason):
                psycopg.connect(database_url(postgres, files).replace("+psycopg", ""))
