"""A group of a process counts only if the name service lists its user there, or if its unit names the group."""

from __future__ import annotations

import asyncio
import grp
import os
from pathlib import Path

import pytest
from simulation import FakeClock

from ssod.api.callers import CallerResolver, UserGroups, look_up_unit_groups, look_up_user_groups
from ssod.api.connection_peer import LoopbackPeer, Peer, UnixPeer
from ssod.system.nss import UnixUser

ROOT_GROUP = (0, grp.getgrgid(0).gr_name)


@pytest.mark.parametrize(
    ("peer", "principals"),
    [
        pytest.param(UnixPeer(1, frozenset({1, 7, 8}), "job.service"), {"user:ann", "group:staff", "group:named"}, id="in a unit"),
        pytest.param(UnixPeer(1, frozenset({1, 7, 8})), {"user:ann", "group:staff"}, id="in no unit"),
        pytest.param(LoopbackPeer(None), set(), id="unknown user"),
    ],
)
def test_caller_has_a_group_of_its_unit_only_if_its_process_has_it_too(peer: Peer, principals: set[str]) -> None:
    user, unit = UserGroups(UnixUser("ann", 1), {1: "staff"}), frozenset({(8, "named"), (9, "added since the start")})
    callers = CallerResolver(FakeClock(), lambda _: None, lambda *_: user, lambda *_: unit)
    assert asyncio.run(callers.resolve(peer)).principals == principals


def test_user_loses_a_group_that_the_name_service_no_longer_lists() -> None:
    now = look_up_user_groups(os.getuid(), None)
    left = next(group for group in grp.getgrall() if group.gr_gid not in now.groups)
    assert look_up_user_groups(os.getuid(), now._replace(groups=now.groups | {left.gr_gid: left.gr_name})) == now


@pytest.mark.parametrize(
    ("unit", "systemctl", "groups"),
    [
        pytest.param("job.service", "echo Group=0", {ROOT_GROUP}, id="a number"),
        pytest.param("job.service", f"echo Group=; echo SupplementaryGroups=unknown {ROOT_GROUP[1]}", {ROOT_GROUP}, id="names"),
        pytest.param("job.service", "echo Group=", set(), id="removed"),
        pytest.param("job.service", "echo Group=0; exit 1", {(9, "known")}, id="systemd fails"),
        pytest.param("session-1.scope", "echo Group=0", set(), id="a login"),
    ],
)
def test_unit_has_the_groups_that_systemd_has_last_named(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, unit: str, systemctl: str, groups: set[tuple[int, str]]
) -> None:
    (tmp_path / "systemctl").write_text(f"#!/bin/sh\n{systemctl}\n")
    (tmp_path / "systemctl").chmod(0o700)
    monkeypatch.setenv("PATH", str(tmp_path))
    assert look_up_unit_groups(unit, frozenset({(9, "known")})) == groups
