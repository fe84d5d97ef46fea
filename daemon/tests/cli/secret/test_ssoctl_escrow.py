"""`ssoctl backup shares` and `backup verify`: Debian's age decrypts each share, enough shares open a backup, and errors name the
wrong share.
"""

from __future__ import annotations

import json
import os
import stat
import subprocess
import sys
from pathlib import Path

import pyrage
import pytest
from fake_ssod import FakeSsod, problem
from ssoctl_harness import Ssoctl
from ssoctl_samples import ENVIRONMENT, KEY

from ssod.cli.common.errors import UsageError
from ssod.cli.secret.escrow import create_escrow
from ssod.core.crypto.shares import combine_shares

COMPARE = "POST /v1/secret/backup/compare"
MATCHING_BACKUP = {
    "environment_id": ENVIRONMENT,
    "current_key_id": KEY,
    "key_ids": [KEY],
    "sha256": "ab" * 32,
    "recorded": False,
    "fits": True,
    "reasons": [],
}


@pytest.fixture
def holders(tmp_path: Path) -> dict[str, str]:
    """The recipients of three people by name. Their identities are in NAME.key."""
    found = {}
    for name in ("alice", "bob", "carol"):
        key = tmp_path / f"{name}.key"
        subprocess.run(["/usr/bin/age-keygen", "-o", key], check=True, capture_output=True)
        found[name] = subprocess.run(["/usr/bin/age-keygen", "-y", key], check=True, capture_output=True, text=True).stdout.strip()
    return found


def create_shares(ssoctl: Ssoctl, holders: dict[str, str], output: Path, threshold: int = 2) -> int:
    options = [word for name, recipient in holders.items() for word in ("--holder", f"{name}={recipient}")]
    return ssoctl("backup", "shares", "--threshold", str(threshold), *options, "--output", output).code


def decrypt_share(directory: Path, name: str) -> bytes:
    """Decrypt a holder's share with Debian's age and the holder's key."""
    command = ["/usr/bin/age", "-d", "-i", directory.parent / f"{name}.key", directory / f"{name}.age"]
    return subprocess.run(command, check=True, capture_output=True).stdout


@pytest.mark.needs("age")
def test_enough_shares_decrypt_data_for_the_recipient(ssoctl: Ssoctl, holders: dict[str, str], tmp_path: Path) -> None:
    directory = tmp_path / "escrow"
    assert create_shares(ssoctl, holders, directory) == 0
    about = json.loads((directory / "escrow.json").read_text())
    assert (about["threshold"], about["holders"]) == (2, holders)
    assert sorted(path.name for path in directory.iterdir()) == ["alice.age", "bob.age", "carol.age", "escrow.json"]
    assert stat.S_IMODE(directory.stat().st_mode) == 0o700
    identity = combine_shares([decrypt_share(directory, "carol"), decrypt_share(directory, "alice")])
    sealed = pyrage.encrypt(b"keyring", [pyrage.x25519.Recipient.from_str(about["recipient"])])
    assert pyrage.decrypt(sealed, [pyrage.x25519.Identity.from_str(identity.decode())]) == b"keyring"
    assert not [path for path in directory.iterdir() if b"AGE-SECRET-KEY" in path.read_bytes()]
    wrong = subprocess.run(
        ["/usr/bin/age", "-d", "-i", tmp_path / "bob.key", directory / "alice.age"], check=False, capture_output=True
    )
    assert wrong.returncode != 0, "one holder opens no other's share"


@pytest.mark.needs("age")
def test_documented_program_joins_the_shares(ssoctl: Ssoctl, holders: dict[str, str], tmp_path: Path) -> None:
    """docs/reference/formats.md contains a program that needs only PyCryptodome. The test runs it exactly as printed there."""
    directory = tmp_path / "escrow"
    assert create_shares(ssoctl, holders, directory) == 0
    files = []
    for name in ("bob", "carol"):
        files.append(tmp_path / f"{name}.share")
        files[-1].write_bytes(decrypt_share(directory, name))
    page = (Path(__file__).parents[4] / "docs" / "reference" / "formats.md").read_text()
    program = page.split("```python\n")[1].split("```")[0]
    process = subprocess.run([sys.executable, "-c", program, *files], check=True, capture_output=True)
    assert process.stdout.strip() == combine_shares([file.read_bytes() for file in files])


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        (["--threshold", "2", "--holder", "alice"], "is not a valid holder"),
        (["--threshold", "2", "--holder", "alice=age1nonsense", "--holder", "bob=age1"], "is not an age recipient"),
        (["--threshold", "2", "--holder", "../alice=age1"], "cannot be the name of a file"),
    ],
)
def test_shares_refuses_invalid_holders_and_writes_nothing(
    ssoctl: Ssoctl, tmp_path: Path, arguments: list[str], expected: str
) -> None:
    result = ssoctl("backup", "shares", *arguments, "--output", tmp_path / "escrow")
    assert (result.code, expected in result.err) == (2, True), result.err
    assert list(tmp_path.glob("*escrow*")) == []


@pytest.mark.needs("age")
def test_shares_never_replaces_existing_shares(ssoctl: Ssoctl, holders: dict[str, str], tmp_path: Path) -> None:
    directory = tmp_path / "escrow"
    assert create_shares(ssoctl, holders, directory) == 0
    before = {path.name: path.read_bytes() for path in directory.iterdir()}
    assert create_shares(ssoctl, holders, directory) == 2
    assert create_shares(ssoctl, holders, tmp_path / "one", threshold=1) == 2
    assert {path.name: path.read_bytes() for path in directory.iterdir()} == before
    assert not (tmp_path / "one").exists()


def test_verify_reports_whether_a_backup_fits_the_database(fake: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    backup, share = tmp_path / "b.age", tmp_path / "share"
    backup.write_bytes(b"age-encryption.org/v1\n")
    share.touch(0o600)
    share.write_text("{}")
    command = ("backup", "verify", backup, "--share-file", share, "--share-file", share)
    fake.answers |= {COMPARE: MATCHING_BACKUP}
    result = ssoctl(*command)
    assert (result.code, "it fits the database of this server" in result.out) == (0, True)
    fake.answers |= {COMPARE: MATCHING_BACKUP | {"fits": False, "reasons": ["it is of environment x, and this is y"]}}
    result = ssoctl(*command)
    assert (result.code, "it is of environment x" in result.err) == (1, True)
    fake.answers |= {COMPARE: problem(422, "shares-refused")}
    assert ssoctl(*command).code == 1
    share.write_bytes(b"age-encryption.org/v1\n")
    assert "still encrypted for its holder" in ssoctl(*command).err


def test_shares_are_not_published_if_the_disk_returns_a_wrong_one(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Alice and Bob alone could still open the backup."""
    sync = os.fsync

    def damage_carols_share(descriptor: int) -> None:
        if "carol" in os.readlink(f"/proc/self/fd/{descriptor}"):
            os.ftruncate(descriptor, os.fstat(descriptor).st_size - 1)
        sync(descriptor)

    monkeypatch.setattr(os, "fsync", damage_carols_share)
    holders = [(name, str(pyrage.x25519.Identity.generate().to_public())) for name in ("alice", "bob", "carol")]
    with pytest.raises(UsageError, match="do not combine"):
        create_escrow(tmp_path / "shares", 2, holders)
    assert list(tmp_path.iterdir()) == []
