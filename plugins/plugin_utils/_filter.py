# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Builds a filter from a dataclass and a function, so that a filter with many arguments declares each of them once."""

from __future__ import annotations

import functools
import inspect
import typing as t


def make_jinja_filter[Arguments](
    arguments: t.Callable[..., Arguments], function: t.Callable[[Arguments], t.Any], renamed: t.Mapping[str, str] | None = None
) -> t.Callable[..., t.Any]:
    """The fields of `arguments` are the filter's arguments. Playbooks can pass them by position, so add new fields at the end.

    If a field has got a new name since a release, `renamed` maps the name of the filter's argument to it.
    """
    field_names = renamed or {}

    @functools.wraps(arguments, updated=())
    def run(*args: t.Any, **kwargs: t.Any) -> t.Any:
        return function(arguments(*args, **{field_names.get(name, name): value for name, value in kwargs.items()}))

    if renamed:
        released = {field: name for name, field in renamed.items()}
        fields = inspect.signature(arguments).parameters.values()
        run.__dict__["__signature__"] = inspect.Signature([each.replace(name=released.get(each.name, each.name)) for each in fields])
    return run
