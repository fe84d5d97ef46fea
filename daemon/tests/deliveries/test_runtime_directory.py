"""A file in the RuntimeDirectory= of its unit is safe only if systemd never deletes that directory."""

from __future__ import annotations

from pathlib import Path

import pytest

from ssod.deliveries.check import find_warnings
from ssod.deliveries.plan import Delivery, UnitAction


@pytest.mark.parametrize(("preserve", "is_deleted"), [("no", True), ("restart", True), ("yes", False)])
def test_only_preserve_yes_keeps_the_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, preserve: str, is_deleted: bool) -> None:
    (tmp_path / "systemctl").write_text(f"#!/bin/sh\necho RuntimeDirectory=other app\necho RuntimeDirectoryPreserve={preserve}\n")
    (tmp_path / "systemctl").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    delivery = Delivery("/run/app/key", ("@sso(a/b/c)",), "/run/app/key", action=UnitAction("restart", "app.service"))
    assert any("systemd deletes this file" in each for each in find_warnings(delivery)) == is_deleted
