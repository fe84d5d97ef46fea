"""Programs that follow the user docs of the last release still work: with routes, commands, the Python client, and ssod.toml."""

from __future__ import annotations

import pytest
from comparison import Surface, check, find_breaks, needs, needs_null
from ssod_surface import surface


def test_ssod_still_offers_what_a_release_offered() -> None:
    check("ssod", surface())


@pytest.mark.parametrize(
    ("released", "now", "message"),
    [
        (["--rate"], ["--rate", "--speed"], []),
        (["--rate"], ["--speed"], ["put: --rate: is gone"]),
        ([needs("name")], [], []),
        ([], [needs("name")], ["put: needs name: is new"]),
        ([needs("name")], [needs("title", "name")], []),
        ([needs("name")], [needs("title")], ["put: needs title: is new"]),
        (["a.b: string"], ["a.b: string", needs("a.c")], ["put: needs a.c: is new"]),
        (["a: string"], ["a: string", needs("new.c")], []),
        (["a: string"], ["a: string", needs_null("a")], ["put: needs a caller that expects null for a: is new"]),
        (["a.b: string"], ["a.b: string", needs_null("a")], ["put: needs a caller that expects null for a: is new"]),
        (["ab: string"], ["ab: string", "a: string", needs_null("a")], []),
    ],
)
def test_only_what_breaks_callers_is_reported(released: list[str], now: list[str], message: list[str]) -> None:
    assert find_breaks({"put": released}, {"put": now, "get": []}) == message


def test_a_place_that_is_gone_is_reported_once() -> None:
    released: Surface = {"GET /v1/status": ["answers 200", "query wait"]}
    assert find_breaks(released, {}) == ["GET /v1/status: is gone"]
