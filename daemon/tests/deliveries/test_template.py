"""Placeholders are filled, and no value can leave its place."""

from __future__ import annotations

import base64
import http.client
import json
import random
import re
import socket
import subprocess
import tomllib
from contextlib import nullcontext, suppress
from pathlib import Path
from urllib.parse import parse_qs, unquote, urlsplit

import psycopg
import pytest
import yaml
from defusedxml.ElementTree import fromstring
from needs import find_program
from waiting import wait_for

from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.escapes import NGINX_DOLLAR
from ssod.deliveries.template import ConfigName, Values, parse_template

ALPHABET = "ab1 \t\n\r\"'`\\$;#&<>|(){}[]@/:?%=*!~-+,.é\x7f\x85\u2028\ufffe😀"


def values_with(password: str) -> Values:
    return {ConfigName("app", "db"): {"user": "billing", "password": password}}


def render(text: str, value: str, dest: str = "") -> str:
    return parse_template(text, dest).render(values_with(value)).decode()


def fitting(text: str, values: list[str], dest: str = "") -> dict[str, str]:
    """The file for each value that is not refused."""
    files = {}
    for value in values:
        with suppress(DeliveryError):
            files[value] = render(text, value, dest)
    return files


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
        url = urlsplit(render("pg://me:@sso(app/db/password|url)@host/db", value))
        assert (unquote(url.password or ""), url.hostname) == (value, "host")
    files = fitting("<a b='@sso(app/db/password|xml)'>@sso(app/db/password|xml)</a>", values)
    assert {(each.get("b"), each.text) for each in map(fromstring, files.values())} == {
        (value, value) for value in values if "\ufffe" not in value
    }
    script = "".join(render("printf '%s\\0' @sso(app/db/password|shell)\n", value) for value in values)
    assert (
        subprocess.run(["/bin/sh"], input=script.encode(), capture_output=True, check=True).stdout.decode().split("\0")[:-1]
        == values
    )


@pytest.mark.parametrize(("escape", "at_least"), [("|pgpass", 150), ("", 10), ("|raw", 50)])
def test_libpq_reads_each_password_that_is_accepted(tmp_path: Path, escape: str, at_least: int) -> None:
    files = fitting(f"*:*:*:me:@sso(app/db/password{escape})\n", [*random_values(), "a:b"], "/root/.pgpass")
    (file := tmp_path / "pgpass").touch(0o600)
    for value, content in files.items():
        file.write_text(content)
        connection = psycopg.pq.PGconn.connect_start(f"host={tmp_path} user=me passfile={file}".encode())  # it has no socket
        assert connection.password.decode() == value
    assert len(files) >= at_least


@pytest.mark.parametrize("header", ["|", "|-", ">-"])
def test_yaml_reads_each_block_that_is_accepted(header: str) -> None:
    values = [*random_values(), *(f"{each}\n" for each in random_values()), "one\n\n  two\nadmin: true\n"]
    files = fitting(f"a:\n  key: {header}\n    @sso(app/db/password|indent)\nb: 1\n", values, "/etc/a.yml")
    assert [yaml.safe_load(each) for each in files.values()] == [{"a": {"key": value}, "b": 1} for value in files]
    assert len(files) > 100


@pytest.mark.parametrize("escape", ["", "|raw"])
def test_yaml_and_urls_read_each_unescaped_value_that_is_accepted(escape: str) -> None:
    chance = random.Random(3)  # noqa: S311
    values = [*random_values(), *("".join(chance.choices("0123456789.:_-+exo", k=chance.randint(1, 6))) for _ in range(600))]
    files = fitting(f"a: @sso(app/db/password{escape})\n", [*values, "No", "null", "2027-01-01", "5432", "10.0.0.1"], "/a.yaml")
    assert [str(yaml.safe_load(each)["a"]) for each in files.values()] == list(files)
    assert {"5432", "10.0.0.1"} < files.keys()
    urls = fitting("https://host/?key=@sso(app/db/password)", values)
    assert [parse_qs(urlsplit(each).query)["key"][0] for each in urls.values()] == list(urls)


@pytest.mark.parametrize("escape", ["", "|raw", "|indent"])
@pytest.mark.parametrize("above", ["a:\n", "a: &name # note\r\n", "a:\n\n  # note: |\n", "-\n"])
def test_yaml_reads_each_value_below_its_key_that_is_accepted(above: str, escape: str) -> None:
    values = [*random_values(), "012345", "012345\n", "off", "a #b", "secret"]
    files = fitting(f"{above}  @sso(app/db/password{escape})\n", values, "/a.yml")
    for value, content in files.items():
        read = yaml.safe_load(content)
        assert str(read[0 if above == "-\n" else "a"]) == value.removesuffix("\n")
    assert "secret" in files


@pytest.mark.parametrize("escape", ["", "|raw"])
@pytest.mark.parametrize(
    "text",
    [
        "db: {user: app, password: VALUE}\n",
        "db: [VALUE,other]\n",
        "db: {url: x-VALUE-y}\n",
        "db: {note: it's, a: '}', b: \"\\\"]\", password: VALUE, c: d}\n",
        "db: { # }\r\n  a: [[b], {c: d}],\r\n\r\n  password: VALUE\r\n}\r\n",
        "- [\n  a,\n  VALUE,\n  ]\n",
    ],
)
def test_yaml_reads_each_value_in_brackets_that_is_accepted(text: str, escape: str) -> None:
    values = [*random_values(), "ab,admin", "012345", "off", "1.10", "a?b", ":a", "a:", "a:b", "secret"]
    files = fitting(text.replace("VALUE", f"@sso(app/db/password{escape})"), values, "/a.yml")
    shape = json.dumps(yaml.safe_load(text))
    for value, content in files.items():
        expected = json.loads(shape.replace("VALUE", json.dumps(value)[1:-1]))
        assert yaml.safe_load(content) == expected or re.fullmatch("-?[1-9][0-9]*", value)  # a port is meant as a number
    assert {"a:b", "secret"} <= files.keys()


@pytest.mark.parametrize(
    "before", ["a: {b: [c]}\nd: ", "a: [\n  b]\nd: ", "# {\nd: ", "a: '['\nd: ", "a: b[c\nd: ", "a: ]\nd: ", "d: {e: 'x "]
)
def test_comma_is_accepted_outside_of_yaml_brackets_or_in_quotes(before: str) -> None:
    assert fitting(f"{before}@sso(app/db/password)", ["ab,admin"], "/a.yml")


@pytest.mark.slow
@pytest.mark.needs("java")
@pytest.mark.parametrize(("escape", "at_least"), [("|properties", 280), ("|raw", 50)])
def test_java_reads_each_property_that_is_accepted(tmp_path: Path, escape: str, at_least: int) -> None:
    files = fitting(f"= @sso(app/db/password{escape})\n", random_values(), "/a.properties")
    (tmp_path / "Read.java").write_text(
        "class Read { public static void main(String[] a) throws Exception { var p = new java.util.Properties(); p.load(System.in);"
        ' for (int n = 0; n < p.size(); n++) System.out.write((p.get("k" + n) + "\\0").getBytes("UTF-8")); System.out.flush(); } }'
    )
    text = "".join(f"k{number}{each}" for number, each in enumerate(files.values()))
    done = subprocess.run([str(find_program("java")), tmp_path / "Read.java"], input=text.encode(), capture_output=True, check=True)
    assert done.stdout.decode().split("\0")[:-1] == list(files)
    assert len(files) >= at_least


@pytest.mark.slow
@pytest.mark.needs("nginx")
def test_nginx_serves_each_value(tmp_path: Path) -> None:
    values, address = [*random_values(), "pa$1-x", "pa$word"], str(tmp_path / "socket")
    line = f'{NGINX_DOLLAR}\nreturn 200 "@sso(app/db/password|nginx)";'
    places = "".join(f"location = /{n} {{ {render(line, each).removeprefix(NGINX_DOLLAR)} }}" for n, each in enumerate(values))
    folders = "".join(f"{each}_temp_path {tmp_path};" for each in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    server = f"access_log off; {folders} {NGINX_DOLLAR} server {{ listen unix:{address}; {places} }}"
    (tmp_path / "conf").write_text(f"daemon off; master_process off; pid {tmp_path}/pid; events {{}} http {{ {server} }}")
    with subprocess.Popen([str(find_program("nginx")), "-e", "stderr", "-c", tmp_path / "conf"]) as nginx:
        try:
            wait_for((tmp_path / "pid").exists, "nginx listens")
            connection = http.client.HTTPConnection("nginx")
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.connect(address)
            for number, value in enumerate(values):
                connection.request("GET", f"/{number}")
                assert connection.getresponse().read().decode() == value
            connection.close()
        finally:
            nginx.kill()


def test_dollar_sign_for_nginx_needs_its_variable() -> None:
    with pytest.raises(DeliveryError, match=r"Add this line to the template: geo"):
        render('return 200 "@sso(app/db/password|nginx)";', "a$b")
    assert list(fitting('return 200 "@sso(app/db/password|json)";', ["a$b", "ab"], "/etc/nginx/conf.d/a.conf")) == ["ab"]


def test_binary_file_is_decoded() -> None:
    content, template = bytes(range(256)), parse_template("@sso(app/db/password|base64decode)\n")
    assert template.render(values_with(base64.encodebytes(content).decode())) == content
    with pytest.raises(DeliveryError, match="not base64"):
        template.render(values_with("a-b_"))


@pytest.mark.parametrize(
    ("dest", "text", "value", "is_refused"),
    [
        ("/root/.pgpass", "*:*:*:me:@sso(app/db/password)", "a:b", True),
        ("/root/.pgpass", "*:*:*:me:@sso(app/db/password|raw)", "a\\:b", True),
        ("/root/.pgpass", "@sso(app/db/password):*:me:pw", "host:5432", False),
        ("/etc/a.yml", "key: |\n  @sso(app/db/password|raw)\n", "one\nadmin: true", True),
        ("/etc/a.yml", "key: |\n  @sso(app/db/password|raw)\n", "one\n  two", False),
        ("/etc/a.yml", "pin: @sso(app/db/password)\n", "012345", True),
        ("/etc/a.yml", "pin: &pin @sso(app/db/password)\n", "012345", True),
        ("/etc/a.yml", "db: {password: @sso(app/db/password)}\n", "ab,admin", True),
        ("/etc/a.yml", "day: @sso(app/db/password)\n", "2024-01-01", True),
        ("/etc/a.yml", "seconds: @sso(app/db/password)\n", "1.5", False),
        ("/etc/a.yml", "pin: @sso(app/db/password)\n", "1.50", True),
        ("/etc/a.yml", "pin: |-\n  @sso(app/db/password)\n", "012345", False),
        ("/etc/a.yml", "@sso(app/db/password|raw)\n", "pin: 012345", False),
        ("/etc/a.yml", "key:\n  @sso(app/db/password|indent)\n", "one\ntwo", True),
        ("/etc/default/app", "P=@sso(app/db/password)\n", "~root", True),
        ("/etc/a.xml", "<key>\n  @sso(app/db/password|raw)\n</key>", "one\ntwo", False),
    ],
)
def test_value_is_refused_if_it_may_be_misread(dest: str, text: str, value: str, is_refused: bool) -> None:
    with pytest.raises(DeliveryError, match="does not fit") if is_refused else nullcontext():
        assert value in render(text, value, dest)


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
        ("return 200 @sso(a/b/c|nginx);", "outside of a string"),
        ("a: @sso(a/b/c|indent)", "a line of its own"),
        ("a\n@sso(a/b/c|base64decode)", "makes the whole file"),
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
