# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A run may change hosts if they are new, or if it has the lock and the present admin key of their environment."""

from __future__ import annotations

import dataclasses
import json
import shutil
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import load_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import authorities, ownership
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import FORMAT
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.admin_key import format_key
from ansible_collections.holdfast.sso.tests.unit.support.admin_world import TLS, Failed, Host, Laptop, World
from ansible_collections.holdfast.sso.tests.unit.support.fake_vault import FakeVault
from cryptography import x509


def trusting_a_ca_of(environment: str) -> Host:
    return Host({f"{TLS}/ca.pem": authorities.make_authority(authorities.Settings(environment, uses_ca=True, days=10)).pem})


def assert_refused(laptop: Laptop, reason: str, **variables: t.Any) -> None:
    before = laptop.world.read_disks(), laptop.read_folder()
    with pytest.raises(Failed, match=f"(?s){reason}"):
        laptop.site(**variables)
    assert (laptop.world.read_disks(), laptop.read_folder()) == before


def test_first_run_makes_one_private_key_and_no_secret_leaves_the_laptop(world: World) -> None:
    run = world.alice.site()
    key, state = world.alice.key, run.session.state
    assert [each.partition(".key. ")[0] for each in run.warnings] == [f"THE ADMIN KEY WAS MADE: {world.alice.folder}/admin"]
    assert (world.alice.key_file.stat().st_mode & 0o777, len(key.passphrase), world.backups[0].opener) == (0o600, 32, key.passphrase)
    files = [path.read_text() for path in world.root.rglob("*") if path.is_file() and path != world.alice.key_file]
    public = json.dumps([world.read_disks(), run.variables, run.warnings, files])
    assert [each for each in (key.key.hex(), key.passphrase, state.issuer.key.splitlines()[1]) if each in public] == []
    assert state.issuer.pem.splitlines()[1] in public


def test_colleague_with_only_the_key_changes_nothing(running: World) -> None:
    before = running.read_disks()
    run = running.bob.site()
    assert (run.has_changed, run.warnings, running.read_disks(), running.bob.read_folder()) == (False, [], before, running.alice.read_folder())


def test_check_mode_predicts_each_change_and_writes_nothing(world: World) -> None:
    alice = world.alice
    assert alice.begin("site", check=True).change("_ca", act="make")["changed"]
    assert (alice.folder.exists(), any(world.read_disks().values())) == (False, False)
    alice.site()
    before = world.read_disks(), alice.read_folder()
    revoking = alice.begin("remove_server", check=True, _sso_revoked_certificates=[{"serial": "1f", "revoked_at": "2026-01-02T03:04:05Z"}])
    revoking.change("_ca", act="revoke")
    runs = [revoking, alice.change_passphrase(check=True), alice.rotate_ca("trust", check=True), alice.backup_secret(check=True, sso_backup_recipients="ann")]
    assert ([each.has_changed for each in runs], (world.read_disks(), alice.read_folder())) == ([True] * 4, before)


def test_first_play_changes_no_host(world: World) -> None:
    world.alice.begin("site")
    assert (world.alice.folder.exists(), any(world.read_disks().values())) == (False, False)


def test_passphrase_file_supplies_only_the_first_passphrase(world: World) -> None:
    world.alice.variables["sso_backup_passphrase_file"] = world.alice.write("words", " a passphrase of my own \r\n")
    world.alice.site()
    world.alice.write("words", "another passphrase")
    world.alice.site()
    world.alice.change_passphrase()
    assert [each.opener for each in world.backups] == ["a passphrase of my own", world.alice.key.passphrase]
    assert "another passphrase" not in world.alice.key.passphrases


def test_vault_password_of_the_key_is_needed_and_is_kept_by_a_new_key(world: World) -> None:
    alice = world.alice
    alice.vault = FakeVault("prod")
    alice.site()
    alice.vault = FakeVault()
    assert_refused(alice, r"admin\.key is encrypted with ansible-vault.*--vault-password-file")
    alice.vault = FakeVault("dev", "prod")
    alice.change_passphrase()
    assert alice.key_file.read_bytes().startswith(b"$ANSIBLE_VAULT;prod;")


def test_new_key_goes_where_a_link_points(running: World) -> None:
    running.bob.key_file.unlink()
    running.bob.key_file.symlink_to(running.alice.key_file)
    running.bob.change_passphrase()
    assert running.bob.key_file.is_symlink() and running.alice.key.passphrase == running.backups[1].opener


@pytest.mark.parametrize("source", ["environment_ca", "files"])
def test_missing_old_and_foreign_keys_each_get_their_own_refusal(world: World, source: str) -> None:
    alice, bob = world.alice, world.bob
    for laptop in (alice, bob):
        laptop.variables["sso_certificate_source"] = source
    alice.begin("site").change("_ca", act="make")
    for host in world.hosts.values():
        host.files = {f"{TLS}/ca.pem": alice.state.trusted_pem or trusting_a_ca_of("own").trusted}
    assert_refused(bob, f"lacks its admin key: {bob.key_file}.*password manager")
    bob.get_key_of(alice)
    alice.change_passphrase()
    assert_refused(bob, "is an old admin key.*password manager")
    bob.write("admin.key", format_key(dataclasses.replace(bob.key, environment="0" * 32)))
    assert_refused(bob, "is the admin key of another environment")


@pytest.mark.parametrize("forbidden", ["admin.key", "."])
def test_key_that_the_user_may_not_read_is_not_called_missing(running: World, forbidden: str) -> None:
    with running.forbidding(running.bob.folder / forbidden), pytest.raises(Failed, match=r"admin\.key cannot be read: Permission denied"):
        running.bob.site()


def test_altered_state_is_refused_until_it_is_deleted(running: World) -> None:
    before = running.read_disks()
    for number, host in enumerate(running.servers.values(), 1):
        host.directory["state"] = host.directory["state"][:-30] + "\n"
        assert_refused(running.bob, "m1 has a state that is altered" if number < 3 else "the state on m1, m2, s1 is damaged or altered")
    running.hosts["s1"].directory["state"] = before["s1"]["state"]
    for name in ("m1", "m2"):
        del running.hosts[name].directory["state"]
    running.bob.site()
    assert running.read_disks() == before


def test_old_disk_image_gets_the_present_state_and_lets_no_old_key_in(running: World) -> None:
    image = dict(running.hosts["m1"].directory)
    running.alice.change_passphrase()
    running.hosts["m1"].directory = image
    assert_refused(running.bob, "m2 has a newer state, which this admin key does not open")
    running.alice.site()
    assert running.hosts["m1"].directory.items() >= running.hosts["m2"].directory.items()


def test_number_that_a_server_invents_does_not_make_the_next_state_unreadable(running: World) -> None:
    running.hosts["s2"] = Host(directory={"state": f"{FORMAT} {running.alice.key.environment} {'9' * 18} {'0' * 16}\nAAAA\n"})
    try:
        running.alice.change_passphrase()
    except Failed:
        del running.hosts["s2"]
    shutil.rmtree(running.bob.folder)
    running.bob.get_key_of(running.alice)
    running.bob.site()


def test_old_key_is_refused_while_only_a_new_server_answers(running: World) -> None:
    """Its own copy of the state is as old as the key."""
    running.bob.site()
    running.alice.change_passphrase()
    running.hosts["s2"] = Host()
    running.switch_off("m1", "m2", "s1")
    assert_refused(running.bob, "m1: no route to host")


def test_server_that_fails_during_a_change_is_named_and_the_old_key_stays(running: World) -> None:
    running.after_write = lambda _kind, _name: running.switch_off("m2")
    with pytest.raises(Failed, match="m2: no route to host\nthe environment's state was not stored on the servers, and is not in use"):
        running.alice.change_passphrase()
    assert (running.alice.key, len(running.backups)) == (running.bob.key, 1)


def test_unfinished_change_needs_every_server_except_in_an_incident(running: World) -> None:
    with running.killing("state", "m1"):
        running.alice.rotate_ca("trust")
    running.switch_off("s1")
    assert_refused(running.bob, "has not finished a change.*s1: no route to host")
    running.bob.site("restore_database")
    assert len(load_certificates(running.hosts["m2"].trusted.encode())) == 2


def test_nothing_of_a_server_that_is_being_removed_counts(running: World) -> None:
    running.hosts["s1"] = stolen = trusting_a_ca_of("thief")
    stolen.directory["state"], stolen.holder = f"{FORMAT} {'0' * 32} {'9' * 12} {'0' * 16}\n", "a thief"
    before = running.read_disks()["s1"]
    run = running.alice.begin("remove_server", sso_removed_server="s1", _sso_revoked_certificates=[{"serial": "1f", "revoked_at": "2026-01-02T03:04:05Z"}])
    assert run.change("_ca", act="revoke")["changed"]
    assert running.read_disks()["s1"] == before


def test_run_is_refused_while_another_one_has_the_lease_on_any_server(running: World) -> None:
    running.hosts["s1"].holder = "site.yml of alice"
    for needs in ("both", "lock"):
        with pytest.raises(Failed, match=r"has the lock on s1: site\.yml of alice"):
            running.bob.begin("site", needs)


def test_lock_needs_one_of_the_first_five_servers(running: World) -> None:
    running.hosts |= {f"s{number}": Host() for number in (2, 3, 4)}
    running.alice.site()
    running.switch_off("m1", "m2", "s1", "s2")
    running.bob.site()
    running.switch_off("m1", "m2", "s1", "s2", "s3")
    assert_refused(running.bob, "s3: no route to host\nthis run needs a login")


def test_run_that_needs_only_the_lock_has_the_records_without_a_key(running: World) -> None:
    running.bob.key_file.unlink()
    assert running.hosts["db1"].certificate in running.bob.begin("remove_client", "lock").session.records.values()


@pytest.mark.parametrize(
    ("kept", "reason"),
    [
        ("admin.key", "is the admin key of an existing one"),
        ("pki/ca.key", "has the CA of an existing one"),
        ("backup/prod.age", "has backups of an existing one"),
    ],
)
def test_new_environment_refuses_the_files_of_another_one(running: World, kept: str, reason: str) -> None:
    running.lose_hosts()
    running.bob.key_file.unlink()
    running.bob.write(kept, running.alice.key_file.read_bytes())
    assert_refused(running.bob, rf"{reason}.*run recover\.yml.*a folder of its own", sso_environment_is_new=True)


def test_second_environment_of_the_same_name_shares_nothing(running: World) -> None:
    first, trusted = running.alice.key, running.hosts["m1"].trusted
    running.lose_hosts()
    running.bob.key_file.unlink()
    running.bob.site()
    second = running.bob.key
    assert {first.environment, first.key, first.passphrase}.isdisjoint({second.environment, second.key, second.passphrase})
    assert running.hosts["m1"].trusted != trusted
    assert_refused(running.alice, "is the admin key of another environment")


@pytest.mark.parametrize(("off", "is_new", "is_refused"), [("db1", False, True), ("db1", True, False), ("m1", False, False), ("mon1", False, False)])
def test_new_environment_needs_its_first_host_or_the_word_of_the_user(world: World, off: str, is_new: bool, is_refused: bool) -> None:
    world.hosts["mon1"] = Host()
    world.switch_off(off)
    if is_refused:
        assert_refused(world.alice, "db1: no route to host.*sso_environment_is_new=true")
    else:
        world.alice.site(sso_environment_is_new=is_new)
        assert world.hosts["s1"].trusted == world.alice.state.trusted_pem != ""


def test_only_a_run_with_the_servers_begins_an_environment(world: World) -> None:
    with pytest.raises(Failed, match="no server that answers belongs to an environment yet"):
        world.alice.issue_certificate("billing")


def test_state_without_a_key_or_a_certificate_counts_for_nothing(world: World) -> None:
    with world.killing("state", "m2"):
        world.alice.site()
    assert list(world.alice.read_folder()) == ["admin.key.new"]
    world.bob.site()
    assert_refused(world.alice, "lacks its admin key")


@pytest.mark.parametrize(("name", "environment"), [("s9", "test"), ("s9", "prod"), ("db1", "prod"), ("mon1", "test")])
def test_host_of_another_environment_is_refused_even_if_that_has_the_same_name(running: World, name: str, environment: str) -> None:
    running.hosts[name] = trusting_a_ca_of(environment)
    assert_refused(running.alice, rf"{name}: environment {environment}, according to the CA .* in {TLS}/ca\.pem.*remove_server\.yml")


@pytest.mark.parametrize("name", ["db1", "s1", "mon1"])
def test_one_host_with_a_ca_is_enough_to_stop_a_new_environment(world: World, name: str) -> None:
    world.hosts[name] = trusting_a_ca_of("prod")
    assert_refused(world.alice, f"{name}: environment prod.*put its admin key at {world.alice.key_file}", sso_environment_is_new=True)


def test_hosts_that_have_missed_a_replacement_get_the_new_ca(running: World) -> None:
    """An earlier release has deleted the former CAs that the host of Prometheus may trust."""
    running.switch_off("db1")
    running.alice.rotate_ca("trust", "issue", "drop")
    running.hosts["mon1"] = trusting_a_ca_of("prod")
    running.switch_off()
    running.bob.site()
    assert {host.trusted for host in running.hosts.values()} == {(running.bob.folder / "pki/ca.pem").read_text()}


@pytest.mark.parametrize(("folder", "is_read"), [("holdfast", True), (".", True), (".holdfast", False), (".a/b", False), ("../holdfast", False)])
def test_key_that_ansible_would_read_as_an_inventory_is_refused(world: World, folder: str, is_read: bool) -> None:
    variables = {"sso_control_dir": f"{world.root}/inventory/{folder}", "ansible_inventory_sources": ["/other", f"{world.root}/inventory"]}
    if is_read:
        assert_refused(world.alice, "as a part of the inventory", **variables)
    else:
        assert world.alice.site(**variables).has_changed


def test_lost_key_is_replaced_with_all_servers_and_then_the_ca(running: World) -> None:
    lost, old_ca, certificate = running.bob.key, running.hosts["m1"].trusted, running.hosts["m1"].certificate
    shutil.rmtree(running.alice.folder)
    running.hosts["s1"].files[f"{TLS}/ca.pem"] += (planted := trusting_a_ca_of("prod").trusted)
    running.switch_off("m2")
    assert_refused(running.alice, "this change needs every server", sso_ca_key_is_lost=True)
    running.switch_off()
    running.alice.site(sso_ca_key_is_lost=True)
    assert (running.hosts["m1"].certificate, running.hosts["s1"].trusted) == (certificate, old_ca)
    running.alice.rotate_ca("trust", "issue", "drop", sso_ca_key_is_lost=True)
    assert running.hosts["m1"].trusted not in (old_ca, planted) and running.alice.state.issuer.key
    assert (running.alice.key.environment, running.backups[-1].opener) == (lost.environment, running.alice.key.passphrase)
    assert_refused(running.bob, "is an old admin key")


def test_with_your_own_ca_a_lost_key_is_replaced_only_on_request(running: World) -> None:
    alice = running.alice
    shutil.rmtree(alice.folder)
    alice.variables["sso_certificate_source"] = "files"
    alice.write("backup/passphrase", running.bob.key.passphrase)
    assert_refused(alice, "lacks its admin key", sso_ca_key_is_lost=True)
    alice.backup_secret(sso_backup_new_passphrase=True)
    assert (alice.state.authorities, running.backups[-1].opener) == ([], alice.key.passphrase)
    assert alice.key.passphrase != running.bob.key.passphrase


@pytest.mark.parametrize("name", ["Holdfast prod CA", "Holdfast prod CA 2026-11-29", "Holdfast prod CA 0123456789ab"])
def test_cas_of_every_release_name_their_environment(name: str) -> None:
    authority: t.Any = dataclasses.make_dataclass("Certificate", ["subject"])(x509.Name.from_rfc4514_string(f"CN={name}"))
    assert ownership.environment_name_of_ca(authority) == "prod"


def test_files_are_parsed_from_the_output_of_a_host() -> None:
    pems = trusting_a_ca_of("a").trusted + trusting_a_ca_of("b").trusted
    output = f"== 644 root root /other/ca.pem\nx\n\n== 600 root ssod {TLS}/ca.pem\n{pems}\n"
    assert ownership.parse_host_files(output)["/other/ca.pem"] == ownership.HostFile("644 root root", b"x")
    assert ownership.list_trusted(ownership.parse_host_contents(output)) == {f"{TLS}/ca.pem": load_certificates(pems.encode())}
    assert ownership.parse_host_files("") == {}
