"""docs/reference/variables.md lists every public variable of the roles and playbooks, with its default, and no others."""

from __future__ import annotations

import re
from collections import defaultdict
from pathlib import Path
from typing import Any

import yaml

PROJECT = Path(__file__).parents[2]
PAGE = PROJECT / "docs/reference/variables.md"
ROW = re.compile(r"^\| `(sso_\w+)` \| (.*?) ?\| .+ \|$", re.MULTILINE)


def documented() -> list[tuple[str, str]]:
    """The name and the default in each row, in the order of the page."""
    return ROW.findall(PAGE.read_text())


def specified() -> dict[str, list[Any]]:
    """The defaults of each variable in the argument specifications of all roles. Roles may differ."""
    found: dict[str, list[Any]] = defaultdict(list)
    for path in (PROJECT / "roles").glob("*/meta/argument_specs.yml"):
        for entry in yaml.safe_load(path.read_text())["argument_specs"].values():
            for name, option in (entry.get("options") or {}).items():
                found[name].append(option.get("default"))
    return found


def of_playbooks() -> set[str]:
    """Variables that only a playbook reads: those that choose its hosts."""
    texts = "".join(path.read_text() for path in (PROJECT / "playbooks").glob("*.yml"))
    return set(re.findall(r'hosts: "\{\{ (sso_\w+) \|', texts))


def is_one_of(cell: Any, defaults: list[Any]) -> bool:
    """An empty cell stands for an empty value."""
    return cell in defaults or (cell is None and any(default in ("", [], {}) for default in defaults))


def test_every_variable_is_documented_once() -> None:
    names = [name for name, _default in documented()]
    public = specified().keys() | of_playbooks()
    assert public - set(names) == set(), "missing in docs/reference/variables.md"
    assert set(names) - public == set(), "no such variable"
    assert len(names) == len(set(names))


def test_documented_defaults_match_the_roles() -> None:
    """Values are compared. A default that a role computes is described in words."""
    cells = {name: yaml.safe_load(cell.strip("`")) for name, cell in documented() if re.fullmatch(r"(`[^`]*`)?", cell)}
    values = {name: defaults for name, defaults in specified().items() if None not in defaults and "{{" not in str(defaults)}
    assert values
    assert {name: cells.get(name) for name, defaults in values.items() if not is_one_of(cells.get(name), defaults)} == {}
