"""Places in which a delivered file would not reach its program."""

from __future__ import annotations

from pathlib import Path
from typing import Any, Literal

import pytest

from ssod.deliveries.check import find_warnings
from ssod.deliveries.plan import Delivery, UnitAction


@pytest.mark.parametrize(("preserve", "is_deleted"), [("no", True), ("restart", True), ("yes", False)])
def test_only_preserve_yes_keeps_the_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, preserve: str, is_deleted: bool) -> None:
    (tmp_path / "systemctl").write_text(f"#!/bin/sh\necho RuntimeDirectory=other app\necho RuntimeDirectoryPreserve={preserve}\n")
    (tmp_path / "systemctl").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    delivery = Delivery("/run/app/key", ("@sso(a/b/c)",), "/run/app/key", action=UnitAction("restart", "app.service"))
    assert any("systemd deletes this file" in each for each in find_warnings([delivery])[delivery.name]) == is_deleted


@pytest.mark.parametrize(
    ("verb", "dest", "is_missed"),
    [
        ("reload", "/etc/default/app", True),
        ("reload", "/etc/app/a.env", True),
        ("reload", "/etc/app/a.conf", False),
        ("restart", "/etc/default/app", False),
    ],
)
def test_reload_misses_an_environment_file(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, verb: Literal["reload", "restart"], dest: str, is_missed: bool
) -> None:
    lines = "/etc/default/app (ignore_errors=yes)\n/etc/app/*.env (ignore_errors=no)"
    (tmp_path / "systemctl").write_text(f"#!/bin/sh\necho '{lines}'\n")
    (tmp_path / "systemctl").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    delivery = Delivery(dest, ("@sso(a/b/c)",), dest, action=UnitAction(verb, "app.service"))
    assert any("EnvironmentFile=" in each for each in find_warnings([delivery])[delivery.name]) == is_missed


@pytest.mark.parametrize(
    ("options", "is_refused"), [({}, True), ({"group": "root"}, False), ({"owner": "nobody"}, False), ({"mode": "0644"}, False)]
)
def test_defaults_take_no_file_away_from_its_readers(tmp_path: Path, options: dict[str, Any], is_refused: bool) -> None:
    delivery = Delivery("app.conf", ("@sso(a/b/c)",), str(tmp_path / "app.conf"), **options)
    assert not any("only root" in each for each in find_warnings([delivery])[delivery.name])
    (tmp_path / "app.conf").touch()
    (tmp_path / "app.conf").chmod(0o644)
    assert any("the mode 0644, and by default only root" in each for each in find_warnings([delivery])[delivery.name]) == is_refused
