"""Writes the list `build_ignore` in galaxy.yml, so that a build of the collection contains only the allowed files.

Run it with `python tests/project/allow_list.py`.

People keep inventories and passwords in a clone. Everything that is not ignored becomes part of a collection that is built there.

galaxy.yml also has `manifest` for lists of allowed files. But that needs the Python package distlib, which does not come with Ansible, so
people could not install from git. `build_ignore` works everywhere, but it lists only excluded files. So this program writes patterns for
all other names.
"""

from __future__ import annotations

import pathlib
import re
import textwrap
import typing as t

GALAXY = pathlib.Path(__file__).parents[2] / "galaxy.yml"
BLOCK = re.compile(r"(?<=^build_ignore: \[\n).*?(?=^\]$)", re.DOTALL | re.MULTILINE)

# A folder includes everything in it. `*` stands for any end of a name, and keeps the list short.
ALLOWED = (
    "CHANGELOG*",
    "CONTRIB*",
    "LICENSE",
    "README*",
    "SECURITY*",
    "changelogs",
    "daemon/pyproj*",
    "daemon/requirem*",
    "daemon/src",
    "docs",
    "extensions",
    # Only the examples, because people add their own files beside them.
    *(f"inventories/{example}/{file}" for example in ("cluster", "embedded", "standby") for file in ("hosts.y*", "groups.y*", "group_vars/all.y*")),
    "meta",
    "ocf",
    "playbooks",
    "plugins",
    "roles",
    "samples",
    "scripts/wheel*",
)
# Files that people and tools create in these folders.
NEVER = ("*/.*", "*.egg-info", "*~", "*[Vv]ault*", "playbooks/*[!l]")


def all_but(allowed: t.Iterable[str]) -> t.Iterator[str]:
    """Patterns that match every path that is not allowed. For each letter of an allowed path, one pattern matches paths that end before this letter, and one
    matches paths that have another letter there.

    Ansible compares a pattern with the path from the top of the collection. `*` and `[!...]` also match a `/`.
    """
    whole = {str(folder) for path in allowed for folder in (path, *pathlib.PurePosixPath(path).parents)}
    following: dict[str, set[str]] = {}
    for path in allowed:
        for length, letter in enumerate(path + "/"):
            following.setdefault(path[:length], set()).add(letter)
    for beginning, letters in following.items():
        if "*" in letters or beginning.endswith("*"):
            continue
        if beginning not in whole and not beginning.endswith("/"):
            yield beginning
        yield f"{beginning}[!{''.join(sorted(letters))}]*"


def block() -> str:
    """The lines between the brackets of `build_ignore`."""
    patterns = ", ".join(f"'{pattern}'" for pattern in (*NEVER, *all_but(ALLOWED)))
    return textwrap.indent(textwrap.fill(patterns, 150, break_long_words=False, break_on_hyphens=False), "  ") + "\n"


if __name__ == "__main__":
    GALAXY.write_text(BLOCK.sub(lambda _found: block(), GALAXY.read_text()))
