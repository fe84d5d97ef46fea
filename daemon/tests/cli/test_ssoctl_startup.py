"""`ssoctl` starts without loading more than it needs, and knows its own version."""

from __future__ import annotations

import subprocess
import sys

import pytest
from fake_ssod import FakeSsod
from ssoctl_harness import Ssoctl

from ssod import __version__
from ssod.cli.main import COMMAND_LOCATIONS


def test_version_is_printed_without_asking_ssod(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    process = subprocess.run(ssoctl.command("--version"), env=ssoctl.environment, capture_output=True, text=True, check=False)
    assert (process.returncode, process.stdout, fake.requests) == (0, f"{__version__}\n", [])


@pytest.mark.parametrize("words", [["status"], ["config", "get", "billing", "prod"]])
def test_common_commands_do_not_load_database_or_cryptography_modules(ssoctl: Ssoctl, words: list[str]) -> None:
    probe = f"import sys, ssod.cli.main as m; m.run(['--socket', '/absent', *{words}]); print(*sys.modules)"
    result = subprocess.run([sys.executable, "-c", probe], env=ssoctl.environment, capture_output=True, text=True, check=True)
    loaded = {name.partition(".")[0] for name in result.stdout.split()}
    assert not loaded & {"sqlalchemy", "alembic", "cryptography", "psycopg", "uvloop", "pyrage", "httpcore"}


@pytest.mark.medium
@pytest.mark.parametrize("command", sorted(COMMAND_LOCATIONS))
def test_only_the_delivery_service_loads_the_python_client(ssoctl: Ssoctl, command: str) -> None:
    """The client loads asyncio, ssl and http.client, which slow down the start of every command that imports it."""
    probe = f"import sys, ssod.cli.main as m; m.run(['{command}', '--no-such-flag']); print(*sys.modules)"
    result = subprocess.run([sys.executable, "-c", probe], env=ssoctl.environment, capture_output=True, text=True, check=True)
    loaded = set(result.stdout.split())
    assert f"ssod.cli.{COMMAND_LOCATIONS[command][0]}" in loaded
    assert bool(loaded & {"ssod.client", "asyncio", "ssl", "http.client"}) == (command == "deliver")


def test_only_the_named_command_is_loaded(ssoctl: Ssoctl) -> None:
    probe = "import sys, ssod.cli.main as m; m.run(['--socket', '/absent', 'status']); print(*sys.modules)"
    result = subprocess.run([sys.executable, "-c", probe], env=ssoctl.environment, capture_output=True, text=True, check=True)
    commands = {f"ssod.cli.{module}" for module, _attribute in COMMAND_LOCATIONS.values()}
    assert commands & set(result.stdout.split()) == {"ssod.cli.server.status"}
