# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The fixtures of the modules' tests: a fake ssod, and a rig that runs modules against it."""

from __future__ import annotations

import tempfile
import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import KEY_CANARY, FakeSsod
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig, listening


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
