"""Which principals an application of each type can map, and which mapping belongs to a caller."""

from __future__ import annotations

import pytest

from ssod.core.access import Caller
from ssod.core.limits import MAX_MAPPING_PRINCIPAL_LENGTH
from ssod.core.mappings import (
    external_id_problem,
    mapping_problem,
    principals_for_mapping_lookup,
    requires_unique_external_ids,
    strip_surrounding_space,
    supports_mappings,
)

ALICE = Caller("user:alice", frozenset({"user:alice", "group:staff"}))
JOB = Caller("certificate:job", frozenset({"certificate:job"}))
LONG = "certificate:" + "n" * MAX_MAPPING_PRINCIPAL_LENGTH


@pytest.mark.parametrize(
    ("kind", "fitting", "others"),
    [
        ("individual", ["user:a", "certificate:a"], ["group:a", "a", "unit:a.service", "user:", "user: a", LONG, ""]),
        ("group", ["user:a", "certificate:a", "group:a"], ["a", "unit:a.service", LONG]),
        ("host_group", ["certificate:a", "user:a", "group:a"], ["a", "unit:a.service", LONG]),
        ("config_store", [], ["user:a", "certificate:a", "group:a"]),
    ],
)
def test_application_type_decides_which_principals_can_be_mapped(kind: str, fitting: list[str], others: list[str]) -> None:
    assert [mapping_problem(kind, {"pin"}, principal, ["pin"]) for principal in fitting] == [None] * len(fitting)
    assert all(mapping_problem(kind, {"pin"}, principal, []) for principal in others)


@pytest.mark.parametrize("copied", ["A 1 ", "\u200eA 1", "\ufeffA 1\u200b", "A 1\u00a0\r\n", "\u202aA 1\u202c \u200e"])
def test_invisible_characters_around_an_account_are_removed(copied: str) -> None:
    assert strip_surrounding_space(copied) == "A 1"


def test_an_account_with_a_lost_backslash_is_refused_unless_it_is_stored() -> None:
    """JSON reads "CORP\\tom" with a tab."""
    assert r"write \\ for a backslash" in str(external_id_problem("CORP\tom", "CORP\\tom"))
    assert external_id_problem("CORP\\tom", None) is external_id_problem("CORP\tom", "CORP\tom") is None


def test_undeclared_fields_are_refused() -> None:
    problem = mapping_problem("individual", {"pin", "password"}, "user:a", ["pin", "b", "a"])
    assert problem == "the application has no field a, b"


def test_application_type_decides_about_mappings_and_exclusive_accounts() -> None:
    """Only individual applications limit an external account to one principal. A configuration store has no mappings."""
    kinds = ("individual", "group", "host_group", "config_store")
    assert [requires_unique_external_ids(kind) for kind in kinds] == [True, False, False, False]
    assert [supports_mappings(kind) for kind in kinds] == [True, True, True, False]


def test_application_type_decides_whose_mappings_apply_to_a_caller() -> None:
    """Depending on the type, this is the user alone, also the user's groups, or also the host."""
    assert principals_for_mapping_lookup("individual", ALICE, "s1") == {"user:alice"}
    assert principals_for_mapping_lookup("individual", JOB, "s1") == {"certificate:job"}
    assert principals_for_mapping_lookup("group", ALICE, "s1") == {"user:alice", "group:staff"}
    assert principals_for_mapping_lookup("host_group", ALICE, "s1") == {"certificate:s1", "user:alice", "group:staff"}
    assert principals_for_mapping_lookup("host_group", JOB, "s1") == {"certificate:job"}
