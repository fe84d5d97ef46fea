"""Programs that were written for a release still work: with routes, commands, the Python client, and ssod.toml."""

from __future__ import annotations

from functools import cache
from pathlib import Path

import pytest
from comparison import RELEASES, Surface, check, find_breaks, needs, needs_null
from interface_list import COLLECTION_LIST, SSOD_LIST, InterfaceList
from ssod_surface import surface

today = cache(surface)


def test_a_release_is_recorded() -> None:
    assert RELEASES


@pytest.mark.parametrize("file", [SSOD_LIST, COLLECTION_LIST], ids=lambda file: file.name)
def test_list_has_exactly_the_releases_with_data(file: Path) -> None:
    assert sorted(InterfaceList.read(file).releases) == [release.name for release in RELEASES]


def test_list_returns_what_each_release_offered(tmp_path: Path) -> None:
    """Lines and places come, go and come back. A place may have no lines."""
    surfaces: dict[str, Surface] = {
        "z": {"put": ["a", "b"], "get": [], "list": ["a"]},
        "y": {"put": ["a", "c"], "get": ["a"]},
        "x": {"put": ["b", "c"], "get": [], "list": []},
        "w": {"list": ["a"]},
    }
    interfaces = InterfaceList()
    for release, offered in surfaces.items():
        interfaces.add_release(release, offered)
    interfaces.write(tmp_path / "list.json")
    assert {release: InterfaceList.read(tmp_path / "list.json").offered_by(release) for release in surfaces} == surfaces


@pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)
def test_ssod_still_offers_what_a_release_offered(release: Path) -> None:
    check(release.name, InterfaceList.read(SSOD_LIST).offered_by(release.name), today())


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
