# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""restore_database.yml takes the newest snapshot, and never an older or emptied one by itself."""

from __future__ import annotations

import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.restore_snapshot import choose_snapshot, snapshot_sources

Fields = dict[str, t.Any]
OWN, REMOTE = "/var/lib/ssod/snapshots", "offsite:bucket"
PLAN: Fields = {"server": "m1", "environments": {"3f9c01d2-aa": {}}, "saved_places": []}


def name(number: int, environment: str = "3f9c01d2") -> str:
    """The clock runs backwards, so that only the counter has the right order."""
    return f"production-{environment}-2026010{9 - number}T000000Z-{number}.snapshot"


def found(place: str, number: int, environment: str = "3f9c01d2", **changes: t.Any) -> Fields:
    file = name(number, environment)
    return {"name": file, "source": f"{place}/{file}", "order": [number], "taken_at": "2026-01-01T00:00:00Z", "complete": True, "loss": None, **changes}


def choose(wanted: str = "", plan: Fields = PLAN, unread: t.Sequence[str] = (), **hosts: list[Fields]) -> Fields:
    errors = [{"source": each, "error": "timeout"} for each in unread]
    return choose_snapshot({host: {"snapshots": files, "errors": errors} for host, files in hosts.items()}, wanted, plan)


def labels(result: Fields) -> list[str]:
    return [each["label"] for each in result["copies"]]


def test_all_copies_of_the_newest_are_tried_and_a_cut_off_one_last() -> None:
    result = choose(m2=[found(OWN, 1), found(OWN, 2)], m1=[found(OWN, 2, complete=False), found(REMOTE, 2), found(REMOTE, 3, "01234000")])
    assert labels(result) == [f"{REMOTE}/{name(2)}", f"server m2/{name(2)}", f"server m1/{name(2)}"]
    assert result["previous"] == name(1)


@pytest.mark.parametrize(("wanted", "number"), [(name(1), 1), ("server m2", 2), (f"server m2/{name(1)}", 1)])
def test_name_or_server_chooses_an_older_one(wanted: str, number: int) -> None:
    assert labels(choose(wanted, m1=[found(OWN, 3)], m2=[found(OWN, 1), found(OWN, 2)])) == [f"server m2/{name(number)}"]


def test_file_on_the_control_node_needs_no_list(tmp_path: pathlib.Path) -> None:
    (file := tmp_path / "saved").touch()
    assert choose(str(file))["copies"] == [{"host": "m1", "path": str(file), "label": str(file)}]


def test_unknown_name_is_refused_with_the_newest_one() -> None:
    (error,) = choose(name(5), m1=[found(OWN, 1)])["errors"]
    assert error.endswith(f"The newest one is {name(1)}")


def test_snapshot_that_lacks_values_must_be_named() -> None:
    files = [found(OWN, 1), found(OWN, 2, loss={"sentence": "2 values have vanished", "kept": name(1)})]
    for wanted in ("", "server m1"):
        assert f"has them, add -e sso_snapshot={name(1)}" in choose(wanted, m1=files)["errors"][1]
    assert choose(name(2), m1=files)["errors"] == []
    assert choose("mistyped.snapshot", m1=files)["errors"][0].endswith(f"before values vanished is {name(1)}")


def test_dead_place_is_a_warning_unless_it_has_a_newer_snapshot() -> None:
    assert choose(unread=[REMOTE], m1=[found(OWN, 1)])["warnings"] == [f"{REMOTE} cannot be read: timeout"]
    saved = {"kind": "rclone", "name": REMOTE, "snapshot": name(2), "taken_at": "2026-01-02T00:00:00Z"}
    result = choose(plan=PLAN | {"saved_places": [saved]}, unread=[REMOTE], m1=[found(OWN, 1)])
    assert f"has saved the newer snapshot {name(2)}" in result["errors"][0]


def test_servers_with_two_environments_need_a_name() -> None:
    plan = PLAN | {"environments": {"3f9c01d2-aa": {}, "01234000-bb": {}}}
    assert "several environments" in choose(plan=plan, m1=[found(OWN, 1), found(OWN, 2, "01234000")])["errors"][0]


def test_snapshot_of_a_test_recovery_is_not_taken_for_the_newest() -> None:
    of_test = found(REMOTE, 2, name="production.recovered.20260102T000000Z-3f9c01d2-20260109T000000Z-2.snapshot")
    (error,) = choose(m1=[found(REMOTE, 1), of_test])["errors"]
    assert error.endswith(f"-e sso_snapshot={name(1)} or {of_test['name']}")


def test_every_host_searches_its_directories_and_one_the_remotes() -> None:
    places = ["/mnt/nfs", REMOTE]
    assert snapshot_sources(places, "", reads_remotes=True) == [OWN, *places]
    assert snapshot_sources(places, "server m2", reads_remotes=False) == [OWN, "/mnt/nfs"]
    assert snapshot_sources(places, "other:bucket", reads_remotes=True) == ["other:bucket"]
