"""Placeholders are filled, and no value can leave its place."""

from __future__ import annotations

import json
import random
import subprocess
import tomllib
from urllib.parse import unquote, urlsplit

import pytest
import yaml
from defusedxml.ElementTree import fromstring

from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.template import ConfigName, parse_template

ALPHABET = "ab1 \t\n\r\"'`\\$;#&<>|(){}[]@/:?%=*!~-é\x7f\x85\u2028😀"


def render(text: str, value: str) -> str:
    return parse_template(text).render({ConfigName("app", "db"): {"user": "billing", "password": value}}).decode()


def random_values() -> list[str]:
    chance = random.Random(7)  # noqa: S311
    return ["".join(chance.choices(ALPHABET, k=chance.randint(1, 12))) for _ in range(300)]


def test_other_syntaxes_and_line_ends_stay_as_they_are() -> None:
    text = "\ufeff${A} {{ b }} {% c %} $(d) root@sso.example.com me@sso:22/a/b\r\n@sso(app/db/user)=@sso( app/db/password )\r\n"
    assert render(text, "p4ss") == text.replace("@sso(app/db/user)", "billing").replace("@sso( app/db/password )", "p4ss")


def test_value_that_looks_like_a_placeholder_stays_text() -> None:
    assert render("a @sso(app/db/password|raw)", "@sso(app/db/user)") == "a @sso(app/db/user)"


def test_real_parsers_read_each_escaped_value_back() -> None:
    values = random_values()
    for value in values:
        assert json.loads(render('{"it\'s": "x @sso(app/db/password|json)"}', value)) == {"it's": f"x {value}"}
        assert yaml.safe_load(render('a: "@sso(app/db/password|json)"', value)) == {"a": value}
        assert tomllib.loads(render('a = "@sso(app/db/password|json)"', value)) == {"a": value}
        element = fromstring(render("<a b='@sso(app/db/password|xml)'>@sso(app/db/password|xml)</a>", value))
        assert (element.get("b"), element.text) == (value, value)
        url = urlsplit(render("pg://me:@sso(app/db/password|url)@host/db", value))
        assert (unquote(url.password or ""), url.hostname) == (value, "host")
    script = "".join(render("printf '%s\\0' @sso(app/db/password|shell)\n", value) for value in values)
    assert (
        subprocess.run(["/bin/sh"], input=script.encode(), capture_output=True, check=True).stdout.decode().split("\0")[:-1]
        == values
    )


@pytest.mark.parametrize(
    ("text", "value"),
    [
        *(("password @sso(app/db/password);", f"canary{character}b") for character in " \n\"'`\\$;#&<>|(){}\0\u2028"),
        ("password @sso(app/db/password);", ""),
        ("url = pg://me:@sso(app/db/password)@host", "canary@evil/"),
        ("password = @sso(app/db/password|raw)", "canary\nadmin = true"),
        ("<a>@sso(app/db/password|xml)</a>", "canary\1"),
        ("A=@sso(app/db/password|shell)", "canary\0"),
    ],
)
def test_value_that_could_leave_its_place_is_refused_and_not_quoted(text: str, value: str) -> None:
    with pytest.raises(DeliveryError, match="app/db/password does not fit into line 2") as refusal:
        render(f"\n{text}", value)
    assert "canary" not in str(refusal.value)


def test_raw_value_may_have_several_lines_on_its_own_line() -> None:
    assert render("# key\n@sso(app/db/password|raw)\n", "one\ntwo") == "# key\none\ntwo\n"
    assert render("@sso(app/db/password|raw)\n", "one\ntwo\n") == render("@sso(app/db/password|raw)", "one\ntwo\n") == "one\ntwo\n"


def test_missing_field_and_empty_file_are_refused() -> None:
    with pytest.raises(
        DeliveryError, match=r"line 1: app/db has no value for token, only for user, password.*config rollback app db"
    ):
        render("@sso(app/db/token)", "")
    with pytest.raises(DeliveryError, match="would be empty"):
        render("@sso(app/db/password|raw)\n", "")


@pytest.mark.parametrize(
    ("text", "message"),
    [
        *(
            (f"@sso(a/b/c)\n{typo}", "line 2 has a wrong placeholder")
            for typo in (
                "@sso(a/b)",
                "@sso(a/b/c",
                "@sso (a/b/c)",
                "@SSO(a/b/c)",
                "@sso{a/b/c}",
                "sso(a/b/c)",
                "@sso(a/b/c|url|xml)",
            )
        ),
        ("@sso(a/b/c|yaml)", "unknown escape"),
        ('{"a": @sso(a/b/c|json)}', "outside of a string"),
        ('A="@sso(a/b/c|shell)"', "inside of quotes"),
        ("A='x\" @sso(a/b/c|shell)'", "inside of quotes"),
        ("password = secret", "no placeholder"),
    ],
)
def test_wrong_template_is_refused(text: str, message: str) -> None:
    with pytest.raises(DeliveryError, match=message):
        parse_template(text)


def test_any_text_is_refused_or_has_no_placeholder_left() -> None:
    chance, accepted = random.Random(11), 0  # noqa: S311
    pieces = ["@sso(app/db/password)", "@sso(app/db/password|json)", "@sso(", "app/db/user", "|url", ")", *"\"'\\\n @x"]
    for _ in range(3000):
        try:
            filled = render("".join(chance.choices(pieces, k=chance.randint(1, 6))), "value")
        except DeliveryError:
            continue
        accepted += 1
        assert "@sso(" not in filled
    assert accepted > 100
