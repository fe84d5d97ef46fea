"""An import refuses what no other request could store. This decision needs no database."""

from __future__ import annotations

from typing import Any

import msgspec
import pytest

from ssod.export.document import STORE_EXPORT_FORMAT, Store
from ssod.export.rows import exported_store_to_rows, find_import_errors

STORE = {"name": "store", "type": "config_store", "enabled": False, "fields": [{"name": "x"}]}
PEOPLE = STORE | {"name": "people", "type": "individual"}
CONFIG = {"application": "store", "name": "in", "ciphertexts": {}}
MAPPING = {"application": "people", "principal": "user:ann", "external_id": "ann", "ciphertexts": {}}
GRANT = {"application": "store", "unit": "job.service", "credential": "key", "config": "in", "field": "x"}
ROLE = {"role": "sso_auditor", "members": ["user:ann"]}


def errors_of(**sections: Any) -> list[str]:
    store = msgspec.convert({"format": STORE_EXPORT_FORMAT, "applications": [STORE, PEOPLE], **sections}, Store)
    rows = exported_store_to_rows(store, [])
    return list(find_import_errors(store, rows, {each.name: each for each in rows.applications}))


def test_valid_entries_have_no_errors() -> None:
    teams = PEOPLE | {"name": "teams", "type": "group"}
    shared = [MAPPING | {"application": "teams", "principal": f"group:{name}"} for name in "ab"]
    sections = {"configs": [CONFIG], "mappings": [MAPPING, *shared], "roles": [ROLE], "unit_credentials": [GRANT]}
    assert errors_of(applications=[STORE, PEOPLE, teams], **sections) == []


@pytest.mark.parametrize(
    ("section", "entries", "error"),
    [
        ("applications", [STORE, STORE], "is there 2 times"),
        ("applications", [STORE | {"name": "a b"}], "'a b'"),
        ("applications", [STORE | {"fields": [{"name": "a b"}]}], "'a b'"),
        ("applications", [STORE | {"fields": [{"name": "x", "masked": True}, {"name": "x"}]}], "declares a field twice"),
        ("applications", [STORE | {"users": ["ann"]}], "not a valid principal"),
        ("applications", [STORE | {"administrators": ["ann"]}], "not a valid principal"),
        ("roles", [ROLE, ROLE], "is there 2 times"),
        ("roles", [ROLE | {"role": "root"}], "there is no role root"),
        ("roles", [ROLE | {"members": ["ann"]}], "not a valid principal"),
        ("configs", [CONFIG | {"name": "a b"}], "'a b'"),
        ("configs", [CONFIG | {"application": "other"}], "no such application"),
        ("mappings", [MAPPING | {"application": "other"}], "no such application"),
        ("mappings", [MAPPING | {"principal": "group:all"}], "mapping people/group:all: "),
        ("mappings", [MAPPING, MAPPING | {"principal": "user:bob"}], "ann is the account of user:ann"),
        ("disabled_by_user", [{"application": "people", "principal": "user:ann"}], "is not among the mappings"),
        ("unit_credentials", [GRANT | {"credential": ".."}], "is not allowed"),
        ("unit_credentials", [GRANT | {"field": "y"}], "has no field y"),
    ],
)
def test_invalid_entry_is_named(section: str, entries: list[object], error: str) -> None:
    (found,) = errors_of(**{section: entries})
    assert error in found
