# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes `ansible_collections.holdfast.sso` importable from a checkout at any path."""

from __future__ import annotations

import contextlib
import gc
import importlib
import importlib.util
import pathlib
import sys
import types

NAME = "ansible_collections.holdfast.sso"
ROOT = pathlib.Path(__file__).resolve().parents[1]


def make_importable() -> None:
    """Create three packages in memory. The last one has the checkout as its directory.

    ansible-test already makes the collection importable. Elsewhere, a checkout is usually not below a directory
    ansible_collections/holdfast/sso. That is not necessary, because a package is only a name and a list of directories.
    """
    with_parents = [".".join(NAME.split(".")[:depth]) for depth in (1, 2, 3)]
    try:
        if importlib.util.find_spec(NAME) is not None:
            return
    except ModuleNotFoundError:
        pass
    for name in with_parents:
        with contextlib.suppress(ModuleNotFoundError):
            importlib.import_module(name)
        package = sys.modules.setdefault(name, types.ModuleType(name))
        if not hasattr(package, "__path__"):
            package.__path__ = [str(ROOT)] if name == NAME else []
        parent, _unused, child = name.rpartition(".")
        if parent:
            setattr(sys.modules[parent], child, package)


def pytest_collection_finish() -> None:
    # Otherwise the garbage collector walks through all modules and collected tests again and again.
    gc.freeze()
    gc.set_threshold(20_000)


make_importable()
