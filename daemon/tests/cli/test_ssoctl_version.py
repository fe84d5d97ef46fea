"""`ssoctl --version` names the build of ssoctl itself."""

from __future__ import annotations

import subprocess

from fake_ssod import FakeSsod
from ssoctl_harness import Ssoctl

from ssod import __version__


def test_version_is_printed_without_asking_ssod(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    process = subprocess.run(ssoctl.command("--version"), env=ssoctl.environment, capture_output=True, text=True, check=False)
    assert (process.returncode, process.stdout, fake.requests) == (0, f"{__version__}\n", [])
