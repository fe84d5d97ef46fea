"""`ssoctl secret rotate` does the steps in order, continues an interrupted rotation, and reports its progress."""

from __future__ import annotations

import base64
import hashlib
import json
from pathlib import Path
from typing import Any

import pytest
from fake_ssod import FakeSsod, Reply, Request, ok, problem
from ssoctl_harness import Ssoctl
from ssoctl_samples import ENVIRONMENT, KEY, OLD_KEY, master_document

from ssod.cli.secret.re_encryption import RE_ENCRYPT_BATCH_SIZE

BACKUP = b"age-encryption.org/v1\n\x00\xff"
DIGEST = hashlib.sha256(BACKUP).hexdigest()
ABOUT = {
    "format": "holdfast backup 1",
    "environment_id": ENVIRONMENT,
    "current_key_id": KEY,
    "key_ids": [KEY],
    "made_at": "",
    "made_by": "m1",
    "protection": "passphrase",
    "reminder": None,
    "sha256": DIGEST,
}
PLACE = {"kind": "config", "application": "a", "owner": "in", "field": "x"}
BACKUP_REQUESTS = ["backup", "verify", "verify"]
RENEW_REQUESTS = ["renew"] * (1500 // RE_ENCRYPT_BATCH_SIZE + 1)  # the last batch is empty


class FakeMaster:
    """Simulates the master: how many values are left, and which secret is next."""

    def __init__(self, fake: FakeSsod) -> None:
        self.fake = fake
        self.left = 1500
        self.next: dict[str, Any] | None = None
        self.damaged: list[dict[str, str]] = []
        fake.answers |= {
            "GET /v1/master": master_document(),
            "GET /v1/secret/rotation": lambda _: ok(self.rotation()),
            "POST /v1/secret/rotation/prepare": {"changed": True, "current_key_id": OLD_KEY, "next_key_id": KEY},
            "POST /v1/secret/rotation/switch": {"changed": True, "current_key_id": KEY, "servers": []},
            "POST /v1/secret/rotation/renew": self.renew,
            "POST /v1/secret/backup": {"backup": base64.b64encode(BACKUP).decode(), "about": ABOUT},
            "POST /v1/secret/backup/verify": {
                "environment_id": ENVIRONMENT,
                "current_key_id": KEY,
                "key_ids": [KEY, OLD_KEY],
                "sha256": DIGEST,
            },
        }

    def rotation(self) -> dict[str, Any]:
        return {"current_key_id": KEY, "next": self.next, "values": {OLD_KEY: self.left}, "left": self.left}

    def renew(self, request: Request) -> Reply:
        renewed = min(request.body["limit"], self.left - len(self.damaged))
        self.left -= renewed
        last = PLACE if renewed == request.body["limit"] else None
        return ok({"renewed": renewed, "last": last, "damaged": [] if last else self.damaged})

    def steps(self) -> list[str]:
        return [request.path.rpartition("/")[2] for request in self.fake.requests if request.method == "POST"]


@pytest.fixture
def master(fake: FakeSsod) -> FakeMaster:
    return FakeMaster(fake)


@pytest.fixture
def arguments(tmp_path: Path) -> list[str]:
    return ["secret", "rotate", "--output", str(tmp_path / "b.age"), "--recipient", "age1" + "q" * 58, "--yes", "--rate", "0"]


@pytest.mark.parametrize("damaged", [[], [PLACE]])
def test_repair_finishes_the_re_encryption(master: FakeMaster, ssoctl: Ssoctl, damaged: list[dict[str, str]]) -> None:
    """The playbooks read its JSON, and must go on despite a damaged value."""
    repaired = {"changed": True, "repaired": ["the rotation"], "lost": [], "missing_key_ids": []}
    master.fake.answers["POST /v1/master/repair"], master.damaged = repaired, damaged
    assert (ssoctl("database", "repair", "--dry-run").code, master.left) == (0, 1500)
    result = ssoctl("database", "repair", "--json")
    assert (result.code, json.loads(result.out), master.left) == (0, repaired, len(damaged))
    assert ("cannot be decrypted" in result.err) == bool(damaged)


def test_rotation_does_its_steps_in_order(master: FakeMaster, ssoctl: Ssoctl, arguments: list[str]) -> None:
    """There is no earlier rotation. A new secret is created, and everything is re-encrypted with it."""
    master.left = 0
    master.fake.answers["POST /v1/secret/rotation/switch"] = switch_handler(master)
    result = ssoctl(*arguments)
    assert result.code == 0, result.err
    assert master.steps() == ["prepare", *BACKUP_REQUESTS, "switch", *RENEW_REQUESTS, *BACKUP_REQUESTS]
    assert "5/5 1500 values were re-encrypted" in result.out
    assert f"1/5 the next secret is {KEY}" in result.out


def switch_handler(master: FakeMaster) -> Any:
    def switch(_: Request) -> Reply:
        master.left = 1500
        return ok({"changed": True, "current_key_id": KEY, "servers": []})

    return switch


def test_rotation_continues_if_it_was_interrupted_after_the_switch(
    master: FakeMaster, ssoctl: Ssoctl, arguments: list[str]
) -> None:
    """No new secret is created. Each batch begins where the last one ended."""
    result = ssoctl(*arguments)
    assert result.code == 0, result.err
    assert master.steps() == [*RENEW_REQUESTS, *BACKUP_REQUESTS]
    batches = [request.body["after"] for request in master.fake.requests if request.path.endswith("renew")]
    assert batches[0] is None
    assert batches[1:] == [PLACE] * (1500 // RE_ENCRYPT_BATCH_SIZE)
    assert "is not finished, and continues now" in result.out


def test_rotation_begins_again_if_a_server_was_removed_after_the_switch(
    master: FakeMaster, ssoctl: Ssoctl, arguments: list[str]
) -> None:
    master.fake.answers["GET /v1/secret/rotation"] = lambda _: ok(master.rotation() | {"predates_removal": True})
    assert "may have the current secret" in ssoctl("secret", "rotation").out
    assert ssoctl(*arguments).code == 0
    assert master.steps() == ["prepare", *BACKUP_REQUESTS, "switch", *RENEW_REQUESTS, *BACKUP_REQUESTS]


def test_rotation_stops_if_a_server_does_not_have_the_new_secret(master: FakeMaster, ssoctl: Ssoctl, arguments: list[str]) -> None:
    """The values do not change, and the output lists the completed steps."""
    master.left = 0
    refusal = problem(409, "rotation-refused", conditions=["s1 does not hold it"])
    master.fake.answers["POST /v1/secret/rotation/switch"] = refusal
    result = ssoctl(*arguments, "--without", "s2")
    assert result.code == 1
    assert "s1 does not hold it" in result.err
    assert [line.split()[0] for line in result.out.splitlines()] == ["1/5", "2/5"]
    assert master.steps()[-1] == "switch"
    assert master.fake.requests[-1].body == {"without": ["s2"]}


def test_rotation_reports_values_that_cannot_be_decrypted(master: FakeMaster, ssoctl: Ssoctl, arguments: list[str]) -> None:
    """The other values are re-encrypted first."""
    master.damaged = [PLACE]
    result = ssoctl(*arguments)
    assert result.code == 1
    assert "config a/in, field x cannot be decrypted" in result.err
    assert "1 values are still encrypted with a retired secret" in result.err
    assert master.left == 1


def test_secret_rotation_shows_the_progress(master: FakeMaster, ssoctl: Ssoctl) -> None:
    """The output shows the next secret, and how many values are left."""
    master.next = {"key_id": KEY, "created_at": "2026-11-23T10:00:00Z", "backup": None}
    out = ssoctl("secret", "rotation").out
    assert "NO VERIFIED BACKUP YET" in out
    assert "1,500 values" in out


def test_prune_lists_deleted_and_kept_keys_and_requires_yes(master: FakeMaster, ssoctl: Ssoctl) -> None:
    """With --dry-run, nothing is deleted."""
    answer = {"pruned": [OLD_KEY], "kept": [{"key_id": KEY, "reason": "it is young"}]}
    master.fake.answers["POST /v1/secret/prune"] = answer
    assert ssoctl("secret", "prune").code != 0
    assert [request.body["dry_run"] for request in master.fake.requests] == [True]
    dry = ssoctl("secret", "prune", "--dry-run")
    assert f"{OLD_KEY} would be forgotten" in dry.out
    assert f"{KEY} stays: it is young" in dry.out
    done = ssoctl("secret", "prune", "--days", "7", "--keep", "1", "--yes")
    assert f"{OLD_KEY} is forgotten" in done.out
    assert master.fake.requests[-1].body == {"days": 7, "count": 1}
