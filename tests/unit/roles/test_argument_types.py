# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every variable of an argument_specs.yml is converted to its declared type where a role or playbook uses it.

Ansible checks that a value can be converted to its type, but does not convert it. `-e sso_port=07443` stays a text, and so does `-e
sso_monitoring_install=false`, which Jinja treats as true. So each use needs a conversion: `sso_monitoring_install | bool`.
"""

from __future__ import annotations

import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fast_yaml import parse_yaml

jinja2 = pytest.importorskip("jinja2")

from jinja2 import nodes

ROOT = pathlib.Path(__file__).resolve().parents[3]
SOURCES = sorted(
    path
    for pattern in ("roles/*/tasks/**/*.yml", "roles/*/vars/**/*.yml", "roles/*/defaults/*", "roles/*/handlers/*", "roles/*/templates/*", "playbooks/**/*.yml")
    for path in ROOT.glob(pattern)
)
# The values of these keys are expressions without braces.
CONDITIONS = {"when", "that", "until", "changed_when", "failed_when"}
# Filters and tests that convert any value to the type.
CONVERTERS = {
    "bool": {"bool"},
    "int": {"int"},
    "float": {"float"},
    "list": {"holdfast.sso.as_list", "holdfast.sso.snapshot_places"},
    "dict": {"holdfast.sso.as_dict"},
}
# Filters whose output depends on the type of the value.
WRITERS = {"to_json", "to_nice_json", "to_yaml", "to_nice_yaml", "holdfast.sso.to_toml"}


def options() -> dict[str, str]:
    """The declared type of each variable. It is the same in every role that has the variable."""
    types: dict[str, str] = {}
    for path in sorted(ROOT.glob("roles/*/meta/argument_specs.yml")):
        for entry in parse_yaml(path.read_text(encoding="utf-8"))["argument_specs"].values():
            for name, option in (entry.get("options") or {}).items():
                assert types.setdefault(name, option["type"]) == option["type"], f"{name} has two types"
    return types


OPTIONS = options()


class Expression(t.NamedTuple):
    """A template. `converts` is true for an argument of a module, because modules convert their arguments to the declared type."""

    text: str
    converts: bool = False


def expressions(value: t.Any, is_condition: bool = False, converts: bool = False) -> t.Iterator[Expression]:
    """Every template in a YAML document."""
    if isinstance(value, dict):
        for key, each in value.items():
            yield from expressions(each, key in CONDITIONS, converts or "." in str(key) or key in ("retries", "delay"))
    elif isinstance(value, list):
        for each in value:
            yield from expressions(each, is_condition, converts)
    elif isinstance(value, str):
        if "{{" in value or "{%" in value:
            yield Expression(value, converts)
        elif is_condition:
            yield Expression("{{ " + value + " }}")


def templates(path: pathlib.Path) -> t.Iterator[tuple[Expression, nodes.Template]]:
    text = path.read_text(encoding="utf-8")
    if path.suffix == ".yml":
        for each in expressions(parse_yaml(text)):
            yield each, jinja2.Environment().parse(each.text)
    else:
        marks = {"variable_start_string": "[[", "variable_end_string": "]]"} if "[[ sso_" in text else {}
        yield Expression(text), jinja2.Environment(**marks).parse(text)


def walk(node: nodes.Node, ancestors: tuple[nodes.Node, ...] = ()) -> t.Iterator[tuple[nodes.Node, tuple[nodes.Node, ...]]]:
    yield node, ancestors
    for child in node.iter_child_nodes():
        yield from walk(child, (node, *ancestors))


def option_of(node: nodes.Node) -> str | None:
    """The variable that a node reads, from this host or another one (`hostvars[name].sso_port`)."""
    if isinstance(node, nodes.Name) and node.ctx == "load":
        name = node.name
    elif isinstance(node, nodes.Getattr):
        name = node.attr
    else:
        return None
    return name if name in OPTIONS else None


def is_converted_to(kind: str, node: nodes.Node, ancestors: tuple[nodes.Node, ...]) -> bool:  # noqa: PLR0911  one return for each kind of node
    """Whether the result depends only on the declared type, and not on the way the value was written."""
    for parent in ancestors:
        if isinstance(parent, nodes.Test) and parent.name in ("defined", "undefined", "none"):
            return True
        if isinstance(parent, nodes.Filter):
            if parent.name in CONVERTERS.get(kind, {"string"}):
                return True
            if kind not in CONVERTERS and parent.name not in WRITERS | {"default"}:
                return parent.name == "bool" or not any(parent.name in names for names in CONVERTERS.values())
            if parent.name != "default":
                return False
        elif isinstance(parent, nodes.CondExpr) and node is parent.test:
            return kind != "bool"
        elif isinstance(parent, (nodes.And, nodes.Or, nodes.Not)) and kind in ("list", "dict"):
            pass
        elif kind not in CONVERTERS:
            return not isinstance(parent, nodes.Pair)
        elif not isinstance(parent, nodes.CondExpr):
            return False
        node = parent
    return kind not in CONVERTERS


def unconverted_uses(path: pathlib.Path) -> t.Iterator[str]:
    """Yield each place that uses a variable without converting it to its declared type. There, "false" and false give different results."""
    for expression, tree in templates(path):
        for node, ancestors in walk(tree):
            name = option_of(node)
            if name is None or (expression.converts and expression.text.strip("{} ") == name):
                continue
            if not is_converted_to(OPTIONS[name], node, ancestors):
                yield f"{name} is {OPTIONS[name]}: {expression.text.splitlines()[node.lineno - 1].strip()}"


@pytest.mark.parametrize("path", SOURCES, ids=lambda path: str(path.relative_to(ROOT)))
def test_variables_are_converted_to_their_declared_type(path: pathlib.Path) -> None:
    assert list(unconverted_uses(path)) == [], "say its type where it is used: bool, int, string, holdfast.sso.as_list, holdfast.sso.as_dict"
