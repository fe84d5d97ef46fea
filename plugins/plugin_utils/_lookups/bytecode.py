# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.


"""Lets Python keep the bytecode of the code that the lookups share. Ansible would compile it again for each task and host."""

import contextlib
import importlib.machinery
import sys
import typing as t


class _Finder:
    @staticmethod
    def find_spec(name: str, path: t.Sequence[str] | None, _target: object = None) -> importlib.machinery.ModuleSpec | None:
        """Find a module of this collection's plugins with Python's own loader, which caches bytecode. Packages stay with Ansible's own finder."""
        if not name.startswith("ansible_collections.holdfast.sso.plugins.") or not path:
            return None
        spec = importlib.machinery.FileFinder(path[0], (importlib.machinery.SourceFileLoader, [".py"])).find_spec(name)
        return spec if spec is not None and spec.submodule_search_locations is None else None


@contextlib.contextmanager
def keeping_bytecode() -> t.Iterator[None]:
    sys.meta_path.insert(0, _Finder)
    try:
        yield
    finally:
        sys.meta_path.remove(_Finder)
