"""`ssoctl config` shows masked values only on request, and accepts no value as an argument."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

import pytest
from fake_ssod import FakeSsod, Reply, problem
from ssoctl_harness import Ssoctl, run_in_terminal
from ssoctl_samples import APPLICATION, KEY

from ssod.core.limits import MAX_FIELD_VALUE_LENGTH

CANARY = "canary-5f1d-secret"
PATH = "/v1/applications/billing/config/db"
MASKED_CONFIG = {
    "application": "billing",
    "name": "db",
    "version": 3,
    "updated_at": "2026-11-23T10:00:00Z",
    "key_id": KEY,
    "properties": {"host": "h"},
    "masked": ["password"],
}
REVEALED_CONFIG = MASKED_CONFIG | {"properties": {"host": "h", "password": CANARY}}
PUT_RESPONSE = {"version": 4, "changes": {"added": [], "changed": ["host"], "removed": []}}


@pytest.fixture
def config_ssod(fake: FakeSsod) -> FakeSsod:
    fake.answers |= {
        "GET /v1/applications/billing": APPLICATION,
        f"GET {PATH}": MASKED_CONFIG,
        f"GET {PATH}?reveal=true": REVEALED_CONFIG,
        f"PUT {PATH}": PUT_RESPONSE,
        f"PUT {PATH}?dry_run=true": PUT_RESPONSE,
        f"DELETE {PATH}": {"version": 3},
        f"DELETE {PATH}?dry_run=true": {"version": 3},
    }
    return fake


def test_list_shows_the_names_of_configurations(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    document = {"configs": [{"name": "db", "version": 3, "updated_at": "2026-11-23T10:00:00Z", "fields": ["host"]}]}
    config_ssod.answers["GET /v1/applications/billing/config"] = document
    assert ssoctl("config", "list", "billing").out.splitlines()[-1].split() == ["db", "3", "2026-11-23T10:00:00Z", "host"]
    assert json.loads(ssoctl("config", "list", "billing", "--json").out) == document


def test_get_does_not_request_masked_values(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    result = ssoctl("config", "get", "billing", "db")
    assert [line.split() for line in result.out.splitlines()[4:]] == [["host", "h"], ["password", "(masked)"]]
    assert config_ssod.request_lines() == [f"GET {PATH}"]


def test_get_shows_masked_values_with_reveal(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    assert CANARY in ssoctl("config", "get", "billing", "db", "--reveal").out
    assert json.loads(ssoctl("config", "get", "billing", "db", "--reveal", "--json").out) == REVEALED_CONFIG


def test_get_warns_if_values_come_from_the_cache(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    config_ssod.answers[f"GET {PATH}"] = MASKED_CONFIG | {"cached_at": "2026-11-23T09:00:00Z"}
    result = ssoctl("config", "get", "billing", "db")
    assert result.code == 0
    assert "read at 2026-11-23T09:00:00Z" in result.err


def test_get_exits_with_code_4_for_a_missing_configuration(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers[f"GET {PATH}"] = problem(404, "config-not-found")
    assert ssoctl("config", "get", "billing", "db").code == 4


def test_put_replaces_all_properties_and_prints_only_names(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    properties = {"host": "new", "password": CANARY}
    result = ssoctl("config", "put", "billing", "db", "-", stdin=json.dumps(properties).encode())
    assert result.code == 0
    assert result.out == "billing/db, version 4\n  changed: host\n"
    assert config_ssod.requests[0].body == {"properties": properties}


def test_put_sends_the_expected_version(config_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    file = tmp_path / "p.json"
    file.write_text('{"host": "new"}')
    ssoctl("config", "put", "billing", "db", file, "--if-version", "3")
    assert config_ssod.requests[0].body == {"properties": {"host": "new"}, "if_version": 3}


def test_put_supports_a_dry_run(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    result = ssoctl("config", "put", "billing", "db", "-", "--dry-run", stdin=b"{}")
    assert "dry run" in result.out
    assert config_ssod.request_lines() == [f"PUT {PATH}?dry_run=true"]


def test_put_reports_if_nothing_changed(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    config_ssod.answers[f"PUT {PATH}"] = {"version": 3, "changes": {"added": [], "changed": [], "removed": []}}
    assert ssoctl("config", "put", "billing", "db", "-", stdin=b"{}").out == "billing/db, version 3: nothing to change\n"


def test_put_names_the_properties_that_are_not_text(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    text = json.dumps({"host": "h", "password": [CANARY], "port": 5432}).encode()
    result = ssoctl("config", "put", "billing", "db", "-", stdin=text)
    assert result.code == 2
    assert "password, port" in result.err
    assert CANARY not in result.err
    assert config_ssod.requests == []


def test_put_refuses_the_output_of_get_and_suggests_set(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    """People save it, edit it and put it back, as they can with an application."""
    result = ssoctl("config", "put", "billing", "db", "-", stdin=ssoctl("config", "get", "billing", "db", "--json").raw)
    assert (result.code, "--set FIELD=VALUE" in result.err) == (2, True)


def test_put_refuses_broken_json_without_quoting_it(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    result = ssoctl("config", "put", "billing", "db", "-", stdin=b'{"password": "%s" oops' % CANARY.encode())
    assert result.code == 2
    assert CANARY not in result.err + result.out


@pytest.mark.parametrize(("options", "condition"), [([], {}), (["--if-version", "3"], {"if_version": 3})])
def test_set_lets_ssod_merge_and_reads_no_value(
    config_ssod: FakeSsod, ssoctl: Ssoctl, options: list[str], condition: dict[str, int]
) -> None:
    assert ssoctl("config", "put", "billing", "db", "--set", "host=new=er", *options).code == 0
    assert config_ssod.requests[-1].body == {"properties": {"host": "new=er"}, "merge": True, **condition}
    assert config_ssod.request_lines() == ["GET /v1/applications/billing", f"PUT {PATH}"]


def test_set_with_a_file_does_not_read_the_stored_properties(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    stdin = json.dumps({"password": CANARY}).encode()
    assert ssoctl("config", "put", "billing", "db", "-", "--set", "host=new", stdin=stdin).code == 0
    assert config_ssod.requests[-1].body == {"properties": {"host": "new", "password": CANARY}}
    assert config_ssod.request_lines() == ["GET /v1/applications/billing", f"PUT {PATH}?dry_run=true", f"PUT {PATH}"]


def test_set_refuses_masked_fields_and_suggests_ask(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    result = ssoctl("config", "put", "billing", "db", "--set", f"password={CANARY}")
    assert result.code == 2
    assert "masked fields, and nothing was changed: password" in result.err
    assert "disclosed" in result.err and "ssoctl config put billing db --ask password" in result.err
    assert CANARY not in result.err
    assert config_ssod.request_lines() == ["GET /v1/applications/billing"]


@pytest.mark.parametrize("assignments", [[CANARY], [f"={CANARY}"], ["host=a", f"host={CANARY}"]])
def test_set_refuses_invalid_assignments_without_quoting_them(
    config_ssod: FakeSsod, ssoctl: Ssoctl, assignments: list[str]
) -> None:
    result = ssoctl("config", "put", "billing", "db", *(word for text in assignments for word in ("--set", text)))
    assert result.code == 2
    assert CANARY not in result.err
    assert config_ssod.requests == []


def test_put_requires_input(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    assert ssoctl("config", "put", "billing", "db").code == 2
    assert config_ssod.requests == []


def test_delete_requires_yes_except_for_a_dry_run(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    assert ssoctl("config", "delete", "billing", "db").code == 2
    assert ssoctl("config", "delete", "billing", "db", "--dry-run").out.startswith("billing/db, version 3, would be deleted: ")
    assert ssoctl("config", "delete", "billing", "db", "--yes").out.startswith("billing/db, version 3, is deleted: ")
    assert [line for line in config_ssod.request_lines() if not line.startswith("GET")] == [
        f"DELETE {PATH}?dry_run=true",
        f"DELETE {PATH}",
    ]


@pytest.mark.parametrize("value", [f"{CANARY}\n", CANARY, f"{CANARY}\r\n"])
def test_ask_reads_one_masked_field_from_standard_input(config_ssod: FakeSsod, ssoctl: Ssoctl, value: str) -> None:
    """The other properties stay the same."""
    result = ssoctl("config", "put", "billing", "db", "--ask", "password", stdin=value.encode())
    assert result.code == 0, result.err
    assert config_ssod.requests[-1].body == {"properties": {"password": CANARY}, "merge": True}
    assert CANARY not in result.out + result.err


PUT = ("config", "put", "billing", "db")
SEVERAL_LINES = ["a\nb\n", "a\r\nb\r\n", "a\rb\r", "a\nb", "\ufeffa\nb\n", " a\n\n\tø \n\n", "a\n\n"]


@pytest.mark.parametrize(
    ("piped", "stored"),
    [
        *((each.encode(), each) for each in SEVERAL_LINES),
        (b"\n", ""),
        (b" a \n", " a "),
        ("ø\r\n".encode("utf-16"), "ø"),
        ("ø\r\n".encode("utf-8-sig"), "ø"),
    ],
)
def test_ask_changes_only_a_single_line(config_ssod: FakeSsod, ssoctl: Ssoctl, piped: bytes, stored: str) -> None:
    assert ssoctl(*PUT, "--ask", "password", stdin=piped).code == 0
    assert config_ssod.requests[-1].body["properties"]["password"] == stored


@pytest.mark.parametrize("value", [*SEVERAL_LINES, "a\n", "\ufeffa"])
def test_file_is_stored_byte_for_byte(config_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path, value: str) -> None:
    (tmp_path / "a=b").write_bytes(value.encode())
    assert ssoctl(*PUT, "--file", f"password={tmp_path}/a=b", "--file", "key=-", stdin=value.encode()).code == 0
    assert config_ssod.requests[-1].body == {"properties": {"password": value, "key": value}, "merge": True}


def test_empty_file_or_pipe_replaces_no_password(config_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    (tmp_path / "empty").touch()
    for source in ("-", tmp_path / "empty"):
        result = ssoctl(*PUT, "--file", f"password={source}", stdin=b"")
        assert (result.code, " is empty" in result.err) == (2, True)
    assert not [each for each in config_ssod.request_lines() if each.startswith("PUT")]


@pytest.mark.parametrize(("value", "warned"), [(b"a\n", True), (b"a\n\n", True), (b"a\nb\n", False)])
def test_file_warns_of_a_line_end_after_a_single_line(config_ssod: FakeSsod, ssoctl: Ssoctl, value: bytes, warned: bool) -> None:
    assert ("line end around it" in ssoctl(*PUT, "--file", "password=-", stdin=value).err) is warned


@pytest.mark.parametrize("option", [("--ask", "password"), ("--file", "password=-")])
@pytest.mark.parametrize(
    ("content", "words"),
    [
        (b"a\0bc", "base64"),
        (b"0\x82\x04" + CANARY.encode(), "base64"),
        (f"a\n{CANARY}\n".encode("utf-16"), "UTF-16"),
        (b"$ANSIBLE_VAULT;1.1;AES256\n3031\n", "decrypt it first"),
        (b"x" * (MAX_FIELD_VALUE_LENGTH + 1), "1,048,576 at most"),
    ],
    ids=["NUL", "binary", "UTF-16", "encrypted", "long"],
)
def test_put_refuses_a_value_that_cannot_be_stored_unchanged(
    config_ssod: FakeSsod, ssoctl: Ssoctl, option: tuple[str, str], content: bytes, words: str
) -> None:
    result = ssoctl(*PUT, *option, stdin=content)
    assert (result.code, config_ssod.requests) == (2, [])
    assert words in result.err
    assert CANARY not in result.err


@pytest.mark.parametrize(
    ("options", "words"),
    [
        (["--ask", "password"], "standard input is empty"),
        (["--file", "password"], "FIELD=PATH"),
        (["--file", "password=/no/such/file"], "No such file"),
        (["--file", "host=a", "--set", "host=b"], "name host"),
        (["--file", "host=-", "--ask", "password"], "only one of"),
        (["--file", "host=-", "-"], "only one of"),
    ],
)
def test_put_refuses_conflicting_sources_of_a_value(config_ssod: FakeSsod, ssoctl: Ssoctl, options: list[str], words: str) -> None:
    result = ssoctl(*PUT, *options)
    assert (result.code, config_ssod.requests) == (2, [])
    assert words in result.err


def test_ask_reads_a_line_at_a_terminal_without_echo(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    code, screen = run_in_terminal(ssoctl, [*PUT, "--ask", "password"], [("password: ", f"ø {CANARY}\n")])
    assert (code, config_ssod.requests[-1].body["properties"]["password"]) == (0, f"ø {CANARY}")
    assert CANARY not in screen


@pytest.mark.parametrize("pasted", [f"a\n{CANARY}\n", f"a\n{CANARY}", "x" * 5000 + "\n"], ids=["lines", "no line end", "long"])
def test_ask_refuses_what_a_terminal_would_cut(config_ssod: FakeSsod, ssoctl: Ssoctl, pasted: str) -> None:
    code, screen = run_in_terminal(ssoctl, [*PUT, "--ask", "password"], [("password: ", pasted)])
    assert (code, config_ssod.requests) == (2, [])
    assert "--file password=PATH" in screen
    assert CANARY not in screen


class SsoctlWithErrorLog(Ssoctl):
    """Writes its error messages to a file."""

    def command(self, *arguments: str | Path) -> list[str]:
        return ["sh", "-c", '"$@" 2>/dev/null', "sh", *super().command(*arguments)]


@pytest.mark.parametrize("kind", [Ssoctl, SsoctlWithErrorLog])
@pytest.mark.parametrize(("answer", "code_and_writes"), [("y\n", (0, 1)), ("\n", (1, 0))])
def test_put_asks_in_a_terminal_before_it_removes_properties(
    config_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path, answer: str, code_and_writes: tuple[int, int], kind: type[Ssoctl]
) -> None:
    config_ssod.answers[f"PUT {PATH}?dry_run=true"] = {
        "version": 4,
        "changes": {"added": [], "changed": [], "removed": ["host", "port"]},
    }
    file = tmp_path / "p.json"
    file.write_text(json.dumps({"password": CANARY}))
    exit_code, screen = run_in_terminal(
        kind(ssoctl.socket, ssoctl.monkeypatch), ["config", "put", "billing", "db", file], [("[y/N]", answer)]
    )
    assert (exit_code, config_ssod.request_lines().count(f"PUT {PATH}")) == code_and_writes
    assert "remove host, port from billing/db" in screen


def test_put_does_not_ask_in_a_task_of_ansible(config_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    """Without pipelining, Ansible gives its tasks a terminal as standard input, and nobody can answer there."""

    class Task(Ssoctl):
        def command(self, *arguments: str | Path) -> list[str]:
            return ["sh", "-c", '"$@" >/dev/null 2>&1', "sh", *super().command(*arguments)]

    config_ssod.answers[f"PUT {PATH}?dry_run=true"] = {"version": 4, "changes": {"added": [], "changed": [], "removed": ["host"]}}
    file = tmp_path / "p.json"
    file.write_text(json.dumps({"password": CANARY}))
    task = Task(ssoctl.socket, ssoctl.monkeypatch)
    exit_code, screen = run_in_terminal(task, ["config", "put", "billing", "db", file], [("[y/N]", "\n")])
    assert (exit_code, screen, config_ssod.request_lines().count(f"PUT {PATH}")) == (0, "", 1)


def test_get_escapes_characters_that_the_locale_lacks(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    config_ssod.answers[f"GET {PATH}"] = MASKED_CONFIG | {"properties": {"host": "Köln"}, "masked": []}
    told = []
    for option in ([], ["--json"]):
        command = ssoctl.command("config", "get", "billing", "db", *option)
        told.append(
            subprocess.run(command, env=ssoctl.environment | {"PYTHONIOENCODING": "ascii"}, capture_output=True, check=True).stdout
        )
    assert b"K\\xf6ln" in told[0]
    assert json.loads(told[1])["properties"] == {"host": "Köln"}


def test_get_prints_json_that_is_utf_8_in_every_locale(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    """In LANG=de_DE, Python would write the ISO-8859-1 byte of the letter."""
    sent = json.dumps(MASKED_CONFIG | {"properties": {"host": "Köln"}, "masked": []}, ensure_ascii=False)
    config_ssod.answers[f"GET {PATH}"] = Reply(200, sent.encode())
    environment = ssoctl.environment | {"PYTHONIOENCODING": "iso-8859-1"}
    command = ssoctl.command("config", "get", "billing", "db", "--json")
    printed = subprocess.run(command, env=environment, capture_output=True, check=True).stdout
    assert json.loads(printed.decode())["properties"] == {"host": "Köln"}


def test_put_refuses_half_a_surrogate_pair(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    """JSON can contain half a character as an escape sequence, but valid text cannot."""
    result = ssoctl("config", "put", "billing", "db", "-", stdin=b'{"host": "\\ud83d"}')
    assert (result.code, "save the file as UTF-8" in result.err, config_ssod.requests) == (2, True, [])


def test_put_refuses_a_key_that_lost_its_line_breaks_and_warns_of_spaces(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    refused = ssoctl("config", "put", "billing", "db", "-", stdin=b'{"host": "-----BEGIN PRIVATE KEY----- MIIE"}')
    assert (refused.code, "host has a key or certificate without its line breaks" in refused.err, config_ssod.requests) == (
        2,
        True,
        [],
    )
    for value in ("h1 ", "h\u200b1"):
        assert (
            "an invisible character: host"
            in ssoctl("config", "put", "billing", "db", "-", stdin=f'{{"host": "{value}"}}'.encode()).err
        )


def test_account_with_a_single_backslash_is_refused_before_it_is_sent(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    """JSON reads the backslash and the b as a control character."""
    result = ssoctl("config", "put", "billing", "db", "-", stdin=rb'{"host": "h", "user": "CORP\bob"}')
    assert (result.code, "in user; nothing was changed" in result.err, config_ssod.requests) == (2, True, [])
    assert r"write \\ for a backslash" in result.err


def test_generate_sends_a_rule_and_says_which_fields_keep_their_value(config_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    config_ssod.answers[f"PUT {PATH}"] = {"version": 4, "changes": {"added": ["pin"], "changed": [], "removed": []}}
    written = {"time": "2026-11-23T12:00:00Z", "application": "billing", "kind": "config", "name": "db", "server": "m1"}
    removal = {"caller": "user:anna", "action": "change", "version": 3, "restored": None, "fields": ["pin"], "removed": ["pin"]}
    versions = [{"version": 3, "written": written | removal}, {"version": 2, "written": None}]
    config_ssod.answers[f"GET {PATH}/history"] = {
        "application": "billing",
        "name": "db",
        "limits": {"versions": 10, "days": 90},
        "versions": [each | {"state": "kept", "deleted": None, "destroyed": None} for each in versions],
    }
    command = ("config", "put", "billing", "db", "--generate", "password", "--generate", "pin", "--length", "6")
    assert "for pin, which version 3 has removed" in ssoctl(*command).err
    assert config_ssod.request_lines() == [f"GET {PATH}/history"]
    result = ssoctl(*command, "--yes")
    assert config_ssod.requests[-1].body == {
        "properties": {},
        "merge": True,
        "generate": {"password": {"length": 6}, "pin": {"length": 6}},
    }
    assert result.out.splitlines()[1:] == ["  added: pin", "  not generated, because they have a value: password"]
    assert "need --generate" in ssoctl("config", "put", "billing", "db", "--set", "host=h", "--characters", "hex").err


DOTENV = (
    "# a comment\nexport USER=billing # the account\n\nPASSWORD='a$b ${USER} \\n'\nURL=\"x://${USER}\"\nEMPTY=\nHASH=a#b\n"
    'PEM="one\ntwo\\nthree"\n'
)


@pytest.mark.parametrize(("encoding", "line_end"), [("utf-8", "\n"), ("utf-8-sig", "\r\n"), ("utf-16", "\r\n")])
def test_dotenv_file_is_stored_without_expansion(config_ssod: FakeSsod, ssoctl: Ssoctl, encoding: str, line_end: str) -> None:
    ssoctl("config", "put", "billing", "db", "--format", "dotenv", "-", stdin=DOTENV.replace("\n", line_end).encode(encoding))
    assert config_ssod.requests[-1].body["properties"] == {
        "USER": "billing",
        "PASSWORD": "a$b ${USER} \\n",
        "URL": "x://${USER}",
        "EMPTY": "",
        "HASH": "a#b",
        "PEM": "one\ntwo\nthree",
    }


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        (f"A=1\n\n\n{CANARY}\n", "line 4 is not NAME=VALUE"),
        (f"A='{CANARY}\n", "line 1 is not NAME=VALUE"),
        (f"A={CANARY}\nA=2\n", "line 2 sets A a second time"),
        (f"A={CANARY} #1\n", "line 1 has a # that begins a comment"),
        (f'A="{CANARY}\\bc"\n', "control character in A"),
        ("# nothing\n", "has no values"),
        *((f"A{each}{CANARY}\n", "line 1 has a # that begins a comment") for each in (" = #", "= # ", "=a\xa0# ")),
        (f'A="{CANARY}\\$x"\n', "systemd and Compose drop the backslash"),
        (f"A='\\\\{CANARY}'\n", "systemd and Compose keep"),
        pytest.param("A=" + "a" * (MAX_FIELD_VALUE_LENGTH + 1), "line 1 has a value of more than", id="long"),
        pytest.param('B=1\nA="' + "a\n" * 2 * MAX_FIELD_VALUE_LENGTH, "line 2 has a value that is too long", id="long in quotes"),
        pytest.param("a b\n" * 50_000, "line 20 is not NAME=VALUE, or a quote is not closed\n  - the later lines", id="many"),
    ],
)
def test_doubtful_dotenv_file_is_refused_without_quoting_it(config_ssod: FakeSsod, ssoctl: Ssoctl, text: str, reason: str) -> None:
    result = ssoctl("config", "put", "billing", "db", "--format", "dotenv", "-", stdin=text.encode())
    assert (result.code, reason in result.err, CANARY in result.err, config_ssod.requests) == (2, True, False, [])


@pytest.mark.parametrize(
    ("written", "warning"),
    [
        *((each, "systemd takes a comment") for each in ("a # b", "'a' # b")),
        *((each, "reads a backslash") for each in (r'"\0123"', r"a\b", r'"a\nb"', r"'a\'b'")),
        ('"a\r\nb"', "a Windows line end"),
        ("a\xa0", "an unusual space"),
        *((each, "Compose expands") for each in ("a$b", '"${b}"', "a$$")),
        *((each, "") for each in ("a#b", "'a$b #c \\n'", r'"a\"\\n #b"', "a$", "'a\n #b'")),
    ],
)
def test_dotenv_line_that_others_read_differently_gets_a_warning(
    config_ssod: FakeSsod, ssoctl: Ssoctl, written: str, warning: str
) -> None:
    result = ssoctl("config", "put", "billing", "db", "--format", "dotenv", "-", stdin=f"A={written}\n#B\n".encode())
    assert (result.code, result.err.count("warning"), warning in result.err) == (0, bool(warning), True)


def test_dotenv_file_without_its_format_gets_a_hint(config_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    (tmp_path / ".env").write_text("A=1\n")
    assert "add --format dotenv" in ssoctl("config", "put", "billing", "db", str(tmp_path / ".env")).err
