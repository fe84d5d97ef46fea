"""`ssoctl` starts without loading more than it needs, and knows its own version."""

from __future__ import annotations

import re
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest
from fake_ssod import FakeSsod
from ssoctl_harness import Ssoctl

from ssod import __version__
from ssod.cli.main import COMMAND_LOCATIONS, SERVER_PACKAGES

DAEMON = Path(__file__).parents[2]
# Python code after which the packages that a client lacks cannot be imported.
AS_CLIENT = f"import sys; sys.modules.update(dict.fromkeys({sorted(SERVER_PACKAGES)})); import ssod.cli.main as m"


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


def test_delivery_service_does_not_load_cryptography() -> None:
    """The library would take the service to its limit of 60 MB."""
    probe = "import sys, ssod.cli.data.deliver; sys.exit('cryptography' in sys.modules)"
    subprocess.run([sys.executable, "-c", probe], check=True)


def test_only_the_named_command_is_loaded(ssoctl: Ssoctl) -> None:
    probe = "import sys, ssod.cli.main as m; m.run(['--socket', '/absent', 'status']); print(*sys.modules)"
    result = subprocess.run([sys.executable, "-c", probe], env=ssoctl.environment, capture_output=True, text=True, check=True)
    commands = {f"ssod.cli.{module}" for module, _attribute in COMMAND_LOCATIONS.values()}
    assert commands & set(result.stdout.split()) == {"ssod.cli.server.status"}


def test_client_lacks_only_the_packages_of_a_server() -> None:
    dependencies = tomllib.loads((DAEMON / "pyproject.toml").read_text())["project"]["dependencies"]
    lacking = {re.split(r"[<>=[]", each)[0] for each in dependencies} - set((DAEMON / "requirements-client.in").read_text().split())
    modules = {each.lower().removeprefix("python-").replace("-", "_").replace("pycryptodome", "Crypto") for each in lacking}
    assert modules == SERVER_PACKAGES


def test_client_has_the_versions_of_a_server() -> None:
    client, server = ((DAEMON / name).read_text().split() for name in ("requirements-client.txt", "requirements.txt"))
    assert {word for word in client if "==" in word or word.startswith("--hash")} <= set(server)


@pytest.mark.medium
def test_client_can_load_every_command_and_the_delivery_service() -> None:
    modules = [f"ssod.{each.parent.name}.{each.stem}" for each in DAEMON.glob("src/ssod/[cdr]*/[a-z]*.py")]
    wanted = [each for each in modules if each.split(".")[1] in {"client", "deliveries", "remote"}]
    subprocess.run([sys.executable, "-c", f"{AS_CLIENT}, {', '.join(wanted)}; sys.exit(m.run(['--help']))"], check=True)


@pytest.mark.medium
@pytest.mark.parametrize(
    "line",
    [
        "database migrate --database sqlite:///FILE",
        "snapshot unpack FILE --output FILE.d",
        "secret prove FILE --database sqlite:///FILE --passphrase-file FILE",
    ],
)
def test_client_refuses_a_command_that_needs_a_server(line: str, tmp_path: Path) -> None:
    (file := tmp_path / "file").write_text("a long passphrase")
    file.chmod(0o600)
    words = line.replace("FILE", str(file)).split()
    command = [sys.executable, "-c", f"{AS_CLIENT}; sys.exit(m.run({words}))"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert (done.returncode, "run it on an SSO server" in done.stderr) == (1, True), done.stderr
