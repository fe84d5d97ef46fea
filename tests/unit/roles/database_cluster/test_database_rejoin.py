"""A member that rejoins the database cluster keeps, rewinds or replaces its copy. An error here would lose acknowledged writes."""

from __future__ import annotations

import importlib.util
import sys
from dataclasses import replace
from importlib.machinery import SourceFileLoader
from pathlib import Path
from types import ModuleType
from typing import Any

import pytest

TOOL = Path(__file__).parents[4] / "roles/database_cluster/files/sso-database-rejoin"
TIMELINE_END = 0x5000000  # the end of timeline 1


def load() -> ModuleType:
    loader = SourceFileLoader("sso_database_rejoin", str(TOOL))
    spec = importlib.util.spec_from_loader(loader.name, loader)
    assert spec is not None
    module = importlib.util.module_from_spec(spec)
    sys.modules[loader.name] = module  # dataclasses look there
    loader.exec_module(module)
    return module


tool = load()

PRIMARY = tool.Primary(
    address="192.0.2.1",
    mark="the cluster",
    timeline=2,
    history_file=b"1\t0/5000000\tno recovery target specified\n",
    history=((1, TIMELINE_END),),
    beginning="aa",
    position=0x7000000,
    oldest=0x2000000,
)
COPY = tool.Copy(
    mark="the cluster",
    was_primary=False,
    is_clean=True,
    is_fresh=False,
    is_broken=False,
    timeline=2,
    history=((1, TIMELINE_END),),
    beginning="aa",
    end=0x6000000,
)
OLDER = {"timeline": 1, "history": (), "beginning": ""}


@pytest.mark.parametrize(
    ("copy", "verdict"),
    [
        ({}, "nothing"),
        ({"end": PRIMARY.oldest - 1}, "clone"),  # the next WAL is not available any more
        ({"is_broken": True}, "clone"),
        ({"mark": "", "is_fresh": True}, "clone"),
        ({**OLDER, "end": TIMELINE_END}, "nothing"),
        ({**OLDER, "end": TIMELINE_END + 1}, "rewind"),
        ({**OLDER, "end": TIMELINE_END, "was_primary": True}, "rewind"),
        ({"was_primary": True}, "clone"),  # it was a primary with the same timeline number, but from another promotion
        ({"beginning": "bb"}, "clone"),
        ({"history": ((1, TIMELINE_END - 8),)}, "clone"),
    ],
)
def test_member_keeps_rewinds_or_replaces_its_copy(copy: dict[str, Any], verdict: str) -> None:
    assert tool.decide(replace(COPY, **copy), PRIMARY) == verdict


@pytest.mark.parametrize(
    ("copy", "reason"),
    [
        ({"mark": "another", "is_fresh": False}, "no copy of what the primary 192.0.2.1 has"),
        ({"timeline": 3}, "may hold writes that the primary lacks"),
        ({"end": PRIMARY.position + 1}, "is ahead of the primary"),
        ({**OLDER, "timeline": 0}, "does not contain this copy's timeline"),
    ],
)
def test_copy_is_not_replaced_if_it_may_have_unique_writes(copy: dict[str, Any], reason: str) -> None:
    with pytest.raises(tool.Refusal, match=reason):
        tool.decide(replace(COPY, **copy), PRIMARY)


@pytest.mark.parametrize("copy", [{"is_broken": True}, {"mark": ""}])
def test_member_without_a_primary_starts_only_with_an_intact_copy(copy: dict[str, Any]) -> None:
    assert tool.decide(COPY, None) == "nothing"
    with pytest.raises(tool.Refusal, match="no primary is there"):
        tool.decide(replace(COPY, **copy), None)


class ScriptedMember:
    """A member whose partner gives prepared answers, one for each request."""

    def __init__(self, *answers: list[str]) -> None:
        self.remaining = list(answers)
        settings = {"name": "d1", "members": {"d1": "192.0.2.2", "d2": "192.0.2.1"}, "port": 5432, "login": ""}
        settings |= dict.fromkeys(("binaries", "configuration", "data"), "/nowhere")
        self.member = tool.Member(settings)
        self.member.ask = lambda address, query: self.remaining.pop(0)


PRIMARY_ROW = ["f", "the cluster", "00000002", "0/7000000", "000000020000000000000002"]


def test_member_asks_the_primary_for_its_timeline_and_history() -> None:
    assert ScriptedMember(PRIMARY_ROW, [PRIMARY.history_file.hex()], ["aa"]).member.primary() == PRIMARY


def test_primary_may_lack_the_first_wal_of_its_timeline() -> None:
    assert ScriptedMember(PRIMARY_ROW, [PRIMARY.history_file.hex()], [""]).member.primary().beginning == ""


@pytest.mark.parametrize("after", [[[]], [[PRIMARY.history_file.hex()], []]], ids=["its history", "its WAL"])
def test_primary_that_stops_answering_causes_an_error(after: list[list[str]]) -> None:
    with pytest.raises(RuntimeError, match="and then not what is in its 00000002"):
        ScriptedMember(PRIMARY_ROW, *after).member.primary()


def test_silent_server_or_standby_is_not_a_primary() -> None:
    assert ScriptedMember([]).member.primary() is None
    assert ScriptedMember(["t", "the cluster", "", "", "000000020000000000000002"]).member.primary() is None


@pytest.mark.parametrize(("primary", "is_alone"), [(PRIMARY, False), (None, True)])
def test_member_stays_marked_as_alone_until_it_sees_another_primary(tmp_path: Path, primary: Any, is_alone: bool) -> None:
    settings = {"name": "d1", "members": {"d1": "192.0.2.2", "d2": "192.0.2.1"}, "port": 5432, "login": "", "binaries": "/nowhere"}
    member = tool.Member({**settings, "configuration": str(tmp_path), "data": str(tmp_path / "data")})
    for directory in ("conf.d", "data/global", "data/pg_wal"):
        (tmp_path / directory).mkdir(parents=True)
    (tmp_path / "data/global/pg_control").touch()
    member.alone.touch()
    member.runs, member.copy, member.primary = lambda: False, lambda: COPY, lambda: primary
    assert tool.rejoin(member, may_clone=False) == 0
    assert member.alone.exists() is is_alone


# A fake pg_controldata. It prints German text on a host with a German locale. The copy's WAL segments are four times as long as usual.
CONTROLDATA = """#!/bin/sh
[ "$LC_ALL" = C ] || { echo 'Datenbank-Cluster-Status: heruntergefahren'; exit; }
cat <<'END'
Database cluster state:               shut down
Latest checkpoint location:           0/9000028
Latest checkpoint's TimeLineID:       2
Minimum recovery ending location:     0/0
Min recovery ending loc's timeline:   0
Bytes per WAL segment:                67108864
END
"""


@pytest.fixture
def german_member(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Any:
    """A member with a German locale. Its timeline 2 begins at 0/5000000, which is in the middle of a segment."""
    for directory in ("data/pg_wal", "data/base/1"):
        (tmp_path / directory).mkdir(parents=True)
    (tmp_path / "pg_controldata").write_text(CONTROLDATA)
    (tmp_path / "pg_controldata").chmod(0o755)
    (tmp_path / "data/pg_wal/00000002.history").write_text("1\t0/5000000\tno recovery target specified\n")
    with (tmp_path / "data/pg_wal/000000020000000000000001").open("wb") as wal:
        wal.seek(0x1000000)
        wal.write(b"\xaa" * tool.BEGINNING)
    monkeypatch.setenv("LC_ALL", "de_DE.UTF-8")
    settings = {"name": "d1", "members": {"d1": "192.0.2.2", "d2": "192.0.2.1"}, "port": 5432, "login": "", "binaries": str(tmp_path)}
    return tool.Member({**settings, "configuration": str(tmp_path), "data": str(tmp_path / "data")})


def test_copy_is_read_with_any_locale_and_wal_segment_size(german_member: Any) -> None:
    copy = german_member.copy()
    assert (copy.was_primary, copy.timeline, copy.end) == (True, 2, 0x9000028)
    assert copy.beginning == "aa" * tool.BEGINNING


def test_primary_is_queried_with_our_wal_segment_size(german_member: Any) -> None:
    """Both members have copies of the same database cluster, so their segments have the same size."""
    queries: list[str] = []
    answers = [PRIMARY_ROW, [PRIMARY.history_file.hex()], ["aa"]]
    german_member.ask = lambda address, query: [queries.append(query), answers.pop(0)][1]
    assert german_member.primary().oldest == 2 * 64 * 1024 * 1024
    assert "pg_wal/000000020000000000000001', 16777216," in queries[-1]
