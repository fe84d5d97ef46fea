"""Imports follow the layers of the code, and only one file uses AEAD. The test reads the source files and runs nothing."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest

SOURCE = Path(__file__).parents[1] / "src" / "ssod"
PLUGINS = Path(__file__).parents[2] / "plugins"

# Which of our parts each part may import, besides itself. `config` contains the types of the configuration file.
INWARDS = {
    "errors": set(),
    "names": set(),
    "core": {"errors"},
    "age_process": {"core", "errors"},
    "recovery_process": {"errors", "service", "storage"},
    "re_encryption_process": {"core", "errors", "service", "storage"},
    "audit_files": {"core"},
    "client": set(),
    "config": {"core", "errors"},
    "original": {"core", "errors"},
    "seal": {"core", "errors"},
    "storage": {"core", "errors", "names"},
    "service": {"core", "errors", "seal", "storage", "age_process"},
    "wire": {"core"},
    "transport": {"core", "errors", "config", "names", "service", "storage", "wire"},
    "runtime": {"core", "errors", "audit_files", "re_encryption_process", "service", "storage"},
}
WIRING = {"daemon/main.py", "daemon/wiring.py", "daemon/from_config.py", "alerts/monitor.py", "node/own_certificate.py"}


@cache
def imports(path: Path) -> set[str]:
    """Every module that a file imports, including imports inside functions. For `from module import name`, also `module.name`."""
    return set(_imports(path))


def _imports(path: Path) -> Iterator[str]:
    package = ("ssod", *path.relative_to(SOURCE).parts[:-1]) if path.is_relative_to(SOURCE) else ()
    for node in ast.walk(ast.parse(path.read_text("utf-8"))):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            base = package[: len(package) - node.level + 1] if node.level else ()
            module = ".".join([*base, *([node.module] if node.module else [])])
            yield module
            yield from (f"{module}.{alias.name}" for alias in node.names)


def part(path: Path) -> str:
    return path.relative_to(SOURCE).parts[0].removesuffix(".py")


def ours(path: Path) -> set[str]:
    return {name.split(".")[1] for name in imports(path) if name.startswith("ssod.")} - {"__version__", part(path)}


FILES = [path for path in sorted(SOURCE.rglob("*.py")) if part(path) in INWARDS]


@pytest.mark.parametrize("path", FILES, ids=lambda path: str(path.relative_to(SOURCE)))
def test_files_import_only_the_parts_allowed_for_them(path: Path) -> None:
    """A file may import only the parts that are allowed for its own part. Only the files that connect everything may import all
    parts.
    """
    if str(path.relative_to(SOURCE)) not in WIRING:
        assert ours(path) <= INWARDS[part(path)]


def test_every_part_lists_its_allowed_imports() -> None:
    """A new part of ssod must list its allowed imports."""
    assert {part(path) for path in SOURCE.rglob("*.py")} == {*INWARDS, "cli", "__init__"}


def test_core_imports_no_module_for_io_time_or_threads() -> None:
    """The core imports nothing that could reach the outside. It may import `datetime`, but does not ask it for the time."""
    outside = {"asyncio", "io", "logging", "os", "pathlib", "random", "secrets", "socket", "ssl"}
    outside |= {"subprocess", "tempfile", "threading", "time", "sqlalchemy", "httpcore", "uvicorn"}
    for path in (SOURCE / "core").rglob("*.py"):
        assert {name.split(".")[0] for name in imports(path)}.isdisjoint(outside), path
        assert not re.search(r"\b(date|datetime)\.(now|today|utcnow)\b", path.read_text("utf-8")), path


def test_only_one_file_imports_ciphers() -> None:
    """Only core/crypto/aead.py imports ciphers."""
    touching = [path for path in SOURCE.rglob("*.py") if any("primitives.ciphers" in name for name in imports(path))]
    assert touching == [SOURCE / "core" / "aead.py"]


def test_only_one_file_imports_pkcs11() -> None:
    """Only one file imports python-pkcs11, and only inside the function that needs a token."""
    assert [path.name for path in SOURCE.rglob("*.py") if "pkcs11" in imports(path)] == ["pkcs11_token.py"]
    users = [path for path in SOURCE.rglob("*.py") if "ssod.seal.pkcs11_token" in imports(path)]
    assert [path.name for path in users] == ["provider.py"]
    at_once = ast.parse(users[0].read_text("utf-8")).body
    assert not [node for node in at_once if isinstance(node, ast.ImportFrom) and node.module == "ssod.seal.pkcs11_token"]


def test_only_seal_and_core_import_aead() -> None:
    """All other code encrypts through the keyring or the sealed copy."""
    users = {part(path) for path in SOURCE.rglob("*.py") if "ssod.core.crypto.aead" in imports(path)}
    assert users == {"core", "seal"}


def test_plugins_never_import_the_daemon() -> None:
    """Ansible's modules must work on hosts without the ssod package."""
    files = sorted(PLUGINS.rglob("*.py"))
    assert files
    assert [path for path in files if any(name.split(".")[0] == "ssod" for name in imports(path))] == []


def test_cli_imports_no_internals_of_the_daemon() -> None:
    """ssoctl is a client. It imports no services, transport, sealing or keyring of the daemon."""
    for path in (SOURCE / "cli").rglob("*.py"):
        assert ours(path) <= {"core", "errors", "config", "audit_files", "original", "storage", "wire"}, path
        assert "ssod.core.crypto.keyring" not in imports(path)
