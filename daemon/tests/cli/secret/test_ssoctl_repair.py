"""`ssoctl database repair`, and the lines about a rollback in `ssoctl status`."""

from __future__ import annotations

from fake_ssod import FakeSsod
from ssoctl_harness import Ssoctl
from ssoctl_samples import status_document

KEY = "ab" * 16
ROTATION = f"the rotation to secret {KEY}"


def test_repair_fails_and_lists_its_changes_if_a_secret_is_missing(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    repaired = {"changed": True, "repaired": ["the revocation of s1"]}
    fake.answers["POST /v1/master/repair"] = repaired | {"lost": [ROTATION], "missing_key_ids": [KEY]}
    result = ssoctl("database", "repair")
    assert (result.code, result.out.splitlines()[0]) == (1, "wrote back the revocation of s1")
    assert f"no server that answers has the master secret {KEY}" in result.err


def test_restore_names_a_silent_server_and_the_next_step(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    newer = {"rows": [], "skipped": [], "deleted": [], "silent_servers": ["m2"]}
    fake.answers["POST /v1/master/repair"] = {"changed": False, "repaired": [], "lost": [], "missing_key_ids": [], "newer": newer}
    printed = ssoctl("database", "repair", "--newer-rows", "restore").out
    assert "the local copies of m2 could not be read, and may have newer rows\nnext: repeat this when they are back" in printed


def test_status_lists_every_loss_and_missing_secret(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/status"] = status_document() | {
        "rollback": {"lost": [ROTATION], "missing_key_ids": [KEY], "sentence": "x"}
    }
    lines = [" ".join(line.split()) for line in ssoctl("status").out.splitlines()]
    assert {f"DATABASE HAS LOST {ROTATION}", f"MISSING SECRET {KEY}"} <= set(lines)
