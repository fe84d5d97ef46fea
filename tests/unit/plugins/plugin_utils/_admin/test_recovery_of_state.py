# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""After the loss of all servers, the admin key and a copy of their directory bring the CA and the records back."""

from __future__ import annotations

import shutil
import time
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import authorities
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.directory import format_export
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.protection import Wanted
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.recovery import recover_state
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import Refused, edit_session
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles
from ansible_collections.holdfast.sso.tests.unit.support.admin_world import Failed, Host, Laptop, World


def take_snapshot(world: World) -> str:
    (path := world.root / "admin.json").write_bytes(format_export(world.hosts["m1"].directory))
    return str(path)


def recover(laptop: Laptop, snapshot: str, recorded_name: str = "prod", **variables: t.Any) -> str:
    """Return the warnings."""
    run = laptop.begin("recover", sso_makes_backup=False, **variables)
    with edit_session(ControlNodeFiles(laptop.vault)) as session:
        warnings = recover_state(session, Wanted(), snapshot, recorded_name)
    run.certify()
    run.back_up("site")
    return " ".join(warnings)


@pytest.mark.parametrize("killed_at", ["", "state m1", "certificate db1"])
def test_key_and_snapshot_bring_back_the_ca_and_the_records(running: World, killed_at: str) -> None:
    snapshot, lost = take_snapshot(running), running.hosts["s1"]
    running.lose_hosts()
    if killed_at:
        with running.killing(*killed_at.split()):
            recover(running.bob, snapshot)
    assert recover(running.bob, snapshot) == ""
    assert (running.hosts["m1"].trusted, running.bob.key, running.backups[-1].opener) == (lost.trusted, running.alice.key, running.alice.key.passphrase)
    assert lost.certificate in running.hosts["m2"].directory.values()


def test_own_copy_is_used_if_it_is_newer_than_the_snapshot(running: World) -> None:
    snapshot = take_snapshot(running)
    running.alice.rotate_ca("trust", "issue", "drop")
    trusted = running.hosts["m1"].trusted
    running.lose_hosts()
    recover(running.alice, snapshot)
    assert running.hosts["m1"].trusted == trusted


def test_recovered_environment_outranks_a_lost_server_that_returns(running: World, monkeypatch: pytest.MonkeyPatch) -> None:
    snapshot = take_snapshot(running)
    running.alice.rotate_ca("trust", "issue")
    lost, later = running.hosts["s1"], time.time() + 3600
    running.lose_hosts()
    monkeypatch.setattr(time, "time", lambda: later)
    recover(running.bob, snapshot)
    running.hosts["s1"] = lost
    assert running.bob.site().session.state.step == ""


def test_snapshot_under_an_earlier_key_gives_a_new_ca_and_a_present_backup(running: World) -> None:
    snapshot, trusted = take_snapshot(running), running.hosts["m1"].trusted
    running.alice.change_passphrase()
    running.bob.get_key_of(running.alice)
    running.lose_hosts()
    assert "will be a new one" in recover(running.bob, snapshot)
    assert running.hosts["m1"].trusted != trusted
    assert (running.bob.key, running.backups[-1].opener) == (running.alice.key, running.alice.key.passphrase)


def test_old_key_recovers_no_later_snapshot(running: World) -> None:
    running.bob.site()
    running.alice.change_passphrase()
    snapshot = take_snapshot(running)
    running.lose_hosts()
    with pytest.raises(Refused) as refused:
        recover(running.bob, snapshot)
    assert "is an old admin key" in refused.value.reasons[0]


def test_copy_under_another_name_gets_neither_the_key_nor_the_ca_nor_the_passphrase(running: World) -> None:
    snapshot, trusted, original, bob = take_snapshot(running), running.hosts["m1"].trusted, running.alice.key, running.bob
    running.lose_hosts()
    with pytest.raises(Refused) as refused:
        recover(bob, snapshot, sso_environment="copy")
    assert "Two environments must not share a key" in refused.value.reasons[0]
    bob.key_file.unlink()
    assert "gets a new admin key" in recover(bob, snapshot, sso_environment="copy", sso_backup_passphrase_file=bob.write("words", original.passphrase))
    assert {bob.key.environment, bob.key.passphrase, running.hosts["m1"].trusted}.isdisjoint({original.environment, original.passphrase, trusted})


def test_key_of_another_environment_is_refused(running: World) -> None:
    snapshot = take_snapshot(running)
    running.lose_hosts()
    running.bob.key_file.unlink()
    running.bob.site()
    running.lose_hosts()
    with pytest.raises(Refused) as refused:
        recover(running.bob, snapshot)
    assert "is the admin key of another environment" in refused.value.reasons[0]


@pytest.mark.parametrize("was_taken_over", [False, True])
def test_ca_in_the_folder_of_the_last_release_counts_only_before_the_takeover(running: World, was_taken_over: bool) -> None:
    bob, snapshot = running.bob, take_snapshot(running) if was_taken_over else f"{running.root}/missing"
    running.lose_hosts()
    bob.key_file.unlink()
    old = authorities.make_authority(authorities.Settings("prod", uses_ca=True, days=3650))
    for name, content in {"pki/ca.pem": old.pem, "pki/ca.key": old.key, "backup/passphrase": "a passphrase of 0.5.0\n"}.items():
        bob.write(name, content)
    assert bool(recover(bob, snapshot)) == was_taken_over
    assert (running.hosts["m1"].trusted != old.pem, bob.key.passphrase) == (was_taken_over, "a passphrase of 0.5.0")


def test_job_recovers_with_the_key_and_not_without(running: World, monkeypatch: pytest.MonkeyPatch) -> None:
    snapshot = take_snapshot(running)
    running.lose_hosts()
    shutil.rmtree(running.alice.folder)
    monkeypatch.setenv("HOLDFAST_RUNNER", "Rundeck")
    with pytest.raises(Refused) as refused:
        recover(running.alice, snapshot)
    assert "would write a new admin key" in refused.value.reasons[0]
    assert recover(running.bob, snapshot) == ""


@pytest.mark.parametrize("is_external", [False, True])
def test_new_servers_of_a_surviving_database_get_the_state_from_a_copy(running: World, is_external: bool) -> None:
    trusted = running.hosts["db1"].trusted
    running.hosts = {"n1": Host()} | ({} if is_external else {"db1": running.hosts["db1"]})
    if is_external:
        with pytest.raises(Failed, match="the run would begin a new environment"):
            running.alice.site()
    with pytest.raises(Failed, match=r"no server that answers has the state(?s:.*)backup/admin\.json"):
        running.bob.site(sso_servers_are_lost=is_external)
    running.alice.site(sso_servers_are_lost=is_external)
    assert running.bob.site().session.state.trusted_pem == running.hosts["n1"].trusted == trusted


def test_new_servers_of_an_external_database_refuse_the_folder_of_another_environment(running: World) -> None:
    for about in running.alice.folder.glob("backup/*.about.json"):
        about.write_text(about.read_text().replace('"e1"', '"e2"'))
    running.hosts = {"n1": Host()}
    with pytest.raises(Failed, match=r"this is the environment e1, and .* belongs to e2"):
        running.alice.site(sso_servers_are_lost=True)
