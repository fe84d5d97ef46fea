# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Finds misspelt names, and values that YAML has changed. For example, YAML reads 0470 as the number 312.

It runs on the control node, where Ansible still knows the place of each value. Its messages never contain a value.
"""

from __future__ import annotations

import datetime
import difflib
import re
import typing as t

from ansible import context
from ansible.errors import AnsibleError
from ansible.plugins.action.normal import ActionModule as NormalAction
from ansible_collections.holdfast.sso.plugins.module_utils._text import damage_to, has_curly_quotes, has_lost_backslash, has_unseen

try:
    from ansible._internal._datatag._tags import Origin
except ImportError:  # this ansible-core stores the places of values elsewhere, so values are not checked
    Origin = None

_PLAIN = re.compile(r"[^\s,\[\]{}#]*")
_ANCHOR = re.compile(r"&([^\s,\[\]{}]+)\s+(?=[^\s\"'|>#&*])")
# A comment that may be a part of the value, as in `password: abc #1`. Real comments have a space after the #, or are the mark
# `#gitleaks:allow`, which a scanner for secrets reads. ssod has the same pattern in mapping_files.py.
_CUT = re.compile(r"[ \t]+#(?!gitleaks:allow)[^\s#]")
_NUMBER = re.compile(r"[-+.\d]")
# YAML reads these as octal or base-60 numbers. Other unusual numbers, such as 0x1F, are what they look like.
_SURPRISING = re.compile(r"[-+]?(0\d|\d+:)")
# Options whose text is one line.
_LINES = {"external_id", "passphrase"}
_INI_COMMENT = re.compile(r"\s[#;]\s")
_INI_VARIABLE = re.compile(r"\s*\w+\s*=")

# Returns the text of a file by its path. Raises AnsibleError or OSError.
Read = t.Callable[[str], str]


def misread(options: t.Mapping[str, t.Any], names: t.Iterable[str], read: Read) -> list[str]:
    """One sentence for each value in the named options that YAML has changed."""
    found = []
    for name in names:
        for what, value in _parts(name, options.get(name)):
            why = "is true or false to YAML" if isinstance(value, bool) else _why_changed(value, read) or _why_cut(value, read)
            why = why or _why_quoted(value, read)
            if isinstance(value, str) and has_lost_backslash(value, is_line=name in _LINES):
                why = r"has a control character, which YAML makes of a \ and a letter in double quotes: use single quotes"
            if isinstance(value, str) and not why:
                why = damage_to(value)
            found += [f"{what}{_place(value)} {why}"] if why else []
    return found


def misread_variable(name: str, value: t.Any, read: Read) -> list[str]:
    """Like `misread`, for a name, or for a role's variable that should be text. A # after its value always begins a comment."""
    found = []
    for what, each in _parts(name, value):
        # In a dictionary, such as a fence agent's parameters, a boolean may be intended.
        if isinstance(each, (bool, dict)) and not isinstance(value, dict):
            why = "is true or false to YAML" if isinstance(each, bool) else "is a dictionary to YAML, because of the space after its colon"
        else:
            why = _why_changed(each, read) or _why_quoted(each, read) or _why_longer(each, read)
        if isinstance(each, str) and has_unseen(each):
            why = "has an invisible character, which may come from a web page: type it again"
        found += [f"{what}{_place(each)} {why}"] if why else []
    return found


def misread_number(name: str, value: t.Any, read: Read) -> list[str]:
    """Like `misread`, for a role's variable that should be a number."""
    written = [each for each in _written(value, read) if isinstance(value, (int, float)) and _NUMBER.match(each)]
    is_changed = written and all(map(_SURPRISING.match, written))
    return [f"{name}{_place(value)} is a different number in YAML, because it begins with 0 or has a colon"] if is_changed else []


def misspelt(given: t.Iterable[t.Any], known: t.Collection[str], within: str = "") -> list[str]:
    """One sentence for each given name that does not exist, with the most similar one that does."""
    found = []
    for name in map(str, given):
        if name not in known:
            nearest = difflib.get_close_matches(name, known, 1)
            found.append(f"{within}{name} does not exist: " + (f"did you mean {nearest[0]}?" if nearest else f"use {', '.join(sorted(known))}"))
    return found


def _parts(name: str, value: t.Any) -> t.Iterator[tuple[str, t.Any]]:
    """Each single value, with its name for the message, such as `sso_auditors[0]`."""
    if isinstance(value, dict):
        yield from ((f"{name}.{key}", each) for key, each in value.items())
    elif isinstance(value, list):
        yield from ((f"{name}[{number}]", each) for number, each in enumerate(value))
    else:
        yield name, value


def _origin_of(value: t.Any) -> t.Any:
    origin = Origin.get_tag(value) if Origin else None
    return origin if origin and origin.line_num else None


def _place(value: t.Any) -> str:
    origin = _origin_of(value)
    return f" ({origin.path or origin.description}, line {origin.line_num})" if origin else ""


def _written(value: t.Any, read: Read) -> list[str]:
    """The text that was written for the value, up to the end of the line. Empty if its place is not known.

    If the value came with -e, there is one text for each -e, because Ansible does not say which one it was.
    """
    origin = _origin_of(value)
    if not origin or not origin.col_num:
        return []
    try:
        texts = [read(origin.path)] if origin.path else context.CLIARGS.get("extra_vars") or ()
    except (AnsibleError, OSError):
        return []
    return [line[origin.col_num - 1 :] for text in texts for line in text.splitlines()[origin.line_num - 1 :][:1]]


def _why_changed(value: t.Any, read: Read) -> str | None:
    """Why a number or a date is not the text that was written."""
    if isinstance(value, (int, float)):
        written = [_PLAIN.match(each)[0] for each in _written(value, read) if _NUMBER.match(each)]
        if written and str(value) not in written:
            return "is a number to YAML, which changes it"
        return _why_changed_by_ini(value, read)
    if isinstance(value, datetime.date):
        written = _written(value, read)
        if written and not any(each.startswith(value.isoformat()) for each in written):
            return "is a date to YAML, which changes it"
    return None


def _why_changed_by_ini(value: float, read: Read) -> str | None:
    """Like `_why_changed`, for an INI inventory. There Ansible reads numbers as Python does, and knows only the line of a value."""
    origin = _origin_of(value)
    if not origin or origin.col_num or not origin.path:
        return None
    try:
        line = read(origin.path).splitlines()[origin.line_num - 1]
    except (AnsibleError, OSError, IndexError):
        return None
    if re.search(rf"(?<![\w.:+-]){re.escape(str(value))}(?![\w.:-])", line):
        return None
    if _INI_VARIABLE.match(line):
        return "is a number to Ansible, which changes it"
    return """is a number to Ansible, which changes it, and removes one pair of quotes in the line of a host: write '"VALUE"'"""


def _why_cut(value: t.Any, read: Read) -> str | None:
    """Why a text is only a part of what was written."""
    for written in _written(value, read) if isinstance(value, str) and _origin_of(value) and _origin_of(value).path else ():
        if value and written.startswith(value) and _CUT.match(written, len(value)):
            return "ends before a #, which begins a comment in YAML"
        anchor = _ANCHOR.match(written)
        # If `*name` repeats the value somewhere, the `&name` before the value is intended.
        if anchor and f"*{anchor[1]}" not in read(_origin_of(value).path):
            return "begins with &, which YAML leaves out"
    return None


def _why_quoted(value: t.Any, read: Read) -> str | None:
    """Why a text has curly quotes around it. Curly quotes inside plain quotes are accepted as intended."""
    if isinstance(value, str) and has_curly_quotes(value) and any(each.startswith(value) for each in _written(value, read)):
        return "is in curly quotes, which YAML takes for a part of it: type plain ones"
    return None


def _why_longer(value: t.Any, read: Read) -> str | None:
    """Why a text includes the comment after it. In an INI inventory, Ansible recognizes such comments only in the lines of hosts."""
    origin = _origin_of(value)
    if not isinstance(value, str) or not _INI_COMMENT.search(value) or not origin or origin.col_num or not origin.path:
        return None
    try:
        line = read(origin.path).splitlines()[origin.line_num - 1]
    except (AnsibleError, OSError, IndexError):
        return None
    return "includes the comment after it: write the comment on a line of its own" if line.rstrip().endswith(value.rstrip()) else None


class TextAction(NormalAction):
    """Runs the module, unless YAML has changed a value of the options in `TEXTS` or `NAMES`.

    In `TEXTS`, it also refuses a value that is followed by a comment such as `#1`, because the comment may be the end of a password.
    """

    TEXTS: tuple[str, ...] = ()
    NAMES: tuple[str, ...] = ()

    def names(self) -> dict[str, t.Any]:
        """The values of `NAMES`. An action can add parts of other options."""
        return {name: self._task.args.get(name) for name in self.NAMES}

    def run(self, tmp: t.Any = None, task_vars: t.Any = None) -> dict[str, t.Any]:
        read = self._loader.get_text_file_contents
        conditions = misread(self._task.args, self.TEXTS, read)
        for name, value in self.names().items():
            conditions += misread_variable(name, value, read)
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
