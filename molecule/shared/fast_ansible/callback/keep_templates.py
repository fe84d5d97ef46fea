"""Lets all runs share compiled Jinja templates. Without this plugin, Ansible compiles a template again for each task on each host, which
takes a sixth of the CPU time of a run.

The compiled code depends only on the template's text and on a few settings. The name of its file is a hash of both.
"""

from __future__ import annotations

import hashlib
import marshal
import os
import sys
from contextvars import ContextVar
from pathlib import Path
from types import CodeType
from typing import Any

import ansible
import jinja2
from ansible._internal._templating import _jinja_bits
from ansible._internal._templating._jinja_bits import AnsibleEnvironment
from ansible.plugins.callback import CallbackBase

DOCUMENTATION = """
name: keep_templates
type: aggregate
short_description: Keeps compiled templates for the next run
description: [For tests alone.]
"""

VERSIONS = f"{sys.implementation.cache_tag}-{ansible.__version__}-{jinja2.__version__}"
KEPT = Path("~/.cache/holdfast/templates").expanduser() / VERSIONS
COMPILE = AnsibleEnvironment.compile
COMPILE_EXPRESSION = AnsibleEnvironment.compile_expression
KNOWN: dict[Path, CodeType] = {}
# The file for the expression that is being compiled. Jinja passes only the syntax tree of an expression to `compile`.
EXPRESSION: ContextVar[Path | None] = ContextVar("EXPRESSION", default=None)


def compile_template(environment: AnsibleEnvironment, source: Any, *arguments: Any, **options: Any) -> Any:
    """Replaces `AnsibleEnvironment.compile`."""
    path = _file(environment, "template", source) if isinstance(source, str) else EXPRESSION.get()
    if path is None or arguments or options:
        return COMPILE(environment, source, *arguments, **options)
    code = _read(path)
    if code is None:
        code = COMPILE(environment, source)
        _write(path, code)
    return code


def compile_expression(environment: AnsibleEnvironment, source: str, undefined_to_none: bool = True) -> Any:
    """Replaces `AnsibleEnvironment.compile_expression`."""
    path = _file(environment, "expression", source)
    code = _read(path)
    if code is not None:
        template = environment.template_class.from_code(environment, code, environment.make_globals(None), None)
        return jinja2.environment.TemplateExpression(template, undefined_to_none)
    token = EXPRESSION.set(path)
    try:
        return COMPILE_EXPRESSION(environment, source, undefined_to_none)
    finally:
        EXPRESSION.reset(token)


def _read(path: Path) -> CodeType | None:
    if path not in KNOWN:
        try:
            KNOWN[path] = marshal.loads(path.read_bytes())
        except FileNotFoundError:
            return None
    return KNOWN[path]


def _write(path: Path, code: CodeType) -> None:
    KNOWN[path] = code
    unfinished = path.with_suffix(f".{os.getpid()}")
    unfinished.write_bytes(marshal.dumps(code))
    unfinished.replace(path)


def _file(environment: AnsibleEnvironment, kind: str, source: str) -> Path:
    context = _jinja_bits._TemplateCompileContext.current(optional=True)
    settings = [getattr(environment, name) for name in _jinja_bits._TEMPLATE_OVERRIDE_FIELD_NAMES]
    inputs = repr((kind, str(source), context and context.escape_backslashes, settings))
    return KEPT / hashlib.sha256(inputs.encode("utf-8", "surrogatepass")).hexdigest()


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "keep_templates"

    def __init__(self) -> None:
        super().__init__()
        KEPT.mkdir(parents=True, exist_ok=True, mode=0o700)
        AnsibleEnvironment.compile = compile_template
        AnsibleEnvironment.compile_expression = compile_expression
