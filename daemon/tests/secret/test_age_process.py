"""A busy machine makes no weak backup. A backup that age cannot open leads to a different error for each cause."""

from __future__ import annotations

import re

import pytest
from cheap_age import ENCRYPTED_FILE, PASSPHRASE_OF_FILE

from ssod.errors import BackupDamaged, InvalidValue, SsodError, WrongPassphrase
from ssod.secret.age_process import AgeRequest, _decrypt_age_file, encrypt_until_min_work_factor


def with_work_factor(factor: int) -> bytes:
    return re.sub(rb"(-> scrypt \S+) \d+", rb"\1 %d" % factor, ENCRYPTED_FILE, count=1)


# A backup from a much faster machine.
FASTER = with_work_factor(40)


@pytest.mark.parametrize(
    ("chosen", "kept"),
    [([17], 17), ([12, 16, 18], 18), ([14, 16, 9, 15, 15], 16)],
    ids=["idle machine", "busy machine", "slow machine"],
)
def test_backup_with_a_low_work_factor_is_made_again(chosen: list[int], kept: int) -> None:
    files = map(with_work_factor, chosen)
    assert encrypt_until_min_work_factor(lambda: next(files)) == with_work_factor(kept)
    assert list(files) == []


def test_right_passphrase_opens_a_backup() -> None:
    assert _decrypt_age_file(AgeRequest("open", ENCRYPTED_FILE, PASSPHRASE_OF_FILE)).content == b"a keyring"


@pytest.mark.parametrize(
    ("content", "passphrase", "error", "message"),
    [
        (ENCRYPTED_FILE, "another", WrongPassphrase, "does not open"),
        (ENCRYPTED_FILE[:-1], PASSPHRASE_OF_FILE, BackupDamaged, "cut off"),
        (FASTER, PASSPHRASE_OF_FILE, InvalidValue, "too slow"),
    ],
    ids=["wrong", "cut off", "too much work for this machine"],
)
def test_age_reports_why_a_backup_does_not_open(content: bytes, passphrase: str, error: type[SsodError], message: str) -> None:
    with pytest.raises(error, match=message):
        _decrypt_age_file(AgeRequest("open", content, passphrase))
