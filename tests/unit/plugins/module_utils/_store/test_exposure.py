# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A value counts as current unless it differs from every version that the principal can have seen."""

from __future__ import annotations

import cProfile
import datetime
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._store.exposure import Seen, SeenIndex, judge_config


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


def verdict_of(api: t.Any, application: str, name: str, seen: t.Mapping[str, Seen]) -> str:
    return judge_config(api, application, name, seen).verdict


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
    assert verdict_of(Api(db=passwords), "billing", "db", {"db": seen}).partition(", b")[0] == verdict


@pytest.mark.parametrize("pending", ["b", ""])
def test_pending_value_that_was_read_counts_for_its_configuration(pending: str) -> None:
    verdict = verdict_of(Api(db="ab", db_next=pending), "billing", "db", {"db.next": Seen(150, 150), "db": Seen(160, 160)})
    assert verdict.startswith("STILL CURRENT: password, user")


def test_field_that_may_have_been_masked_later_counts_as_read() -> None:
    assert verdict_of(Api(db="a", has_new_fields=True), "billing", "db", {"db": Seen(150, 0)}) == "STILL CURRENT: password, user"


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
    assert ("PARTLY CURRENT: password" in verdict_of(Api(db=[read, current]), "billing", "db", {"db": Seen(150, 150)})) == is_shared


class FieldsApi(Api):
    """Like Api, but each version has fields of its own."""

    def __init__(self, versions: t.Sequence[t.Mapping[str, str]], masked: t.Sequence[str]) -> None:
        super().__init__(db="x" * len(versions))
        self._versions, self._masked = versions, masked

    def find(self, _applications: str, _application: str, _config: str, name: str, *rest: str, **_query: str) -> dict[str, t.Any] | None:
        if name != "db" or rest == ("history",):
            return super().find(_applications, _application, _config, name, *rest)
        number = int(rest[1]) if rest else len(self._versions)
        return {"masked": self._masked, "properties": self._versions[number - 1]}


def judge_first_version(versions: t.Sequence[t.Mapping[str, str]], *masked: str) -> str:
    return verdict_of(FieldsApi(versions, masked), "billing", "db", {"db": Seen(150, 150)})


@pytest.mark.parametrize("is_account_masked", [False, True])
@pytest.mark.parametrize(
    ("account", "secret"),
    [
        ("access_key", "secret_key"),
        ("AccessKeyId", "SecretAccessKey"),
        ("key_id", "key"),
        ("token_id", "token"),
        ("token_url", "client_secret"),
        ("secret_name", "password"),
        ("passive_host", "password"),
        ("certificate", "private_key"),
    ],
)
def test_secret_stays_valid_until_its_own_account_has_another_one(account: str, secret: str, is_account_masked: bool) -> None:
    versions = [{account: "a", secret: "stolen"}, {account: "b", secret: "second"}, {account: "a", secret: "third"}]
    masked = [secret, account] if is_account_masked else [secret]
    assert secret in judge_first_version(versions[:2], *masked).partition("MAY STILL ACCEPT: ")[2].split(", ")
    assert judge_first_version(versions, *masked) == f"STILL CURRENT: {account}"


def test_open_field_may_be_an_account_whatever_its_name_is() -> None:
    assert "MAY STILL ACCEPT: secret" in judge_first_version([{"token": "a", "secret": "stolen"}, {"token": "b", "secret": "new"}], "secret")


def test_two_passwords_can_be_changed_together() -> None:
    versions = [{"password": "a", "api_token": "b"}, {"password": "c", "api_token": "d"}]
    assert judge_first_version(versions, "password", "api_token") == "changed since"


def test_password_of_two_accounts_must_be_changed_in_both() -> None:
    versions = [{"user": user, "password": password} for user, password in [("a", "stolen"), ("b", "stolen"), ("b", "new")]]
    assert judge_first_version(versions, "password") == "GONE HERE, BUT ITS TARGET MAY STILL ACCEPT: password"


def test_emptied_password_is_not_a_changed_one() -> None:
    assert "MAY STILL ACCEPT: password" in judge_first_version([{"password": "stolen"}, {"password": ""}], "password")


@pytest.mark.parametrize(
    "form",
    [
        "postgresql://ACCOUNT:SECRET@one/db",
        "User=ACCOUNT;Password=SECRET",
        "access_key=ACCOUNT\nsecret_key=SECRET",
        '{"s3": {"access_key": "ACCOUNT", "secret_key": "SECRET"}}',
        '{"url": "amqp://ACCOUNT:SECRET@one"}',
    ],
)
@pytest.mark.parametrize(("account", "may_be_valid"), [("ann", False), ("bob", True)])
def test_account_inside_a_value_counts(form: str, account: str, may_be_valid: bool) -> None:
    versions = [{"dsn": form.replace("ACCOUNT", name).replace("SECRET", secret)} for name, secret in [("ann", "stolen"), (account, "new")]]
    assert ("MAY STILL ACCEPT: dsn" in judge_first_version(versions, "dsn")) == may_be_valid


@pytest.mark.parametrize(
    ("value", "is_secret", "label"),
    [
        ("stolen", True, "STILL CURRENT"),
        ("stolen", False, "STILL CURRENT"),
        ("in-url", True, "STILL CURRENT"),
        ("5432", True, "STILL CURRENT"),
        ("5432", False, ""),
        ("postgresql://bob:stolen@two/db", False, "PARTLY CURRENT"),
        ('{"login": "stolen"}', True, "PARTLY CURRENT"),
        ("never seen", True, ""),
        ("", True, ""),
    ],
)
def test_seen_secret_is_found_in_another_configuration(value: str, is_secret: bool, label: str) -> None:
    versions = [{"password": "stolen", "port": "5432", "url": "amqp://ann:in-url@one", "token": ""}, {"password": "never seen"}]
    index = SeenIndex({"billing/db": judge_config(FieldsApi(versions, ["password"]), "billing", "db", {"db": Seen(150, 150)})})
    assert index.describe("reports/db", "field", value, is_secret) == (label and f"{label}: field, as seen in billing/db")
    assert index.describe("billing/db", "field", value, is_secret) == ""


def test_work_grows_linearly_with_the_versions() -> None:
    """The worst case: all versions were seen, and no two have the same account. The test counts the calls of functions."""

    def count_calls(count: int) -> int:
        api = FieldsApi([{"user": f"u{each}", "password": f"p{each}"} for each in range(count)], ["password"])
        with cProfile.Profile() as profile:
            verdict_of(api, "billing", "db", {"db": Seen(1e9, 1e9)})
        return sum(each.callcount for each in profile.getstats())

    assert count_calls(200) < 2.2 * count_calls(100)
