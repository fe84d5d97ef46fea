"""Use cases authorise and audit only through `Authorizer.authorize`. The test reads the source files and runs nothing."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from pathlib import Path

import pytest

import ssod

SOURCE = Path(ssod.__file__).parent
# The parts that implement the call, that only connect objects or pass a request on, or that are not the server.
EXEMPT = ("access/authorizer.py", "core/", "common/", "audit/", "api/", "daemon/endpoints.py", "cli/", "client/")
FILES = [path for path in sorted(SOURCE.rglob("*.py")) if not str(path.relative_to(SOURCE)).startswith(EXEMPT)]


def violations(source: str) -> Iterator[str]:
    for node in ast.walk(ast.parse(source)):
        match node:
            case ast.Name("AuditRecorder") | ast.Call(ast.Attribute(ast.Attribute(attr="audit" | "_audit"), "record")):
                yield f"line {node.lineno} writes to the audit log by itself"
            case ast.Call(ast.Name("require_right" | "Permit")):
                yield f"line {node.lineno} authorises by itself"
            case ast.Expr(ast.Call(keywords=[ast.keyword("audit", ast.Constant("later"))])):
                yield f"line {node.lineno} promises to audit later, but drops the permit"
            case ast.FunctionDef() | ast.AsyncFunctionDef() if _forgets_call(node):
                yield f"line {node.lineno} takes a call, but neither authorises it nor passes it on"


def _forgets_call(function: ast.FunctionDef | ast.AsyncFunctionDef) -> bool:
    calls = {each.arg for each in function.args.args if each.annotation and ast.unparse(each.annotation) == "Call"}
    invocations = [node for node in ast.walk(function) if isinstance(node, ast.Call)]
    return bool(calls - {ast.unparse(argument) for each in invocations for argument in each.args})


def test_no_use_case_bypasses_the_authorizer() -> None:
    assert SOURCE / "mappings" / "service.py" in FILES
    assert [f"{path.relative_to(SOURCE)}: {each}" for path in FILES for each in violations(path.read_text("utf-8"))] == []


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ('self._audit.record(call, "encrypt", "app")', "writes to the audit log"),
        ("def __init__(self, log: AuditRecorder): ...", "writes to the audit log"),
        ('require_right("encrypt", caller, roles)', "authorises by itself"),
        ("Permit(log, call)", "authorises by itself"),
        ('authorizer.authorize(call, "encrypt", audit="later")', "drops the permit"),
        ("async def delete(self, call: Call): await self._delete(call.caller.name)", "neither authorises"),
    ],
)
def test_each_kind_of_bypass_is_found(source: str, expected: str) -> None:
    (violation,) = violations(source)
    assert expected in violation
