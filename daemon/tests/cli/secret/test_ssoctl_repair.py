"""`ssoctl database repair`, and the lines about a rollback in `ssoctl status`."""

from __future__ import annotations

import pytest
from fake_ssod import FakeSsod
from ssoctl_harness import Ssoctl
from ssoctl_samples import status_document

KEY = "ab" * 16
ROTATION = f"the rotation to secret {KEY}"


@pytest.fixture(autouse=True)
def _finished_rotation(fake: FakeSsod) -> None:
    fake.answers["GET /v1/secret/rotation"] = {"values": {}, "left": 0}


def test_repair_fails_and_lists_its_changes_if_a_secret_is_missing(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    repaired = {"changed": True, "repaired": ["the revocation of s1"]}
    fake.answers["POST /v1/master/repair"] = repaired | {"lost": [ROTATION], "missing_key_ids": [KEY]}
    result = ssoctl("database", "repair")
    assert (result.code, result.out.splitlines()[:2]) == (1, ["What comes back:", "  wrote back the revocation of s1"])
    assert f"no server that answers has the master secret {KEY}" in result.err


def test_restore_names_a_silent_server_and_the_next_step(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    newer = {"rows": [], "skipped": [], "deleted": [], "silent_servers": ["m2"]}
    fake.answers["POST /v1/master/repair"] = {"changed": False, "repaired": [], "lost": [], "missing_key_ids": [], "newer": newer}
    printed = ssoctl("database", "repair", "--newer-rows", "restore").out
    assert "the local copy of m2 could not be read: it may have newer values. Repeat this when it is back" in printed


def test_report_says_how_to_keep_a_deleted_application(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    newer = {"deleted": ["application oops", "configuration a/db"]}
    fake.answers["POST /v1/master/repair"] = {"changed": True, "repaired": [], "lost": [], "missing_key_ids": [], "newer": newer}
    lines = [each for each in ssoctl("database", "repair", "--newer-rows", "restore").out.splitlines() if "deleted later" in each]
    assert ["write it again to keep it" in each for each in lines] == [True, False]


def test_report_has_three_lists(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    newer = {"rows": ["configuration a/db"], "outdated": ["mapping erp/user:bob"], "written_since": ["configuration a/api"]}
    fake.answers["POST /v1/master/repair"] = {"changed": True, "repaired": [], "lost": [], "missing_key_ids": [], "newer": newer}
    lists = [each.splitlines() for each in ssoctl("database", "repair", "--newer-rows", "restore", "--dry-run").out.split("\n\n")]
    assert [(each[0], each[1].partition(": ")[0]) for each in lists[:3]] == [
        ("What comes back:", "  would write back the newer configuration a/db"),
        ("What was written since the restore, and stays:", "  configuration a/api"),
        ("What you must repeat by hand:", "  mapping erp/user:bob"),
    ]


@pytest.mark.parametrize(
    ("noticed", "lost"),
    [
        ({"held": ["", "erp"]}, "changes of the roles, application erp"),
        ({"rights": {"checked": True, "ever_checked": True, "rejected": 1, "put_back": 1}}, "changes of values or rights"),
    ],
)
def test_every_sign_of_a_restore_leads_to_one_command(
    fake: FakeSsod, ssoctl: Ssoctl, noticed: dict[str, object], lost: str
) -> None:
    fake.answers["GET /v1/status"] = status_document() | noticed
    printed = " ".join(ssoctl("status").out.split())
    assert f"DATABASE HAS LOST {lost} next on m1: ssoctl database repair" in printed
    assert "docs/runbooks/rolled-back.md" in printed
    assert ("ROWS REJECTED" in printed, "LOCAL COPY" in printed) == (False, False)


def test_status_lists_every_loss_and_missing_secret(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/status"] = status_document() | {
        "rollback": {"lost": [ROTATION], "missing_key_ids": [KEY], "sentence": "x"}
    }
    lines = [" ".join(line.split()) for line in ssoctl("status").out.splitlines()]
    assert {f"DATABASE HAS LOST {ROTATION}", f"MISSING SECRET {KEY}"} <= set(lines)


def test_status_names_the_real_master_and_not_that_of_the_dump(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    status = fake.answers["GET /v1/status"] = status_document() | {"rollback": {"lost": ["the change of master in epoch 99"]}}
    status["server"] |= {"master": "m2", "epoch": 99}
    printed = " ".join(ssoctl("status").out.split())
    assert "master m2, epoch 99; the restored database still says m1" in printed
    assert "next on m2: ssoctl database repair" in printed
