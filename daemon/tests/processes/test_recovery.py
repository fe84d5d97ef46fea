"""A real dump and a real backup of a real ssod: they are checked together, and then used for other servers."""

from __future__ import annotations

import base64
import json
import os
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import forked
import pyrage
import pytest
from pki import Authority
from postgres import Postgres
from servers import IDENTITY, OWN_GROUP, Fleet, Server, back_up
from sqlalchemy import create_engine, text
from waiting import wait_for

from ssod.core.crypto.shares import split_into_shares
from ssod.core.ha.state import EPOCH_INCREASE_AFTER_RESTORE

CONFIGS = 5
PASSWORD = "the password that nobody prints"
PASSPHRASE = "a passphrase that nobody prints"


def ssoctl(*words: str | Path, stdin: bytes = b"") -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "ssod.cli", *map(str, words)]
    done = forked.run(command, stdin, os.environ | {"NO_COLOR": "1"})
    assert not [secret for secret in (PASSWORD, PASSPHRASE, str(IDENTITY)) if secret in done.stdout + done.stderr]
    return done


class DisasterCopy:
    """An environment with values, and what remains after a disaster: a copy of its database, a backup, and the key for it."""

    def __init__(self, root: Path, fleet: Fleet, postgres: Postgres | None) -> None:
        self.root, self.fleet, self._postgres = root, fleet, postgres
        self.master = fleet["m1"]
        self.backup = root / "secret.age"
        self.identity = root / "identity"
        self.identity.write_text(f"# of the tests\n{IDENTITY}\n")
        self.identity.chmod(0o600)
        self.copy = ""

    def save(self) -> None:
        """Save the current state. The dump comes first, so that the backup contains every key that the dump needs."""
        dump = self.root / f"dump{len(list(self.root.glob('dump*')))}"
        if self._postgres is None:
            done = ssoctl("database", "dump", "--config", self.master.config, "--output", dump)
            assert done.returncode == 0, done.stderr
            self.copy = f"sqlite:///{dump}"
        else:
            self._postgres.dump(self.fleet.url.partition("@/")[2].partition("?")[0], dump)
            self.copy = self._postgres.restored(dump)
        self.backup.write_bytes(back_up(self.master))

    def prove(self, *more: str | Path) -> subprocess.CompletedProcess[str]:
        return ssoctl("secret", "prove", self.backup, "--database", self.copy, "--identity-file", self.identity, *more)

    def proof(self) -> Any:
        done = self.prove("--json")
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    def recover(self, names: dict[str, str] | None = None) -> subprocess.CompletedProcess[str]:
        words = ["--database", self.copy, "--identity-file", self.identity, "--principals", "-", "--json"]
        return ssoctl("database", "recover", self.backup, *words, stdin=json.dumps(names or {}).encode())

    def change(self, statement: str) -> None:
        """Change only the copy."""
        engine = create_engine(self.copy)
        with engine.begin() as connection:
            connection.execute(text(statement))
        engine.dispose()


def fill(server: Server) -> None:
    """Create applications with configurations, with the accounts of a person and of a group, and with only a history."""
    access = {"enabled": True, "administrators": ["group:old-admins"], "users": [OWN_GROUP, "group:old-users"]}
    fields = {"fields": [{"name": "password", "masked": True}]}
    server.ok("PUT", "/v1/applications/app", access | fields)
    server.ok("PUT", "/v1/applications/teams", access | fields | {"type": "group"})
    server.ok("PUT", "/v1/applications/empty", access)
    for number in range(CONFIGS):
        server.ok("PUT", f"/v1/applications/app/config/c{number}", {"properties": {"password": PASSWORD}})
    for principal in ("group:old-users", "user:somebody"):
        account = {"external_id": "account", "credentials": {"password": PASSWORD}}
        server.ok("PUT", f"/v1/applications/teams/mappings/{principal}", account)
    for contact in ("first", "second"):
        server.ok("PUT", "/v1/applications/empty", access | {"contact": contact})
    server.ok("PUT", "/v1/roles/sso_auditor", {"members": ["group:old-users"]})


@pytest.fixture(scope="module", params=["sqlite", "postgresql"])
def environment(
    request: pytest.FixtureRequest, shared_fleet: Callable[..., Fleet], tmp_path_factory: pytest.TempPathFactory
) -> DisasterCopy:
    """One environment for all tests with the same database engine. The tests change only copies of it."""
    postgres = request.getfixturevalue("postgres") if request.param == "postgresql" else None
    made = shared_fleet("m1", url=postgres.url()) if postgres else shared_fleet("m1")
    fill(made["m1"])
    return DisasterCopy(tmp_path_factory.mktemp("left"), made, postgres)


@pytest.fixture
def disaster(environment: DisasterCopy) -> DisasterCopy:
    environment.save()
    return environment


def test_proof_of_dump_and_backup_contains_counts_but_no_values(disaster: DisasterCopy) -> None:
    """The result lists every application, including those without values, but contains no value."""
    proof = disaster.proof()
    applications = {each["name"]: (each["values"], each["opened"]) for each in proof["applications"]}
    assert applications == {"app": (CONFIGS, CONFIGS), "teams": (2, 2), "empty": (0, 0)}
    assert (proof["values"], proof["opened"], proof["canaries"], proof["servers"]) == (CONFIGS + 2, CONFIGS + 2, 1, 1)
    assert proof["key_ids"] == proof["backup_key_ids"] == [proof["current_key_id"]]
    assert {"group:old-admins", "group:old-users", OWN_GROUP} == set(proof["principals"])
    assert proof["old_versions"] == {"stored": 3, "opened": 3, "unreadable": 0, "damaged": 0}
    told = disaster.prove("--sample", "2")
    assert "3 of 3 old versions" in told.stdout
    assert f"4 of {CONFIGS + 2} values" in told.stdout


def test_proof_names_a_value_that_does_not_decrypt(disaster: DisasterCopy) -> None:
    disaster.change("UPDATE config_value SET envelope = (SELECT envelope FROM config_value WHERE name = 'c1') WHERE name = 'c2'")
    done = disaster.prove()
    assert done.returncode == 1
    assert "do not open under the key that they name: 1 of the sample" in done.stderr
    assert "config/app/c2/password" in done.stderr


def test_dump_and_backup_of_different_environments_are_refused(
    disaster: DisasterCopy, authority: Authority, tmp_path: Path
) -> None:
    disaster.change("UPDATE environment SET id = '00000000-0000-4000-8000-000000000000'")
    for done in (disaster.prove(), disaster.recover()):
        assert done.returncode == 1
        assert "do not belong together" in done.stderr


def test_backup_with_one_changed_byte_is_refused(disaster: DisasterCopy) -> None:
    content = bytearray(disaster.backup.read_bytes())
    content[-20] ^= 1
    disaster.backup.write_bytes(content)
    done = disaster.prove()
    assert (done.returncode, "cut off or altered" in done.stderr) == (1, True)


@pytest.mark.slow
def test_passphrase_is_read_from_standard_input(disaster: DisasterCopy) -> None:
    """A wrong passphrase is refused."""
    keyring = pyrage.decrypt(disaster.backup.read_bytes(), [IDENTITY])
    disaster.backup.write_bytes(pyrage.passphrase.encrypt(keyring, PASSPHRASE))
    words = ["secret", "prove", disaster.backup, "--database", disaster.copy, "--passphrase-file", "-"]
    assert ssoctl(*words, stdin=f"{PASSPHRASE}\n".encode()).returncode == 0
    wrong = ssoctl(*words, stdin=b"another passphrase\n")
    assert (wrong.returncode, "does not open with this passphrase" in wrong.stderr) == (1, True)


def test_proof_needs_enough_shares(disaster: DisasterCopy, tmp_path: Path) -> None:
    shares = [tmp_path / f"share{number}" for number in range(3)]
    for path, content in zip(shares, split_into_shares(str(IDENTITY).encode(), 2, ["a", "b", "c"]), strict=True):
        path.write_bytes(content)
        path.chmod(0o600)
    words = ["secret", "prove", disaster.backup, "--database", disaster.copy, "--share-file"]
    assert ssoctl(*words, shares[2], "--share-file", shares[0]).returncode == 0
    one = ssoctl(*words, shares[1])
    assert (one.returncode, "2 shares are needed, 1 given" in one.stderr) == (1, True)


def test_dump_with_another_schema_version_is_refused(disaster: DisasterCopy) -> None:
    disaster.change("UPDATE alembic_version SET version_num = '0003'")
    done = disaster.prove()
    assert done.returncode == 1
    assert "ssoctl database migrate --database" in done.stderr


def test_recovered_dump_works_with_new_servers(disaster: DisasterCopy, authority: Authority) -> None:
    """There is no master and no server, the epoch is higher than any before, and groups have their new names. Their accounts can be
    decrypted with these names.
    """
    known = disaster.proof()["epoch"]
    done = disaster.recover({"group:old-users": "group:new-users", "group:old-admins": "group:new-admins"})
    assert done.returncode == 0, done.stderr
    taken = json.loads(done.stdout)
    assert taken["epoch"] == known + EPOCH_INCREASE_AFTER_RESTORE
    assert (taken["removed_servers"], taken["moved_mappings"]) == (["m1"], 1)
    proof = disaster.proof()
    assert (proof["servers"], proof["opened"]) == (0, CONFIGS + 2)
    assert set(proof["principals"]) == {"group:new-admins", "group:new-users", OWN_GROUP}

    with new_servers(disaster) as (n1, s9):
        assert n1.status()["epoch"] > known + EPOCH_INCREASE_AFTER_RESTORE
        for server in (n1, s9):
            config = server.ok("GET", "/v1/applications/app/config/c0?reveal=true")
            assert config["properties"] == {"password": PASSWORD}
        assert [each["name"] for each in n1.ok("GET", "/v1/status")["servers"]] == ["n1", "s9"]
        assert n1.ok("GET", "/v1/roles")["roles"][2]["members"] == ["group:new-users"]


@contextmanager
def new_servers(disaster: DisasterCopy) -> Iterator[list[Server]]:
    """A master and a plain server with another CA, on the recovered database."""
    with TemporaryDirectory(dir=disaster.root) as elsewhere:
        others = Fleet(Path(elsewhere), Authority(), disaster.copy)
        try:
            others.add("n1", "s9")
            for server in others.servers:
                server.start()
            n1, s9 = others.servers
            restored = {"backup": base64.b64encode(disaster.backup.read_bytes()).decode(), "identity": str(IDENTITY)}
            n1.ok("POST", "/v1/secret/restore", restored)
            n1.enrol()
            n1.ok("POST", "/v1/master/activate", {})
            s9.enrol(through=n1)
            wait_for(lambda: s9.status()["can_encrypt"], "s9 works")
            yield others.servers
        finally:
            others.stop()


@pytest.mark.parametrize("environment", ["sqlite"], indirect=True)
def test_dump_of_sqlite_is_recovered_to_postgresql(disaster: DisasterCopy, postgres: Postgres) -> None:
    """The new servers decrypt the stored values, and ciphertexts that programs have kept themselves."""
    kept = {"application": "app", "context": "before"}
    ciphertext = disaster.master.ok("POST", "/v1/encrypt", kept | {"plaintext": "a2VwdA=="})["ciphertext"]
    dump = Path(disaster.copy.removeprefix("sqlite:///"))
    before = disaster.proof()
    content = dump.read_bytes()
    disaster.copy = postgres.url()
    words = ["database", "copy", dump, "--database", disaster.copy]
    done = ssoctl(*words)
    assert done.returncode == 0, done.stderr
    assert (disaster.proof(), dump.read_bytes()) == (before, content)
    again = ssoctl(*words)
    assert (again.returncode, "there is an SSO database at this URL already" in again.stderr) == (1, True)
    assert disaster.recover().returncode == 0
    with new_servers(disaster) as servers:
        for server in servers:
            assert server.ok("POST", "/v1/decrypt", kept | {"ciphertext": ciphertext})["plaintext"] == "a2VwdA=="
            config = server.ok("GET", "/v1/applications/app/config/c0?reveal=true")
            assert config["properties"] == {"password": PASSWORD}


def test_recovery_refuses_to_merge_groups_that_both_have_accounts(disaster: DisasterCopy) -> None:
    disaster.master.ok("PUT", "/v1/applications/teams/mappings/group:other", {"external_id": "account"})
    disaster.save()
    done = disaster.recover({"group:old-users": "group:one", "group:other": "group:one"})
    assert done.returncode == 1
    assert "application teams: group:one" in done.stderr
    assert disaster.proof()["servers"] == 1, "and nothing of the copy was changed"


def test_recovery_refuses_to_turn_a_group_into_a_user(disaster: DisasterCopy) -> None:
    done = disaster.recover({"group:old-users": "user:somebody"})
    assert (done.returncode, "cannot become" in done.stderr) == (1, True)


def test_a_url_with_a_password_is_refused(disaster: DisasterCopy) -> None:
    disaster.copy = "postgresql+psycopg://ssod:hunter2@/sso"
    done = disaster.prove()
    assert (done.returncode, "hunter2" in done.stderr) == (2, False)


def test_backup_from_before_a_rotation_does_not_open_a_newer_dump(disaster: DisasterCopy) -> None:
    """The new backup also opens the old dump. The sample contains values of every key, including those that are still encrypted
    with a retired secret.
    """
    first, old_backup, old_copy = disaster.proof()["current_key_id"], disaster.backup.read_bytes(), disaster.copy
    rotate(disaster.master)
    disaster.master.ok("PUT", "/v1/applications/app/config/new", {"properties": {"password": PASSWORD}})
    disaster.save()
    proof = disaster.proof()
    assert (proof["canaries"], proof["opened"]) == (2, proof["values"])
    assert f"3 of {proof['values']} values" in disaster.prove("--sample", "1").stdout
    new_backup, new_copy = disaster.backup.read_bytes(), disaster.copy
    disaster.copy = old_copy
    assert disaster.proof()["current_key_id"] == first != proof["current_key_id"]
    disaster.backup.write_bytes(old_backup)
    disaster.copy = new_copy
    for done in (disaster.prove(), disaster.recover()):
        assert done.returncode == 1
        assert "lacks a key that the database needs" in done.stderr
        assert "which is not in the backup" in done.stderr
    disaster.backup.write_bytes(new_backup)


def test_dump_has_readable_old_versions_after_a_rotation_and_a_prune(disaster: DisasterCopy) -> None:
    """Each batch has one value or old version, so every position goes through the API and the process that re-encrypts."""
    master, path, after, kinds = disaster.master, "/v1/secret/rotation/renew", None, set()
    rotate(master)
    while (after := master.ok("POST", path, {"after": after, "limit": 1})["last"]) is not None:
        kinds.add(after["kind"])
    assert kinds == {"config", "mapping", "old_application"}
    wrong = {"kind": "old_config", "application": "app", "owner": "c0", "field": "first"}
    assert "number of a version" in master.refused("POST", path, {"after": wrong})["detail"]
    assert master.ok("POST", "/v1/secret/prune", {"days": 0, "count": 0})["kept"] == []
    disaster.save()
    assert disaster.proof()["old_versions"] == {"stored": 3, "opened": 3, "unreadable": 0, "damaged": 0}


def rotate(server: Server) -> None:
    """Rotate the secret, but do not re-encrypt the values."""
    server.ok("POST", "/v1/secret/rotation/prepare", {})
    back_up(server)
    server.ok("POST", "/v1/secret/rotation/switch", {"timeout": 5})


def test_migration_uses_the_role_in_the_database_url(postgres: Postgres) -> None:
    """The person who restores is PostgreSQL's administrator, but the database's content must belong to ssod."""
    postgres.execute("CREATE ROLE the_owner")
    url = postgres.url()
    name = url.partition("@/")[2].partition("?")[0]
    postgres.execute(f"ALTER DATABASE {name} OWNER TO the_owner")
    done = ssoctl("database", "migrate", "--database", f"{url}&options=-c%20role%3Dthe_owner")
    assert (done.returncode, done.stdout.split()[-1]) == (0, "changed"), done.stderr
    engine = create_engine(url)
    with engine.connect() as connection:
        assert connection.execute(
            text("SELECT DISTINCT tableowner FROM pg_tables WHERE schemaname = 'public'")
        ).scalars().all() == ["the_owner"]
    engine.dispose()
