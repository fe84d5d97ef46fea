# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which snapshot a drill or a recovery uses, and which one it offers instead. The scenario `snapshots` has the real messages of ssoctl."""

from __future__ import annotations

import hashlib
import json
import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.snapshot_source import (
    snapshot_choice,
    snapshot_faults,
    snapshot_recovery_id,
)

ID, OWN = "0123abcd-0000", "/var/lib/ssod/snapshots"
NAME = "prod-0123abcd-20261227T110000Z-99.snapshot"
KINDS = {"s": "server", "/": "directory", "b": "rclone"}
DOWN = {"item": "m1", "reachable": False}


def server(name: str, mastership: str = "active", places: dict[str, str | None] | None = None) -> dict[str, t.Any]:
    """`places` has the time of each place's newest snapshot."""
    listed = [{"name": place, "kind": KINDS[place[0]], "snapshot": at and NAME, "taken_at": at} for place, at in (places or {}).items()]
    return {"item": name, "server": {"mastership": mastership}, "environment": {"id": ID}, "snapshots": None if places is None else {"places": listed}}


def chosen(wanted: str, *asked: dict[str, t.Any], listing: str = "") -> tuple[str, str]:
    choice = snapshot_choice(wanted, asked, listing)
    return choice["host"], choice["source"] or choice["reason"]


@pytest.mark.parametrize(
    ("places", "source"),
    [
        ({"server m1": "3", "/mnt": "1", "bucket:a": "2"}, "bucket:a"),
        ({"server m1": "3", "/mnt": "2", "bucket:a": "1"}, "/mnt"),
        ({"/mnt": "2", "bucket:a": "2", "bucket:b": "2"}, "bucket:a"),
        ({"server m2": "3", "server m1": "2", "bucket:a": None}, OWN),
    ],
)
def test_drill_prefers_the_newest_snapshot_outside_the_servers(places: dict[str, str | None], source: str) -> None:
    assert chosen("", server("m2", "passive", places), server("m1", places=places)) == ("m1", source)


def test_standby_reads_the_place_if_the_master_is_down() -> None:
    assert chosen("", DOWN, server("m2", "passive", {"server m1": "3", "server m2": "2"})) == ("m2", OWN)


def test_plain_server_reads_no_place_because_it_has_none() -> None:
    plain = server("s1") | {"server": {"mastership": "passive", "may_become_master": False}}
    assert chosen("", DOWN, plain, server("s2", "passive", {"server s2": "2"})) == ("s2", OWN)


def test_choice_says_why_there_is_no_snapshot() -> None:
    assert chosen("", server("m1")) == ("", "snapshots are off on m1")
    assert chosen("", server("m1", places={"server m1": None})) == ("", "no place has one yet")
    assert chosen("", DOWN)[1].startswith("no server answers")
    assert "write PLACE/NAME" in chosen(NAME, server("m2", "passive"))[1]
    assert "no place lists it" in chosen(NAME, server("m1"), listing='{"places": []}')[1]


def test_name_is_found_in_a_place_that_lists_it() -> None:
    places = [{"name": "bucket:a", "kind": "rclone", "snapshots": []}, {"name": "server m2", "kind": "server", "snapshots": [{"name": NAME}]}]
    assert chosen(NAME, server("m1"), listing=json.dumps({"places": places})) == ("m2", f"{OWN}/{NAME}")


def test_place_is_taken_as_it_is_written() -> None:
    assert chosen(f"old:bucket/{NAME}", server("m1")) == ("m1", f"old:bucket/{NAME}")
    assert chosen("server m2", server("m1")) == ("m2", OWN)


def test_file_needs_no_server_if_a_backup_names_the_environment(tmp_path: pathlib.Path) -> None:
    file, about = tmp_path / NAME, tmp_path / "backup.about.json"
    file.touch()
    about.write_text(json.dumps({"made_at": "1", "environment_id": ID}))
    assert snapshot_choice(str(file), [DOWN], "", [str(about)]) == {"source": str(file), "host": "", "place": "", "environment_id": ID, "reason": ""}
    assert snapshot_choice(str(file), [DOWN])["source"] == ""


def refused(message: str) -> dict[str, t.Any]:
    return {"rc": 1, "stdout": "", "stderr": f"ssoctl: {message}"}


def test_refusal_of_a_place_offers_an_argument() -> None:
    fetch = refused(f"the snapshot {OWN}/x is refused: it is cut off\n  next: use the one before it: {OWN}/{NAME}")
    assert snapshot_faults(OWN, "v", fetch, {"proof": {}}, {"host": "m2", "place": "server m2"}) == [
        f"the snapshot {OWN}/x is refused: it is cut off",
        f"""to use the one before it, add -e '{{"v":"server m2/{NAME}"}}'""",
    ]


def test_place_with_several_environments_offers_an_argument_for_each() -> None:
    fetch = refused("b:x has snapshots of several environments\n  - b:x/a.snapshot\n  - b:x/b.snapshot\n  next: name one of these")
    assert snapshot_faults("b:x", "v", fetch, {})[1:] == ["-e v=b:x/a.snapshot", "-e v=b:x/b.snapshot", "next: name one of these"]


def test_failed_proof_is_a_fault_of_the_snapshot_but_a_missing_key_is_not() -> None:
    fetch = {"rc": 0, "stdout": json.dumps({"source": "b:x/2", "previous": "b:x/1"})}
    assert snapshot_faults("b:x", "v", fetch, {"proof": {}}) == []
    assert snapshot_faults("b:x", "v", fetch, {"missing": "no passphrase"}) == ["no passphrase"]
    assert snapshot_faults("b:x", "v", fetch, {"refused": "ssoctl: ssoctl: a value is damaged"}) == [
        "the snapshot b:x/2 is refused: a value is damaged",
        "to use the one before it, add -e v=b:x/1",
    ]


def write_snapshot(directory: pathlib.Path, hour: int, content: bytes = b"content", environment: str = "0123abcd") -> pathlib.Path:
    path = directory / f"prod-{environment}-20261227T{hour:02}0000Z-99.snapshot"
    path.write_bytes(b"holdfast snapshot 1 %016d %s\n%s" % (99, hashlib.sha256(b"content").hexdigest().encode(), content))
    return path


def test_file_is_followed_by_the_newest_earlier_good_file_of_its_environment(tmp_path: pathlib.Path) -> None:
    oldest, good, _damaged = write_snapshot(tmp_path, 1), write_snapshot(tmp_path, 2), write_snapshot(tmp_path, 3, b"other")
    _foreign, bad, _later = write_snapshot(tmp_path, 4, environment="ffffffff"), write_snapshot(tmp_path, 5), write_snapshot(tmp_path, 6)
    fetch = refused("the snapshot /copy/x is refused: it is cut off\n  next: /copy has no good snapshot before it; try another place")
    assert snapshot_faults(str(bad), "v", fetch, {}) == [f"the snapshot {bad} is refused: it is cut off", f"to use the one before it, add -e v={good}"]
    assert snapshot_faults(str(oldest), "v", fetch, {})[1] == "there is no good snapshot before it; try another place"


def test_file_is_followed_by_the_one_with_the_next_lower_counter_that_lacks_no_values(tmp_path: pathlib.Path) -> None:
    def write(hour: int, counter: int, **more: object) -> pathlib.Path:
        path, rest = write_snapshot(tmp_path, hour), json.dumps({"counter": 2_000_000_000 + counter, **more}).encode() + b"\n"
        path.write_bytes(b"holdfast snapshot 1 %016d %s\n%s" % (99, hashlib.sha256(rest).hexdigest().encode(), rest))
        return path

    _older, good, _emptied, bad = write(9, 1), write(8, 2), write(2, 3, loss={"kept": "x"}), write(3, 4)
    assert snapshot_faults(str(bad), "v", refused("it is cut off"), {})[1] == f"to use the one before it, add -e v={good}"


def test_place_whose_newest_snapshot_lacks_values_offers_an_argument_for_the_kept_one() -> None:
    fetch = refused(f"the newest snapshot in {OWN} lacks values\n  - {OWN}/{NAME}\n  next: name the snapshot that you want")
    assert snapshot_faults(OWN, "v", fetch, {}, {"host": "m2", "place": "server m2"})[1] == f"""-e '{{"v":"server m2/{NAME}"}}'"""


def test_recovery_is_known_by_its_place_or_by_the_content_of_its_file(tmp_path: pathlib.Path) -> None:
    assert snapshot_recovery_id("b:x") == snapshot_recovery_id("b:x/") != snapshot_recovery_id("b:y")
    file = write_snapshot(tmp_path, 1)
    first = snapshot_recovery_id(str(file))
    assert snapshot_recovery_id(str(write_snapshot(tmp_path, 2))) == first
    file.write_bytes(b"holdfast snapshot 1 another\n")
    assert snapshot_recovery_id(str(file)) != first
