"""Playbooks and inventories for earlier releases still work with the present modules, lookups, filters, roles, playbooks and resource agent."""

from __future__ import annotations

import sys
import typing as t
from pathlib import Path

import pytest

sys.path.append(str(Path(__file__).parent))

import collection_surface
from comparison import RELEASES, check, find_breaks
from interface_list import COLLECTION_LIST, InterfaceList


@pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)
def test_collection_keeps_every_released_interface(release: Path) -> None:
    check(release.name, InterfaceList.read(COLLECTION_LIST).offered_by(release.name), collection_surface.surface())


def test_private_plugins_are_not_recorded_as_interfaces() -> None:
    surface = collection_surface.surface()
    names = [place.split()[-1] for place in surface] + surface["module_defaults group/holdfast.sso.sso"]
    assert [name for name in names if name.startswith("_")] == []


def test_a_plugin_says_that_it_is_private_exactly_if_its_name_begins_with_an_underscore() -> None:
    summaries = collection_surface.short_descriptions()
    assert {plugin for plugin, summary in summaries.items() if summary.startswith("Private: ")} == {plugin for plugin in summaries if " _" in plugin}


def test_a_new_plugin_for_the_roles_is_private() -> None:
    released = set(InterfaceList.read(COLLECTION_LIST).places)
    internal = {plugin for plugin, summary in collection_surface.short_descriptions().items() if summary.startswith("Internal")}
    assert internal - released == set()


def filter_surface(function: t.Callable[..., t.Any], name: str = "join") -> dict[str, list[str]]:
    return {f"filter {name}": list(collection_surface.filter_arguments(function))}


RELEASED = filter_surface(lambda host, port, brackets=True: None)


@pytest.mark.parametrize(
    ("function", "expected_error"),
    [
        (lambda address, port, brackets=True: None, None),
        (lambda host, port=7443, brackets=True, scheme="": None, None),
        (lambda host, port: None, "brackets by name: is gone"),
        (lambda host, number, brackets=True: None, "port by name: is gone"),
        (lambda host, port, *, brackets=True: None, "brackets as argument 2: is gone"),
        (lambda host, port, scheme="", brackets=True: None, "brackets as argument 2: is gone"),
        (lambda host, port, brackets=False: None, "the argument brackets defaults to True: is gone"),
        (lambda host, port, brackets=True, *, scheme: None, "needs the argument scheme: is new"),
    ],
)
def test_only_incompatible_arguments_of_a_filter_are_reported(function: t.Callable[..., t.Any], expected_error: str | None) -> None:
    errors = find_breaks(RELEASED, filter_surface(function))
    assert (f"filter join: {expected_error}" in errors) if expected_error else (errors == [])


@pytest.mark.parametrize(
    ("redirects", "expected_error"),
    [
        ({}, ["filter join: is gone"]),
        ({"join": "host_port"}, []),
        ({"join": "joined", "joined": "host_port"}, []),
        ({"join": "mistyped"}, ["filter join: is gone"]),
    ],
)
def test_a_renamed_filter_is_kept_only_by_a_redirect(redirects: dict[str, str], expected_error: list[str]) -> None:
    renamed = filter_surface(lambda host, port, brackets=True: None, "host_port")
    routing = {"filter": {name: {"redirect": f"holdfast.sso.{target}"} for name, target in redirects.items()}}
    assert find_breaks(RELEASED, collection_surface.with_redirects(renamed, routing)) == expected_error
