"""The text of `config edit` gives back every value, and refuses what YAML would change."""

from __future__ import annotations

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from ssod.cli.data.config_edit import merge_values
from ssod.cli.formats.csv_reader import InputLineError
from ssod.cli.formats.values_yaml import read_values, write_values

PIECES = st.sampled_from([*"\n\n\r\t #:'\"\\|>-!&*%@{[~0a\0\x85\u2028\ufeff\xa0ü😀", "yes", "---", "null"])


@settings(derandomize=True, max_examples=400, deadline=None, database=None)
@given(st.dictionaries(st.sampled_from(["a", "0", "no", "b.c"]), st.lists(PIECES, max_size=8).map("".join)))
def test_every_value_comes_back(values: dict[str, str]) -> None:
    assert read_values(write_values(values.items()).encode(), values.items()) == values


@pytest.mark.parametrize(
    "line",
    [
        *("p: canary # 1", "p: #canary", "p: !canary x", "p: &canary x", "p: *canary", "p: [canary]", "p: {canary}", "p:canary"),
        *("p: canary\n  more", "p: 'canary\n  more'", "p: canary\np: 2", "p: a: canary", "p: 'canary", "p: a\nthe canary: b"),
        *(r'p: "canary\tom"', r'p: "canary\nick"', r'p: "canary\rita"', r'p: "canary\bob"'),
        *(r'p: "canary!\tQ"', r'p: "canary\n#"', r'p: "canary\_svc"', r'p: "canary\/x"', r'p: "canary\x41"', "p: |"),
        'a: ü😀\r\nb: c\r\np: "canary\\t"',
    ],
)
def test_line_that_yaml_would_change_is_refused_without_its_value(line: str) -> None:
    with pytest.raises(InputLineError) as caught:
        read_values(f"{line}\n".encode())
    assert "canary" not in caught.value.message


def test_escapes_that_people_mean_are_accepted() -> None:
    assert read_values(rb'p: "CORP\\tom \"caf\u00e9\""' + b"\nq: 'a\\t'\n") == {"p": 'CORP\\tom "café"', "q": "a\\t"}


def test_value_that_was_shown_with_escapes_can_be_edited() -> None:
    stored = [("table", "host\tport\nold\t1\n")]
    assert read_values(write_values(stored).replace("old", "new").encode(), stored) == {"table": "host\tport\nnew\t1\n"}


def test_missing_space_is_named_with_its_line() -> None:
    with pytest.raises(InputLineError, match="space after the colon") as caught:
        read_values(b"user: a\npassword:value\nhost: b\n")
    assert caught.value.line == 2


def test_merge_drops_only_what_the_other_has_not_changed() -> None:
    lines, notes = merge_values(dict.fromkeys("abcd", "old"), {"b": "ours", "c": "old"}, {"a": "theirs", "d": "old"})
    assert (sorted(lines), len(notes)) == ([("a", "theirs"), ("b", "ours")], 3)
