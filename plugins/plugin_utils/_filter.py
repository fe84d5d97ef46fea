# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Builds a filter from a dataclass and a function, so that a filter with many arguments declares each of them once."""

from __future__ import annotations

import functools
import typing as t

Arguments = t.TypeVar("Arguments")


def make_jinja_filter(arguments: t.Callable[..., Arguments], function: t.Callable[[Arguments], t.Any]) -> t.Callable[..., t.Any]:
    """The fields of `arguments` are the filter's arguments. Playbooks can pass them by position, so add new fields at the end."""

    @functools.wraps(arguments, updated=())
    def run(*args: t.Any, **kwargs: t.Any) -> t.Any:
        return function(arguments(*args, **kwargs))

    return run
