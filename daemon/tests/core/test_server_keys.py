"""The list of the servers' keys, and the rule that tells the certificate of ssod from others."""

from typing import NamedTuple

import pytest

from ssod.core.server_keys import ServerKeys, parse_server_keys, ssod_certificate_problem

KEY, OTHER = "a" * 64, "b" * 64


class Presented(NamedTuple):
    key: str
    has_ssod_mark: bool


@pytest.mark.parametrize(
    ("has_mark", "listed", "counts"),
    [
        (True, None, True),
        (False, None, False),
        (False, {KEY: "m1"}, True),
        (True, {OTHER: "m1"}, False),
        (True, {}, False),
    ],
)
def test_the_mark_counts_only_without_a_list(has_mark: bool, listed: ServerKeys | None, counts: bool) -> None:
    assert (ssod_certificate_problem(Presented(KEY, has_mark), listed) is None) == counts


def test_a_server_may_have_several_keys() -> None:
    assert parse_server_keys(f"# a comment\n\n{KEY} m1\r\n{OTHER} m1\n") == {KEY: "m1", OTHER: "m1"}


@pytest.mark.parametrize("line", [KEY, f"{KEY[1:]} m1", f"m1 {KEY}", f"{KEY} m1 m2"])
def test_a_wrong_line_is_refused_with_its_number(line: str) -> None:
    with pytest.raises(ValueError, match="line 2 "):
        parse_server_keys(f"{OTHER} m2\n{line}\n")
