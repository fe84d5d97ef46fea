# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module master_secret_restore. ssod decides whether a backup may be restored, and an error contains all failed conditions."""

from __future__ import annotations

import base64
import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import FakeSsod, Problem, Undescribed
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig

CANARY = "canary-passphrase-52d0"
IDENTITY = "AGE-SECRET-KEY-1CANARY00000000000000000000000000000000000000000000000000"


@pytest.fixture
def options(ssod: FakeSsod, tmp_path: pathlib.Path) -> dict[str, t.Any]:
    """A backup of a secret that this server has lost."""
    ssod.generate()
    path = tmp_path / "s.age"
    path.write_bytes(base64.b64decode(ssod.make_backup({"passphrase": CANARY})["backup"]))
    ssod.state["held"] = []
    return {"path": str(path), "passphrase": CANARY}


def test_a_secret_is_restored_once(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    """Check mode uses the daemon's dry run."""
    predicted, result = rig.assert_idempotent("master_secret_restore", **options)
    assert predicted["restored"] == result["restored"]
    assert ssod.state["held"] == result["restored"]["key_ids"] == [ssod.current_key_id()]
    assert CANARY not in rig.output


def test_a_refusal_lists_every_condition(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    """An operator can then solve all problems at once."""
    conditions = ["m1 may not become master", "the canary of key 01ab does not open"]
    ssod.overrides["POST /v1/secret/restore"] = Problem(409, "restore-refused", "the backup cannot be restored here", conditions)
    for check in (True, False):
        result = rig.run("master_secret_restore", check=check, **options)
        assert result["problem"] == "restore-refused"
        assert result["conditions"] == conditions
        assert all(condition in result["msg"] for condition in conditions)


def test_shares_are_sent_but_never_printed(rig: Rig, ssod: FakeSsod, tmp_path: pathlib.Path) -> None:
    """The shares are sent as text, and only in the request's body. A share that other users can read is refused."""
    ssod.generate()
    backup = tmp_path / "s.age"
    backup.write_bytes(base64.b64decode(ssod.make_backup({"recipients": ["age1x"]})["backup"]))
    files = []
    for name in ("alice", "bob"):
        files.append(tmp_path / name)
        files[-1].touch(0o600)
        files[-1].write_text(CANARY + name)
    rig.run("master_secret_restore", path=str(backup), share_files=[str(file) for file in files])
    sent = [body["shares"] for _method, target, body in ssod.calls if target == "/v1/secret/restore"]
    assert sent == [[CANARY + "alice", CANARY + "bob"]]
    assert CANARY not in rig.output
    files[1].chmod(0o640)
    refused = rig.run("master_secret_restore", path=str(backup), share_files=[str(file) for file in files])
    assert refused["problem"] == "credential-unusable"


def test_wrong_passphrase_is_reported_but_not_printed(rig: Rig, options: dict[str, t.Any]) -> None:
    """The error names the problem. The passphrase is in no output."""
    result = rig.run("master_secret_restore", **{**options, "passphrase": "canary-wrong-passphrase"})
    assert result["problem"] == "wrong-passphrase"
    assert "canary-wrong" not in rig.output


@pytest.mark.parametrize("ending", ["\r\n", "\n\n", "\nsecond line\n"])
def test_old_backup_opens_with_its_original_passphrase_file(rig: Rig, ssod: FakeSsod, tmp_path: pathlib.Path, options: dict[str, t.Any], ending: str) -> None:
    """Earlier versions removed only the last line end from the passphrase."""
    former = (CANARY + ending)[:-1]
    pathlib.Path(options["path"]).write_bytes(base64.b64decode(ssod.make_backup({"passphrase": former})["backup"]))
    file = tmp_path / "passphrase"
    file.touch(0o600)
    file.write_bytes((CANARY + ending).encode())
    assert rig.run("master_secret_restore", path=options["path"], passphrase_file=str(file)).changed
    assert CANARY not in rig.output


def test_missing_backup_file_error_says_where_to_look(rig: Rig, options: dict[str, t.Any]) -> None:
    """The next step is to look up the recorded place of the backup."""
    result = rig.run("master_secret_restore", **{**options, "path": "/nowhere/s.age"})
    assert "there is no backup file /nowhere/s.age" in result["msg"]
    assert "backup_place" in result["next"]


def test_an_identity_is_read_from_a_private_file(rig: Rig, ssod: FakeSsod, tmp_path: pathlib.Path, options: dict[str, t.Any]) -> None:
    """The file has the format of age-keygen. The identity is sent only in the request's body."""
    sealed = ssod.make_backup({"recipients": ["age1x"]})["backup"]
    pathlib.Path(options["path"]).write_bytes(base64.b64decode(sealed))
    identity = tmp_path / "identity"
    identity.write_text(f"Public key: age1x\n# created: 2026-11-23\n{IDENTITY}\n")
    identity.chmod(0o600)
    result = rig.run("master_secret_restore", path=options["path"], identity_file=str(identity))
    assert result.changed
    assert ssod.calls[-1][2]["identity"] == IDENTITY
    ssod.overrides["POST /v1/secret/restore"] = Undescribed(Problem(500, "internal", f"the daemon leaks {IDENTITY}"), "an ssod with a defect")
    assert rig.run("master_secret_restore", path=options["path"], identity_file=str(identity)).failed
    assert IDENTITY not in rig.output


@pytest.mark.parametrize(("content", "why"), [(f"{IDENTITY}\n{IDENTITY}2\n", "holds 2 identities"), ("# created: 2026\n", "is empty")])
def test_identity_file_must_have_one_identity(rig: Rig, tmp_path: pathlib.Path, options: dict[str, t.Any], content: str, why: str) -> None:
    """No identity or several are refused before any request, and none appears in the message."""
    identity = tmp_path / "identity"
    identity.write_text(content)
    identity.chmod(0o600)
    assert why in rig.run("master_secret_restore", path=options["path"], identity_file=str(identity))["msg"]
    assert IDENTITY not in rig.output


def test_an_empty_passphrase_is_refused(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    """So an unset variable is noticed before any request."""
    result = rig.run("master_secret_restore", **{**options, "passphrase": ""})
    assert "is empty" in result["msg"]
    assert ssod.calls == []


def test_file_too_large_for_a_backup_is_not_read(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    """Somebody may name a disk image by mistake. The file in this test has a terabyte."""
    with open(options["path"], "wb") as file:
        file.truncate(1 << 40)
    asked = len(ssod.calls)
    assert "is larger than any backup" in rig.run("master_secret_restore", **options)["msg"]
    assert len(ssod.calls) == asked


@pytest.mark.parametrize("option", ["identity_file", "share_files"])
def test_key_stays_on_the_host_even_if_an_error_quotes_it(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any], tmp_path: pathlib.Path, option: str) -> None:
    (tmp_path / "key").touch(mode=0o600)
    (tmp_path / "key").write_text(IDENTITY)
    ssod.overrides["POST /v1/secret/restore"] = Problem(409, "restore-refused", f"not with {IDENTITY}", [f"{IDENTITY} is wrong"])
    result = rig.run("master_secret_restore", path=options["path"], **{option: str(tmp_path / "key")})
    assert "not with ********" in result["msg"]
    assert (IDENTITY in rig.output, result.hidden) == (False, set())


def test_refused_restore_is_not_repeated_without_keep_prunes(rig: Rig, ssod: FakeSsod, options: dict[str, t.Any]) -> None:
    """A second request would bring the pruned secrets back."""
    ssod.overrides["POST /v1/secret/restore"] = lambda _target, body: Problem(400, "malformed-request") if body.get("keep_prunes") else None
    assert rig.run("master_secret_restore", **options)["problem"] == "malformed-request"
    assert rig.run("master_secret_restore", **options, keep_prunes=False).changed
