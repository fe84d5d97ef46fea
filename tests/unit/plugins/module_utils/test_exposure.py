# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A value counts as current unless it differs from every version that the principal can have seen."""

from __future__ import annotations

import datetime
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._exposure import Seen, judge_config


class Api:
    """Each configuration has a password for each hundred seconds, from 100 on. `-` has left the history. The user never changes."""

    def __init__(self, **passwords: str) -> None:
        self._passwords = {name.replace("_", "."): each for name, each in passwords.items()}

    def find(self, _applications: str, _application: str, _config: str, name: str, *rest: str, **_query: str) -> dict[str, t.Any] | None:
        if not (passwords := self._passwords.get(name)):
            return None
        times = [datetime.datetime.fromtimestamp(100 * number, datetime.UTC).isoformat() for number in range(len(passwords) + 1)]
        if rest == ("history",):
            states = ["expired" if each == "-" else "kept" for each in passwords[:-1]] + ["current"]
            return {"versions": [{"version": number, "state": state, "written": {"time": times[number]}} for number, state in enumerate(states, 1)][::-1]}
        number = int(rest[1]) if rest else len(passwords)
        return {"updated_at": times[number], "masked": ["password"], "properties": {"user": "same", "password": passwords[number - 1]}}

    get = find


@pytest.mark.parametrize(
    ("passwords", "seen", "verdict"),
    [
        ("a", Seen(150, 150), "STILL CURRENT: password, user"),
        ("ab", Seen(150, 150), "STILL CURRENT: user"),
        ("abc", Seen(150, 150), "STILL CURRENT: user"),
        ("aba", Seen(150, 150), "STILL CURRENT: password, user"),
        ("aba", Seen(250, 250), "STILL CURRENT: password, user"),
        ("ab", Seen(197, 197), "STILL CURRENT: password, user"),
        ("ab", Seen(250, 150), "STILL CURRENT: user"),
        ("a", Seen(150, 0), "STILL CURRENT: user"),
        ("-b", Seen(150, 150), "COUNTS AS CURRENT"),
        ("-bc", Seen(250, 250), "STILL CURRENT: user"),
        ("a", Seen(50, 50), "COUNTS AS CURRENT"),
        ("", Seen(150, 150), "DELETED HERE"),
    ],
)
def test_verdict(passwords: str, seen: Seen, verdict: str) -> None:
    assert judge_config(Api(db=passwords), "billing", "db", {"db": seen}).partition(", b")[0] == verdict


def test_pending_value_that_was_read_counts_for_its_configuration() -> None:
    verdict = judge_config(Api(db="ab", db_next="b"), "billing", "db", {"db.next": Seen(150, 150)})
    assert verdict.startswith("STILL CURRENT: password, user, password (pending)")
