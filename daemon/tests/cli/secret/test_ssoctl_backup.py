"""`ssoctl secret backup` and `restore`: a backup is created and verified, or nothing changes. No passphrase is printed."""

from __future__ import annotations

import base64
import hashlib
import json
import stat
from pathlib import Path

import pytest
from fake_ssod import CloseConnection, FakeSsod, Reply, Request, ok, problem
from ssoctl_harness import Ssoctl
from ssoctl_samples import ABOUT, BACKUP, ENVIRONMENT, KEY, OLD_KEY, PASSPHRASE, VERIFY, master_document, verify_backup

SECRET = {"environment_id": ENVIRONMENT, "epoch": 3, "keys": [], "held_key_ids": [KEY]}
RESTORED = {"changed": True, "current_key_id": KEY, "key_ids": [KEY]}


@pytest.fixture
def master(fake: FakeSsod) -> FakeSsod:
    fake.answers |= {
        "GET /v1/master": master_document(),
        "POST /v1/secret/backup": {"backup": base64.b64encode(BACKUP).decode(), "about": ABOUT},
        "GET /v1/secret": SECRET,
        VERIFY: verify_backup,
        "POST /v1/secret/restore": RESTORED,
    }
    return fake


@pytest.fixture
def passphrase(tmp_path: Path) -> Path:
    file = tmp_path / "passphrase"
    file.touch(0o600)
    file.write_text(PASSPHRASE + "\n")
    return file


@pytest.fixture
def output_dir(tmp_path: Path) -> Path:
    directory = tmp_path / "backups"
    directory.mkdir()
    return directory / "secret.age"


def list_files(output_dir: Path) -> list[str]:
    return sorted(path.name for path in output_dir.parent.iterdir())


def test_backup_writes_a_private_file_and_a_description(
    master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path
) -> None:
    result = ssoctl("secret", "backup", "--output", output_dir, "--passphrase-file", passphrase, "--reminder", "the usual")
    assert result.code == 0, result.err
    assert output_dir.read_bytes() == BACKUP
    assert list_files(output_dir) == ["secret.age", "secret.age.about.json"]
    about = output_dir.with_name("secret.age.about.json")
    assert json.loads(about.read_text()) == ABOUT
    assert [stat.S_IMODE(path.stat().st_mode) for path in (output_dir, about)] == [0o600, 0o600]
    assert str(output_dir) in result.out and KEY in result.out
    assert PASSPHRASE not in result.out + result.err + about.read_text()


@pytest.mark.parametrize(
    ("changed", "pruned", "is_kept"),
    [
        ({}, [], False),
        ({"key_ids": [KEY, OLD_KEY]}, [], True),
        ({"key_ids": [KEY, OLD_KEY]}, [OLD_KEY], False),
        ({"environment_id": "another"}, [], True),
        ({"sha256": "of another file"}, [], True),
        ({"key_ids": []}, [], True),
        ({"key_ids": 7}, [], True),
        (None, [], True),
    ],
)
def test_an_older_backup_is_overwritten_only_if_no_secret_is_lost(
    master: FakeSsod, ssoctl: Ssoctl, passphrase: Path, changed: dict[str, object] | None, pruned: list[str], is_kept: bool
) -> None:
    """`changed` is what differs in the description of the older backup."""
    output = passphrase.with_name("secret.age")
    output.write_bytes(b"older")
    if changed is not None:
        about = {**ABOUT, "sha256": hashlib.sha256(b"older").hexdigest(), **changed}
        output.with_name("secret.age.about.json").write_text(json.dumps(about))
    before = {path.read_bytes() for path in output.parent.glob("secret.*")}
    master.answers["GET /v1/secret"] = SECRET | {"pruned_key_ids": pruned}
    result = ssoctl("secret", "backup", "--output", output, "--passphrase-file", passphrase)
    assert (result.code, output.read_bytes(), "is kept as" in result.err) == (0, BACKUP, is_kept)
    assert {path.read_bytes() for path in output.parent.glob("secret.kept-*")} == (before if is_kept else set())


def test_backup_is_verified_before_its_file_appears_and_recorded_after(
    master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path
) -> None:
    seen: list[tuple[bool, bool]] = []

    def verify(request: Request) -> Reply:
        seen.append((request.body["record"], output_dir.exists()))
        return verify_backup(request)

    master.answers[VERIFY] = verify
    assert ssoctl("secret", "backup", "--output", output_dir, "--passphrase-file", passphrase).code == 0
    assert seen == [(False, False), (True, True)]
    assert master.requests[-1].body["place"] == f"m1:{output_dir}"
    assert master.requests[-1].body["passphrase"] == PASSPHRASE


def test_backup_for_recipients_needs_no_passphrase(master: FakeSsod, ssoctl: Ssoctl, output_dir: Path) -> None:
    """ssod opens the backup itself, without a passphrase or an identity from the caller."""
    result = ssoctl("secret", "backup", "--output", output_dir, "--recipient", "age1a", "--recipient", "age1b", "--json")
    assert result.code == 0
    assert json.loads(result.out)["sha256"] == ABOUT["sha256"]
    assert master.requests[1].body == {"recipients": ["age1a", "age1b"]}
    assert not {"passphrase", "identity"} & master.requests[-1].body.keys()


def test_backup_keeps_the_older_file_if_verification_fails(
    master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path
) -> None:
    output_dir.write_bytes(b"older")
    master.answers[VERIFY] = problem(422, "backup-damaged")
    assert ssoctl("secret", "backup", "--output", output_dir, "--passphrase-file", passphrase).code == 1
    assert output_dir.read_bytes() == b"older"
    assert list_files(output_dir) == ["secret.age"]


def test_backup_keeps_the_older_file_if_the_connection_is_lost(
    master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path
) -> None:
    def lost(_: Request) -> Reply:
        raise CloseConnection

    output_dir.write_bytes(b"older")
    master.answers[VERIFY] = lost
    assert ssoctl("secret", "backup", "--output", output_dir, "--passphrase-file", passphrase).code == 6
    assert output_dir.read_bytes() == b"older"
    assert list_files(output_dir) == ["secret.age"]


def test_backup_keeps_the_new_file_if_recording_fails(master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path) -> None:
    """The message says that the backup could be opened, but not recorded."""

    def verify(request: Request) -> Reply:
        return problem(503, "database-unavailable") if request.body["record"] else verify_backup(request)

    master.answers[VERIFY] = verify
    result = ssoctl("secret", "backup", "--output", output_dir, "--passphrase-file", passphrase)
    assert result.code == 5
    assert "could open; recording it failed" in result.err
    assert output_dir.read_bytes() == BACKUP


def test_backup_writes_nothing_if_ssod_refuses(master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path) -> None:
    master.answers["POST /v1/secret/backup"] = problem(409, "no-secret")
    assert ssoctl("secret", "backup", "--output", output_dir, "--passphrase-file", passphrase).code == 1
    assert list_files(output_dir) == []


def test_backup_runs_only_on_the_master(master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path) -> None:
    master.answers["GET /v1/master"] = master_document(this_server="m2", mastership="passive")
    result = ssoctl("secret", "backup", "--output", output_dir, "--passphrase-file", passphrase)
    assert result.code == 1
    assert "run this on m1" in result.err
    assert master.request_lines() == ["GET /v1/master"]


@pytest.mark.parametrize("output", ["absent/secret.age", "."])
def test_backup_checks_the_output_path_before_any_request(
    master: FakeSsod, ssoctl: Ssoctl, tmp_path: Path, passphrase: Path, output: str
) -> None:
    assert ssoctl("secret", "backup", "--output", tmp_path / output, "--passphrase-file", passphrase).code == 2
    assert master.requests == []


@pytest.mark.parametrize("options", [[], ["--recipient", "age1a", "--passphrase-file", "PASSPHRASE"]])
def test_backup_requires_either_recipients_or_a_passphrase(
    master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path, options: list[str]
) -> None:
    words = [str(passphrase) if word == "PASSPHRASE" else word for word in options]
    assert ssoctl("secret", "backup", "--output", output_dir, *words).code == 2
    assert master.requests == []


@pytest.mark.parametrize("content", [b"", b"\n", b"one\ntwo\n", b"\xff\n"])
def test_backup_refuses_a_passphrase_file_that_is_not_one_line_of_text(
    master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path, content: bytes
) -> None:
    passphrase.write_bytes(content)
    assert ssoctl("secret", "backup", "--output", output_dir, "--passphrase-file", passphrase).code == 2
    assert master.requests == []


@pytest.mark.parametrize("passphrase", ["a b ", " a b", "a b\t"])
def test_blank_around_a_passphrase_makes_no_backup_but_opens_one(
    master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: str
) -> None:
    line = f"{passphrase}\r\n".encode()
    refused = ssoctl("secret", "backup", "--output", output_dir, "--passphrase-file", "-", stdin=line)
    assert (refused.code, "a blank" in refused.err, master.requests) == (2, True, [])
    output_dir.write_bytes(BACKUP)
    assert ssoctl("secret", "restore", output_dir, "--passphrase-file", "-", "--yes", stdin=line).code == 0
    assert master.requests[0].body["passphrase"] == passphrase


@pytest.mark.parametrize(("character", "name"), [("\u00a0", "NO-BREAK SPACE"), ("\u200e", "LEFT-TO-RIGHT MARK")])
def test_new_backup_warns_of_a_passphrase_that_is_hard_to_type(
    master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path, character: str, name: str
) -> None:
    """Such characters come from web pages and chats, and look like a plain space or like nothing."""
    passphrase.write_text(f"correct{character} horse 42\n")
    result = ssoctl("secret", "backup", "--output", output_dir, "--passphrase-file", passphrase)
    assert (result.code, f"it has a {name}: type a plain one" in result.err) == (0, True)


def test_backup_warns_if_others_can_read_the_passphrase_file(
    master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path
) -> None:
    passphrase.chmod(0o644)
    result = ssoctl("secret", "backup", "--output", output_dir, "--passphrase-file", passphrase)
    assert result.code == 0
    assert "chmod 600" in result.err


def test_backup_refuses_an_identity_as_recipient_without_quoting_it(master: FakeSsod, ssoctl: Ssoctl, output_dir: Path) -> None:
    """The message warns that the identity is disclosed."""
    result = ssoctl("secret", "backup", "--output", output_dir, "--recipient", "AGE-SECRET-KEY-1CANARY")
    assert result.code == 2
    assert "do not use that identity any more" in result.err
    assert "PASSPHRASE" not in result.err
    assert master.requests == []


def test_restore_sends_the_file_and_shows_the_reminder(
    master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path
) -> None:
    output_dir.write_bytes(BACKUP)
    output_dir.with_name("secret.age.about.json").write_text(json.dumps(ABOUT))
    result = ssoctl("secret", "restore", output_dir, "--passphrase-file", passphrase, "--yes")
    assert result.code == 0
    assert "reminder: the usual" in result.out and "is restored" in result.out
    expected = {"backup": base64.b64encode(BACKUP).decode(), "dry_run": False, "keep_prunes": True, "passphrase": PASSPHRASE}
    assert master.requests[0].body == expected


def test_restore_names_the_pruned_secrets_and_brings_them_back_on_request(
    master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path
) -> None:
    output_dir.write_bytes(BACKUP)
    master.answers["POST /v1/secret/restore"] = RESTORED | {"left_out_key_ids": ["ab" * 16]}
    command = ["secret", "restore", str(output_dir), "--passphrase-file", str(passphrase), "--yes"]
    assert f"left out: {'ab' * 16}" in ssoctl(*command).out
    assert ssoctl(*command, "--undo-prunes").code == 0
    assert [request.body["keep_prunes"] for request in master.requests] == [True, False]


def test_reminder_is_shown_after_it_was_edited_in_windows(
    master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path
) -> None:
    output_dir.write_bytes(BACKUP)
    output_dir.with_name("secret.age.about.json").write_text(json.dumps(ABOUT), "utf-8-sig")
    assert "reminder: the usual" in ssoctl("secret", "restore", output_dir, "--passphrase-file", passphrase, "--yes").out


def test_restore_requires_yes_except_for_a_dry_run(master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path) -> None:
    output_dir.write_bytes(BACKUP)
    assert ssoctl("secret", "restore", output_dir, "--passphrase-file", passphrase).code == 2
    assert master.requests == []
    result = ssoctl("secret", "restore", output_dir, "--passphrase-file", passphrase, "--dry-run")
    assert "would be restored" in result.out
    assert master.requests[0].body["dry_run"] is True


def test_restore_reads_the_identity_from_an_age_key_file(
    master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path
) -> None:
    output_dir.write_bytes(BACKUP)
    passphrase.write_text("# created: 2026\n# public key: age1x\nAGE-SECRET-KEY-1X\n")
    assert ssoctl("secret", "restore", output_dir, "--identity-file", passphrase, "--yes", "--json").out == (
        json.dumps(RESTORED, indent=2) + "\n"
    )
    assert master.requests[0].body["identity"] == "AGE-SECRET-KEY-1X"


@pytest.mark.parametrize("content", ["", "# nothing\n", "AGE-SECRET-KEY-1X\nAGE-SECRET-KEY-1Y\n"])
def test_restore_refuses_an_identity_file_without_exactly_one_identity(
    master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path, content: str
) -> None:
    output_dir.write_bytes(BACKUP)
    passphrase.write_text(content)
    assert ssoctl("secret", "restore", output_dir, "--identity-file", passphrase, "--yes").code == 2
    assert master.requests == []


def test_restore_reports_if_the_server_already_has_the_secret(
    master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path
) -> None:
    output_dir.write_bytes(BACKUP)
    master.answers["POST /v1/secret/restore"] = RESTORED | {"changed": False}
    assert "already" in ssoctl("secret", "restore", output_dir, "--passphrase-file", passphrase, "--yes").out


def test_restore_refuses_a_missing_backup_file(ssoctl: Ssoctl, output_dir: Path, passphrase: Path) -> None:
    assert ssoctl("secret", "restore", output_dir, "--passphrase-file", passphrase, "--yes").code == 2


@pytest.mark.parametrize("ending", [b"\r\n\n", b"\n\n"])
def test_restore_accepts_the_passphrase_file_of_an_older_backup(
    master: FakeSsod, ssoctl: Ssoctl, output_dir: Path, passphrase: Path, ending: bytes
) -> None:
    """Earlier versions treated some line ends as part of the passphrase."""
    former = (PASSPHRASE.encode() + ending)[:-1].decode()
    master.answers["POST /v1/secret/restore"] = lambda request: (
        ok(RESTORED) if request.body["passphrase"] == former else problem(422, "wrong-passphrase")
    )
    output_dir.write_bytes(BACKUP)
    passphrase.write_bytes(PASSPHRASE.encode() + ending)
    assert ssoctl("secret", "restore", output_dir, "--passphrase-file", passphrase, "--yes").code == 0
    assert [request.body["passphrase"] for request in master.requests] == [PASSPHRASE, former]
    passphrase.write_bytes(b"another" + ending)
    assert ssoctl("secret", "restore", output_dir, "--passphrase-file", passphrase, "--yes").code == 1
