"""Creates the reference files of a release. The tests in this directory compare today's code with these files.
    python daemon/tests/released/make.py TAG        in a clone, as root, after `scripts/test`

adds the release's interfaces to `ssod.json` and `collection.json` (`interface_list.py`), and writes the data of its ssod into the
directory TAG beside this file (`record_data.py`). Run this once for each release, the oldest first, and commit the result. Never
change it afterwards: if a test fails because of it, users would have the same problem. TAG may also be a commit.

The tests of the new data pass only after 15 minutes, when the recorded ticket has expired and the clock file is old.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import sysconfig
import tempfile
import venv
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from interface_list import COLLECTION_LIST, SSOD_LIST, InterfaceList

HERE = Path(__file__).resolve().parent
PROJECT = HERE.parents[2]
SURFACES = {SSOD_LIST: HERE / "ssod_surface.py", COLLECTION_LIST: PROJECT / "tests/project/collection_surface.py"}


README = """\
# What the ssod of release {release} left on a disk

The keys, passwords and passphrases here are test data. They protect nothing.

`../make.py` made these files; do not change them.
"""


@contextmanager
def checkout(release: str) -> Iterator[Path]:
    """The release's code with today's tools, which the release may not have."""
    with tempfile.TemporaryDirectory(prefix="hf-release-") as directory:
        tree = Path(directory) / "tree"
        subprocess.run(["/usr/bin/git", "worktree", "add", "--quiet", "--detach", tree, release], cwd=PROJECT, check=True)
        try:
            for tool in (*HERE.glob("*.py"), *SURFACES.values()):
                copy = tree / tool.relative_to(PROJECT)
                copy.parent.mkdir(exist_ok=True)
                shutil.copy(tool, copy)
            yield tree
        finally:
            subprocess.run(["/usr/bin/git", "worktree", "remove", "--force", tree], cwd=PROJECT, check=True)


def interpreter(tree: Path) -> Path:
    """A Python with today's libraries that imports ssod and the collection only from `tree`.

    PYTHONPATH is not enough: ssod starts some of its processes with `python -I`, and they would run today's code.
    """
    home, collections = tree.parent / "python", tree.parent / "collections"
    link = collections / "ansible_collections/holdfast/sso"
    link.parent.mkdir(parents=True)
    link.symlink_to(tree)
    venv.create(home, symlinks=True)
    paths = [tree / "daemon/src", tree / "daemon/tests/support", collections, sysconfig.get_path("purelib")]
    (packages,) = home.glob("lib/*/site-packages")
    (packages / "release.pth").write_text("".join(f"{path}\n" for path in paths))
    python = home / "bin/python"
    found = subprocess.check_output([python, "-I", "-c", "import ssod; print(ssod.__file__)"], text=True)
    assert Path(found.strip()).is_relative_to(tree), found
    return python


def main(release: str) -> None:
    with checkout(release) as tree:
        made = tree / "made"
        made.mkdir()
        (made / "README.md").write_text(README.format(release=release))
        python = interpreter(tree)
        environment = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
        lists = {file: InterfaceList.read(file) for file in SURFACES}
        for file, tool in SURFACES.items():
            surface = subprocess.check_output([python, tree / tool.relative_to(PROJECT)], env=environment)
            lists[file].add_release(release, json.loads(surface))
        subprocess.run([python, tree / HERE.relative_to(PROJECT) / "record_data.py", made], env=environment, check=True)
        shutil.copytree(made, HERE / release)
        for file, interfaces in lists.items():
            interfaces.write(file)


if __name__ == "__main__":
    main(*sys.argv[1:])
