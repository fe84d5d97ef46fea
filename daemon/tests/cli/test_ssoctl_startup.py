"""`ssoctl` starts without loading more than it needs, and knows its own version."""

from __future__ import annotations

import subprocess
import sys

from fake_ssod import FakeSsod
from ssoctl_harness import Ssoctl

from ssod import __version__
from ssod.cli.main import COMMAND_LOCATIONS


def test_version_is_printed_without_asking_ssod(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    process = subprocess.run(ssoctl.command("--version"), env=ssoctl.environment, capture_output=True, text=True, check=False)
    assert (process.returncode, process.stdout, fake.requests) == (0, f"{__version__}\n", [])


def test_status_does_not_load_database_or_cryptography_modules(ssoctl: Ssoctl) -> None:
    probe = "import sys, ssod.cli.main as m; m.run(['--socket', '/absent', 'status']); print(*sys.modules)"
    result = subprocess.run([sys.executable, "-c", probe], env=ssoctl.environment, capture_output=True, text=True, check=True)
    loaded = {name.partition(".")[0] for name in result.stdout.split()}
    assert not loaded & {"sqlalchemy", "alembic", "cryptography", "psycopg", "uvicorn", "pyrage", "httpcore"}


def test_only_the_named_command_is_loaded(ssoctl: Ssoctl) -> None:
    probe = "import sys, ssod.cli.main as m; m.run(['--socket', '/absent', 'status']); print(*sys.modules)"
    result = subprocess.run([sys.executable, "-c", probe], env=ssoctl.environment, capture_output=True, text=True, check=True)
    commands = {f"ssod.cli.{module}" for module, _attribute in COMMAND_LOCATIONS.values()}
    assert commands & set(result.stdout.split()) == {"ssod.cli.server.status"}
