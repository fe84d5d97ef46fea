"""Administrators share only admin.key, while the passphrase and the recipients change. test_add_and_remove.py has more of their work."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path

import pyrage
import pytest
from support import admin_key
from support.administrators import Administrator, newest_backup, opens_backup, opens_new_snapshot, write_passphrases
from support.environment import Environment
from support.leaks import LeakSearch, encodings
from support.snapshots import create_application, drop_tables, read, store, wait_until_saved

pytestmark = [pytest.mark.incremental, pytest.mark.order(-1)]  # they stop servers, so they run before the probes start
STATE = f"{admin_key.DIRECTORY}/state"
OLD_SNAPSHOT_KEY = "its key for snapshots is from an earlier backup"
ANN, BOB = (str(pyrage.x25519.Identity.generate().to_public()) for _ in range(2))


@pytest.fixture(scope="module")
def leaver(env: Environment) -> Administrator:
    """This person keeps the first admin key."""
    return Administrator(env, admin_key.key_file(env))


@pytest.fixture
def newcomer(env: Environment) -> Administrator:
    """This person has nothing but the present admin key."""
    return Administrator(env, admin_key.key_file(env))


def read_checksums(env: Environment, files: str) -> dict[str, str]:
    return {host: env.ssh(host, f"sha256sum {files} 2>/dev/null", check=False) for host in env.servers}


def refusal(env: Environment, person: Administrator, playbook: str, *options: str) -> str:
    files = f"{admin_key.DIRECTORY}/* /etc/ssod/tls/* /etc/ssod/*.json /etc/postgresql/tls/* /var/backups/ssod/*"
    before = read_checksums(env, files), person.key_file.read_bytes()
    run = person.run_failing_playbook(playbook, *options)
    assert (run.changes, (read_checksums(env, files), person.key_file.read_bytes())) == ([], before)
    return run.text


def recipients(*keys: str, reused: tuple[str, ...] = ()) -> list[str]:
    return ["-e", json.dumps({"sso_backup_recipients": keys, "sso_backup_reuse_retired": reused})]


def test_blanks_and_crlf_in_the_key_change_nothing_even_with_the_variable_for_a_lost_key(newcomer: Administrator) -> None:
    pasted = b" " + newcomer.key_file.read_bytes().replace(b"\n", b"  \r\n ")
    newcomer.key_file.write_bytes(pasted)
    assert newcomer.run_playbook("backup_secret", "-e", "sso_backup_new_passphrase=true").changes == []
    assert newcomer.key_file.read_bytes() == pasted


def test_typo_in_the_key_is_called_damage(env: Environment, newcomer: Administrator) -> None:
    passphrase = admin_key.read_passphrases(newcomer.key_file)[0].encode()
    newcomer.key_file.write_bytes(newcomer.key_file.read_bytes().replace(passphrase, passphrase[:-1]))
    assert f"{newcomer.key_file} is damaged" in refusal(env, newcomer, "backup_secret")


def test_altered_state_with_a_higher_number_is_refused(env: Environment, newcomer: Administrator) -> None:
    genuine = env.ssh_bytes("m2", f"cat {STATE}")
    number = int(genuine.splitlines()[0].split()[-2])
    env.ssh("m2", f"cat >{STATE}", stdin=genuine.replace(b" %d " % number, b" %d " % (number + 1), 1))
    try:
        assert "m2 has a state that is altered" in refusal(env, newcomer, "site")
    finally:
        env.ssh("m2", f"cat >{STATE}", stdin=genuine)


def test_change_is_refused_while_the_standby_is_off(env: Environment, leaver: Administrator) -> None:
    before = read_checksums(env, STATE)
    env.power("off", "m2")
    try:
        run = env.run_failing_playbook("change_passphrase")
    finally:
        env.boot("m2")
    assert [each for each in ("the passphrase was not changed", "m2: ", "this change needs every server") if each not in run.text] == []
    assert (run.changes, read_checksums(env, STATE)) == ([], before)
    assert [path.read_bytes() for path in (env.state / "control").glob("admin.key*")] == [leaver.key_file.read_bytes()]
    env.wait_until_healthy()


def test_key_and_passphrase_change_while_only_ssod_of_the_standby_is_stopped(env: Environment, leaver: Administrator, tmp_path: Path) -> None:
    key = admin_key.key_file(env)
    assert env.run_playbook("change_passphrase", "--check").changed == 1
    assert key.read_bytes() == leaver.key_file.read_bytes()
    env.ssh("m2", "systemctl stop ssod")
    try:
        report = env.run_playbook("change_passphrase").text
    finally:
        env.ssh("m2", "systemctl start ssod")
    assert [each for each in (f"THE ADMIN KEY WAS REPLACED: {key}", "snapshots in server m1", "NOT UPDATED: m2") if each not in report] == []
    assert admin_key.read_key(key) != admin_key.read_key(leaver.key_file)
    assert admin_key.read_passphrases(key)[1:] == admin_key.read_passphrases(leaver.key_file)
    assert [admin_key.read_state(env, host) for host in env.servers] == [admin_key.read_state(env)] * 3
    (new, old), backup = write_passphrases(key, tmp_path)[:2], newest_backup(env.state / "control")
    assert (opens_backup(new, backup), opens_backup(old, backup)) == (True, False)
    assert (opens_new_snapshot(env, new), opens_new_snapshot(env, old)) == (True, False)


def test_standby_warns_of_its_old_key_for_snapshots_until_site_has_run(env: Environment, newcomer: Administrator) -> None:
    """The status needs no admin key."""
    env.wait_until_healthy()
    assert OLD_SNAPSHOT_KEY in env.server("m2")["sentence"]
    assert OLD_SNAPSHOT_KEY in Administrator(env).run_failing_playbook("status", "-e", "sso_strict=true").text
    env.run_playbook("site")
    assert OLD_SNAPSHOT_KEY not in env.server("m2")["sentence"]
    assert newcomer.run_playbook("site").changes == []


@pytest.mark.parametrize("playbook", ["site", "change_passphrase", "restore_database"])
def test_old_key_is_refused_even_with_the_variables_for_a_lost_key(env: Environment, leaver: Administrator, playbook: str) -> None:
    text = refusal(env, leaver, playbook, "-e", "sso_backup_new_passphrase=true sso_ca_key_is_lost=true")
    assert f"{leaver.key_file} is an old admin key" in text
    assert "get the present admin.key" in text


def test_replayed_state_does_not_bring_a_recipient_back(env: Environment, newcomer: Administrator) -> None:
    """Only the last server has the newest state."""
    env.run_playbook("backup_secret", *recipients(ANN, BOB))
    with_bob = env.ssh_bytes("m1", f"cat {STATE}")
    env.run_playbook("backup_secret", *recipients(ANN))
    newest = read_checksums(env, STATE)
    env.ssh("m1", f"cat >{STATE}", stdin=with_bob)
    env.ssh("m2", f"rm {STATE}")
    assert f"the backups open with the recipients {ANN}, and this inventory says otherwise" in refusal(env, newcomer, "site", *recipients(ANN, BOB))
    newcomer.run_playbook("backup_secret", *recipients(ANN))
    assert read_checksums(env, STATE) == newest


def test_retired_recipient_returns_only_on_request(env: Environment, newcomer: Administrator) -> None:
    assert f"the inventory names {BOB}, which was retired" in refusal(env, newcomer, "backup_secret", *recipients(ANN, BOB))
    newcomer.run_playbook("backup_secret", *recipients(ANN, BOB, reused=(BOB,)))
    assert admin_key.read_state(env, "m1")["recipients"] == sorted([ANN, BOB])


def test_backups_return_only_to_a_new_passphrase(env: Environment, newcomer: Administrator, tmp_path: Path) -> None:
    retired = write_passphrases(newcomer.key_file, tmp_path)[0]
    assert "To give the backups a passphrase, run change_passphrase.yml" in refusal(env, newcomer, "site")
    assert "has a retired passphrase" in refusal(env, newcomer, "change_passphrase", "-e", f"sso_new_passphrase_file={retired}")
    env.run_playbook("change_passphrase")
    new, backup = write_passphrases(admin_key.key_file(env), tmp_path)[0], newest_backup(env.state / "control")
    assert (opens_backup(new, backup), opens_backup(retired, backup)) == (True, False)


def test_newcomer_restores_the_database_and_undoes_nothing(env: Environment, newcomer: Administrator, tmp_path: Path) -> None:
    create_application(env, "m1")
    store(env, "m1", "before-restore", "kept")
    wait_until_saved(env, "m1")
    files = f"{STATE} /etc/ssod/tls/*.pem /etc/postgresql/tls/*.pem"
    before = read_checksums(env, files)
    drop_tables(env, "m1")
    newcomer.run_playbook("restore_database")
    assert read_checksums(env, files) == before
    assert (read(env, "s1", "before-restore"), opens_new_snapshot(env, write_passphrases(newcomer.key_file, tmp_path)[0])) == ("kept", True)


def test_promotion_needs_no_key(env: Environment, tmp_path: Path) -> None:
    stranger = Administrator(env)
    stranger.run_playbook("promote_master", "-e", "sso_new_master=m2")
    env.wait_until_healthy()
    assert (env.master(), opens_new_snapshot(env, write_passphrases(admin_key.key_file(env), tmp_path)[0])) == ("m2", True)
    stranger.run_playbook("promote_master", "-e", "sso_new_master=m1")
    env.wait_until_healthy()


@pytest.fixture(scope="module")
def client_inventory(env: Environment, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """It makes the spare host a client with the name web1."""
    path = tmp_path_factory.mktemp("clients") / "web1.json"
    path.write_text(json.dumps({"sso_clients": {"hosts": {"web1": {"ansible_host": env.address("s2")}}}}), encoding="utf-8")
    return path


def test_site_changes_no_shared_file_and_leaves_no_key_in_a_variable(
    env: Environment, newcomer: Administrator, client_inventory: Path, leak_search: LeakSearch, tmp_path: Path
) -> None:
    def read_shared_files() -> dict[Path, bytes]:
        paths = [newcomer.key_file, *newcomer.inventory.rglob("*"), *client_inventory.parent.rglob("*")]
        return {path: path.read_bytes() for path in paths if path.is_file()}

    show = {"hosts": "sso_servers,web1", "gather_facts": False, "tasks": [{"ansible.builtin.debug": {"var": "hostvars[inventory_hostname]"}}]}
    (playbook := tmp_path / "site_and_variables.yml").write_text(json.dumps([{"import_playbook": "holdfast.sso.site"}, show]), encoding="utf-8")
    before = read_shared_files()
    output = newcomer.run_playbook(playbook, "-i", str(client_inventory)).output
    assert read_shared_files() == before
    secrets = {
        "the newcomer's admin key": admin_key.read_key(newcomer.key_file),
        "the newcomer's passphrase": admin_key.read_passphrases(newcomer.key_file)[0].encode(),
        "the key of the first CA": admin_key.read_state(env, "m1")["authorities"][0]["key"].splitlines()[2].encode(),
    }
    leak_search.secrets |= secrets  # later tests replace them, and the hosts are searched only at the end
    assert "__sso_trust:" in output
    assert [name for name, secret in secrets.items() if any(form in output.encode() for form in encodings(secret))] == []


def test_another_newcomer_removes_that_client_while_it_is_dead(
    env: Environment, newcomer: Administrator, client_inventory: Path, request_keyring: Callable[..., str]
) -> None:
    env.power("off", "s2")
    try:
        assert "web1 does not answer" in newcomer.run_playbook("remove_client", "-i", str(client_inventory), "-e", "sso_removed_client=web1").text
    finally:
        env.power("on", "s2")
    assert {request_keyring(host, "s2", "/etc/ssoctl/tls", "/v1/applications") for host in env.servers} == {"403 urn:holdfast:problem:certificate-revoked"}
    env.ssh("s2", "rm -r /etc/ssoctl")
