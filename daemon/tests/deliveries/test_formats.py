"""Whatever the escape is, the reader of a known format gets the text that the escape has written, or the value is refused."""

from __future__ import annotations

import json
import os
import random
import re
import subprocess
import tomllib
from collections.abc import Callable
from contextlib import nullcontext, suppress
from pathlib import Path
from xml.etree.ElementTree import ParseError

import pytest
import yaml
from defusedxml.ElementTree import fromstring
from needs import find_program

from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.template import ConfigName, parse_template

PIECES = [*"aahn01 \"'`\\$$%%#&<>;:{}()=~!é", "$(echo ran)", "${HOME}", "&amp;", "]]>"]
DROP_IN = "/etc/systemd/system/app.service.d/password.conf"


def render(dest: str, text: str, value: str) -> str:
    """In `text`, VALUE and VALUE|escape stand for a placeholder."""
    template = parse_template(re.sub(r"VALUE(\|[a-z]+)?", r"@sso(app/db/password\1)", text), dest)
    return template.render({ConfigName("app", "db"): {"password": value}}).decode()


def random_values(count: int = 400) -> list[str]:
    chance = random.Random(2)  # noqa: S311
    values = ["".join(chance.choices(PIECES, k=chance.randint(1, 4))) for _ in range(count)]
    return list(dict.fromkeys(["pa$word1", "012345", "ab%hcd", *values]))


def accepted(dest: str, text: str) -> dict[str, str]:
    files = {}
    for value in random_values():
        with suppress(DeliveryError):
            files[value] = render(dest, text, value)
    assert len(files) > 10
    return files


@pytest.mark.parametrize(
    ("dest", "text", "read"),
    [
        ("/a.json", '{"a": "VALUE|raw"}', lambda file: json.loads(file)["a"]),
        ("/a.toml", 'a = "VALUE|raw"', lambda file: tomllib.loads(file)["a"]),
        ("/a.toml", "a = 'VALUE|raw'", lambda file: tomllib.loads(file)["a"]),
        ("/a.toml", "a = '''VALUE|raw'''", lambda file: tomllib.loads(file)["a"]),
        ("/a.toml", 'a = """\nVALUE|raw"""', lambda file: tomllib.loads(file)["a"]),
        ("/a.xml", "<a>VALUE|raw</a>", lambda file: fromstring(file).text),
        ("/a.xml", "<a>it's VALUE|raw</a>", lambda file: fromstring(file).text.removeprefix("it's ")),
        ("/a.xml", "<a><![CDATA[VALUE|raw]]></a>", lambda file: fromstring(file).text),
        ("/a.xml", "<a><![CDATA[VALUE|xml]]></a>", lambda file: fromstring(file).text),
        ("/a.yml", 'a: |-\n  b\n\n  "VALUE|raw"', lambda file: yaml.safe_load(file)["a"][4:-1]),
    ],
)
def test_value_is_refused_exactly_if_its_parser_misreads_it(dest: str, text: str, read: Callable[[str], str]) -> None:
    for value in random_values():
        is_read = False
        with suppress(ValueError, ParseError, yaml.YAMLError):
            is_read = read(render("/unknown", text, value)) == value
        with nullcontext() if is_read else pytest.raises(DeliveryError, match=r"does not fit.*\|"):
            render(dest, text, value)


@pytest.mark.parametrize("escape", ["shell", "url", "xml", "pgpass"])
def test_yaml_reads_what_another_escape_has_written(escape: str) -> None:
    for value, file in accepted("/a.yml", f"a: VALUE|{escape}").items():
        assert str(yaml.safe_load(file)["a"]) == (
            value if escape == "shell" else render("/unknown", f"x VALUE|{escape}", value)[2:]
        )


@pytest.mark.parametrize("escape", ["raw", "xml", "pgpass", "url", "properties"])
@pytest.mark.parametrize(
    "text", ["printf %s xVALUE", 'printf %s "xVALUE"', "printf %s 'xVALUE'", "cat <<END\nxVALUE\nEND", "cat <<'END'\nxVALUE\nEND"]
)
def test_shell_passes_on_what_another_escape_has_written(tmp_path: Path, text: str, escape: str) -> None:
    files = accepted("/root/.bashrc", text.replace("VALUE", f"VALUE|{escape}"))
    script = "".join(f"{each}\nprintf '\\0'\n" for each in files.values())
    printed = subprocess.run(["/bin/sh"], input=script, cwd=tmp_path, capture_output=True, text=True, check=True).stdout
    assert printed.replace("\n", "").split("\0")[:-1] == [render("/unknown", f"xVALUE|{escape}", each) for each in files]


@pytest.mark.needs("Docker Compose")
@pytest.mark.parametrize("form", ['"VALUE|json"', "'VALUE|raw'", "|-\n        VALUE|indent"])
def test_compose_reads_each_value_that_is_accepted(tmp_path: Path, form: str) -> None:
    files = accepted("/srv/compose.yaml", f"      KEY: {form}\n")
    lines = "".join(each.replace("KEY", f"K{number}") for number, each in enumerate(files.values()))
    (tmp_path / "compose.yaml").write_text(f"name: test\nservices:\n  a:\n    image: none\n    environment:\n{lines}")
    command = [str(find_program("docker-compose")), "config", "--format", "json"]
    environment = {"HOME": str(tmp_path), "DOCKER_HOST": f"unix://{tmp_path}/none"}
    config = json.loads(subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, check=True).stdout)
    found = config["services"]["a"]["environment"]
    # It prints a Compose file, in which a dollar sign is doubled.
    assert [found[f"K{number}"].replace("$$", "$") for number in range(len(files))] == list(files)
    assert any("$" in each for each in files)


@pytest.mark.needs("systemd-analyze")
@pytest.mark.parametrize("form", ["KEY=VALUE", "KEY=VALUE|raw", "KEY=VALUE|shell", '"KEY=VALUE|json"', "'KEY=VALUE|raw'"])
def test_systemd_reads_each_value_that_is_accepted(tmp_path: Path, form: str) -> None:
    files = accepted(DROP_IN, f"Environment={form}\n")
    lines = "".join(each.replace("KEY", f"K{number}") for number, each in enumerate(files.values()))
    (unit := tmp_path / "app.service").write_text(f"[Unit]\nDefaultDependencies=no\n[Service]\nExecStart=/bin/true\n{lines}")
    command = [str(find_program("systemd-analyze")), "verify", "--man=no", unit]
    dump = subprocess.run(command, env=os.environ | {"SYSTEMD_LOG_LEVEL": "debug"}, capture_output=True, text=True, check=True)
    assert re.findall(r"\tEnvironment: K\d+=(.*)", dump.stdout) == list(files)
    assert any("%" in each for each in files)


@pytest.mark.parametrize(
    ("dest", "text", "refused", "fitting", "advice"),
    [
        ("/srv/compose.yaml", 'PW: "VALUE|json"', "pa$word1", "pa$1$", "env_file"),
        ("/srv/docker-compose.prod.yml", 'PW: "VALUE|jsonX"', "pa$", "pa$1", "env_file"),
        ("/srv/compose.yaml", "PW: VALUE", "012345", "5432", "|json"),
        (DROP_IN, "Environment=URL=pg://me:VALUE|url@host/db", "p@ss", "pass", "EnvironmentFile="),
        (DROP_IN, "Environment=PW=VALUE", "ab%hcd", "ab%-cd%", "EnvironmentFile="),
        ("/etc/systemd/system/a.service", 'ExecStart=/bin/a "VALUE|json"', "a${b}", "a$b", "credential"),
        ("/srv/config.php", '$pw = "VALUE|json";', "pa$word1", 'pa$1"', "|url"),
        ("/srv/config.php", "$pw = 'VALUE|raw';", "it's", "pa$word\\1", "|url"),
        ("/srv/config.php", '$pw = "VALUE|json";', "a\x01", "a\\u\n", "|url"),
        ("/srv/a.json", '{"a": "VALUE|raw"}', "a\tb", "a b", "|json"),
        ("/root/.bashrc", 'export PW="VALUE|json"', "x$(id)", 'x"\\n', "|shell"),
        ("/srv/a.sh", "cat <<END\nPW=VALUE|shell\nEND\n", "x$(id)", "it's", "<<'END'"),
        ("/srv/a.xml", '<a b="VALUE|raw"/>', 'a"b', "it's\\", "|xml"),
        ("/srv/a.yml", "a: VALUE|url", "012345", "a@b", "|json"),
        ("/srv/a.yml", "a: VALUE|xml", "012345", "a&b", "|json"),
    ],
)
def test_refusal_names_a_way_out_and_spares_similar_values(dest: str, text: str, refused: str, fitting: str, advice: str) -> None:
    with pytest.raises(DeliveryError, match=re.escape(advice)):
        render(dest, text, refused)
    assert render(dest, text, fitting)


@pytest.mark.parametrize(
    ("dest", "text", "value"),
    [
        ("/etc/a.ini", "password = VALUE", "ab%hcd"),
        ("/etc/a.conf", 'password = "VALUE|raw"', 'a"$b\\'),
        ("/etc/a.yml", 'a: "VALUE|json"', "pa$word1"),
        ("/etc/a.yml", "a: [pg://me:VALUE|url@host]", "@12"),
        ("/etc/a.json", '{"a": VALUE|raw}', '["a\\n"]'),
        ("/etc/a.xml", "<a>\n  VALUE|raw\n</a>", "<b>&amp;</b>"),
        ("/srv/compose.yaml", "VALUE|raw\n", "image: ${IMAGE}\n"),
        ("/srv/a.sh", "cat <<'END'\n<a>VALUE|xml</a>\nEND\n", "x$(id)&"),
        ("/srv/a.env", "URL=pg://me:VALUE|url@host/db", "~p@ss$word"),
        ("/srv/a.php", "$pw = rawurldecode('VALUE|url');", "it's $a\\"),
        (DROP_IN, "SetCredential=password:VALUE", "ab%hcd"),
    ],
)
def test_value_is_accepted_where_its_symbols_are_harmless_or_meant(dest: str, text: str, value: str) -> None:
    assert render(dest, text, value) == render("/unknown", text, value)
