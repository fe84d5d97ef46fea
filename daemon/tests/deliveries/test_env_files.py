"""The real readers of env files get each value that is not refused."""

from __future__ import annotations

import json
import random
import subprocess
from collections.abc import Callable, Mapping
from contextlib import nullcontext, suppress
from pathlib import Path

import pytest
from dotenv import dotenv_values
from needs import find_program

from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.template import ConfigName, Values, parse_template

Reader = Callable[[Path], Mapping[str, str | None]]

PIECES = [*"an0 \t\n\r\"''`\\\\$$#{}()=~:é\x01\x7f\x85\u2028😀", "${HOME}", "$HOME", "$(echo ran)"]
ORDINARY = ["", "it's", "ab$cd", "a$(echo ran)", "`echo ran`", 'a"b', "a\\nb", "a\\\\b", " a #b ", "one\ntwo\n"]


def values_with(password: str) -> Values:
    return {ConfigName("app", "db"): {"password": password}}


def read_by_dotenv(file: Path) -> Mapping[str, str | None]:
    return dotenv_values(file)


def read_by_shell(file: Path) -> Mapping[str, str]:
    printed = subprocess.run(["/bin/sh", "-aec", '. "$0"; env -0', file], capture_output=True, check=True).stdout.decode()
    return dict(each.split("=", 1) for each in printed.split("\0") if each)


def read_by_compose(file: Path) -> Mapping[str, str]:
    (file.parent / "compose.yml").write_text(f"name: test\nservices: {{a: {{image: none, env_file: {file.name}}}}}\n")
    command = [str(find_program("docker-compose")), "config", "--format", "json"]
    config = json.loads(subprocess.run(command, cwd=file.parent, capture_output=True, check=True).stdout)
    # It prints a Compose file, in which a dollar sign is doubled.
    return {name: value.replace("$$", "$") for name, value in config["services"]["a"]["environment"].items()}


@pytest.mark.parametrize(
    "read", [read_by_dotenv, read_by_shell, pytest.param(read_by_compose, marks=pytest.mark.needs("Docker Compose"))]
)
@pytest.mark.parametrize(
    ("form", "prefix", "at_least"),
    [
        ("@sso(app/db/password|env)", "", 500),
        ("@sso(app/db/password|shell)", "", 400),
        ("x@sso(app/db/password|shell)", "x", 5),
        ('"@sso(app/db/password|json)"', "", 100),
        ("@sso(app/db/password)", "", 5),
        ("@sso(app/db/password|raw)", "", 5),
        ('"@sso(app/db/password|raw)"', "", 50),
    ],
)
def test_reader_gets_each_value_that_is_accepted(tmp_path: Path, read: Reader, form: str, prefix: str, at_least: int) -> None:
    chance, lines, expected = random.Random(5), [], {}  # noqa: S311
    for number, value in enumerate([*ORDINARY, *("".join(chance.choices(PIECES, k=chance.randint(1, 6))) for _ in range(1000))]):
        template = parse_template(f"K{number}={form}\n", "/srv/app.env")
        with suppress(DeliveryError):
            lines.append(template.render(values_with(value)))
            expected[f"K{number}"] = prefix + value
    (file := tmp_path / "app.env").write_bytes(b"".join(lines))
    found = read(file)
    assert {name: found.get(name) for name in expected} == expected
    assert len(expected) >= at_least


@pytest.mark.parametrize("value", ORDINARY)
def test_env_takes_ordinary_values(value: str) -> None:
    template = parse_template("export K=@sso(app/db/password|env) # note\n", "/srv/.env")
    assert template.render(values_with(value))


@pytest.mark.parametrize("end", ["\0", "\r", "${A}", "\\", "'$", "'`", "\\\\$"])
def test_env_refuses_a_value_that_the_readers_disagree_about(end: str) -> None:
    with pytest.raises(DeliveryError, match="does not fit") as refusal:
        parse_template("K=@sso(app/db/password|env)").render(values_with(f"canary{end}"))
    assert "canary" not in str(refusal.value)


@pytest.mark.parametrize("line", ['K="{}"', "K='{}'", "K=a{}", "K={}a", "K={0}{0}", "K= {}", "# K={}", "K={0} # {0}", "{}"])
def test_env_must_be_the_whole_value(line: str) -> None:
    with pytest.raises(DeliveryError, match="writes a whole value"):
        parse_template(line.format("@sso(app/db/password|env)"))


@pytest.mark.parametrize(
    ("dest", "form", "value", "is_refused"),
    [
        ("/srv/.env", "@sso(app/db/password|shell)", "it's", True),
        ("/srv/.env.production", "@sso(app/db/password|shell)", "end\\", True),
        ("/srv/.env.sh", "@sso(app/db/password|shell)", "it's", False),
        ("/etc/default/app", "@sso(app/db/password|shell)", "it's", False),
        ("/etc/default/app", '"@sso(app/db/password|json)"', "a$(id)", True),
        ("/srv/run.sh", '"@sso(app/db/password|json)"', "`id`", True),
        ("/srv/app.env", "@sso(app/db/password|raw)", "ab$cd", True),
        ("/srv/app.env", "'@sso(app/db/password|raw)'", "ab$cd", False),
        *(("/srv/app.sh", "@sso(app/db/password|raw)", value, True) for value in ("ab;id", "ab>cd", "it's", "ab cd", "ab\\cd")),
        ("/srv/app.sh", "@sso(app/db/password|raw)", "aü+b/c=d!", False),
        ("/srv/app.sh", "'@sso(app/db/password|raw)'", "it's", True),
        ("/srv/app.env", '"@sso(app/db/password|raw)"', 'a"b', True),
        ("/srv/app.env", '"@sso(app/db/password|raw)"', "it's; a", False),
        ("/srv/app.yml", '"@sso(app/db/password|raw)"', "a\\b", True),
        ("/srv/app.yml", '"@sso(app/db/password|json)"', 'a"\\b', False),
        ("/srv/.env.json", '"@sso(app/db/password|json)"', "ab$cd", False),
    ],
)
def test_other_escape_is_refused_if_the_value_may_be_misread(dest: str, form: str, value: str, is_refused: bool) -> None:
    with pytest.raises(DeliveryError, match=r"does not fit.*Use .*\|") if is_refused else nullcontext():
        assert parse_template(f"K={form}\n", dest).render(values_with(value))
