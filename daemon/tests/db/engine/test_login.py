"""Each new connection reads the password file. With sslrootcert=system, it trusts the CAs of its host, and no others."""

from __future__ import annotations

import os
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from pki import Authority
from postgres import Postgres, running_postgres
from sqlalchemy import select
from waiting import wait_for

from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.errors import DatabaseUnavailable

pytestmark = pytest.mark.needs("postgres")

DEBIAN, RED_HAT = "ssl/certs/ca-certificates.crt", "pki/ca-trust/extracted/pem/tls-ca-bundle.pem"
CONNECT = "import sys; from ssod.db.engine import create_database_engine as create; create(sys.argv[1]).connect().close()"


@pytest.fixture(scope="module")
def cluster(authority: Authority) -> Iterator[Postgres]:
    """The role `app` needs a password."""
    with running_postgres(authority) as made:
        made.execute("CREATE ROLE app LOGIN")
        rules = "local all all trust\nhostssl all app all scram-sha-256\nhost all ssod all trust\n"
        Path(str(made.value("SHOW hba_file"))).write_text(rules)
        loaded = made.value("SELECT pg_conf_load_time()")
        made.execute("SELECT pg_reload_conf()")
        wait_for(lambda: made.value("SELECT pg_conf_load_time()") != loaded, "PostgreSQL has reloaded")
        authority.write(made.directory / "ca.pem")
        yield made


def open_as_app(cluster: Postgres, password_file: Path) -> Database:
    url = f"postgresql+psycopg://app@127.0.0.1:{cluster.port}/postgres?sslmode=verify-full&sslrootcert={cluster.directory}/ca.pem"
    return Database(create_database_engine(url, str(password_file)))


def log_in(database: Database) -> None:
    database.fetch_all(select(1))
    database.replace_connections()


@pytest.mark.parametrize("saved", ["Zoë 7", "Zoë 7\r\n", "\n\nZoë 7\n\n"])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_password_does_not_depend_on_encoding_or_line_ends(cluster: Postgres, tmp_path: Path, saved: str, encoding: str) -> None:
    cluster.execute("ALTER ROLE app PASSWORD 'Zoë 7'")
    (tmp_path / "password").write_bytes(saved.encode(encoding))
    log_in(open_as_app(cluster, tmp_path / "password"))


def test_closed_port_names_pg_upgradecluster_and_the_playbook() -> None:
    with socket.socket() as closed, pytest.raises(DatabaseUnavailable) as refused:
        closed.bind(("127.0.0.1", 0))
        log_in(Database(create_database_engine(f"postgresql+psycopg://ssod@127.0.0.1:{closed.getsockname()[1]}/sso")))
    assert str(refused.value.next_step).endswith("as after pg_upgradecluster: run site.yml")


def test_new_password_is_used_without_a_restart(cluster: Postgres, tmp_path: Path) -> None:
    file = tmp_path / "password"
    cluster.execute("ALTER ROLE app PASSWORD 'canary 1'")
    file.write_text("canary 1")
    database = open_as_app(cluster, file)
    log_in(database)
    cluster.execute("ALTER ROLE app PASSWORD 'canary 2'")
    for content, reason in [("canary 1", "password authentication failed"), ("canary\n2", "exactly one line"), (None, "No such")]:
        file.unlink()
        if content is not None:
            file.write_text(content)
        with pytest.raises(DatabaseUnavailable, match=reason) as refused:
            log_in(database)
        assert "canary" not in refused.value.detail
        assert "database.password_file" in str(refused.value.next_step)
        assert "recovers by itself" in str(refused.value.next_step)
    file.write_text("canary 2")
    log_in(database)


@pytest.mark.slow
@pytest.mark.needs("user namespaces")
@pytest.mark.parametrize(
    "case",
    [
        (DEBIAN, True, "db", "&sslmode=verify-full", None),
        (RED_HAT, True, "db", "&sslmode=verify-full", None),
        ("named-by-the-variable", True, "db", "&sslmode=verify-full", None),
        (DEBIAN, False, "db", "&sslmode=verify-full", "certificate verify failed"),
        (DEBIAN, True, "other", "&sslmode=verify-full", "does not match host name"),
        (DEBIAN, True, "other", "", "does not match host name"),
        (DEBIAN, True, "other", "&sslmode=verify-ca", "weak sslmode"),
        (DEBIAN, False, "db", "&sslmode=prefer", "weak sslmode"),
        ("elsewhere", True, "db", "&sslmode=verify-full", "this host has neither"),
    ],
)
def test_system_means_the_cas_of_the_host_with_full_verification(
    cluster: Postgres, authority: Authority, tmp_path: Path, case: tuple[str, bool, str, str, str | None]
) -> None:
    """The client gets its own /etc."""
    bundle, is_trusted, host, mode, error = case
    (tmp_path / bundle).parent.mkdir(parents=True, exist_ok=True)
    (authority if is_trusted else Authority("another CA")).write(tmp_path / bundle)
    environment = {name: value for name, value in os.environ.items() if not name.startswith("SSL_CERT_")}
    if bundle == "named-by-the-variable":
        environment["SSL_CERT_FILE"] = f"/etc/{bundle}"
    url = f"postgresql+psycopg://ssod@{host}:{cluster.port}/postgres?hostaddr=127.0.0.1&sslrootcert=system{mode}"
    with_own_etc = ["unshare", "-Urm", "sh", "-c", 'mount --bind "$0" /etc && exec "$@"', str(tmp_path)]
    done = subprocess.run(
        [*with_own_etc, sys.executable, "-c", CONNECT, url], env=environment, capture_output=True, text=True, check=False
    )
    assert (done.returncode == 0) is (error is None), done.stderr
    assert (error or "") in done.stderr
