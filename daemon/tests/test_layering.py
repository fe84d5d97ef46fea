"""Imports follow the order of the packages, and only one file uses AEAD. The test reads the source files and runs nothing."""

from __future__ import annotations

import ast
import re
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest

SOURCE = Path(__file__).parents[1] / "src" / "ssod"
PLUGINS = Path(__file__).parents[2] / "plugins"

# A package imports only those before it.
PACKAGES = [
    "errors",
    "core",
    "config",
    "schemas",
    "system",
    "seal",
    "db",
    "common",
    "audit",
    "api",
    "access",
    "node",
    "rights",
    "servers",
    "applications",
    "mappings",
    "unit_credentials",
    "history",
    "local_copy",
    "write_back",
    "export",
    "secret",
    "rotation",
    "recovery",
    "snapshots",
    "expiring",
    "pending",
    "failover",
    "status",
    "alerts",
    "openbao",
    "dev",
    "daemon",
    "client",
    "remote",
    "deliveries",
    "entsso",
    "cli",
]
FILES = sorted(set(SOURCE.rglob("*.py")) - {SOURCE / "__init__.py"})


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


def package_of(path: Path) -> str:
    return path.relative_to(SOURCE).parts[0].removesuffix(".py")


def imported_packages(path: Path) -> set[str]:
    return {name.split(".")[1] for name in imports(path) if name.startswith("ssod.")} - {"__version__", package_of(path)}


def test_every_package_is_listed() -> None:
    assert {package_of(path) for path in FILES} == set(PACKAGES)


@pytest.mark.parametrize("package", PACKAGES)
def test_package_imports_only_those_before_it(package: str) -> None:
    allowed = set(PACKAGES[: PACKAGES.index(package)])
    forbidden = {path.name: imported_packages(path) - allowed for path in FILES if package_of(path) == package}
    assert {name: packages for name, packages in forbidden.items() if packages} == {}


def test_routes_use_no_sql() -> None:
    routes = [path for path in FILES if path.name.endswith("routes.py")]
    assert routes
    assert [path for path in routes if any(name.startswith("sqlalchemy") for name in imports(path))] == []


def test_services_and_repositories_know_nothing_of_http() -> None:
    inner = [path for path in FILES if path.name.endswith(("service.py", "repository.py"))]
    assert inner
    assert [path for path in inner if "api" in imported_packages(path)] == []


def test_client_imports_nothing_of_the_daemon() -> None:
    """People copy this directory into their own projects."""
    assert {name for path in FILES if package_of(path) == "client" for name in imported_packages(path)} == set()


def test_core_imports_no_module_for_io_time_or_threads() -> None:
    """The core imports nothing that could reach the outside. It may import `datetime`, but does not ask it for the time."""
    outside = {"asyncio", "io", "logging", "os", "pathlib", "random", "secrets", "socket", "ssl"}
    outside |= {"subprocess", "tempfile", "threading", "time", "sqlalchemy", "httpcore", "httptools"}
    for path in (SOURCE / "core").rglob("*.py"):
        assert {name.split(".")[0] for name in imports(path)}.isdisjoint(outside), path
        assert not re.search(r"\b(date|datetime)\.(now|today|utcnow)\b", path.read_text("utf-8")), path


def test_only_one_file_imports_ciphers() -> None:
    """Only core/crypto/aead.py imports ciphers for our own data. The reader of the snap-in's exports needs their 3DES."""
    touching = {
        path for path in SOURCE.rglob("*.py") if any(re.search(r"\.ciphers|Crypto\.Cipher", name) for name in imports(path))
    }
    snapin = SOURCE / "entsso" / "snapin_export.py"
    assert touching == {SOURCE / "core" / "crypto" / "aead.py", snapin}
    assert not [name for name in imports(snapin) if "aead" in name or "primitives.ciphers.algorithms" in name]


def test_only_one_file_imports_pkcs11() -> None:
    """Only one file imports python-pkcs11, and only inside the function that needs a token."""
    assert [path.name for path in SOURCE.rglob("*.py") if "pkcs11" in imports(path)] == ["pkcs11_token.py"]
    users = [path for path in SOURCE.rglob("*.py") if "ssod.seal.pkcs11_token" in imports(path)]
    assert [path.name for path in users] == ["provider.py"]
    at_once = ast.parse(users[0].read_text("utf-8")).body
    assert not [node for node in at_once if isinstance(node, ast.ImportFrom) and node.module == "ssod.seal.pkcs11_token"]


def test_only_seal_and_core_import_aead() -> None:
    """All other code encrypts through the keyring or the sealed copy."""
    users = {package_of(path) for path in SOURCE.rglob("*.py") if "ssod.core.crypto.aead" in imports(path)}
    assert users == {"core", "seal"}


def test_plugins_never_import_the_daemon() -> None:
    """Ansible's modules must work on hosts without the ssod package. One file on the control node fills placeholders with the
    source that the collection has, so that part must need no other package.
    """
    files = sorted(PLUGINS.rglob("*.py"))
    assert files
    # The Python of a host, with which these tests also run, cannot parse the code for the control node.
    statement = re.compile(r"^ *(lazy )?(from ssod[\w.]* import |import ssod\b)", re.MULTILINE)
    assert [path for path in files if statement.search(path.read_text())] == [
        PLUGINS / "module_utils/_ssod/environment.py",  # in the text of a program for the Python of ssod
        PLUGINS / "plugin_utils/_client/mock.py",
        PLUGINS / "plugin_utils/_client/upgrade.py",  # in the text of a program, too
    ]
    shared = {f"ssod.deliveries.{name}" for name in ("template", "escapes", "formats", "errors")}
    for name in set().union(*(imports(SOURCE.parent / f"{each.replace('.', '/')}.py") for each in shared)):
        assert name.split(".")[0] in sys.stdlib_module_names or ".".join(name.split(".")[:3]) in shared, name


def test_files_that_plugins_link_to_import_only_the_standard_library() -> None:
    """Ansible imports such a file under another name, and copies it alone to hosts without ssod."""
    targets = [path.resolve() for path in PLUGINS.rglob("*.py") if path.is_symlink()]
    assert targets
    for path in targets:
        assert path.is_relative_to(SOURCE.resolve()), path
        assert {name.split(".")[0] for name in imports(path)} <= sys.stdlib_module_names, path


def test_cli_imports_no_internals_of_the_daemon() -> None:
    """ssoctl is a client. It imports no services, HTTP code, sealing or keyring of the daemon. From `system`, it takes only the
    protection of its own memory, the syncing of files, and a temporary directory.
    """
    for path in (SOURCE / "cli").rglob("*.py"):
        clients = {"client", "remote", "deliveries", "entsso"}
        assert imported_packages(path) <= {"core", "errors", "config", "audit", "db", "schemas", "system", *clients}, path
        assert all(
            name.startswith(("ssod.system.memory", "ssod.system.disk", "ssod.system.scratch"))
            for name in imports(path)
            if name.startswith("ssod.system")
        ), path
        assert "ssod.core.crypto.keyring" not in imports(path)


def test_deliveries_import_no_internals_of_the_daemon() -> None:
    for path in [SOURCE / "remote.py", *(SOURCE / "deliveries").glob("*.py")]:
        assert imported_packages(path) <= {"client", "core", "remote", "schemas", "system"}, path
        assert all(name.startswith("ssod.core.durations") for name in imports(path) if name.startswith("ssod.core")), path
