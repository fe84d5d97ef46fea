"""The shared code of the plugins is in packages, and imports follow their order. The test reads the source files and runs nothing."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

PLUGINS = Path(__file__).parents[2] / "plugins"

# A package imports only those before it. docs/internals/architecture.md says what each one is for.
PACKAGES = [
    "module_utils._api",
    "module_utils._host",
    "module_utils._pki",
    "module_utils._postgresql",
    "module_utils._pacemaker",
    "module_utils._backups",
    "module_utils._store",
    "module_utils._deliveries",
    "module_utils._ssod",
    "plugin_utils._model",
    "plugin_utils._pki",
    "plugin_utils._folder",
    "plugin_utils._admin",
    "plugin_utils._checks",
    "plugin_utils._database",
    "plugin_utils._cluster",
    "plugin_utils._server",
    "plugin_utils._master",
    "plugin_utils._promotion",
    "plugin_utils._recovery",
    "plugin_utils._monitoring",
    "plugin_utils._store",
    "plugin_utils._lookups",
    "plugin_utils._client",
    "plugin_utils._reports",
    "plugin_utils._ansible",
]
FILES = sorted(set(PLUGINS.glob("*_utils/**/*.py")) - {PLUGINS / "plugin_utils/__init__.py"})


def package_of(path: Path) -> str:
    return ".".join(path.relative_to(PLUGINS).parts[:2])


def test_every_file_is_in_a_listed_package() -> None:
    assert {package_of(path) for path in FILES} == set(PACKAGES)


@pytest.mark.parametrize("package", PACKAGES)
def test_package_imports_only_those_before_it(package: str) -> None:
    allowed = PACKAGES[: PACKAGES.index(package) + 1]
    imports = {
        (path.name, imported)
        for path in FILES
        if package_of(path) == package
        for imported in re.findall(r"holdfast\.sso\.plugins\.(\w+\.\w+)", path.read_text(encoding="utf-8"))
    }
    assert {(name, imported) for name, imported in imports if imported not in allowed} == set()


def test_action_is_private_or_has_the_page_of_a_module() -> None:
    assert [path.name for path in PLUGINS.glob("action/[!_]*.py") if not (PLUGINS / "modules" / path.name).exists()] == []
