"""Creates the reference files of a release. The tests in this directory compare today's code with these files.
    python daemon/tests/released/make.py TAG        in a clone, as root, after `scripts/test`

writes the directory TAG beside this file. `ssod.json` and `collection.json` list the release's interfaces. The other files are the
data of its ssod (`record_data.py`). Run this once for each release, and commit the directory. Never change it afterwards: if a test
fails because of it, users would have the same problem. TAG may also be a commit.

The tests of the new data pass only after one minute, when the recorded ticket has expired.
"""

from __future__ import annotations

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

HERE = Path(__file__).resolve().parent
PROJECT = HERE.parents[2]
SURFACES = {"ssod.json": HERE / "ssod_surface.py", "collection.json": PROJECT / "tests/project/collection_surface.py"}


README = """\
# What release {release} offers, and what its ssod left on a disk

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
        for name, tool in SURFACES.items():
            with (made / name).open("wb") as file:
                subprocess.run([python, tree / tool.relative_to(PROJECT)], env=environment, stdout=file, check=True)
        subprocess.run([python, tree / HERE.relative_to(PROJECT) / "record_data.py", made], env=environment, check=True)
        shutil.copytree(made, HERE / release)


if __name__ == "__main__":
    main(*sys.argv[1:])
