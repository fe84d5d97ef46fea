# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Each playbook, with a folder that is current, behind, ahead or forked in each of its parts."""

from __future__ import annotations

import dataclasses
import pathlib
import re
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backup_history import Period
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.old_folder import (
    CaState,
    FolderBackup,
    FolderCa,
    HostCa,
    judge_folder,
)

PLAYBOOKS = pathlib.Path(__file__).parents[5] / "playbooks"
Case = dict[str, t.Any]

# What each playbook does with an old folder. Those that never ask change no key and no certificate on a host.
STOP = {
    *("add_server", "backup_environment", "backup_secret", "change_passphrase", "control_node", "event_listener", "renew_certificates"),
    *("rotate_ca", "rotate_secret", "site", "undo_rotate_ca"),
}
SKIP_STEPS = {"rebuild_cluster", "recover", "remove_server", "restore_database"}
ONLY_SAY = {"status"}
NEVER_ASK = {
    *("answer_lost_master", "change_password", "drill", "export_store", "exposure", "import_original", "import_store", "import_variables"),
    *("issue_certificate", "promote_master", "remove_client", "remove_cluster_master", "restore_secret"),
    "rotate_ca_step",  # it is a part of rotate_ca.yml
}


def day(number: int) -> str:
    return f"2027-01-{number:02d}T10:00:00Z" if number else ""


def passphrase(word: str, *backups: str, must_test: bool = True, reused: t.Sequence[str] = ()) -> FolderBackup:
    return FolderBackup(frozenset(backups), opens=lambda check: check == word, must_test=must_test, reused=frozenset(reused))


def recipients(names: str, *backups: str, reused: t.Sequence[str] = ()) -> FolderBackup:
    return FolderBackup(frozenset(backups), frozenset(names.split()), reused=frozenset(reused))


PASSPHRASES = [Period(day(1), (), "old", ("b1",)), Period(day(2), (), "new", ("b2", "b3"))]
RECIPIENTS = [Period(day(1), ("ann", "bob"), "", ("b1",)), Period(day(2), ("ann",), "", ("b2",))]
SHARES = [Period(day(1), ("shares1",), "", ("b1",)), Period(day(2), ("shares2",), "", ("b2",))]


def new_shares(holders: str) -> FolderBackup:
    escrows = {"shares1": frozenset({"ann", "bob"}), "shares2": frozenset({"ann", "cy"})}
    return FolderBackup(frozenset({"b2"}), frozenset({"shares3"}), holders=frozenset(holders.split()), escrows=escrows)


def folder(trusted: str, issuer: str, changed: int = 0, *, known: str = "", next_ca: str | None = None, revoked: t.Iterable[int] = ()) -> FolderCa:
    """Each letter is a CA."""
    return FolderCa(CaState(frozenset(trusted), issuer, day(changed)), frozenset(trusted + known + (next_ca or "")), next_ca, frozenset(revoked))


def host(trusted: str, issuer: str, changed: int = 0, *, known: str = "", revoked: t.Iterable[int] = ()) -> HostCa:
    made_at = {name: day(1 if name == "A" else 2) for name in trusted}
    return HostCa("m1", CaState(frozenset(trusted), issuer, day(changed)), frozenset(trusted + known), made_at, frozenset(revoked), day(2))


def cas(own: FolderCa, *hosts: HostCa) -> Case:
    return {"ca": own, "hosts": hosts}


TRUST, ISSUE, DROP = folder("AB", "A", 2, next_ca="B"), folder("AB", "B", 3, next_ca="B"), folder("B", "B", 4, known="A", next_ca="B")
# For each part and relation: the arguments, and the name of the part if the folder is old in it.
TABLE: dict[tuple[str, str], tuple[Case, str | None]] = {
    ("passphrase", "current"): ({"backup": passphrase("new", "b1", "b2"), "history": PASSPHRASES}, None),
    ("passphrase", "behind"): ({"backup": passphrase("old", "b1"), "history": PASSPHRASES}, "backup"),
    ("passphrase", "ahead"): ({"backup": dataclasses.replace(passphrase("newer", "b1", "b2"), is_new=True), "history": PASSPHRASES}, None),
    ("passphrase", "forked"): ({"backup": passphrase("mine", "b1"), "history": PASSPHRASES}, "backup"),
    ("recipients", "current"): ({"backup": recipients("ann", "b1", "b2"), "history": RECIPIENTS}, None),
    ("recipients", "behind"): ({"backup": recipients("ann bob", "b1"), "history": RECIPIENTS}, "backup"),
    ("recipients", "ahead"): ({"backup": recipients("ann eve", "b1", "b2"), "history": RECIPIENTS}, None),
    ("recipients", "forked"): ({"backup": recipients("ann bob eve", "b1"), "history": RECIPIENTS}, "backup"),
    ("shares", "current"): ({"backup": recipients("shares2", "b1", "b2"), "history": SHARES}, None),
    ("shares", "behind"): ({"backup": recipients("shares1", "b1"), "history": SHARES}, "backup"),
    ("shares", "ahead"): ({"backup": recipients("shares3", "b1", "b2"), "history": SHARES}, None),
    ("shares", "forked"): ({"backup": recipients("shares3", "b1"), "history": SHARES}, "backup"),
    ("ca", "current"): (cas(folder("B", "B", 4, known="A"), host("B", "B", 4, known="A")), None),
    ("ca", "behind"): (cas(folder("A", "A"), host("A", "A"), host("B", "B", 4, known="A")), "ca"),
    ("ca", "ahead"): (cas(folder("B", "B", 4, known="A"), host("A", "A")), None),
    ("ca", "forked"): (cas(folder("AC", "A", 3, next_ca="C"), host("AB", "A", 2)), "ca"),
    ("step", "current"): (cas(ISSUE, host("AB", "B", 3)), None),
    ("step", "behind"): (cas(TRUST, host("AB", "B", 3)), "ca"),
    ("step", "ahead"): (cas(DROP, host("AB", "B", 3)), None),
    ("step", "forked"): (cas(folder("AC", "A", 3, known="B", next_ca="C"), host("AB", "B", 4)), "ca"),
    ("crl", "current"): (cas(folder("A", "A", revoked=[1]), host("A", "A", revoked=[1])), None),
    ("crl", "behind"): (cas(folder("A", "A", revoked=[1]), host("A", "A", revoked=[1, 2])), "crl"),
    ("crl", "ahead"): (cas(folder("A", "A", revoked=[1, 2]), host("A", "A", revoked=[1])), None),
    ("crl", "forked"): (cas(folder("A", "A", revoked=[1, 3]), host("A", "A", revoked=[1, 2])), "crl"),
}


def test_table_has_every_playbook_and_those_that_ask_begin_with_the_question() -> None:
    first_imports = {path.stem: re.search(r"import_playbook: (\S+)\n  vars:\n    _sso_playbook: (\w+)", path.read_text()) for path in PLAYBOOKS.glob("*.yml")}
    assert first_imports.keys() == STOP | SKIP_STEPS | ONLY_SAY | NEVER_ASK
    asking = {name for name, found in first_imports.items() if found and found.groups() == ("control_node.yml", name)}
    assert asking | {"control_node"} == STOP | SKIP_STEPS


@pytest.mark.parametrize("playbook", sorted(STOP | SKIP_STEPS | ONLY_SAY))
def test_playbook_with_each_kind_of_folder(playbook: str) -> None:
    for (part, relation), (case, old_part) in TABLE.items():
        verdict = judge_folder(playbook, **case)
        said = " ".join(verdict.refusals if playbook in STOP else verdict.notes)
        assert verdict.old_parts == {old_part} - {None}, (part, relation)
        assert (bool(said), verdict.notes if playbook in STOP else verdict.refusals) == (bool(old_part), []), (part, relation)
        if old_part:
            assert re.search(r"2027-01-0[234] 10:00 UTC", said), (part, relation)
        if old_part and playbook not in SKIP_STEPS:
            assert ("move this folder aside" if relation == "forked" else "git pull") in said, (part, relation)


@pytest.mark.parametrize(
    ("case", "is_old"),
    [
        pytest.param(cas(ISSUE, host("A", "A", 5, known="B")), True, id="a colleague has undone the replacement"),
        pytest.param(cas(TRUST, host("A", "A", 5, known="B")), True, id="a colleague has undone its first step"),
        pytest.param(cas(TRUST, host("A", "A")), False, id="the first step was interrupted"),
        pytest.param(cas(folder("AB", "A", 4, next_ca="B"), host("AB", "B", 3)), False, id="the undoing was interrupted"),
        pytest.param(cas(folder("A", "A", 5, known="B"), host("AB", "A", 2)), False, id="a host has missed the undoing"),
        pytest.param(cas(folder("A", "A"), host("A", "A", 5, known="B")), False, id="the folder has missed a replacement that was undone"),
        pytest.param(cas(TRUST, host("AB", "B", 2)), True, id="a host has taken a step, and has not got its time"),
        pytest.param(cas(folder("A", "A"), host("AB", "B")), True, id="an older release has made a CA"),
        pytest.param(cas(folder("A", "A", next_ca="B"), host("AB", "A")), True, id="an older release has trusted it"),
        pytest.param(cas(folder("AB", "A", next_ca="B"), host("AB", "B")), True, id="an older release has issued with it"),
        pytest.param(cas(folder("AB", "B", next_ca="B"), host("B", "B")), True, id="an older release has dropped the old CA"),
        pytest.param(cas(folder("B", "B", known="A", next_ca="B"), host("AB", "B")), False, id="an older release was interrupted"),
        pytest.param(cas(folder("AB", "A"), host("AB", "B", 3)), True, id="the CAs were copied from a host"),
        pytest.param(cas(dataclasses.replace(folder("AB", "A"), is_lost=True), host("AB", "B", 3)), False, id="and their keys are lost"),
        pytest.param({"backup": passphrase("new", "b1"), "history": PASSPHRASES}, False, id="the new passphrase is from the safe"),
        pytest.param({"backup": passphrase("old", "b1", must_test=False), "history": PASSPHRASES}, True, id="a run without a backup is refused too"),
        pytest.param({"backup": FolderBackup(frozenset({"b1"})), "history": PASSPHRASES}, False, id="a missing passphrase is no old one"),
        pytest.param({"backup": FolderBackup(frozenset({"b1"})), "history": RECIPIENTS}, True, id="but it does not replace newer recipients"),
    ],
)
def test_whether_a_folder_is_old(case: Case, is_old: bool) -> None:
    assert bool(judge_folder("site", **case).refusals) == is_old


@pytest.mark.parametrize(
    ("backup", "history", "retired"),
    [
        (passphrase("old", "b2"), PASSPHRASES, "the passphrase that was retired on 2027-01-02"),
        (passphrase("old", "b2", reused=["passphrase"]), PASSPHRASES, None),
        (passphrase("old", "b2"), [PASSPHRASES[0], RECIPIENTS[1]], "the passphrase that was retired"),
        (recipients("ann bob", "b2"), RECIPIENTS, "name bob, which was retired on 2027-01-02"),
        (recipients("ann bob", "b2", reused=["eve"]), RECIPIENTS, "name bob"),
        (recipients("ann bob", "b2", reused=["bob"]), RECIPIENTS, None),
        (recipients("ann bob", "b3"), [*RECIPIENTS, Period(day(3), ("ann", "bob"), "", ("b3",))], None),
        (recipients("shares1", "b2"), SHARES, "name shares1"),
        (new_shares("ann bob eve"), SHARES, "name bob"),
        (new_shares("ann eve"), SHARES, None),
        (dataclasses.replace(new_shares(""), recipients=frozenset({"ann"})), SHARES, "name ann"),
    ],
)
def test_current_folder_returns_to_a_retired_key_only_on_request(backup: FolderBackup, history: list[Period], retired: str | None) -> None:
    refusals = judge_folder("backup_secret", backup=backup, history=history).refusals
    assert [retired in refusals[0], "sso_backup_reuse_retired" in refusals[1]] == [True, True] if retired else refusals == []
    assert bool(judge_folder("change_passphrase", backup=backup, history=history).refusals) == bool(retired and history[-1].recipients)
    assert judge_folder("recover", backup=backup, history=history).old_parts == ({"backup"} if retired else set())


def test_run_without_a_backup_saves_the_time_for_testing_the_passphrase() -> None:
    current = FolderBackup(frozenset({"b3"}), opens=lambda _check: pytest.fail("the passphrase was tested"))
    assert judge_folder("site", backup=current, history=PASSPHRASES).refusals == []


@pytest.mark.parametrize("playbook", sorted(STOP | SKIP_STEPS | ONLY_SAY))
def test_unknown_passphrase_gets_no_backup_unless_a_recovery_proves_it(playbook: str) -> None:
    verdict = judge_folder(playbook, backup=passphrase("mistyped", "b2"), history=PASSPHRASES)
    assert (bool(verdict.refusals), verdict.old_parts) == (playbook in STOP, set() if playbook == "recover" else {"backup"})
