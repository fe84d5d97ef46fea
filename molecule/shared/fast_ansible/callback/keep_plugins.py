"""Lets a run look for each plugin once. Ansible searches its folders again whenever a task or a template uses a plugin."""

from __future__ import annotations

import copy
from collections.abc import Callable
from functools import cache
from typing import Any

from ansible._internal._templating._jinja_plugins import JinjaPluginIntercept
from ansible.plugins.callback import CallbackBase
from ansible.plugins.loader import PluginLoadContext, PluginLoader, connection_loader

DOCUMENTATION = """
name: keep_plugins
type: aggregate
short_description: Looks for each plugin once in a run
description: [For tests alone.]
"""

FIND = PluginLoader.find_plugin_with_context
FIND_FUNCTION = JinjaPluginIntercept.__getitem__
ALL_CONNECTIONS = connection_loader.all
FOUND: dict[str, PluginLoadContext] = {}
FUNCTIONS: dict[tuple[str, str], Callable[..., Any]] = {}


def find(loader: PluginLoader, *arguments: Any, **options: Any) -> PluginLoadContext:
    """Replaces `PluginLoader.find_plugin_with_context`. A plugin that was not found is looked for again, because a role can add one."""
    key = repr((loader.subdir, arguments, options))
    if key not in FOUND:
        found = FIND(loader, *arguments, **options)
        if not found.resolved:
            return found
        FOUND[key] = found
    return copy.copy(FOUND[key])


def find_function(functions: JinjaPluginIntercept, name: str) -> Callable[..., Any]:
    """Replaces the search for a filter or test of Jinja."""
    key = (functions._plugin_loader.type, name)
    if key not in FUNCTIONS:
        FUNCTIONS[key] = FIND_FUNCTION(functions, name)
    return FUNCTIONS[key]


@cache
def _connection_files() -> list[str]:
    return list(ALL_CONNECTIONS(path_only=True))


def all_connections(*arguments: Any, **options: Any) -> Any:
    """Replaces `connection_loader.all`. Ansible lists the files of these plugins whenever it reads the facts of a host."""
    return _connection_files() if options == {"path_only": True} else ALL_CONNECTIONS(*arguments, **options)


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "keep_plugins"

    def __init__(self) -> None:
        super().__init__()
        PluginLoader.find_plugin_with_context = find
        JinjaPluginIntercept.__getitem__ = find_function
        connection_loader.all = all_connections
