# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads the argument specifications of this collection's roles, and checks variables against them."""

import functools
import pathlib
import typing as t

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.module_utils.common.yaml import yaml_load

ROLES_DIR = pathlib.Path(__file__).resolve().parents[3] / "roles"


@functools.cache
def load_entry_points(role: str) -> dict[str, dict[str, t.Any]]:
    return dict(yaml_load((ROLES_DIR / role / "meta/argument_specs.yml").read_text(encoding="utf-8"))["argument_specs"])


def argument_errors(role: str, entry_point: str, variables: t.Mapping[str, t.Any], evaluate: t.Callable[[t.Any], t.Any]) -> list[str]:
    """What Ansible's own check of a role would refuse. That check takes a task on every host."""
    options = load_entry_points(role)[entry_point]["options"]
    given = {name: evaluate(variables[name]) for name in options if name in variables}
    # In YAML, `sso_auditors:` without items is null.
    given |= {name: [] for name, value in given.items() if value is None and options[name].get("default") == []}
    return list(ArgumentSpecValidator(options).validate(given, validate_role_argument_spec=True).error_messages)
