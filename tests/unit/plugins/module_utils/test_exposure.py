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
    """Each configuration has a password for each hundred seconds, from 100 on. `-` has left the history. A capital is that of a second account."""

    def __init__(self, *, has_new_fields: bool = False, **passwords: t.Sequence[str]) -> None:
        self._actions = ["create", "change"][: 1 + has_new_fields]
        self._passwords = {name.replace("_", "."): each for name, each in passwords.items()}

    def find(self, _applications: str, _application: str, _config: str, name: str, *rest: str, **_query: str) -> dict[str, t.Any] | None:
        if not (passwords := self._passwords.get(name)):
            return None
        times = [datetime.datetime.fromtimestamp(100 * number, datetime.UTC).isoformat() for number in range(len(passwords) + 1)]
        if rest == ("history",):
            states = ["expired" if each == "-" else "kept" for each in passwords[:-1]] + ["current"]
            return {"versions": [{"version": number, "state": state, "written": {"time": times[number]}} for number, state in enumerate(states, 1)][::-1]}
        number = int(rest[1]) if rest else len(passwords)
        password = passwords[number - 1]
        return {"updated_at": times[number], "masked": ["password"], "properties": {"user": str(password.isupper()), "password": password}}

    def get(self, *path: str, **_query: str) -> dict[str, t.Any] | None:
        changes = [{"kind": "application", "name": "billing", "action": each, "fields": ["fields"]} for each in self._actions]
        return {"changes": changes} if path == ("changes",) else self.find(*path)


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
        ("aB", Seen(150, 150), "GONE HERE, BUT ITS TARGET MAY STILL ACCEPT: password"),
        ("axaB", Seen(150, 150), "GONE HERE, BUT ITS TARGET MAY STILL ACCEPT: password"),
        ("aBc", Seen(150, 150), "STILL CURRENT: user"),
        ("", Seen(150, 150), "DELETED HERE"),
    ],
)
def test_verdict(passwords: str, seen: Seen, verdict: str) -> None:
    assert judge_config(Api(db=passwords), "billing", "db", {"db": seen}).partition(", b")[0] == verdict


@pytest.mark.parametrize("pending", ["b", ""])
def test_pending_value_that_was_read_counts_for_its_configuration(pending: str) -> None:
    verdict = judge_config(Api(db="ab", db_next=pending), "billing", "db", {"db.next": Seen(150, 150), "db": Seen(160, 160)})
    assert verdict.startswith("STILL CURRENT: password, user")


def test_field_that_may_have_been_masked_later_counts_as_read() -> None:
    assert judge_config(Api(db="a", has_new_fields=True), "billing", "db", {"db": Seen(150, 0)}) == "STILL CURRENT: password, user"


@pytest.mark.parametrize(
    ("read", "current", "is_shared"),
    [
        ('{"db": {"password": "stolen"}}', '{"db": {"password": "stolen", "port": 1}}', True),
        ('{"password": "stolen", "tls": true}', '{"password": "new", "tls": true}', False),
        ("stolen\n", "stolen", True),
        ("postgresql://ann:stolen@one/db", "postgresql://ann:stolen@two/db", True),
        ("postgresql://ann:stolen@one/db", "postgresql://ann:new@one/db", False),
        ("Server=one;Password=stolen", "Server=two;Password=stolen", True),
        ("-----BEGIN-----\nkey\nold", "-----BEGIN-----\nkey\nnew", True),
        ("-----BEGIN-----\nold", "-----BEGIN-----\nnew", False),
    ],
)
def test_secret_inside_a_changed_value_is_found(read: str, current: str, is_shared: bool) -> None:
    assert ("PARTLY CURRENT: password" in judge_config(Api(db=[read, current]), "billing", "db", {"db": Seen(150, 150)})) == is_shared
