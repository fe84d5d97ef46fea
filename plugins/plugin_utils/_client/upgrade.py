# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Finds the deliveries of a host with an earlier release whose values this release would refuse. It changes nothing on the host.

The values must stay on the host, which does not have this release yet. So a program takes the rules there, and prints only their messages.
"""

import dataclasses
import json
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._deliveries import request as paths
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.host import Entry
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.mock import DAEMON_SOURCE, import_templates

# The modules with the rules, each after those that it imports.
_RULES = ("errors", "escapes", "formats", "template")
# It runs with the ssod that the host has. Of an unexpected error, it prints only the type, because the message may quote a value.
_PROGRAM = """
import functools, json, pathlib, sys, types
request, misfits, problem = json.loads(REQUEST), [], ""
try:
    from ssod.client import Problem
    from ssod.deliveries.follower import is_refusal
    from ssod.remote import RemoteClient, read_client_config
    for name, source in request["rules"].items():
        sys.modules[name] = types.ModuleType(name)
        exec(source, vars(sys.modules[name]))
    rules = sys.modules["ssod.deliveries.template"]
    get_config = functools.cache(RemoteClient(read_client_config(pathlib.Path(request["config"]))).get_config)
    for name, file_format, (config, field, escape, line, place) in request["placeholders"]:
        try:
            if field in (properties := get_config(*config).properties):
                rules.Placeholder(rules.ConfigName(*config), field, escape, line, rules.Place(*place)).fill(properties, file_format)
        except rules.DeliveryError as error:
            misfits.append(f"{name}: {error}")
        except Problem as error:
            if not is_refusal(error):  # No release delivers a value that the servers refuse.
                raise
except Exception as error:
    problem = type(error).__name__
print(json.dumps({"misfits": misfits, "problem": problem}))
"""


def list_staying(document: t.Mapping[str, t.Any], listed: t.Sequence[Entry] | None) -> list[Entry]:
    """Return the entries of deliveries.json as site.yml would leave them, so that a corrected template passes.

    `listed` are the entries of sso_deliveries, and None if that is not set.
    """
    installed = {each["name"]: each for each in document.get("deliveries", ())}
    if listed is None:
        return list(installed.values())
    of_tasks = {name: each for name, each in installed.items() if name in document.get("from_tasks", ())}
    return list(({each["name"]: each for each in listed if each["name"] in installed} | of_tasks).values())


def make_program(entries: t.Iterable[Entry], config_file: str = paths.CONFIG_FILE) -> str:
    """Return a Python program that prints the `misfits` among these entries, and the `problem` that has ended the check early.

    It has only the places of the placeholders. A template may have a secret of Ansible, and sudo may log the program.
    """
    templates, placeholders = import_templates(), []
    for entry in entries:
        try:
            template = templates.parse_template("".join(entry["template"]), "" if entry["credential"] else entry["dest"])
        except templates.DeliveryError:
            continue  # No release accepts this template, and `ssoctl deliver check` says why.
        placeholders += [(entry["name"], template.file_format, dataclasses.astuple(each)) for each in template.placeholders]
    rules = {f"ssod.deliveries.{name}": (DAEMON_SOURCE / f"ssod/deliveries/{name}.py").read_text(encoding="utf-8") for name in _RULES}
    return f"REQUEST = {json.dumps({'rules': rules, 'config': config_file, 'placeholders': placeholders})!r}{_PROGRAM}"


def make_script(entries: t.Iterable[Entry]) -> str:
    """Return a shell script that runs the program of `make_program`."""
    return f"{os.path.dirname(paths.SSOCTL)}/python -I -B - <<'END'\n{make_program(entries)}END\n"
