"""Lists everything that playbooks and inventories can rely on: modules, lookups, roles, playbooks, alerts, and the cluster's resource agent.

A plugin whose name begins with `_` is private, and is not listed.

PYTHONPATH=collections python tests/project/collection_surface.py   prints the list
"""

from __future__ import annotations

import ast
import importlib.util
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import yaml

PROJECT = Path(__file__).parents[2]
NAME = "holdfast.sso."
AGENT = PROJECT / "roles/cluster_master/files/sso-master"
sys.path.append(str(PROJECT / "daemon/tests/released"))

from comparison import Surface, format_surface, needs


def surface() -> Surface:
    interfaces = {
        **_plugins("module", "modules"),
        **_plugins("lookup", "lookup"),
        **_roles(),
        "playbooks": [path.stem for path in (PROJECT / "playbooks").glob("*.yml")],
        "rulebooks": [path.stem for path in (PROJECT / "extensions/eda/rulebooks").glob("*.yml")],
        "alerts": re.findall(r"- alert: (\w+)", (PROJECT / "roles/monitoring/templates/rules.yml.j2").read_text()),
        "groups and variables that playbooks read": list(_variable_names()),
        "ocf:holdfast:sso-master": list(_agent_interface()),
    }
    runtime = _read(PROJECT / "meta/runtime.yml")
    for group, modules in runtime["action_groups"].items():
        interfaces[f"module_defaults group/{NAME}{group}"] = [name for name in modules if not is_private(name)]
    return interfaces


def is_private(plugin: str) -> bool:
    return plugin.startswith("_")


def short_descriptions() -> dict[str, str]:
    """The summary of each module, lookup and filter, including the private ones. The keys are like `module application`."""
    summaries = {}
    for kind, directory in (("module", "modules"), ("lookup", "lookup"), ("filter", "filter")):
        for path in (PROJECT / "plugins" / directory).glob("*.py"):
            summaries[f"{kind} {path.stem}"] = _documentation(path)["DOCUMENTATION"]["short_description"]
    return summaries


def _read(path: Path) -> Any:
    return yaml.load(path.read_text(), Loader=yaml.CSafeLoader)


def _plugins(kind: str, directory: str) -> Surface:
    interfaces = {}
    for path in (PROJECT / "plugins" / directory).glob("[a-z]*.py"):
        texts = _documentation(path)
        documentation = texts["DOCUMENTATION"]
        options = dict(documentation.get("options", {}))
        for fragment in documentation.get("extends_documentation_fragment", []):
            options.update(_fragment(fragment).get("options", {}))
        results = texts["RETURN"] or {}
        for fragment in results.pop("extends_documentation_fragment", []):
            results |= _fragment(fragment)
        interfaces[f"{kind} {path.stem}"] = [*_options(options), *_return_values(results)]
    return interfaces


def _documentation(path: Path) -> dict[str, Any]:
    """The texts that ansible-doc reads, without running the plugin."""
    assigned = (node for node in ast.parse(path.read_text()).body if isinstance(node, ast.Assign))
    texts = {getattr(node.targets[0], "id", ""): node.value for node in assigned}
    return {name: yaml.load(ast.literal_eval(texts[name]), Loader=yaml.CSafeLoader) for name in ("DOCUMENTATION", "RETURN")}


def _fragment(name: str) -> dict[str, Any]:
    """The documentation fragment `holdfast.sso.FILE` or `holdfast.sso.FILE.PART`."""
    file, _unused, part = name.removeprefix(NAME).partition(".")
    spec = importlib.util.spec_from_file_location(file, PROJECT / "plugins/doc_fragments" / f"{file}.py")
    assert spec is not None
    assert spec.loader is not None
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return yaml.load(getattr(module.ModuleDocFragment, (part or "documentation").upper()), Loader=yaml.CSafeLoader)


def _options(options: dict[str, Any], prefix: str = "") -> Iterator[str]:
    for main, option in options.items():
        names = [prefix + name for name in (main, *option.get("aliases", []))]
        if option.get("required"):
            yield needs(*names)
        for name in names:
            yield from (f"{name}: {kind}" for kind in _accepted_types(option.get("type", "str")))
            if option.get("default") is not None and not _is_expression(option["default"]):
                yield f"{name} defaults to {option['default']!r}"
            yield from (f"{name} = {choice}" for choice in option.get("choices", []))
            yield from (f"{name} from {source} {place['name']}" for source in ("env", "vars") for place in option.get(source, []))
            yield from _options(option.get("options") or option.get("suboptions") or {}, f"{name}.")


def _accepted_types(kind: str) -> tuple[str, ...]:
    """The types that an option of this type also accepts. For example, a text option accepts numbers."""
    return {"raw": ("bool", "dict", "float", "int", "list", "path", "str"), "str": ("float", "int", "str")}.get(kind, (kind,))


def _is_expression(default: Any) -> bool:
    """Whether a default is an expression. Its text may change without changing its value."""
    return "{{" in str(default)


def _return_values(values: dict[str, Any], prefix: str = "") -> Iterator[str]:
    for name, value in values.items():
        yield f"returns {prefix}{name}: {value['type']}"
        yield from _return_values(value.get("contains", {}), f"{prefix}{name}.")


def _roles() -> Surface:
    interfaces = {}
    for path in (PROJECT / "roles").glob("*/meta/argument_specs.yml"):
        role = path.parents[1]
        defaults = _read(role / "defaults/main.yml")
        for dependency in _read(role / "meta/main.yml").get("dependencies", ()):
            defaults |= _read(role.with_name(dependency["role"].rpartition(".")[2]) / "defaults/main.yml")
        interfaces[f"role {role.name}"] = [f"{name} defaults to {value!r}" for name, value in defaults.items() if not _is_expression(value)]
        for entry, documentation in _read(path)["argument_specs"].items():
            interfaces[f"role {role.name} {entry}"] = list(_options(documentation.get("options", {})))
    return interfaces


def _variable_names() -> Iterator[str]:
    """The variables that an inventory or `-e` can set, whether a role documents them or not."""
    for directory in ("playbooks", "roles"):
        for path in (PROJECT / directory).rglob("*"):
            if path.suffix in {".yml", ".j2"}:
                yield from re.findall(r"(?<![\w.])sso_[a-z_]+", path.read_text())


def _agent_interface() -> Iterator[str]:
    """The agent's own description of its parameters for Pacemaker."""
    with tempfile.TemporaryDirectory() as functions:
        (Path(functions) / "ocf-shellfuncs").write_text("OCF_SUCCESS=0 __OCF_ACTION=$1\n")  # the agent needs nothing else from Pacemaker for this
        environment = {**os.environ, "OCF_FUNCTIONS_DIR": functions}
        result = subprocess.run(["sh", AGENT, "meta-data"], env=environment, stdout=subprocess.PIPE, check=True)
    metadata = ElementTree.fromstring(result.stdout)
    for parameter in metadata.iter("parameter"):
        name, content = parameter.attrib["name"], parameter.find("content")
        assert content is not None
        yield f"{name}: {content.attrib['type']}"
        yield needs(name) if parameter.get("required") == "1" else f"{name} defaults to {content.get('default')!r}"
    yield from (f"action {action.attrib['name']}" for action in metadata.iter("action"))


if __name__ == "__main__":
    print(format_surface(surface()), end="")
