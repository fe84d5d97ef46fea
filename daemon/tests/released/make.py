"""Creates the reference files of a release. The tests in this directory compare today's code with these files.
    python daemon/tests/released/make.py TAG        in a clone, as root, after `scripts/test`

writes the data of the release's ssod into the directory TAG beside this file (`record_data.py`). Never change it afterwards: if a
test fails because of it, users would have the same problem. It also replaces `interfaces.json` and `answers.json` by those of the
release. Run this once for each release, and commit the result. TAG may also be a commit.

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

from comparison import ANSWERS, INTERFACES, format_surface
from documented import select_documented
from schemas import ALWAYS

HERE = Path(__file__).resolve().parent
PROJECT = HERE.parents[2]
SURFACES = {"ssod": HERE / "ssod_surface.py", "collection": PROJECT / "tests/project/collection_surface.py"}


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
        surfaces = {
            part: json.loads(subprocess.check_output([python, tree / tool.relative_to(PROJECT)], env=environment))
            for part, tool in SURFACES.items()
        }
        subprocess.run([python, tree / HERE.relative_to(PROJECT) / "record_data.py", made], env=environment, check=True)
        shutil.copytree(made, HERE / release)
        documented = {part: select_documented(surface, tree) for part, surface in surfaces.items()}
        INTERFACES.write_text(json.dumps(documented, indent=1, ensure_ascii=False) + "\n", "utf-8")
        routes = {place: lines for place, lines in surfaces["ssod"].items() if " /" in place}
        ANSWERS.write_text(format_surface({route: [each for each in routes[route] if each.endswith(ALWAYS)] for route in routes}))


if __name__ == "__main__":
    main(*sys.argv[1:])
