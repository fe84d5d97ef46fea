"""An object's state changes only through its own methods. The test reads the source files and runs nothing."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from pathlib import Path

import pytest

SOURCE = Path(__file__).parents[1] / "src" / "ssod"
# These packages do not run in the server.
CLIENT_SIDE = {"cli", "client", "deliveries", "entsso"}
# These hold or connect the server's state. Elsewhere, a function may fill in a record or configure an object of a library.
STRICT = {"node", "failover", "servers", "daemon"}
ALLOWED = {
    "self._dispatcher.environment_changed",  # an asyncio.Event, which its waiter clears
    "sys.modules",  # not a collaborator
}
MUTATORS = {"add", "append", "clear", "discard", "extend", "insert", "pop", "popitem", "remove", "setdefault", "update"}


def foreign_writes(source: str) -> Iterator[str]:
    """Each attribute of an object other than `self` that the source assigns, deletes, or changes as a container."""
    nodes = list(ast.walk(ast.parse(source)))
    awaited = {node.value for node in nodes if isinstance(node, ast.Await)}  # these call no method of a container
    for node in nodes:
        target: ast.expr
        if isinstance(node, ast.Attribute | ast.Subscript) and not isinstance(node.ctx, ast.Load):
            target = node
        elif (
            isinstance(node, ast.Call)
            and isinstance(node.func, ast.Attribute)
            and node.func.attr in MUTATORS
            and node not in awaited
        ):
            target = node.func.value
        else:
            continue
        while isinstance(target, ast.Subscript):
            target = target.value
        if isinstance(target, ast.Attribute) and ast.unparse(target.value) != "self":
            yield ast.unparse(target)


def test_no_code_changes_the_attributes_of_a_collaborator() -> None:
    violations = [
        f"{path.relative_to(SOURCE)}: {target}"
        for path in sorted(SOURCE.rglob("*.py"))
        if (package := path.relative_to(SOURCE).parts[0]) not in CLIENT_SIDE
        for target in foreign_writes(path.read_text("utf-8"))
        if target not in ALLOWED and (package in STRICT or target.split(".")[0] in {"self", "node", "ha"})
    ]
    assert violations == []


@pytest.mark.parametrize(
    ("source", "targets"),
    [
        ("node.state = new", ["node.state"]),
        ("self._node.view.ledger, self._saved = a, b", ["self._node.view.ledger"]),
        ("node.count += 1", ["node.count"]),
        ("del node.view.enrolled[name]", ["node.view.enrolled"]),
        ("node.view.enrolled.pop(name)", ["node.view.enrolled"]),
        ("await ha.ledger_sync.add(ledger)", []),
        ("self.state = self._seen[name] = node.apply(event)", []),
    ],
)
def test_every_kind_of_change_is_found(source: str, targets: list[str]) -> None:
    assert list(foreign_writes(source)) == targets
