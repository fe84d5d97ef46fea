"""Lists everything in ssod that programs and people can rely on: routes, commands, the Python client, and the keys of ssod.toml.

PYTHONPATH=tests/support python tests/released/ssod_surface.py   prints the list. Run it in daemon/.
"""

from __future__ import annotations

import contextlib
import importlib
import inspect
import io
import re
import sys
import tomllib
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any
from unittest.mock import patch

import msgspec
from comparison import Surface, format_surface, needs
from openapi_spec import description
from schemas import Schemas

import ssod.client
from ssod.cli.common.exit_codes import exit_code_of
from ssod.cli.main import COMMAND_LOCATIONS, build_cli
from ssod.config import Config
from ssod.errors import SsodError

PROGRAMS: dict[str, str] = tomllib.loads((Path(__file__).parents[2] / "pyproject.toml").read_text())["project"]["scripts"]


def surface() -> Surface:
    return {
        **_routes(),
        "problems": [f"{name} is {status}" for name, status in _problems()],
        **_commands(),
        "ssod": list(_daemon()),
        "ssod.toml": list(_configuration()),
        **_client(),
    }


def _routes() -> Surface:
    document = description()
    named = document["components"]["schemas"]
    taken, answered = Schemas(named, taken=True), Schemas(named, taken=False)
    found: Surface = {}
    for path, methods in document["paths"].items():
        for method, operation in methods.items():
            lines = found[f"{method.upper()} {re.sub('{[^}]*}', '{}', path)}"] = []
            for parameter in operation["parameters"]:
                if parameter["in"] != "path":
                    lines += taken.lines(parameter["schema"], f"{parameter['in']} {parameter['name']}")
            for kind, content in operation.get("requestBody", {}).get("content", {}).items():
                lines += [f"takes {kind}", *taken.lines(content["schema"], "body")]
            for status, response in operation["responses"].items():
                for kind, content in response.get("content", {}).items():
                    if kind != "application/problem+json":  # any request can fail with any problem
                        lines += [f"answers {status} {kind}", *answered.lines(content["schema"], f"answer {status}")]
    return found


def _commands() -> Surface:
    root = build_cli(*COMMAND_LOCATIONS)
    # The end of `--help` documents the exit codes.
    codes = re.findall(r"^ *(\d+)  ", root.epilog or "", re.MULTILINE)
    codes += [f"{problem} ends with {exit_code_of(status, problem):d}" for problem, status in _problems()]
    return {"ssoctl exit codes": codes, **dict(_command_tree(root, "ssoctl"))}


def _problems(kind: type[SsodError] = SsodError) -> Iterator[tuple[str, int]]:
    yield kind.problem, kind.status
    for special in kind.__subclasses__():
        yield from _problems(special)


def _command_tree(command: Any, name: str) -> Iterator[tuple[str, list[str]]]:
    """A command and its subcommands, with the way to call each. Typer has its own copy of click, so its types are not those of
    click.
    """
    arguments = [parameter for parameter in command.params if parameter.param_type_name == "argument"]
    lines = [line for number, argument in enumerate(arguments, 1) for line in _parameter(argument, f"argument {number}")]
    for option in command.params:
        if option not in arguments:
            lines += [name if option.is_flag else f"{name} VALUE" for name in (*option.opts, *option.secondary_opts)]
            lines += _parameter(option, *option.opts)
    yield name, lines
    if hasattr(command, "list_commands"):
        for below in command.list_commands(None):
            yield from _command_tree(command.get_command(None, below), f"{name} {below}")


def _parameter(parameter: Any, *names: str) -> Iterator[str]:
    """`names` are the names that a caller uses. The name in the code may change."""
    if parameter.required:
        yield needs(*names)
    variables = [parameter.envvar] if isinstance(parameter.envvar, str) else parameter.envvar or []
    for name in names:
        if parameter.param_type_name == "argument":
            yield name
        if parameter.nargs == -1 or parameter.multiple:
            yield f"{name} more than once"
        if isinstance(parameter.default, (str, int, float, Path)) and parameter.default is not False:
            yield f"{name} defaults to {parameter.default}"
        yield from (f"{name} = {getattr(choice, 'value', choice)}" for choice in parameter.type_descriptor.choices or ())
        yield from (f"{name} from ${variable}" for variable in variables)


def _daemon() -> list[str]:
    module, _, function = PROGRAMS["ssod"].partition(":")
    printed = io.StringIO()
    with patch.object(sys, "argv", ["ssod", "--help"]), contextlib.redirect_stdout(printed), contextlib.suppress(SystemExit):
        getattr(importlib.import_module(module), function)()
    return re.findall(r"--[a-z-]+", printed.getvalue())


def _configuration() -> list[str]:
    schema = msgspec.json.schema(Config)
    return list(Schemas(schema["$defs"], taken=True).lines(schema, ""))


def _client() -> Surface:
    found: Surface = {}
    for name in ssod.client.__all__:
        thing = getattr(ssod.client, name)
        lines = found[f"ssod.client.{name}"] = [f"is a {base.__name__}" for base in thing.__mro__[1:-1]]
        methods = dict(inspect.getmembers(thing, inspect.isfunction))
        if all(method.startswith("_") for method in methods):  # callers only read answers and errors, and do not create them
            if inspect.isfunction(thing.__init__):
                lines += [f"attribute {attribute}" for attribute in inspect.signature(thing).parameters]
            continue
        for method, function in methods.items():
            if method in {"__init__", "__enter__", "__exit__", "__aenter__", "__aexit__"} or not method.startswith("_"):
                found[f"ssod.client.{name}.{method}"] = [*_describe_arguments(function), _describe_async(function)]
    return found


def _describe_async(function: Callable[..., Any]) -> str:
    return "is awaited" if inspect.iscoroutinefunction(function) else "is not awaited"


def _describe_arguments(function: Callable[..., Any]) -> Iterator[str]:
    """The arguments by name, and by position if that is allowed."""
    for number, argument in enumerate(inspect.signature(function).parameters.values()):
        if argument.name == "self":
            continue
        yield argument.name if argument.kind is argument.KEYWORD_ONLY else f"{argument.name} as argument {number}"
        if argument.default is argument.empty:
            yield needs(argument.name)
        else:
            yield f"{argument.name} defaults to {argument.default!r}"


if __name__ == "__main__":
    print(format_surface(surface()), end="")
