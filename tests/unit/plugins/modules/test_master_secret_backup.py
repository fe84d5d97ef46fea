# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module master_secret_backup creates a backup once, verifies it twice, and never loses an older one."""

from __future__ import annotations

import json
import os
import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import FakeSsod, Problem, Undescribed
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig

CANARY = "canary-passphrase-81c2"
RECIPIENT = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"
OTHER_RECIPIENT = "age1lggyhqrw2nlhcxprm67z43rta597azn8gknawjehu9d9dl0jq3yqqvfafg"


@pytest.fixture
def options(ssod: FakeSsod, tmp_path: pathlib.Path) -> dict[str, t.Any]:
    """A secret to back up, a passphrase, and a path for the file."""
    ssod.generate()
    passphrase = tmp_path / "passphrase"
    passphrase.write_text(CANARY + "\n")
    passphrase.chmod(0o600)
    (tmp_path / "backup").mkdir()
    return {"path": str(tmp_path / "backup" / "s.age"), "passphrase_file": str(passphrase), "reminder": "in the safe"}


def test_a_backup_is_made_verified_and_recorded_once(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    """The recorded backup is the file on disk."""
    predicted, result = rig.assert_idempotent("master_secret_backup", **options, place="m1:/backup")
    assert predicted["backup"]["reasons"][0] == "there is no file"
    assert predicted["backup"]["sha256"] is None
    assert ssod.state["backup"]["sha256"] == result["backup"]["sha256"]
    assert ssod.state["backup"]["place"] == "m1:/backup"
    assert result["backup"]["current_key_id"] == ssod.current_key_id()
    assert result["diff"]["before"]["sha256"] is None
    assert CANARY not in rig.output


def test_backup_is_verified_before_it_replaces_the_old_file(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    """The module first verifies a staged file, and records nothing. Then it verifies and records the file at its final path. It ignores the line
    end after the passphrase.
    """
    assert rig.run("master_secret_backup", **options).changed
    bodies = [body for _method, target, body in ssod.calls if target == "/v1/secret/backup/verify"]
    assert [body["record"] for body in bodies] == [False, True]
    assert {body["passphrase"] for body in bodies} == {CANARY}


def test_backup_files_are_private_and_complete(rig: Rig, options: dict[str, t.Any]) -> None:
    """The backup has mode 0600. Its description is in a file beside it, and no staged file is left."""
    result = rig.run("master_secret_backup", **options)
    path = result["backup"]["path"]
    assert os.stat(path).st_mode & 0o777 == 0o600
    with open(result["backup"]["about_path"], encoding="utf-8") as stream:
        about = json.load(stream)
    assert about["reminder"] == "in the safe"
    assert about["sha256"] == result["backup"]["sha256"]
    assert sorted(os.listdir(os.path.dirname(path))) == ["s.age", "s.age.about.json"]


def test_recorded_place_is_host_and_path_by_default(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    """In an incident, the record shows where the backup is."""
    assert rig.run("master_secret_backup", **options).changed
    assert ssod.state["backup"]["place"] == f"{os.uname().nodename}:{options['path']}"


def test_passphrase_option_appears_in_no_output(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    """This includes the invocation, the diff, and an error that contains the passphrase."""
    del options["passphrase_file"]
    assert rig.run("master_secret_backup", **options, passphrase=CANARY).changed
    ssod.overrides["GET /v1/secret"] = Undescribed(Problem(500, "internal", f"the daemon leaks {CANARY}"), "an ssod with a defect")
    assert rig.run("master_secret_backup", **options, passphrase=CANARY).failed
    assert CANARY not in rig.output


def test_passphrase_from_a_file_appears_in_no_output(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    """The passphrase from a file on the managed host is also masked, in case a daemon repeats it."""
    ssod.overrides["POST /v1/secret/backup"] = Undescribed(Problem(500, "internal", f"the daemon leaks {CANARY}"), "an ssod with a defect")
    assert rig.run("master_secret_backup", **options).failed
    assert CANARY not in rig.output


def test_backup_for_recipients_is_verified_without_an_identity(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    """The ssod process that made the backup can verify it."""
    del options["passphrase_file"]
    _predicted, result = rig.assert_idempotent("master_secret_backup", **options, recipients=[RECIPIENT])
    assert result["backup"]["protection"] == "recipients"
    assert ssod.state["backup"]["protection"] == "recipients"


def test_changed_recipients_cause_a_new_backup(rig: Rig, options: dict[str, t.Any]) -> None:
    """The recipients are stored beside the backup, because the backup itself does not name them. Their order does not matter."""
    del options["passphrase_file"]
    result = rig.run("master_secret_backup", **options, recipients=[RECIPIENT, OTHER_RECIPIENT])
    about = json.loads(pathlib.Path(result["backup"]["about_path"]).read_text())
    assert about["recipients"] == sorted([RECIPIENT, OTHER_RECIPIENT])
    assert not rig.run("master_secret_backup", **options, recipients=[OTHER_RECIPIENT, RECIPIENT]).changed
    predicted = rig.run("master_secret_backup", check=True, **options, recipients=[RECIPIENT])
    assert predicted["backup"]["reasons"] == ["it is for other recipients"]
    assert rig.run("master_secret_backup", **options, recipients=[RECIPIENT]).changed
    assert not rig.run("master_secret_backup", **options, recipients=[RECIPIENT]).changed


def test_changed_passphrase_causes_a_new_backup(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    """If somebody has lost and replaced the passphrase, the module notices it now, and not during a restore."""
    assert rig.run("master_secret_backup", **options).changed
    pathlib.Path(options["passphrase_file"]).write_text("another-passphrase-4d1e\n")
    predicted = rig.run("master_secret_backup", check=True, **options)
    assert predicted["backup"]["reasons"] == ["the passphrase does not open it"]
    before = ssod.state["backup"]
    result = rig.run("master_secret_backup", **options)
    assert result["backup"]["reasons"] == ["the passphrase does not open it"]
    assert ssod.state["backup"]["sha256"] == result["backup"]["sha256"] != before["sha256"]
    assert not rig.run("master_secret_backup", **options).changed


def test_daemon_error_during_verification_causes_no_new_backup(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    """If the daemon cannot verify the backup, the passphrase may still be right. The error is reported, and the backup stays."""
    sha256 = rig.run("master_secret_backup", **options)["backup"]["sha256"]
    ssod.overrides["POST /v1/secret/backup/verify"] = Problem(503, "database-unavailable")
    assert rig.run("master_secret_backup", **options)["problem"] == "database-unavailable"
    assert ssod.state["backup"]["sha256"] == sha256


def test_check_mode_works_without_the_passphrase_file(rig: Rig, options: dict[str, t.Any]) -> None:
    """In check mode, the task that copies the passphrase to the host does nothing. A normal run without the passphrase still fails."""
    assert rig.run("master_secret_backup", **options).changed
    os.unlink(options["passphrase_file"])
    assert not rig.run("master_secret_backup", check=True, **options).changed
    assert rig.run("master_secret_backup", **options)["problem"] == "credential-unusable"


def corrupt_backup(options: dict[str, t.Any], _ssod: FakeSsod) -> None:
    with open(options["path"], "ab") as stream:
        stream.write(b"x")


def delete_backup(options: dict[str, t.Any], _ssod: FakeSsod) -> None:
    os.unlink(options["path"])


def delete_metadata(options: dict[str, t.Any], _ssod: FakeSsod) -> None:
    os.unlink(options["path"] + ".about.json")


def rotate_secret(_options: dict[str, t.Any], ssod: FakeSsod) -> None:
    ssod.generate()


def clear_recorded_backup(_options: dict[str, t.Any], ssod: FakeSsod) -> None:
    ssod.state["backup"] = None


def change_reminder(options: dict[str, t.Any], _ssod: FakeSsod) -> None:
    options["reminder"] = "in the other safe"


@pytest.mark.parametrize("event", [corrupt_backup, delete_backup, delete_metadata, rotate_secret, clear_recorded_backup, change_reminder])
def test_outdated_backup_is_replaced(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any], event: t.Callable[[dict[str, t.Any], FakeSsod], None]) -> None:
    """A backup is outdated if a file is missing or altered, the secret is newer, the record is lost, or the reminder has changed."""
    assert rig.run("master_secret_backup", **options).changed
    event(options, ssod)
    assert rig.run("master_secret_backup", check=True, **options)["backup"]["reasons"]
    assert rig.run("master_secret_backup", **options).changed
    assert not rig.run("master_secret_backup", **options).changed


def test_failed_backup_keeps_the_old_one(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    """If the staged file cannot be opened, the old file is unchanged, and no other file is left."""
    assert rig.run("master_secret_backup", **options).changed
    old = pathlib.Path(options["path"]).read_bytes()
    recorded = ssod.state["backup"]
    ssod.generate()
    ssod.overrides["POST /v1/secret/backup/verify"] = Problem(422, "backup-damaged")
    result = rig.run("master_secret_backup", **options)
    assert result["problem"] == "backup-damaged"
    assert pathlib.Path(options["path"]).read_bytes() == old
    assert ssod.state["backup"] == recorded
    assert sorted(os.listdir(os.path.dirname(options["path"]))) == ["s.age", "s.age.about.json"]


def test_backup_with_a_wrong_checksum_is_refused(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    """The file on disk is compared with the checksum from the daemon."""
    created = ssod.make_backup({"passphrase": CANARY, "reminder": "in the safe"})
    created["about"]["sha256"] = "0" * 64
    ssod.overrides["POST /v1/secret/backup"] = created
    result = rig.run("master_secret_backup", **options)
    assert result["problem"] == "backup-damaged"
    assert "nothing has been recorded" in result["next"]
    assert ssod.state["backup"] is None


def test_changed_file_mode_is_corrected_without_a_new_backup(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    """Check mode reports the change, but does not correct the mode."""
    sha256 = rig.run("master_secret_backup", **options)["backup"]["sha256"]
    os.chmod(options["path"], 0o644)
    assert rig.run("master_secret_backup", check=True, **options).changed
    assert os.stat(options["path"]).st_mode & 0o777 == 0o644
    repaired = rig.run("master_secret_backup", **options)
    assert repaired.changed
    assert [repaired["diff"][side]["mode"] for side in ("before", "after")] == ["0644", "0600"]
    assert repaired["backup"]["sha256"] == sha256
    assert os.stat(options["path"]).st_mode & 0o777 == 0o600
    assert not rig.run("master_secret_backup", **options).changed


def test_a_passphrase_file_that_others_can_read_is_refused(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    """This happens before a backup is made, and the message contains the command that corrects the mode."""
    os.chmod(options["passphrase_file"], 0o644)
    result = rig.run("master_secret_backup", **options)
    assert result["next"] == f"chmod 0600 {options['passphrase_file']}"
    assert not os.path.exists(options["path"])
    assert CANARY not in rig.output


def test_exactly_one_protection_is_required(rig: Rig, options: dict[str, t.Any]) -> None:
    """The module refuses a call with no protection, and a call with two."""
    assert "mutually exclusive" in rig.run("master_secret_backup", **options, recipients=[RECIPIENT])["msg"]
    del options["passphrase_file"]
    assert "one of the following is required" in rig.run("master_secret_backup", **options)["msg"]


def test_check_mode_works_before_there_is_a_secret(rig: Rig, ssod: FakeSsod, tmp_path: pathlib.Path) -> None:
    """On a new host, an earlier task would generate the secret."""
    result = rig.run("master_secret_backup", check=True, path=str(tmp_path / "s.age"), passphrase=CANARY)
    assert result.changed
    assert ssod.write_requests() == []


def second_file(options: dict[str, t.Any]) -> dict[str, t.Any]:
    return {"path": options["path"].replace("s.age", "second.age"), "recipients": [RECIPIENT]}


@pytest.mark.parametrize(("first_file", "recorded"), [("intact", 0), ("unreadable", 1), (None, 1)])
def test_two_backups_do_not_displace_each_other(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any], first_file: str | None, recorded: int) -> None:
    ssod.state["backup_file"] = first_file
    tasks = [options, second_file(options)]
    made = [rig.run("master_secret_backup", **task)["backup"]["sha256"] for task in tasks]
    assert [rig.run("master_secret_backup", **task)["backup"]["sha256"] for task in tasks] == made
    assert ssod.state["backup"]["sha256"] == made[recorded]


@pytest.mark.parametrize("cause", ["missing", "different", "prepared", "rotated", "primary"])
def test_second_backup_is_recorded_if_the_first_is_not_enough(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any], cause: str) -> None:
    ssod.state["backup_file"] = "intact"
    assert all(rig.run("master_secret_backup", **task).changed for task in (options, second_file(options)))
    if cause == "prepared":
        ssod.prepare_rotation()
    elif cause == "rotated":
        ssod.generate()
    elif cause != "primary":
        ssod.state["backup_file"] = cause
    result = rig.run("master_secret_backup", **second_file(options), primary=cause == "primary")
    assert ssod.state["backup"]["sha256"] == result["backup"]["sha256"]


def test_diff_says_why_a_backup_is_made(rig: Rig, options: dict[str, t.Any]) -> None:
    assert rig.run("master_secret_backup", **options).changed
    diff = rig.run("master_secret_backup", check=True, **options | {"reminder": "at the bank"})["diff"]
    changes = {name: value for name, value in diff["after"].items() if value != diff["before"][name]}
    assert changes == {"sha256": None, "reminder": "at the bank", "reasons": ["its reminder is different"]}


LOST_KEY = "ee" * 16


@pytest.mark.parametrize(
    ("changed", "pruned", "is_kept"),
    [
        ({}, [], False),
        ({"key_ids": [LOST_KEY]}, [], True),
        ({"key_ids": [LOST_KEY]}, [LOST_KEY], False),
        ({"environment_id": "another"}, [], True),
        ({"sha256": "of another file"}, [], True),
        ({"key_ids": []}, [], True),
        ({"key_ids": 7}, [], True),
        ("{damaged", [], True),
        (None, [], True),
    ],
)
def test_an_older_backup_is_overwritten_only_if_no_secret_is_lost(
    rig: Rig, ssod: FakeSsod, options: dict[str, t.Any], changed: dict[str, t.Any] | str | None, pruned: list[str], is_kept: bool
) -> None:
    """`changed` is what differs in the description of the older backup."""
    rig.run("master_secret_backup", **options)
    file, about = pathlib.Path(options["path"]), pathlib.Path(options["path"] + ".about.json")
    if changed is None:
        about.unlink()
    else:
        about.write_text(changed if isinstance(changed, str) else json.dumps(json.loads(about.read_text()) | changed))
    before = {path.read_bytes() for path in file.parent.iterdir()}
    ssod.generate()
    ssod.state["pruned"] = pruned
    ssod.calls.clear()
    predicted, result = rig.assert_idempotent("master_secret_backup", **options)
    assert {path.read_bytes() for path in file.parent.glob("s.kept-*")} == (before if is_kept else set())
    assert predicted["backup"]["kept_as"] == result["backup"]["kept_as"] == next(map(str, file.parent.glob("s.kept-*.age")), None)
