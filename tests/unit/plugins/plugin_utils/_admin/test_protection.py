# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Who opens the backups: only backup_secret.yml and change_passphrase.yml change that, and nothing retired comes back unasked."""

import json
import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.backup_record import parse_backup_record
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.protection import Protection, Wanted, choose_protection, protect
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import State
from ansible_collections.holdfast.sso.tests.unit.support.admin_world import Failed, World


def shares(holders: str, threshold: object = 2) -> dict[str, t.Any]:
    return {"threshold": threshold, "holders": {name: name for name in holders.split()}}


PASSPHRASE = State()
ANN = protect(protect(State(), ["ann", "bob"], {}), ["ann"], {})
SHARES = protect(protect(State(), ["shares1"], shares("ann bob")), ["shares2"], shares("ann cy"))


@pytest.mark.parametrize(
    ("state", "wanted", "playbook", "expected"),
    [
        (PASSPHRASE, Wanted(), "site", "kept"),
        (ANN, Wanted(["ann", "ann"]), "site", "kept"),
        (SHARES, Wanted(shares=shares("cy ann", "2")), "backup_secret", "kept"),
        (PASSPHRASE, Wanted(["ann"]), "site", "open with a passphrase, and this inventory says otherwise"),
        (ANN, Wanted(["ann", "eve"]), "rotate_secret", "run backup_secret.yml"),
        (ANN, Wanted(["ann", "eve"]), "change_passphrase", "run backup_secret.yml"),
        (SHARES, Wanted(shares=shares("ann cy", 1)), "site", "open with 2 of the shares of ann, cy"),
        (ANN, Wanted(), "backup_secret", "run change_passphrase.yml"),
        (PASSPHRASE, Wanted(["ann"], shares("ann cy")), "backup_secret", "are both set"),
        (PASSPHRASE, Wanted(["ann"]), "backup_secret", "new"),
        (ANN, Wanted(["ann", "eve"]), "backup_secret", "new"),
        (SHARES, Wanted(shares=shares("ann eve")), "backup_secret", "new"),
        (ANN, Wanted(["ann", "bob"]), "backup_secret", "names bob, which was retired"),
        (ANN, Wanted(["ann", "bob"], reused=["eve"]), "backup_secret", "names bob, which was retired"),
        (ANN, Wanted(["ann", "bob"], reused=["bob"]), "backup_secret", "new"),
        (protect(ANN, ["ann", "bob"], {}), Wanted(["ann", "bob", "eve"]), "backup_secret", "new"),
        (SHARES, Wanted(["shares1"]), "backup_secret", "names shares1"),
        (SHARES, Wanted(shares=shares("ann bob eve")), "backup_secret", "names bob"),
        (SHARES, Wanted(["ann"]), "backup_secret", "names ann"),
        *((ANN, wanted, playbook, "kept") for wanted in (Wanted(), Wanted(["bob"])) for playbook in ("remove_server", "restore_database", "recover")),
        (PASSPHRASE, Wanted(shares=shares("ann cy")), "rebuild_cluster", "kept"),
    ],
)
def test_difference_of_the_inventory_is_applied_ignored_or_refused(state: State, wanted: Wanted, playbook: str, expected: str) -> None:
    chosen = choose_protection(state, wanted, has_passphrase=not state.recipients, playbook=playbook, may_change=playbook == "backup_secret")
    if expected == "kept":
        assert chosen == Protection(state.recipients)
    elif expected == "new":
        assert (chosen.errors, chosen.is_new, chosen.needs_shares) == ([], True, bool(wanted.shares))
        assert wanted.shares or chosen.recipients == wanted.recipients
    else:
        assert [expected in each for each in chosen.errors] == [True]


def test_old_inventory_brings_no_recipient_back_but_stops_no_incident(running: World) -> None:
    running.bob.variables["sso_backup_recipients"] = ["ann", "leaver"]
    running.bob.backup_secret()
    running.alice.backup_secret(sso_backup_recipients=["ann"])
    for playbook, reason in ((running.bob.site, "this inventory says otherwise"), (running.bob.backup_secret, "names leaver, which was retired")):
        with pytest.raises(Failed, match=f"nothing was changed\n.*{reason}"):
            playbook()
    for host in running.servers.values():
        del host.directory["backup"]
    running.bob.site("restore_database")
    assert [each.opener for each in running.backups[1:]] == [["ann", "leaver"], ["ann"], ["ann"]]


def test_new_recipients_need_every_enrolled_server(running: World) -> None:
    before = running.read_disks()
    with pytest.raises(Failed, match="s9 is enrolled and not in the inventory"):
        running.alice.backup_secret(sso_backup_recipients=["ann"], enrolled=["m1", "s9"])
    running.switch_off("s1")
    with pytest.raises(Failed, match="s1: no route to host\nthis change needs every server"):
        running.alice.backup_secret(sso_backup_recipients=["ann"])
    assert (running.read_disks(), len(running.backups)) == (before, 1)


def test_with_recipients_only_the_key_changes_and_the_way_back_makes_a_new_passphrase(running: World) -> None:
    alice, first = running.alice, running.alice.key
    alice.backup_secret(sso_backup_recipients=["ann"])
    with pytest.raises(Failed, match="would have no effect"):
        alice.change_passphrase(sso_backup_recipients=["ann"], sso_new_passphrase_file=alice.write("new", "a passphrase of my own"))
    alice.change_passphrase(sso_backup_recipients=["ann"])
    assert (alice.key.key == first.key, alice.key.passphrase, running.backups[-1].opener) == (False, "", ["ann"])
    alice.change_passphrase()
    assert (running.backups[-1].opener, alice.key.earlier, alice.state.retired) == (alice.key.passphrase, (first.passphrase,), ["ann"])


def test_retired_passphrase_comes_back_only_on_request(running: World) -> None:
    alice = running.alice
    old, new = alice.write("old", alice.key.passphrase), alice.write("new", "  a passphrase of my own \r\n")
    alice.change_passphrase(sso_new_passphrase_file=new)
    changed = alice.key
    alice.change_passphrase(sso_new_passphrase_file=new)
    with pytest.raises(Failed, match="has a retired passphrase"):
        alice.change_passphrase(sso_new_passphrase_file=old)
    assert (alice.key, running.backups[-1].opener) == (changed, "a passphrase of my own")
    alice.change_passphrase(sso_new_passphrase_file=old, sso_backup_reuse_retired="passphrase")
    assert running.backups[-1].opener == running.backups[0].opener


@pytest.mark.parametrize(
    ("content", "reason"),
    [
        ("eleven char  \n", "too short"),
        ("a long\u200b passphrase", "invisible character"),
        ("a long passphrase\nand more\n", "one line"),
        (f"holdfast admin key 1 environment e key {'0' * 64}", "is an admin key"),
    ],
)
def test_new_passphrase_must_be_one_that_people_can_type(running: World, content: str, reason: str) -> None:
    with pytest.raises(Failed, match=reason):
        running.alice.change_passphrase(sso_new_passphrase_file=running.alice.write("new", content))
    assert running.alice.key == running.bob.key


def test_colleague_gets_the_backup_from_the_servers_and_an_altered_copy_is_kept_aside(running: World) -> None:
    running.bob.site(check=True)
    assert list(running.bob.read_folder()) == ["admin.key"]
    path = pathlib.Path(running.bob.begin("site").plan("site")["kept_backup"])
    assert (path.read_bytes(), path.parent.stat().st_mode & 0o777) == (running.backups[0].content, 0o700)
    path.write_text("altered")
    running.bob.site()
    assert (path.read_bytes(), len(running.backups)) == (running.backups[0].content, 1)
    assert [each.read_text() for each in path.parent.glob("*.kept-*.age")] == ["altered"]


@pytest.mark.parametrize("field", ["tag", "content", "name", "about"])
def test_altered_backup_on_the_servers_does_not_count(running: World, field: str) -> None:
    document = json.loads(running.hosts["m1"].directory["backup"])
    about = json.dumps(json.loads(document["about"]) | {"reminder": "call me"})
    altered = {"tag": "0" * 64, "content": "YQ==", "name": f"x{document['name']}", "about": about}
    for host in running.servers.values():
        host.directory["backup"] = json.dumps(document | {field: altered[field]})
    assert running.bob.begin("site").plan("site")["needs_backup"]


def test_backup_of_a_server_cannot_name_a_file_outside_the_folder(running: World) -> None:
    text = running.hosts["m1"].directory["backup"]
    assert parse_backup_record(text)
    assert [parse_backup_record(each) for each in (text.replace('"prod-', '"../prod-'), text[:-9], "[]")] == [None] * 3


def test_file_that_is_not_the_verified_backup_is_refused_and_not_kept(running: World) -> None:
    run = running.bob.begin("backup_secret")
    before = running.read_disks(), running.bob.read_folder()
    with pytest.raises(Failed, match=f"the backup that was verified has {'0' * 64}"):
        run.fetch_backup(sha256="0" * 64)
    assert (running.read_disks(), running.bob.read_folder()) == before


def test_removed_server_that_is_still_in_the_inventory_gets_no_new_backup(running: World) -> None:
    before = running.hosts["s1"].directory["backup"]
    running.alice.change_passphrase(enrolled=["m1", "m2"])
    assert [host.directory["backup"] == before for host in running.servers.values()] == [False, False, True]
