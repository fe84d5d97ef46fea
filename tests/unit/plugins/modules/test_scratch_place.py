# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A scratch place has nothing of an earlier run, and what opens the backup never stays on the host."""

from __future__ import annotations

import os
import pathlib

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.rig import Outcome, run_module


@pytest.fixture(autouse=True)
def killed_run(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("place", "memory"):
        (tmp_path / name).mkdir()
        (tmp_path / name / "left").touch()
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")


def run(directory: pathlib.Path, systemctl_code: int, **options: object) -> Outcome:
    (directory / "systemctl").write_text(f'#!/bin/sh\necho "$@" >"$0.txt"\nexit {systemctl_code}\n')
    (directory / "systemctl").chmod(0o755)
    return run_module("_scratch_place", path=str(directory / "place"), credentials=str(directory / "memory"), unit="proof", **options)


def test_a_new_place_replaces_that_of_a_killed_run(tmp_path: pathlib.Path) -> None:
    assert run(tmp_path, 0, programs={"prove": "text\n"}).changed
    modes = {str(path.relative_to(tmp_path)): path.stat().st_mode & 0o777 for name in ("place", "memory") for path in tmp_path.glob(f"{name}/*")}
    assert modes == {"place/passwd": 0o644, "place/prove": 0o755, "place/ssod": 0o711, "place/given": 0o700, "place/fetched": 0o700}
    assert [(tmp_path / name).stat().st_mode & 0o777 for name in ("place", "memory")] == [0o711, 0o700]
    assert (tmp_path / "systemctl.txt").read_text() == "stop proof.service\n"


def test_both_directories_are_removed_once(tmp_path: pathlib.Path) -> None:
    assert run(tmp_path, 5, state="absent").changed
    assert not (tmp_path / "place").exists() and not (tmp_path / "memory").exists()
    assert not run(tmp_path, 5, state="absent").changed


def test_the_credentials_are_removed_even_if_the_unit_cannot_be_stopped(tmp_path: pathlib.Path) -> None:
    assert run(tmp_path, 1, state="absent").failed
    assert not (tmp_path / "memory").exists()
