"""No test host enforces SELinux, so this checks how systemd is asked to start `validate`. The scenario `clients` runs it."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from ssod.deliveries import systemd


def test_validate_starts_through_env_and_needs_no_d_bus(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """In the policy of Enterprise Linux, a child of env stays unconfined. systemd-run uses D-Bus only for --wait and --pipe."""
    (tmp_path / "systemd-run").write_text('#!/bin/sh\nprintf "%s\\n" "$@" >"$0.arguments"\n')
    (tmp_path / "systemd-run").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    systemd.validate(["nginx", "-t", "-c", "%s"], "/run/copy")
    options, _separator, command = (tmp_path / "systemd-run.arguments").read_text().partition("\n--\n")
    assert command.split() == ["/usr/bin/env", "--", "nginx", "-t", "-c", "/run/copy"]
    assert {"--wait", "--pipe", "--property=Type=oneshot"} & set(options.split()) == {"--property=Type=oneshot"}
