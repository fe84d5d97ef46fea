# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the tasks say about their decisions agrees with the Python code. A scenario would find a mistake only if it took that path."""

from __future__ import annotations

import inspect
import pathlib
import re
import typing as t

import jinja2
import pytest
from ansible_collections.holdfast.sso.plugins.filter._decide import find_function
from ansible_collections.holdfast.sso.tests.unit.support.fast_yaml import parse_yaml

ROOT = pathlib.Path(__file__).resolve().parents[3]
TEXTS = {
    path: path.read_text(encoding="utf-8")
    for pattern in ("roles/*/[dhtv]*/**/*.yml", "roles/*/templates/*", "playbooks/**/*.yml")
    for path in sorted(ROOT.glob(pattern))
}
PRIVATE_NAME = re.compile(r"\b__?sso_\w+")


def strings(value: object) -> t.Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, (list, dict)):
        for each in value.values() if isinstance(value, dict) else value:
            yield from strings(each)


def calls() -> t.Iterator[tuple[str, list[str]]]:
    for path, text in TEXTS.items():
        for each in strings(parse_yaml(text) if path.suffix == ".yml" else text):
            # A condition is an expression without braces.
            template = each if "{{" in each or "{%" in each else f"{{{{ {each} }}}}"
            found = jinja2.Environment().parse(template).find_all(jinja2.nodes.Filter) if "holdfast.sso._decide" in each else ()
            yield from ((call.node.value, [argument.key for argument in call.kwargs]) for call in found if call.name == "holdfast.sso._decide")


@pytest.mark.parametrize(("function", "arguments"), list(calls()))
def test_task_passes_the_arguments_that_its_function_takes(function: str, arguments: list[str]) -> None:
    assert inspect.signature(find_function(function)).bind(**dict.fromkeys(arguments)).arguments.keys() == set(arguments)


def find_private_variables(texts: t.Iterable[str]) -> tuple[set[str], set[str]]:
    """The names that these files define, and those that they use."""
    text = re.sub(r"(?m)^\s*#.*", "", "\n".join(texts))
    definition = re.compile(r"\b(__?sso_\w+)(?=: |:$)|(?:register|loop_var|index_var|key): (__?sso_\w+)", re.MULTILINE)
    return {first or second for first, second in definition.findall(text)}, set(PRIVATE_NAME.findall(definition.sub("", text)))


def test_page_lists_the_variables_that_cross_the_border_of_a_role() -> None:
    """A name is not shared if each role that has it both defines and uses it."""
    owners = [*ROOT.glob("roles/*"), ROOT / "playbooks"]
    found = [find_private_variables(text for path, text in TEXTS.items() if path.is_relative_to(owner)) for owner in owners]
    defined, used = find_private_variables(TEXTS.values())
    shared = {name for own, read in found for name in own ^ read} & defined & used
    assert set(PRIVATE_NAME.findall((ROOT / "docs/internals/shared-variables.md").read_text(encoding="utf-8"))) == shared


def test_every_private_variable_is_defined_and_used() -> None:
    defined, used = find_private_variables(TEXTS.values())
    in_python = {name for path in (ROOT / "plugins").rglob("*.py") for name in PRIVATE_NAME.findall(path.read_text(encoding="utf-8"))}
    # Actions set these. The task that opens a copy of a snapshot chooses the name of the last one.
    assert used - defined == {"_sso_host", "_sso_os", "_sso_password", "_sso_servers_table", "_sso_opened_copy"}
    assert {name for name in defined - used - in_python if not name.startswith("__")} == set()
