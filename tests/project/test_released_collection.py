"""Playbooks and inventories that follow the user docs of the last release still work with the present modules, lookups, roles, playbooks and resource agent."""

from __future__ import annotations

import sys
from pathlib import Path

sys.path.append(str(Path(__file__).parent))

import collection_surface
from comparison import check


def test_collection_keeps_every_released_interface() -> None:
    check("collection", collection_surface.surface())


def test_private_plugins_are_not_recorded_as_interfaces() -> None:
    surface = collection_surface.surface()
    names = [place.split()[-1] for place in surface] + surface["module_defaults group/holdfast.sso.sso"]
    assert [name for name in names if name.startswith("_")] == []


def test_a_plugin_says_that_it_is_private_exactly_if_its_name_begins_with_an_underscore() -> None:
    summaries = collection_surface.short_descriptions()
    assert {plugin for plugin, summary in summaries.items() if summary.startswith("Private: ")} == {plugin for plugin in summaries if " _" in plugin}
