# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks the variables of this collection's roles. plugin_utils/_checks/yaml_values.py decides which values were changed.

Without quotes, YAML reads `0470` as the number 312, `on` as true, and `12:30:45` as 45045. The task fails if a variable of this
collection's roles has such a value and should have text. The message names the variable and its place, but not the value. A number that is
written as usual, such as `2026`, is accepted as text. Variables that should have a number are checked for numbers such as `07443`, which
YAML reads as 3875. The task also fails if a variable without a value replaces a default, if a number is outside its limits, and if a
dictionary has a key that its role does not know. The message then names the most similar key. The task warns of a variable with nearly the
name of one of this collection's variables. The roles use this module.

Options:
  hosts         Hosts whose variables are checked.
  other_errors  More reasons to refuse the run. They are printed together with those that the task finds.
  entry_point   Also check the variables that only this job uses, such as those of `password/main`. Other playbooks ignore them, because a user's
                own variable may have such a name.
"""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleError
from ansible.module_utils.common.validation import check_type_dict
from ansible.module_utils.common.yaml import yaml_load
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.role_specs import ROLES_DIR, load_entry_points
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.yaml_values import (
    FileReader,
    misspelled_name_errors,
    number_variable_yaml_errors,
    text_variable_yaml_errors,
    variable_typo_warnings,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.snapshot_places import KEEP_RANGES, place_errors

TEXT_OPTION_TYPES = {"str", "path"}
# The values of these variables are yes and no. YAML may read them as true and false, which is no error.
YES_NO_VARIABLES = {"sso_rotate"}
# If one of these is empty, the role uses its default.
NULLABLE_VARIABLES = {"sso_cluster_link_address", "sso_database_host"}
# Here, an empty text has a meaning of its own.
EMPTY_TEXT_VARIABLES = {"sso_alert_runbooks", "sso_backup_passphrase_file", "sso_backup_reminder", "sso_cluster_database_address_resource"}

SECONDS_PER_DAY = 86400  # seconds
DAYS_PER_CENTURY = 36500  # days
PORT_RANGE = (1, 65535)
# Variables that only a playbook or a lookup reads, and the result of the entry point `find`.
NON_ROLE_VARIABLES = {
    *("sso_active_master", "sso_drill_host", "sso_mock_values", "sso_store_host", "sso_strict", "sso_target"),
    *(f"sso_lookup_{each}" for each in ("ca", "certificate", "key", "servers", "socket")),
}
# One playbook uses each of these entry points. In all others, a variable with such a name may be the user's own.
JOB_ENTRY_POINTS = {"client/exposure", "client/remove", "password/main", "recovery/restore_preflight", "server/import_variables"}
# The minimum and the maximum of each number.
VARIABLE_RANGES = {
    "sso_alert_certificate_days": (0, 3650),
    "sso_alert_master_lost_seconds": (1, SECONDS_PER_DAY),
    "sso_alert_secret_days": (1, DAYS_PER_CENTURY),
    "sso_alert_snapshot_seconds": (1, 7 * SECONDS_PER_DAY),
    "sso_audit_keep_days": (1, DAYS_PER_CENTURY),
    "sso_ca_days": (1, DAYS_PER_CENTURY),
    "sso_ca_renew_days": (0, DAYS_PER_CENTURY),
    "sso_certificate_days": (1, DAYS_PER_CENTURY),
    "sso_certificate_renew_days": (0, DAYS_PER_CENTURY),
    "sso_cluster_clock_tolerance": (0, SECONDS_PER_DAY),
    "sso_cluster_promotion_timeout": (1, SECONDS_PER_DAY),
    "sso_cluster_start_timeout": (1, SECONDS_PER_DAY),
    "sso_cluster_token": (306, 30000),
    "sso_database_max_connections": (4, 262143),  # PostgreSQL reserves three, and accepts no more
    "sso_database_port": PORT_RANGE,
    "sso_distribution_timeout": (1, 60),  # as in the API of ssod
    "sso_drill_sample": (1, 2**31 - 1),
    "sso_event_grace": (0, SECONDS_PER_DAY),
    "sso_event_port": PORT_RANGE,
    "sso_expected_epoch": (0, 2**63 - 1),
    "sso_monitoring_scrape_seconds": (1, 150),  # the alert rules look back for 150 s
    "sso_port": PORT_RANGE,
    "sso_refresh_interval": (1, 3600),
    "sso_rotate_max_age": (0, DAYS_PER_CENTURY),
    "sso_rotate_rate": (0, 2**31 - 1),
    "sso_snapshot_interval": (1, SECONDS_PER_DAY),
    "sso_snapshot_keep_daily": KEEP_RANGES["keep_daily"],
    "sso_snapshot_keep_last": KEEP_RANGES["keep_last"],
    "sso_takeover_after": (6, SECONDS_PER_DAY),  # a lost master can act for 6 s
}

# A function that returns the errors in a variable. It gets the variable's name and value.
Check = t.Callable[[str, t.Any, FileReader], list[str]]


def load_variable_specs(without: t.Collection[str] = ()) -> dict[str, dict[str, t.Any]]:
    """The specification of each variable, except those that only the entry points in `without` have."""
    specs: dict[str, dict[str, t.Any]] = {}
    for path in ROLES_DIR.glob("*/meta/argument_specs.yml"):
        for name, entry in load_entry_points(path.parents[1].name).items():
            if f"{path.parents[1].name}/{name}" not in without:
                specs.update(entry.get("options") or {})
    return specs


def choose_yaml_check(option: t.Mapping[str, t.Any]) -> Check | None:
    """Choose the check for a variable by its type. One check is for text, including text in lists and dictionaries. The other is for numbers."""
    if option["type"] in {*TEXT_OPTION_TYPES, "dict"} or option.get("elements") in TEXT_OPTION_TYPES:
        return text_variable_yaml_errors
    return number_variable_yaml_errors if option["type"] in ("int", "float") else None


def variable_range_errors(name: str, value: t.Any) -> list[str]:
    """An error for a number that is outside its limits. If the value is not a number, the role's specification refuses it."""
    minimum, maximum = VARIABLE_RANGES[name]
    try:
        is_allowed = minimum <= int(value) <= maximum
    except (TypeError, ValueError, OverflowError):
        return []
    return [] if is_allowed else [f"{name} is {value}: use {minimum} to {maximum}"]


def unknown_dict_key_errors(name: str, value: t.Any, known: t.Collection[str]) -> list[str]:
    """An error for each key that the role would ignore. `value` is a dictionary, or a list of dictionaries."""
    errors = []
    for each in value if isinstance(value, list) else [value]:
        try:
            errors += misspelled_name_errors(check_type_dict(each), known, f"{name}.")
        except TypeError:
            continue  # the role's specification refuses it
    return errors


def variables_with_default() -> set[str]:
    """The variables with a default that is not empty. In YAML, `sso_port:` without a value replaces the default with nothing."""
    defaults = [yaml_load(path.read_text(encoding="utf-8")) for path in ROLES_DIR.glob("*/defaults/main.yml")]
    return {name for each in defaults for name, value in each.items() if value not in ("", [], {})} - NULLABLE_VARIABLES


class ActionModule(ControlNodeAction):
    SPEC = {
        "hosts": {"type": "list", "elements": "str", "required": True},
        "other_errors": {"type": "list", "elements": "str", "default": []},
        "entry_point": {"type": "str"},
    }

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        self._specs, self._with_default = load_variable_specs(without=JOB_ENTRY_POINTS - {options["entry_point"]}), variables_with_default()
        self._known = load_variable_specs().keys() | NON_ROLE_VARIABLES
        self._empty, self._changed, self._refused = dict[str, None](), dict[str, None](), dict[str, None]()
        self._similar = dict[str, None]()
        # Check the task's own variables too, because `hostvars` lacks the variables that the play sets.
        self._check_variables(self._task_vars, self._templar.template)
        for host in options["hosts"]:
            self._check_variables(self._task_vars["hostvars"][host], lambda value: value)
        errors = [
            *(f"{name} has no value. Next: write one, or remove the line to get the default" for name in sorted(self._empty)),
            *(f"this value is not what was written: {each}. Next: put it in quotes, unless the message says otherwise" for each in self._changed),
            *self._refused,
            *options["other_errors"],
        ]
        return refusal(errors) if errors else {"warnings": list(self._similar)}

    def _check_variables(self, variables: t.Mapping[str, t.Any], evaluate: t.Callable[[t.Any], t.Any]) -> None:
        self._similar.update(dict.fromkeys(variable_typo_warnings(variables, self._known)))
        for name in sorted(self._specs.keys() & set(variables)):
            try:
                value = evaluate(variables[name])
            except AnsibleError:
                continue  # the value needs the result of a later task
            option = self._specs[name]
            if name in self._with_default and (value is None or (value == "" and name not in EMPTY_TEXT_VARIABLES)):
                self._empty[name] = None
                continue
            check = choose_yaml_check(option)
            if check and name not in YES_NO_VARIABLES:
                self._changed.update(dict.fromkeys(check(name, value, self._loader.get_text_file_contents)))
            if name in VARIABLE_RANGES:
                self._refused.update(dict.fromkeys(variable_range_errors(name, value)))
            if name == "sso_snapshot_places":
                self._refused.update(dict.fromkeys(place_errors(value)))
            if option.get("options") and value:
                self._refused.update(dict.fromkeys(unknown_dict_key_errors(name, value, option["options"])))
