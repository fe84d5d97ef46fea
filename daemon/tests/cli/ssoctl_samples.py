"""Sample answers of a healthy ssod, and sample inputs, for the tests of `ssoctl`."""

from __future__ import annotations

import base64
import hashlib
from typing import Any

from fake_ssod import Reply, Request, ok, problem

KEY = "a1" * 16
OLD_KEY = "b2" * 16
ENVIRONMENT = "6a5c1f3e-0000-4000-8000-000000000001"
APPLICATION = {
    "name": "billing",
    "description": "Billing",
    "contact": "team@example",
    "enabled": True,
    "administrators": ["group:billing-admins"],
    "users": ["certificate:web1"],
    "fields": [{"name": "host", "masked": False}, {"name": "password", "masked": True}],
    "version": 7,
}
MAPPING = {
    "principal": "user:alice",
    "external_id": "A1",
    "position": 2,
    "enabled": False,
    "disabled_by_user": True,
    "disabled_by_administrator": True,
    "fields": ["password"],
    "key_id": KEY,
    "version": 3,
    "updated_at": "2026-11-23T10:00:00Z",
}
ACTIVATED = {
    "changed": True,
    "master": "m2",
    "epoch": 4,
    "servers": [
        {"name": "s1", "reachable": True, "attached": True, "key_id": KEY, "epoch": 4, "seconds": 0.125, "detail": None},
        {
            "name": "m1",
            "reachable": False,
            "attached": False,
            "key_id": None,
            "epoch": None,
            "seconds": 10,
            "detail": "timed out",
        },
    ],
}
VALID_CONFIG = """
[server]
name = "m1"
address = "m1.example:7443"
[database]
url = "sqlite:////{database}"
[access]
sso_administrators = ["group:sso-admins"]
"""
PASSPHRASE = "canary-7c2e-passphrase"
BACKUP = b"age-encryption.org/v1\n\x00\xff"
ABOUT = {
    "format": "holdfast backup 1",
    "environment_id": ENVIRONMENT,
    "current_key_id": KEY,
    "key_ids": [KEY],
    "made_at": "2026-11-23T10:00:00Z",
    "made_by": "m1",
    "protection": "passphrase",
    "reminder": "the usual",
    "sha256": hashlib.sha256(BACKUP).hexdigest(),
}
VERIFY = "POST /v1/secret/backup/verify"


def status_document(**server: object) -> dict[str, Any]:
    """The answer of GET /v1/status on a healthy standby. `server` replaces some of its values."""
    return {
        "server": {
            "name": "s1",
            "version": "0.1.0",
            "state": "attached",
            "since": "2026-11-23T10:00:00Z",
            "sentence": "attached: master m1, epoch 3",
            "key_id": KEY,
            "sealed_key_id": KEY,
            "epoch": 3,
            "master": "m1",
            "mastership": "passive",
            "managed_by": "operator",
            "mandate": True,
            "may_become_master": True,
            "unfit": [],
            "can_encrypt": True,
            "can_decrypt": True,
            "certificate_expires_at": "2027-11-23T10:00:00Z",
            "certificate": {"days_left": 365},
            "uptime_seconds": 12,
            **server,
        },
        "database": {"reachable": True, "kind": "postgresql", "detail": None, "schema_fits": True},
        "environment": {
            "id": ENVIRONMENT,
            "master": "m1",
            "epoch": 3,
            "current_key_id": KEY,
            "backup_verified_at": "2026-11-23T10:00:00Z",
            "backup_place": "m1:/b",
        },
        "servers": [
            server_document("m1", key_id=KEY, sealed_key_id=KEY),
            server_document("s1", key_id=KEY, sealed_key_id=OLD_KEY),
            server_document("s2", may_become_master=False, attached=False, standing="detached"),
        ],
        "rights": {"checked": True, "ever_checked": True, "rejected": 0},
    }


def server_document(name: str, **members: object) -> dict[str, Any]:
    return {
        "name": name,
        "address": f"{name}.example:7443",
        "may_become_master": True,
        "attached": True,
        "standing": "attached",
        "key_id": None,
        "sealed_key_id": None,
        "epoch": 3,
        "version": "0.1.0",
        "last_seen": "2026-11-23T10:00:00Z",
        **members,
    }


def master_document(**members: object) -> dict[str, Any]:
    return {
        "this_server": "m1",
        "master": "m1",
        "epoch": 3,
        "mastership": "active",
        "may_become_master": True,
        "sentence": "attached: this server is the master",
        **members,
    }


def verify_backup(request: Request) -> Reply:
    """Accept only a backup that the fake ssod has created."""
    data = base64.b64decode(request.body["backup"], validate=True)
    if data != BACKUP:
        return problem(422, "backup-damaged")
    digest = hashlib.sha256(data).hexdigest()
    return ok({"environment_id": ENVIRONMENT, "current_key_id": KEY, "key_ids": [KEY], "sha256": digest})
