"""`ssoctl secret generate` and `show` print key ids, but no keys."""

from __future__ import annotations

import json

from fake_ssod import FakeSsod, problem
from ssoctl_harness import Ssoctl
from ssoctl_samples import ENVIRONMENT, KEY, OLD_KEY

SECRET = {
    "environment_id": ENVIRONMENT,
    "current_key_id": KEY,
    "epoch": 3,
    "generated_at": "2026-11-23T10:00:00Z",
    "keys": [
        {"key_id": KEY, "created_at": "2026-11-23T10:00:00Z", "state": "current"},
        {"key_id": OLD_KEY, "created_at": "2025-11-23T10:00:00Z", "retired_at": "2026-11-23T10:00:00Z", "state": "retired"},
    ],
    "held_key_ids": [KEY],
    "sealed_key_id": OLD_KEY,
    "backup": {
        "key_id": KEY,
        "verified_at": "2026-11-23T11:00:00Z",
        "place": "m1:/b",
        "sha256": "00",
        "protection": "passphrase",
    },
}


def test_show_lists_keys_and_whether_this_server_has_them(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/secret"] = SECRET
    lines = ssoctl("secret", "show").out.splitlines()
    assert next(line for line in lines if line.startswith(KEY)).split()[1:] == ["current", "2026-11-23T10:00:00Z", "-", "yes"]
    retired = next(line for line in lines if line.startswith(OLD_KEY)).split()
    assert retired[1:] == ["retired", "2025-11-23T10:00:00Z", "2026-11-23T10:00:00Z", "no"]
    assert any("current, verified 2026-11-23T11:00:00Z at m1:/b" in line for line in lines)
    assert json.loads(ssoctl("secret", "show", "--json").out) == SECRET


def test_show_reports_that_there_is_no_secret_yet(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    empty: dict[str, object] = {
        "current_key_id": None,
        "generated_at": None,
        "keys": [],
        "held_key_ids": [],
        "sealed_key_id": None,
        "backup": None,
    }
    fake.answers["GET /v1/secret"] = SECRET | empty
    out = ssoctl("secret", "show").out
    assert "none: not generated yet" in out and "NONE VERIFIED" in out


def test_generate_tells_the_user_to_make_a_backup(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["POST /v1/secret/generate"] = SECRET | {"backup": None}
    result = ssoctl("secret", "generate")
    assert result.code == 0
    assert KEY in result.out and "ssoctl secret backup" in result.out
    assert fake.requests[0].body == {}
    assert json.loads(ssoctl("secret", "generate", "--json").out)["current_key_id"] == KEY


def test_generate_fails_if_a_secret_already_exists(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["POST /v1/secret/generate"] = problem(409, "secret-exists")
    assert ssoctl("secret", "generate").code == 1
