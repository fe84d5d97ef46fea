"""Stored signatures stay valid: this builds them as docs/reference/formats.md says, without the code that ssod uses for it."""

from __future__ import annotations

import hashlib
from datetime import UTC, datetime, timedelta, timezone
from typing import Any

import pytest
from keys import counting_random, make_keyring

from ssod.core.crypto.envelope import CiphertextPlace
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.state import RightsState, StandaloneHost
from ssod.db.signing.tables import SIGNED_TABLES

KEYRING, RANDOM = make_keyring(1), counting_random()
MOMENT = datetime(2026, 1, 2, 3, 4, 5, 6, tzinfo=UTC)
TIME = '"2026-01-02T03:04:05.000006Z"'
APPLICATION = {
    "description": "é",
    "contact": "",
    "enabled": True,
    "administrators": [],
    "users": ["user:ann"],
    "fields": [{"name": "x", "masked": True}],
    "type": "group",
    "flags": {"tickets_allowed": False, "credential_cache": True},
}
MAPPING = {"external_id": "ANN", "position": 3, "disabled_by_user": False, "disabled_by_administrator": True}

# For each table: the primary key, the other columns, and the text that is hashed.
ROWS: dict[str, tuple[dict[str, Any], dict[str, Any], str]] = {
    "environment": ({"one": 1}, {"disabled_at": None}, "[null]"),
    "server": (
        {"name": "m1"},
        {"address": "m1:7443", "may_become_master": True, "enrolled_at": MOMENT.replace(tzinfo=None)},
        f'["m1:7443",true,{TIME}]',
    ),
    "certificate": (
        {"key": "ab", "serial": "01"},
        {"name": "s1", "expires_at": MOMENT, "revoked_at": MOMENT.astimezone(timezone(timedelta(hours=2)))},
        f'["s1",{TIME},{TIME}]',
    ),
    "role_member": ({"role": "sso_auditor", "principal": "user:ann"}, {}, "[]"),
    "application": (
        {"name": "erp"},
        APPLICATION,
        '["é","",true,[],["user:ann"],[{"masked":true,"name":"x"}],"group",{"credential_cache":true,"tickets_allowed":false}]',
    ),
    "unit_credential": (
        {"unit": "a.service", "credential": "db"},
        {"application": "a", "config": "c", "field": "f"},
        '["a","c","f"]',
    ),
    "config": ({"application": "erp", "name": "in"}, {}, "[]"),
    "mapping": ({"application": "erp", "principal": "user:ann"}, MAPPING, '["ANN",3,false,true]'),
}


@pytest.mark.parametrize("table", SIGNED_TABLES)
def test_a_signature_that_follows_the_specification_is_valid(table: str) -> None:
    key, columns, content = ROWS[table]
    first, second, *_ = *map(str, key.values()), ""
    plaintext, values = (7).to_bytes(8, "big") + hashlib.sha256(content.encode()).digest(), {}
    if kind := {"config": "config", "mapping": "credential"}.get(table):
        values["x"] = KEYRING.encrypt(CiphertextPlace(first, kind, second, "x"), b"pw", RANDOM)
        plaintext += hashlib.sha256(b"x\0pw").digest()[:16]
    signature = KEYRING.encrypt(CiphertextPlace("", f"row {table}", first, second), plaintext, RANDOM)
    signer = RowSigner(RightsState(StandaloneHost(KEYRING)))
    verdict = signer.inspect(SIGNED_TABLES[table], key | columns | {"signature": signature}, values)
    assert verdict.cause is None
    assert verdict.signature is not None
    assert verdict.signature.signed_at == 7
