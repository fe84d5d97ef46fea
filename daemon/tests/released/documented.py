"""Selects those interfaces of a release that its user docs show. Only these are promised to users."""

from __future__ import annotations

import re
from pathlib import Path

from comparison import Surface

USER_DOCS = (
    "README.md",
    "SECURITY.md",
    "docs/guide/*.md",
    "docs/operations/*.md",
    "docs/reference/*.md",
    "docs/runbooks/*.md",
    "roles/*/README.md",
)
# What a line of an interface says before and after its name.
_AROUND_THE_NAME = re.compile(r"^(attribute|action) |(: | = | defaults to |^is | as argument | from ).*")


def select_documented(surface: Surface, tree: Path) -> Surface:
    """`tree` is a checkout of the release."""
    words = set(re.findall(r"\w+", " ".join(page.read_text() for pattern in USER_DOCS for page in tree.glob(pattern))))

    def is_named(text: str) -> bool:
        return words.issuperset(re.findall(r"\w+", _AROUND_THE_NAME.sub("", text)))

    def is_public(kind: str, name: str) -> bool:
        source = tree / "plugins" / {"module": "modules", "lookup": "lookup"}[kind] / f"{name}.py"
        return 'short_description: "Internal' not in source.read_text()

    def is_shown(role: str, entry: str) -> bool:
        readme = (tree / "roles" / role / "README.md").read_text()
        return entry == "main" or f"`{entry}`" in readme or "ansible-doc -t role" in readme

    selected: Surface = {}
    for place, lines in surface.items():
        match place.split():
            case ["ssod" | "ssoctl", *_]:  # `--help` is their manual
                selected[place] = lines
            case ["module" | "lookup" as kind, name]:
                if is_public(kind, name):
                    selected[place] = lines
            case ["module_defaults", _]:
                selected[place] = [name for name in lines if is_public("module", name)]
            case ["role", role, entry] if not is_shown(role, entry):
                pass
            case [_, path] if path.startswith("/"):  # the docs of the API refer to its OpenAPI description, and to that of OpenBao
                if not path.startswith("/v1/peer/"):
                    selected[place] = lines
            case _:
                selected[place] = [line for line in lines if line.startswith("needs ") or is_named(line)]
    return selected
