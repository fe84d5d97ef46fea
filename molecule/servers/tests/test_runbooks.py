"""An administrator leaves, and keeps the admin key, the keys of the CAs, the vault password, a certificate, and the key of a server."""

from __future__ import annotations

import json
import shutil
import ssl
import urllib.error
import urllib.request
from collections.abc import Iterator
from pathlib import Path

import pytest
from cryptography.exceptions import InvalidTag
from support import admin_key
from support.administrators import copy_folder, folder_options, newest_backup, opens_backup, opens_new_snapshot, run_on_control_node, write_passphrases
from support.environment import Environment
from support.probes import SLOW_PERIOD, running_probes
from support.report import Report
from support.runbooks import runbook
from support.snapshots import FIELDS

pytestmark = pytest.mark.order(-1)  # the tests of upgrades leave a schema of which this release makes no snapshot
PROGRAMS = ("leaver.example.com", "billing.example.com")
VALUE = "/v1/applications/leaving/config/database"
READ_STATE = f"cat {admin_key.DIRECTORY}/state"


def shell(env: Environment, line: str) -> None:
    code, output = run_on_control_node(env, line)
    assert code == 0, output


@pytest.fixture
def vault_password(env: Environment, tmp_path: Path) -> Iterator[Path]:
    """During the test, ansible-vault encrypts the admin key with the password in this file."""
    path, previous = tmp_path / "vault-password", env.environ
    path.write_text("the password that the leaver knows", encoding="utf-8")
    env.environ = previous | {"ANSIBLE_VAULT_PASSWORD_FILE": str(path)}
    shell(env, f"ansible-vault encrypt {admin_key.key_file(env)}")
    yield path
    shell(env, f"grep -rlZ '^$ANSIBLE_VAULT;' {env.state}/control | xargs -0 ansible-vault decrypt")
    env.environ = previous


def get(env: Environment, path: str, certificate: Path, key: Path) -> set[str]:
    """What the servers answer to the owner of a certificate, who does not care whom they talk to."""
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(certificate, key)
    opener, answers = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context)), set()
    for host in env.servers:
        try:
            with opener.open(f"https://{env.address(host)}:7443{path}", timeout=30) as response:
                answers.add(json.load(response).get("properties", {}).get("password", "answered"))
        except OSError as error:
            answers.add(f"refused with {error.code}" if isinstance(error, urllib.error.HTTPError) else "no connection")
    return answers


def read_as(env: Environment, folder: Path, program: str) -> set[str]:
    return get(env, f"{VALUE}?reveal=true", folder / f"programs/{program}/client.pem", folder / f"programs/{program}/client.key")


def test_nothing_that_the_leaver_has_kept_works_after_the_runbook(env: Environment, vault_password: Path, report: Report, tmp_path: Path) -> None:
    folder, kept, plain = env.state / "control", tmp_path / "kept", tmp_path / "plain"
    users = ["user:root", *(f"certificate:{name}" for name in PROGRAMS)]
    env.api("m1", "PUT", VALUE.partition("/config")[0], {"enabled": True, "users": users, "fields": FIELDS})
    env.api("m1", "PUT", VALUE, {"properties": {"password": "before"}})
    env.run_playbook("rotate_ca", "-e", "sso_ca_rotate=now", "-e", "sso_ca_programs_trust=true")  # so they also have the next CA
    for program in PROGRAMS:
        env.run_playbook("issue_certificate", "-e", f"sso_program={program}", *folder_options(folder))
    copy_folder(env, kept)
    shell(env, f"grep -rlZ '^$ANSIBLE_VAULT;' {kept} | xargs -0 ansible-vault decrypt")
    kept_cas = admin_key.open_state(env.ssh_bytes("m1", READ_STATE), kept / "admin.key")["authorities"]
    assert [each["pem"] in env.ssh("m1", "cat /etc/ssod/tls/ca.pem") for each in kept_cas] == [True, True]
    for name in ("server.pem", "server.key"):
        (kept / name).write_bytes(env.ssh_bytes("m2", f"cat /etc/ssod/tls/{name}"))
    assert [read_as(env, kept, program) for program in PROGRAMS] == [{"before"}] * 2
    assert "answered" in get(env, "/v1/peer/keyring", kept / "server.pem", kept / "server.key")
    old_key_id, old_password = env.server("m1")["key_id"], shutil.copy(vault_password, tmp_path / "old-password")
    (new_password := tmp_path / "new-password").write_text("the password that the leaver does not know", encoding="utf-8")

    env.ssh("m1", "cat >/tmp/leaver.pem", stdin=(kept / f"programs/{PROGRAMS[0]}/client.pem").read_bytes())
    (inventory := tmp_path / "folder.json").write_text(json.dumps({"all": {"vars": {"sso_control_dir": str(folder)}}}), encoding="utf-8")
    with (
        env.using(inventories=[*env.inventories, inventory]),
        runbook("colleague-leaves", env, report) as book,
        running_probes(env, ["m1", "s1"], SLOW_PERIOD) as probes,
    ):
        recording = probes.record()
        book.run("m1", FILE="/tmp/leaver.pem")
        book.run("m1", FILE=str(new_password), FOLDER=str(folder))
        shutil.copy(new_password, vault_password)
        while book.remaining:
            book.run("m1", FOLDER=str(folder), NAME=PROGRAMS[1])
        requests = recording.read()
        assert (requests.failed("decrypt") + requests.failed("encrypt"), requests.count("decrypt") > 0) == ([], True)
    env.api("m1", "PUT", VALUE, {"properties": {"password": "after"}})

    copy_folder(env, plain)
    secrets = f"{plain}/admin.key {plain}/programs/*/client.key"
    with_old_password = f"unset ANSIBLE_VAULT_PASSWORD_FILE; ansible-vault view --vault-password-file {old_password}"
    shell(env, f"for file in {secrets}; do if ({with_old_password} $file >/dev/null); then exit 1; fi; done; ansible-vault decrypt {secrets}")
    assert read_as(env, plain, PROGRAMS[1]) == {"after"}
    assert env.server("m1")["key_id"] != old_key_id
    for copy, opens in ((plain, True), (kept, False)):
        passphrase = write_passphrases(copy / "admin.key", tmp_path)[0]
        assert (opens_backup(passphrase, newest_backup(folder)), opens_new_snapshot(env, passphrase)) == (opens, opens)
    assert "is an old admin key" in env.run_failing_playbook("issue_certificate", "-e", "sso_program=forged.example.com", *folder_options(kept)).text
    for host in env.servers:
        with pytest.raises(InvalidTag):
            admin_key.open_state(env.ssh_bytes(host, READ_STATE), kept / "admin.key")
        trusted = env.ssh(host, "cat /etc/ssod/tls/ca.pem /etc/postgresql/tls/ca.pem", check=False)
        assert [each["pem"] in trusted for each in kept_cas] == [False, False]
    assert [read_as(env, kept, program) for program in PROGRAMS] == [{"no connection"}] * 2
    assert get(env, "/v1/peer/keyring", kept / "server.pem", kept / "server.key") == {"no connection"}
    # Every server shows its new certificate to anybody, but the kept key does not fit it.
    (kept / "new.pem").write_bytes(env.ssh_bytes("m2", "cat /etc/ssod/tls/server.pem"))
    with pytest.raises(ssl.SSLError, match="KEY_VALUES_MISMATCH"):
        get(env, "/v1/peer/keyring", kept / "new.pem", kept / "server.key")
