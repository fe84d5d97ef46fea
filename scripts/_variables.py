"""Generates the roles' defaults and the tables of variables from meta/argument_specs.yml. scripts/reference runs it.

In defaults/main.yml, everything below MARKER is generated. In a page, each comment `<!-- variables: PATTERN... -->` is followed by a
generated table. A variable goes to the table with the longest pattern that matches its name.
"""

import argparse
import json
import re
import sys
from fnmatch import fnmatch
from pathlib import Path
from typing import Any

import yaml

PROJECT = Path(__file__).resolve().parents[1]
MARKER = "# scripts/reference generates the rest of this file from the argument specifications.\n"
TABLE = re.compile(r"^<!-- variables: (.*) -->\n(?:\|.*\n)*", re.MULTILINE)
# Defaults that a role documents, but does not set. They come from another role, or from `| default` in the task that reads them.
NOT_IN_DEFAULTS = {
    "database_cluster": {"sso_database_cluster", "sso_database_engine", "sso_database_listen", "sso_database_port"},
    "monitoring": {"sso_topology"},
    "pki": {"sso_makes_backup"},
    "server": {"sso_ca_database_trusts", "sso_ca_drop", "sso_ca_programs_trust", "sso_ca_undo", "sso_server_is_gone"},
}

# The specification of one variable.
Option = dict[str, Any]


def read_options(*roles: Path) -> dict[str, Option]:
    """The variables of all entry points. If several declare a variable, the declaration with the longest description counts."""
    options: dict[str, Option] = {}
    for role in roles:
        for entry_point in yaml.safe_load((role / "meta/argument_specs.yml").read_text(encoding="utf-8"))["argument_specs"].values():
            for name, option in entry_point["options"].items():
                options[name] = max(options.get(name, option), option, key=lambda each: len(description(each)))
    return options


def description(option: Option) -> str:
    text = option["description"]
    return text if isinstance(text, str) else " ".join(text)


def to_yaml(value: object) -> str:
    """A value in one line. Only simple words are left without quotes."""
    is_word = isinstance(value, str) and re.fullmatch(r"[\w/.-]+", value) and yaml.safe_load(value) == value
    return str(value) if is_word else json.dumps(value)


def read_shared_options() -> dict[str, Option]:
    """The variables whose defaults are in the role common. It checks every host against those of a server."""
    main = yaml.safe_load((PROJECT / "roles/server/meta/argument_specs.yml").read_text(encoding="utf-8"))["argument_specs"]["main"]
    return {**main["options"], "sso_environment": read_options(PROJECT / "roles/server")["sso_environment"]}


def render_defaults(role: Path) -> str:
    options = read_shared_options() if role.name == "common" else read_options(role)
    handwritten = (role / "defaults/main.yml").read_text(encoding="utf-8").partition(MARKER)[0]
    skipped = {*(yaml.safe_load(handwritten) or {}), *NOT_IN_DEFAULTS.get(role.name, ()), *(read_shared_options() if role.name == "server" else ())}
    lines = [f"{name}: {to_yaml(option['default'])}\n" for name, option in options.items() if "default" in option and name not in skipped]
    return handwritten + MARKER + "".join(lines)


def render_row(name: str, option: Option) -> str:
    """A row of a table. If the default is computed, the sentence "By default ..." of the description takes its place."""
    text = re.sub(r"\b[CMOV]\(([^)]*)\)", r"`\1`", description(option))
    text = re.sub(r"\bI\(([^)]*)\)", r"*\1*", text)
    default = ""
    if option.get("default") not in (None, "", [], {}):
        default = f"`{to_yaml(option['default'])}`"
    elif sentence := re.search(r" By default,? (.*?)\.(?= |$)", text):
        default, text = sentence[1], text.replace(sentence[0], "")
    choices = [f"`{choice}`" for choice in option.get("choices", [])]
    if not all(choice in text for choice in choices):
        text += f" One of {', '.join(choices)}."
    return f"| `{name}` | {default} | {text} |\n".replace("|  |", "| |")


def render_page(page: Path, options: dict[str, Option]) -> str:
    text = page.read_text(encoding="utf-8")
    patterns = [pattern for table in TABLE.findall(text) for pattern in table.split()]
    rows: dict[str, list[str]] = {pattern: [] for pattern in patterns}
    for name, option in options.items():
        if matches := [pattern for pattern in patterns if fnmatch(name, pattern)]:
            rows[max(matches, key=len)].append(render_row(name, option))
    if unused := [pattern for pattern in patterns if not rows[pattern]]:
        sys.exit(f"{page}: no variable matches {', '.join(unused)}")

    def render_table(table: re.Match[str]) -> str:
        header = f"<!-- variables: {table[1]} -->\n| variable | default | description |\n|---|---|---|\n"
        return header + "".join(row for pattern in table[1].split() for row in rows[pattern])

    return TABLE.sub(render_table, text)


def render_files() -> dict[Path, str]:
    """The content that each file with a generated part must have."""
    roles = sorted((PROJECT / "roles").iterdir())
    all_options = read_options(*roles)
    return {
        **{page: render_page(page, all_options) for page in (PROJECT / "docs").rglob("*.md")},
        **{role / "README.md": render_page(role / "README.md", read_options(role)) for role in roles},
        **{role / "defaults/main.yml": render_defaults(role) for role in roles},
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="change nothing, and fail if a file is out of date")
    arguments = parser.parse_args()
    stale = {path: text for path, text in render_files().items() if path.read_text(encoding="utf-8") != text}
    if arguments.check and stale:
        sys.exit(f"out of date: {', '.join(str(path.relative_to(PROJECT)) for path in stale)}. Run scripts/reference")
    for path, text in stale.items():
        path.write_text(text, encoding="utf-8")


if __name__ == "__main__":
    main()
