# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The shared fixtures: a fake ssod with a rig that runs modules against it, and hosts in memory for the actions."""

from __future__ import annotations

import os
import pathlib
import socket
import tempfile
import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import KEY_CANARY, FakeSsod
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig, listening, without_hidden_values

if t.TYPE_CHECKING:
    from ansible_collections.holdfast.sso.tests.unit.support.admin_world import World


@pytest.fixture
def rig() -> t.Iterator[Rig]:
    """Do not use tmp_path, because the path of a unix socket has at most 107 bytes."""
    ssod = FakeSsod()
    with tempfile.TemporaryDirectory(prefix="hf-") as directory:
        path = f"{directory}/ssod.sock"
        with listening(ssod, path):
            test_rig = Rig(ssod, path)
            yield test_rig
        # This holds for every test: no module prints the bytes of a key.
        assert KEY_CANARY not in test_rig.output


@pytest.fixture
def ssod(rig: Rig) -> FakeSsod:
    return rig.ssod


@pytest.fixture
def world(monkeypatch: pytest.MonkeyPatch) -> t.Iterator[World]:
    """Empty hosts and laptops. Do not use tmp_path, because no other user may enter it."""
    from ansible import constants
    from ansible_collections.holdfast.sso.tests.unit.support.admin_world import World  # most tests need not load Ansible's controller

    monkeypatch.setenv("HOLDFAST_RUNNER", "false")
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    in_memory = "/dev/shm" if os.path.isdir("/dev/shm") else None
    with tempfile.TemporaryDirectory(prefix="hf-", dir=in_memory) as root, without_hidden_values(), socket.socket() as closed:
        monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", root)
        closed.bind(("127.0.0.1", 0))
        yield World(pathlib.Path(root), f"127.0.0.1:{closed.getsockname()[1]}")


@pytest.fixture
def running(world: World) -> World:
    """Alice has made the environment. Bob has only its admin key."""
    world.alice.site()
    world.bob.get_key_of(world.alice)
    return world
