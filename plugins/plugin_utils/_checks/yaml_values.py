# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Finds misspelt names, and values that YAML has changed. For example, YAML reads 0470 as the number 312.

It runs on the control node, where Ansible still knows the place of each value. Its messages never contain a value.
"""

import datetime
import difflib
import re
import typing as t

from ansible import context
from ansible.errors import AnsibleError
from ansible.plugins.action.normal import ActionModule as NormalAction
from ansible.utils.display import Display
from ansible_collections.holdfast.sso.plugins.module_utils._api.text import (
    find_corruption,
    has_curly_quotes,
    has_invisible_character,
    has_lost_backslash,
)

# No public API says where a value was written.
try:
    from ansible._internal._datatag._tags import Origin
except ImportError:  # _find_value_origin warns
    Origin = None

_END_OF_PLAIN_SCALAR = re.compile(r"[\s,\[\]{}#]")
_YAML_ANCHOR = re.compile(r"&([^\s,\[\]{}]+)\s+(?=[^\s\"'|>#&*])")
# A comment that may be a part of the value, as in `password: abc #1`. Real comments have a space after the #, or are the mark
# `#gitleaks:allow`, which a scanner for secrets reads. ssod has the same pattern in mapping_reader.py.
_SUSPICIOUS_YAML_COMMENT = re.compile(r"[ \t]+#(?!gitleaks:allow)[^\s#]")
_NUMBER_START_PATTERN = re.compile(r"[-+.\d]")
# YAML reads these as octal or base-60 numbers. Other unusual numbers, such as 0x1F, are what they look like.
_OCTAL_OR_BASE_60 = re.compile(r"[-+]?(0\d|\d+:)")
# Options whose text is one line.
_SINGLE_LINE_OPTIONS = {"external_id", "passphrase"}
_INI_COMMENT = re.compile(r"\s[#;]\s")
_INI_VARIABLE = re.compile(r"\s*\w+\s*=")

# Returns the text of a file by its path. Raises AnsibleError or OSError.
FileReader = t.Callable[[str], str]


def text_option_yaml_errors(options: t.Mapping[str, t.Any], names: t.Iterable[str], read: FileReader) -> list[str]:
    """One sentence for each value in the named options that YAML has changed."""
    errors = []
    for name in names:
        for label, value in _flatten_with_labels(name, options.get(name)):
            reason = "is read as a boolean by YAML" if isinstance(value, bool) else _yaml_conversion_error(value, read) or _yaml_truncation_error(value, read)
            reason = reason or _curly_quotes_error(value, read)
            if isinstance(value, str) and has_lost_backslash(value, is_line=name in _SINGLE_LINE_OPTIONS):
                reason = r"has a control character, because YAML reads a \ in double quotes as an escape: use single quotes"
            if isinstance(value, str) and not reason:
                reason = find_corruption(value)
            errors += [f"{label}{_format_value_location(value)} {reason}"] if reason else []
    return errors


def text_variable_yaml_errors(name: str, value: t.Any, read: FileReader) -> list[str]:
    """Like `text_option_yaml_errors`, for a name, or for a role's variable that should be text. A # after its value always begins a comment."""
    errors = []
    for label, each in _flatten_with_labels(name, value):
        # In a dictionary, such as a fence agent's parameters, a boolean may be intended.
        if isinstance(each, (bool, dict)) and not isinstance(value, dict):
            reason = "is read as a boolean by YAML" if isinstance(each, bool) else "is read as a dictionary by YAML, because of the space after its colon"
        else:
            reason = _yaml_conversion_error(each, read) or _curly_quotes_error(each, read) or _ini_comment_error(each, read) or ""
        if isinstance(each, str) and has_invisible_character(each):
            reason = "has an invisible character, which may come from a web page: type it again"
        errors += [f"{label}{_format_value_location(each)} {reason}"] if reason else []
    return errors


def number_variable_yaml_errors(name: str, value: t.Any, read: FileReader) -> list[str]:
    """Like `text_option_yaml_errors`, for a role's variable that should be a number."""
    sources = [each for each in _value_source_texts(value, read) if isinstance(value, (int, float)) and _NUMBER_START_PATTERN.match(each)]
    is_changed = sources and all(map(_OCTAL_OR_BASE_60.match, sources))
    return [f"{name}{_format_value_location(value)} is a different number in YAML, because it begins with 0 or has a colon"] if is_changed else []


def misspelled_name_errors(given: t.Iterable[t.Any], known: t.Collection[str], prefix: str = "") -> list[str]:
    """One sentence for each given name that does not exist, with the most similar one that does."""
    errors = []
    for name in map(str, given):
        if name not in known:
            nearest = difflib.get_close_matches(name, known, 1)
            errors.append(f"{prefix}{name} does not exist: " + (f"did you mean {nearest[0]}?" if nearest else f"use {', '.join(sorted(known))}"))
    return errors


def variable_typo_warnings(variables: t.Iterable[str], known: t.Collection[str]) -> list[str]:
    """A warning for each variable whose name is close to one of ours. This is not an error, because people may have variables of their own."""
    warnings = []
    for name in variables:
        cutoff = 0.8 if name.startswith("sso_deliv") else 0.9  # sso_delivery and sso_deliverys are further away than most typos
        nearest = difflib.get_close_matches(name, known, 1, cutoff) if name.startswith("sso_") and name not in known else []
        warnings += [f"no role uses the variable {name}: did you mean {each}?" for each in nearest]
    return warnings


def _flatten_with_labels(name: str, value: t.Any) -> t.Iterator[tuple[str, t.Any]]:
    """Each single value, with its name for the message, such as `sso_auditors[0]`."""
    if isinstance(value, dict):
        yield from ((f"{name}.{key}", each) for key, each in value.items())
    elif isinstance(value, list):
        yield from ((f"{name}[{number}]", each) for number, each in enumerate(value))
    else:
        yield name, value


def _find_value_origin(value: t.Any) -> t.Any:
    if Origin is None:
        Display().warning(  # Ansible prints each warning once
            "holdfast.sso cannot detect values that YAML has changed, such as 0470 to 312, with this version of ansible-core."
            " Put passwords and names in quotes, and upgrade the collection."
        )
        return None
    origin = Origin.get_tag(value)
    return origin if origin and origin.line_num else None


def _format_value_location(value: t.Any) -> str:
    origin = _find_value_origin(value)
    return f" ({origin.path or origin.description}, line {origin.line_num})" if origin else ""


def _value_source_texts(value: t.Any, read: FileReader) -> list[str]:
    """The text that was written for the value, up to the end of the line. Empty if its place is not known.

    If the value came with -e, there is one text for each -e, because Ansible does not say which one it was.
    """
    origin = _find_value_origin(value)
    if not origin or not origin.col_num:
        return []
    try:
        texts = [read(origin.path)] if origin.path else context.CLIARGS.get("extra_vars") or ()
    except AnsibleError, OSError:
        return []
    return [line[origin.col_num - 1 :] for text in texts for line in text.splitlines()[origin.line_num - 1 :][:1]]


def _ini_inventory_line(value: t.Any, read: FileReader) -> str | None:
    """The line of an INI inventory in which the value was written. For such values, Ansible knows no column. None for all other values."""
    origin = _find_value_origin(value)
    if not origin or origin.col_num or not origin.path:
        return None
    try:
        return read(origin.path).splitlines()[origin.line_num - 1]
    except AnsibleError, OSError, IndexError:
        return None


def _yaml_conversion_error(value: t.Any, read: FileReader) -> str | None:
    """Why a number or a date is not the text that was written."""
    if isinstance(value, (int, float)):
        sources = [_END_OF_PLAIN_SCALAR.split(each)[0] for each in _value_source_texts(value, read) if _NUMBER_START_PATTERN.match(each)]
        if sources and str(value) not in sources:
            return "is read as a number by YAML, which changes it"
        return _ini_conversion_error(value, read)
    if isinstance(value, datetime.date):
        sources = _value_source_texts(value, read)
        if sources and not any(each.startswith(value.isoformat()) for each in sources):
            return "is read as a date by YAML, which changes it"
    return None


def _ini_conversion_error(value: float, read: FileReader) -> str | None:
    """Like `_yaml_conversion_error`, for an INI inventory. There Ansible reads numbers as Python does."""
    line = _ini_inventory_line(value, read)
    if line is None or re.search(rf"(?<![\w.:+-]){re.escape(str(value))}(?![\w.:-])", line):
        return None
    if _INI_VARIABLE.match(line):
        return "is read as a number by Ansible, which changes it"
    return """is read as a number by Ansible, which changes it, and removes one pair of quotes in the line of a host: write '"VALUE"'"""


def _yaml_truncation_error(value: t.Any, read: FileReader) -> str | None:
    """Why a text is only a part of what was written."""
    for source in _value_source_texts(value, read) if isinstance(value, str) and _find_value_origin(value) and _find_value_origin(value).path else ():
        if value and source.startswith(value) and _SUSPICIOUS_YAML_COMMENT.match(source, len(value)):
            return "ends before a #, which begins a comment in YAML"
        anchor = _YAML_ANCHOR.match(source)
        # If `*name` repeats the value somewhere, the `&name` before the value is intended.
        if anchor and f"*{anchor[1]}" not in read(_find_value_origin(value).path):
            return "begins with &, which YAML leaves out"
    return None


def _curly_quotes_error(value: t.Any, read: FileReader) -> str | None:
    """Why a text has curly quotes around it. Curly quotes inside plain quotes are accepted as intended."""
    if isinstance(value, str) and has_curly_quotes(value) and any(each.startswith(value) for each in _value_source_texts(value, read)):
        return "is in curly quotes, which YAML treats as part of the value: type plain ones"
    return None


def _ini_comment_error(value: t.Any, read: FileReader) -> str | None:
    """Why a text includes the comment after it. In an INI inventory, Ansible recognizes such comments only in the lines of hosts."""
    line = _ini_inventory_line(value, read) if isinstance(value, str) and _INI_COMMENT.search(value) else None
    return "includes the comment after it: write the comment on a line of its own" if line and line.rstrip().endswith(value.rstrip()) else None


class YamlCheckingAction(NormalAction):
    """Runs the module, unless YAML has changed a value of the options in `TEXT_OPTIONS` or `NAME_OPTIONS`.

    In `TEXT_OPTIONS`, it also refuses a value that is followed by a comment such as `#1`, because the comment may be the end of a password.
    """

    TEXT_OPTIONS: tuple[str, ...] = ()
    NAME_OPTIONS: tuple[str, ...] = ()

    def name_values(self) -> dict[str, t.Any]:
        """The values of `NAME_OPTIONS`. An action can add parts of other options."""
        return {name: self._task.args.get(name) for name in self.NAME_OPTIONS}

    def run(self, tmp: t.Any = None, task_vars: t.Any = None) -> dict[str, t.Any]:
        read = self._loader.get_text_file_contents
        conditions = text_option_yaml_errors(self._task.args, self.TEXT_OPTIONS, read)
        for name, value in self.name_values().items():
            conditions += text_variable_yaml_errors(name, value, read)
        if conditions:
            next_step = "put them in quotes, unless the message says otherwise"
            return {
                "failed": True,
                "changed": False,
                "msg": f"These values are not what was written: {'; '.join(conditions)}. Next: {next_step}.",
                "problem": "invalid-value",
                "conditions": conditions,
                "next": next_step,
            }
        return super().run(tmp, task_vars)
