# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The timer that installs renewed certificates, with a script in place of systemctl."""

from __future__ import annotations

import os
import pathlib

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.rig import run_module

pytestmark = [pytest.mark.medium, pytest.mark.needs("root")]
SYSTEMCTL = """#!/bin/sh
case $1 in
  show) cat {state} ;;
  enable) echo ActiveState=active UnitFileState=enabled >{state} ;;
  disable) : >{state} ;;
esac
"""


def test_timer_is_installed_started_again_and_removed(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    state, unit = tmp_path / "state", tmp_path / "units/new/renew.timer"
    state.touch()
    (tmp_path / "systemctl").write_text(SYSTEMCTL.format(state=state))
    (tmp_path / "systemctl").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")

    def converge(**timer: object) -> list[bool]:
        return [run_module("_certificate", check=check, timer={"unit": "renew", **timer}).changed for check in (True, False, True, False)]

    assert converge(files={str(unit): "[Timer]"}) == [True, True, False, False]
    assert (unit.read_text(), unit.stat().st_mode & 0o777, unit.parent.stat().st_mode & 0o777) == ("[Timer]", 0o644, 0o755)
    state.write_text("ActiveState=inactive UnitFileState=enabled")
    assert converge(files={str(unit): "[Timer]"}) == [True, True, False, False]
    assert converge(absent=[str(unit)]) == [True, True, False, False]
    assert (unit.exists(), state.read_text()) == (False, "")
