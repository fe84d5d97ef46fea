"""Placeholders in values are found, and named unless they may be a part of a password."""

from __future__ import annotations

import pytest

from ssod.entsso.placeholders import find_placeholder_problem


@pytest.mark.parametrize("value", ["$(Db.Password)", "${Host}", "#{Host}", "__Host__", "{{ host }}"])
def test_placeholder_is_named(value: str) -> None:
    assert f"Pin has the placeholder {value}:" in str(find_placeholder_problem("Pin", value))


def test_rest_of_the_value_is_not_quoted() -> None:
    assert "has the placeholder $(Host), $(Db):" in str(find_placeholder_problem("Pin", "Server=$(Host);Database=$(Db);Pwd=x"))
    assert "Pin has what looks like a placeholder:" in str(find_placeholder_problem("Pin", "k9$(fz)Q"))


@pytest.mark.parametrize("value", ["pa$$(word", "$(1+2)", "$2b$12$abc", "%SourceFileName%.xml", "a__b__c", '{"a": {"b": 1}}'])
def test_ordinary_value_is_not_a_placeholder(value: str) -> None:
    assert find_placeholder_problem("Pin", value) is None
