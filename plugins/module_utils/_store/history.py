# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""How the modules history and history_info name an entry: a configuration or a mapping."""

from __future__ import annotations

import typing as t

ENTRY_OPTIONS = {"config": {"type": "str"}, "principal": {"type": "str"}}


def entry_path(params: t.Mapping[str, t.Any]) -> tuple[str, ...] | None:
    """The entry's path in the API. None if the options name no entry. An empty name does not mean the whole application."""
    if params["config"] is not None:
        return ("applications", params["application"], "config", params["config"])
    if params["principal"] is not None:
        return ("applications", params["application"], "mappings", params["principal"])
    return None
