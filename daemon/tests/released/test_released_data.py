"""Today's code can use the data of an environment from a release, and every stored value is unchanged."""

from __future__ import annotations

import gzip
import json
import os
import shutil
import socket
import subprocess
import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import forked
import pytest
import yaml
from comparison import RELEASES
from host_paths import from_placeholders, set_up_client
from metric_labels import labels
from pki import Authority
from servers import Server, adopt_rights
from sqlalchemy import NullPool, create_engine, text
from waiting import wait_for

from ssod.db.signing.tables import SIGNED_TABLES
from ssod.deliveries.state import read_state
from ssod.failover.repository import read_standby_reports

pytestmark = pytest.mark.medium

ENVIRONMENTS = [release / engine for release in RELEASES for engine in ("postgresql", "sqlite")]
# The first release was recorded with one server only.
WITH_STANDBYS = [released for released in ENVIRONMENTS if released.parent.name != "37b3534"]
# These releases did not sign their rows.
UNSIGNED = {"37b3534", "db66aa6"}
# Releases from 0.2.0 on keep old versions and make snapshots.
WITH_SNAPSHOTS = [released for released in ENVIRONMENTS if (released / "snapshot").exists()]
# Releases from 0.3.0 on have clients, a clock file and a local copy.
WITH_CLIENT = [released for released in ENVIRONMENTS if (released / "client").exists()]
WITH_NEWER_ROWS = [released for release in RELEASES for released in release.glob("newer_rows")]


def environment_id(environment: Path) -> str:
    return f"{environment.parent.name}-{environment.name}"


def ssoctl(server: Server, *words: str | Path) -> str:
    command = [sys.executable, "-m", "ssod.cli", "--socket", server.socket, *words]
    done = forked.run(command)
    assert done.returncode == 0, done.stderr
    return done.stdout


@dataclass(frozen=True)
class ReleasedEnvironment:
    """The files of a release, a current server that uses them, and the stored values."""

    files: Path
    server: Server
    database: str
    contents: dict[str, Any]

    def request(self, caller: str, method: str, path: str, body: Any = None) -> Any:
        """Send a request as a program with a certificate."""
        status, answer = self.server.call(method, path, body, files=self.server.authority.issue(self.server.root, caller))
        assert status == 200, (caller, path, answer)
        return answer


def copy_files(environment: Path, root: Path) -> Path:
    files = shutil.copytree(environment, root / "files")
    for packed in list(files.glob("state/local-copy-*.gz")):
        packed.with_suffix("").write_bytes(gzip.decompress(packed.read_bytes()))
        packed.unlink()
    for file in files.rglob("*"):
        file.chmod(0o700 if file.is_dir() else 0o600)
    return files


def released_server(files: Path, authority: Authority, database: str) -> Server:
    server = Server(files.parent, authority, "m1", database)
    server.config.write_text(from_placeholders((files / "ssod.toml").read_text(), server, database))
    shutil.copytree(files / "state", server.root, dirs_exist_ok=True)
    server.environment["CREDENTIALS_DIRECTORY"] = str(files / "credentials")
    return server


def restore_database(files: Path, request: pytest.FixtureRequest) -> str:
    """Return the URL of a new database with the released data."""
    if (files / "sso.dump").exists():
        return str(request.getfixturevalue("postgres").restored(files / "sso.dump"))
    (files.parent / "sso.db").write_bytes(gzip.decompress((files / "sso.db.gz").read_bytes()))
    return f"sqlite:///{files.parent}/sso.db"


@contextmanager
def running(environment: Path, root: Path, request: pytest.FixtureRequest) -> Iterator[ReleasedEnvironment]:
    """Start today's ssod with a copy of the files in `environment`."""
    files = copy_files(environment, root)
    database = restore_database(files, request)
    server = released_server(files, request.getfixturevalue("authority"), database)
    ssoctl(server, "audit", "verify", "--config", server.config)
    ssoctl(server, "database", "migrate", "--config", server.config)
    with socket.socket() as closed:
        # Other programs may have the recorded ports now. So give the servers a port that refuses connections.
        closed.bind(("127.0.0.1", 0))
        address = {"address": f"127.0.0.1:{closed.getsockname()[1]}"}
        with create_engine(database, poolclass=NullPool).begin() as connection:
            connection.execute(text("UPDATE server SET address = :address"), address)
            signed = connection.execute(text("SELECT name, may_become_master FROM server WHERE signature IS NOT NULL")).all()
        try:
            server.start()
            wait_for(lambda: server.status()["can_encrypt"], "the master acts, with the keyring that it had sealed")
            for name, may_become_master in signed:  # the signature covers the address
                server.ok("PUT", f"/v1/servers/{name}", address | {"may_become_master": bool(may_become_master)})
            if environment.parent.name in UNSIGNED:
                assert server.ok("GET", "/v1/status")["rights"]["rejected"] > 0
                assert adopt_rights(server) == SIGNED_TABLES.keys()
                wait_for(lambda: server.ok("GET", "/v1/status")["rights"]["rejected"] == 0, "the server accepts all rows")
            yield ReleasedEnvironment(files, server, database, json.loads((files / "contents.json").read_text()))
        finally:
            server.stop()


@pytest.fixture(scope="module", params=ENVIRONMENTS, ids=environment_id)
def released(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[ReleasedEnvironment]:
    """An environment after its upgrade. Several tests share it, and must not change its values."""
    with running(request.param, tmp_path_factory.mktemp("released"), request) as shared:
        yield shared
        assert shared.server.ok("GET", "/v1/status")["rights"]["rejected"] == 0


@pytest.fixture(scope="module", params=WITH_STANDBYS, ids=environment_id)
def with_standbys(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[ReleasedEnvironment]:
    with running(request.param, tmp_path_factory.mktemp("released"), request) as shared:
        yield shared


@pytest.fixture(scope="module", params=WITH_SNAPSHOTS, ids=environment_id)
def with_snapshots(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[ReleasedEnvironment]:
    with running(request.param, tmp_path_factory.mktemp("released"), request) as shared:
        yield shared


@pytest.fixture(scope="module", params=WITH_CLIENT, ids=environment_id)
def with_client(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[ReleasedEnvironment]:
    with running(request.param, tmp_path_factory.mktemp("released"), request) as shared:
        yield shared


@pytest.fixture(params=ENVIRONMENTS, ids=environment_id)
def unshared(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[ReleasedEnvironment]:
    with running(request.param, tmp_path, request) as own:
        yield own


def test_every_configuration_and_credential_is_what_was_stored(released: ReleasedEnvironment) -> None:
    for name, properties in released.contents["configs"].items():
        application, _, config = name.partition("/")
        found = released.request("billing", "GET", f"/v1/applications/{application}/config/{config}?reveal=true")
        assert found["properties"] == properties
    for name, mapping in released.contents["mappings"].items():
        application, _, principal = name.partition("/certificate:")
        if "credentials" in mapping:
            found = released.request(principal, "GET", f"/v1/applications/{application}/credentials")
            assert (found["external_id"], found["credentials"]) == (mapping["external_id"], mapping["credentials"])


def test_what_programs_keep_themselves_decrypts(released: ReleasedEnvironment) -> None:
    """One value is encrypted with the current key, and one with a retired key."""
    assert set(released.server.status()["held_key_ids"]) == set(released.contents["key_ids"])
    assert len(released.contents["programs"]) == len(released.contents["key_ids"]) == 2
    for kept in released.contents["programs"]:
        body = {name: kept[name] for name in ("application", "context", "ciphertext")}
        assert released.request("billing", "POST", "/v1/decrypt", body)["plaintext"] == kept["plaintext"]


def find_missing(stored: Any, found: Any, at: str = "") -> list[str]:
    """The places in which a stored value is missing or different. Additional values are allowed."""
    if isinstance(stored, dict) and isinstance(found, dict):
        return [path for key in stored for path in find_missing(stored[key], found.get(key), f"{at}.{key}")]
    if isinstance(stored, list) and isinstance(found, list) and len(stored) == len(found):
        return [
            path for number, pair in enumerate(zip(stored, found, strict=True)) for path in find_missing(*pair, f"{at}[{number}]")
        ]
    return [] if stored == found else [at]


def test_applications_mappings_roles_and_grants_are_as_they_were(released: ReleasedEnvironment) -> None:
    exported = yaml.safe_load((released.files / "store").read_text())
    assert all(
        exported[section] for section in ("applications", "roles", "configs", "mappings", "unit_credentials", "disabled_by_user")
    )
    assert find_missing(exported, released.server.ok("GET", "/v1/export")) == []
    revoked = [revocation["key"] for revocation in released.server.ok("GET", "/v1/revocations")["revocations"]]
    assert revoked == [released.contents["revoked"]]


def test_a_ticket_is_known_and_has_expired(released: ReleasedEnvironment) -> None:
    refusal = released.server.refused("POST", "/v1/applications/erp/tickets/redeem", {"ticket": released.contents["ticket"]})
    assert refusal["type"] == "ticket-rejected"
    assert "has expired" in refusal["detail"]


@pytest.mark.parametrize(
    ("backup", "opened_by"),
    [
        ("recipients.age", ["--identity-file", "identity"]),
        pytest.param("passphrase.age", ["--passphrase-file", "passphrase"], marks=pytest.mark.slow),
        ("shares.age", ["--share-file", "carol.share", "--share-file", "alice.share"]),
    ],
)
def test_every_kind_of_backup_fits_the_database(released: ReleasedEnvironment, backup: str, opened_by: list[str]) -> None:
    words = [word if word.startswith("--") else released.files / word for word in opened_by]
    about = json.loads(ssoctl(released.server, "backup", "verify", released.files / backup, *words, "--json"))
    assert (about["fits"], set(about["key_ids"])) == (True, set(released.contents["key_ids"]))


def test_the_audit_log_goes_on_where_it_was(released: ReleasedEnvironment) -> None:
    """The chain continues from the compressed file through the rotated one to the lines of today's ssod."""
    old = released.files / "state" / "audit.log"
    assert released.server.audit.read_bytes().startswith(old.read_bytes())
    released.server.ok("POST", "/v1/selftest", {})
    assert released.server.audit.stat().st_size > old.stat().st_size
    ssoctl(released.server, "audit", "verify", "--config", released.server.config)


def read_metrics(server: Server) -> str:
    wait_for(lambda: b"ssod_values_expiring{" in server.call("GET", "/metrics")[1], "the server has read the dates of its values")
    return str(server.call("GET", "/metrics")[1].decode())


def test_metrics_keep_their_names(released: ReleasedEnvironment) -> None:
    assert released.server.ok("GET", "/v1/secret/rotation")["left"] > 0, "there is something to measure of the rotation"
    released.server.refused("GET", "/v1/applications/unknown")  # so that there is a refusal to count
    served = read_metrics(released.server).splitlines()
    assert [name for name in released.contents["metrics"] if f"# TYPE {name}" not in served] == []


def test_metrics_keep_their_labels(with_standbys: ReleasedEnvironment) -> None:
    server = with_standbys.server
    # These two requests add the metrics of a rotation and of refusals.
    server.ok("GET", "/v1/secret/rotation")
    server.refused("GET", "/v1/applications/unknown")
    assert set(with_standbys.contents["labels"]) <= set(labels(read_metrics(server)))


def test_the_master_resumes_its_epoch(with_standbys: ReleasedEnvironment) -> None:
    """The database names an earlier run of ssod as the master, and a copy of the master that has ended."""
    status = with_standbys.server.status()
    assert (status["mastership"], status["epoch"]) == ("active", with_standbys.contents["epoch"])


def test_takeovers_pauses_and_reports_of_standbys_are_kept(with_standbys: ReleasedEnvironment) -> None:
    stored = with_standbys.contents["takeovers"]
    found = with_standbys.server.ok("GET", "/v1/status")["takeovers"]
    assert find_missing(stored["last"], found["last"]) == []
    (endless,) = (pause for pause in stored["pauses"] if pause["until"] is None)
    assert find_missing([endless], [pause for pause in found["pauses"] if pause["until"] is None]) == []
    with create_engine(with_standbys.database, poolclass=NullPool).connect() as connection:
        reports = {each.server: (each.rank, each.after, each.problems) for each in read_standby_reports(connection)}
    assert reports["m2"] == (2, 6.0, ())


def test_a_sealed_cache_opens_and_has_its_age(with_standbys: ReleasedEnvironment, tmp_path: Path) -> None:
    """The time of the master's confirmation is encrypted together with the keyring."""
    server = Server(tmp_path, with_standbys.server.authority, "s1", with_standbys.database, may_become_master=False)
    server.configure("sealing", 'provider = "file"\ncache_max_age = 1.0')
    shutil.copytree(with_standbys.files / "cache", server.root, dirs_exist_ok=True)
    try:
        server.start()
        refusal = wait_for(lambda: server.status()["sealing"]["cache"]["refusal"], "s1 has read its cache")
    finally:
        server.stop()
    assert f"confirmed the sealed cache at {with_standbys.contents['cache']['vouched_at']}" in refusal


def test_a_replaced_version_is_readable(with_snapshots: ReleasedEnvironment) -> None:
    found = with_snapshots.server.ok("GET", "/v1/applications/billing/config/test/versions/1?reveal=true")
    assert found["properties"] == with_snapshots.contents["replaced"]


def test_a_snapshot_can_be_unpacked(with_snapshots: ReleasedEnvironment, tmp_path: Path) -> None:
    files, output = with_snapshots.files, tmp_path / "unpacked"
    options = ["--output", str(output), "--identity-file", str(files / "identity")]
    ssoctl(with_snapshots.server, "snapshot", "unpack", files / "snapshot", *options)
    with create_engine(f"sqlite:///{output}/database.sqlite", poolclass=NullPool).connect() as connection:
        configs = connection.execute(text("SELECT application || '/' || name FROM config")).scalars().all()
    assert set(configs) == with_snapshots.contents["configs"].keys()
    assert not (output / "admin.json").exists()


def test_an_export_comes_back_into_an_empty_environment(unshared: ReleasedEnvironment) -> None:
    released = unshared
    test_every_configuration_and_credential_is_what_was_stored(released)
    for application in released.server.ok("GET", "/v1/applications")["applications"]:
        released.server.ok("DELETE", f"/v1/applications/{application['name']}?with_data=true")
    released.server.ok("PUT", "/v1/roles/sso_auditor", {"members": []})
    ssoctl(released.server, "import", "--with-rights", released.files / "store")
    test_every_configuration_and_credential_is_what_was_stored(released)


@pytest.mark.parametrize("environment", ENVIRONMENTS, ids=environment_id)
def test_a_recovery_adopts_unsigned_data_only_when_asked(environment: Path, tmp_path: Path, request: pytest.FixtureRequest) -> None:
    files, is_unsigned = copy_files(environment, tmp_path), environment.parent.name in UNSIGNED
    database, contents = restore_database(files, request), json.loads((files / "contents.json").read_text())
    server = Server(tmp_path, request.getfixturevalue("authority"), "new", database)
    backup = [files / "recipients.age", "--identity-file", files / "identity"]
    copy = [*backup, "--database", database, "--json"]
    ssoctl(server, "database", "migrate", "--database", database)
    with create_engine(database, poolclass=NullPool).begin() as connection:  # one row does not decide, in either direction
        real = connection.scalar(text("SELECT signature FROM environment"))
        connection.execute(text("UPDATE environment SET signature = :it"), {"it": b"signed" if is_unsigned else None})
    assert json.loads(ssoctl(server, "secret", "prove", *copy))["unsigned"] == is_unsigned
    with create_engine(database, poolclass=NullPool).begin() as connection:
        connection.execute(text("UPDATE environment SET signature = :it"), {"it": real})
    proof = json.loads(ssoctl(server, "secret", "prove", *copy))
    assert proof["unsigned"] == is_unsigned
    if is_unsigned:
        refusal = forked.run([sys.executable, "-m", "ssod.cli", "database", "recover", *copy])
        assert refusal.returncode != 0
        assert "--adopt-rights" in refusal.stderr
        assert json.loads(ssoctl(server, "secret", "prove", *copy)) == proof
        adopted = json.loads(ssoctl(server, "database", "recover", *copy, "--adopt-rights"))["adopted"]
        assert "mappings: 6" in adopted
        assert any("certificate:siem has the role" in line for line in adopted)
    else:
        assert json.loads(ssoctl(server, "database", "recover", *copy))["adopted"] == []
    try:
        server.start()
        ssoctl(server, "secret", "restore", *backup, "--yes")
        server.enrol()
        server.ok("POST", "/v1/master/activate", {})
        ssoctl(server, "rights", "check")
        assert read_configs(server, contents["configs"]) == contents["configs"]
        assert "reject row" not in server.audit.read_text()
    finally:
        server.stop()


def test_the_clock_file_shows_that_ssod_has_not_run_since_the_release(with_client: ReleasedEnvironment) -> None:
    wait_for(lambda: "ssod has not run for" in with_client.server.log.read_text(), "ssod has compared the clocks with the file")


def test_a_client_goes_on_with_its_three_files(with_client: ReleasedEnvironment, tmp_path: Path) -> None:
    root = tmp_path / "client"
    variables = os.environ | set_up_client(with_client.files / "client", root, with_client.server)
    (root / "systemctl").symlink_to("/bin/true")
    deliver, plan = [sys.executable, "-m", "ssod.cli", "deliver"], ["--file", str(root / "deliveries.json")]

    status = subprocess.run([*deliver, "status", *plan, "--json"], env=variables, capture_output=True, check=False)
    file, credential = json.loads(status.stdout)["deliveries"]
    assert file["versions"] == file["newest"] == {"billing/prod": 1}
    assert "billing/empty has no value for password" in credential["detail"]
    (unit, record), *others = read_state(root / "state.json").units.items()
    assert (unit, record.verb, record.phase.value, others) == ("holdfast-test-data.service", "reload", "waiting", [])

    with subprocess.Popen([*deliver, *plan], env=variables) as service:
        try:
            wait_for((root / "billing.conf").exists, "the service has delivered the file")
        finally:
            service.kill()
    assert (root / "billing.conf").read_text() == "# Grüße\nhost = db1.example.com\n"


def read_configs(server: Server, names: Iterable[str]) -> dict[str, Any]:
    files = server.authority.issue(server.root, "billing")
    paths = {name: f"/v1/applications/{name.replace('/', '/config/')}?reveal=true" for name in names}
    return {name: server.call("GET", path, files=files)[1].get("properties") for name, path in paths.items()}


@pytest.mark.parametrize("environment", WITH_NEWER_ROWS, ids=environment_id)
def test_newer_rows_of_a_local_copy_are_written_back(environment: Path, tmp_path: Path, request: pytest.FixtureRequest) -> None:
    """Only the copy has these values, so an upgrade must not make it anew."""
    with running(environment, tmp_path, request) as released:
        server, newer = released.server, released.contents["newer"]
        wait_for(lambda: server.ok("GET", "/v1/status")["local_copy"]["newer_rows"] == len(newer), "the server has handed them in")
        printed = ssoctl(server, "database", "repair", "--newer-rows", "restore")
        assert [name for name in newer if f"wrote back the newer configuration {name}" not in printed] == []
        assert read_configs(server, newer) == newer


@pytest.mark.parametrize("environment", WITH_NEWER_ROWS, ids=environment_id)
def test_a_local_copy_serves_without_the_database(environment: Path, tmp_path: Path, authority: Authority) -> None:
    files, database = copy_files(environment, tmp_path), f"postgresql+psycopg://sso@/sso?host={tmp_path}&sslmode=verify-full"
    server = released_server(files, authority, database)
    contents = json.loads((files / "contents.json").read_text())
    stored = contents["configs"] | contents["newer"]
    try:
        server.start()
        wait_for(lambda: read_configs(server, stored) == stored, "the server serves its copy")
    finally:
        server.stop()
