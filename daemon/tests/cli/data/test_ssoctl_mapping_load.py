"""`ssoctl mapping load` sends batches in the file's order, reports a faulty line by its number, and continues an interrupted
load.
"""

from __future__ import annotations

import io
import json
import os
import pty
import subprocess
from pathlib import Path

import pytest
import yaml
from fake_ssod import FakeSsod, Reply, Request, ok, problem
from hypothesis import given
from hypothesis import strategies as st
from ssoctl_harness import Ssoctl, run_in_terminal
from ssoctl_samples import APPLICATION

from ssod.cli.data import mapping_load
from ssod.cli.formats.csv_reader import InputLineError
from ssod.cli.formats.mapping_reader import MappingFileFormat, read_mappings
from ssod.cli.formats.yaml_events import JsonAsYaml
from ssod.core.limits import MAX_FIELD_VALUE_LENGTH

pytestmark = pytest.mark.medium

CANARY = "canary-c0de-secret"
LOAD = "POST /v1/applications/app/mappings/load"

YAML = """\
# people
- principal: user:a
  external_id: A
  position: 3
  credentials: {password: "s3cret", pin: '0815'}
- {principal: "user:b", external_id: B, credentials: null}

- principal: user:c
  external_id: "C: 口"
  credentials:
    password: |-
      two
      lines
"""
CSV = '\ufeffprincipal,external_id,password,position\r\nuser:a,A,"s3,cret",3\r\n\r\nuser:b,"B\nb",,\r\nuser:c,C,x,0\r\n'


def read(text: str | bytes, form: MappingFileFormat) -> list[tuple[int, dict[str, object]]]:
    return [tuple(each) for each in read_mappings(io.BytesIO(text.encode() if isinstance(text, str) else text), form)]


def test_yaml_reader_returns_each_mapping_with_its_line() -> None:
    assert read(YAML, MappingFileFormat.YAML) == [
        (2, {"principal": "user:a", "external_id": "A", "position": 3, "credentials": {"password": "s3cret", "pin": "0815"}}),
        (6, {"principal": "user:b", "external_id": "B", "credentials": None}),
        (8, {"principal": "user:c", "external_id": "C: 口", "credentials": {"password": "two\nlines"}}),
    ]


def test_yaml_reader_accepts_json() -> None:
    assert read('[{"principal": "user:a", "external_id": "A"}]', MappingFileFormat.YAML) == [
        (1, {"principal": "user:a", "external_id": "A"})
    ]


def test_csv_reader_returns_each_mapping_with_its_line() -> None:
    assert read(CSV, MappingFileFormat.CSV) == [
        (2, {"principal": "user:a", "external_id": "A", "position": 3, "credentials": {"password": "s3,cret"}}),
        (4, {"principal": "user:b", "external_id": "B\nb"}),
        (6, {"principal": "user:c", "external_id": "C", "position": 0, "credentials": {"password": "x"}}),
    ]


PLAIN_CSV = "principal,external_id,position,PIN\nuser:a,A,1,0815\nuser:b,Zoë,,\n"


@pytest.mark.parametrize(
    ("saved", "first"),
    [
        (PLAIN_CSV.replace(",", ";").replace("\n", "\r\n").encode("utf-8-sig"), 2),
        (PLAIN_CSV.replace(",", "\t").replace("\n", "\r\n").encode("utf-16"), 2),
        (PLAIN_CSV.replace("principal,external_id,position,PIN", "Principal,External ID,Position,Pin").encode(), 2),
        (PLAIN_CSV.replace("principal,external_id,position,PIN", "principal\u200b,“external_id”,Position:,PIN\u200b").encode(), 2),
        (PLAIN_CSV.replace("position", "POSITION ").replace(",1,", ",1.0,").encode(), 2),
        (b"sep=,\r\n" + PLAIN_CSV.encode(), 3),
        (b"Accounts of the gateway,,,\n,,,\n" + PLAIN_CSV.encode(), 4),
        (PLAIN_CSV.replace("\n", ",,\n").encode(), 2),
        (PLAIN_CSV.replace(",", ", ").encode(), 2),
        (PLAIN_CSV.replace("\nuser:b", "\n,,,\nuser:b").encode(), 2),
        (PLAIN_CSV.replace("\n", " \n").encode(), 2),
        (PLAIN_CSV.replace("\n", "\t\r\n").encode(), 2),
        ("PIN  , principal , external_id , position\n0815 , user:a    , A , 1\n     , user:b    , Zoë         ,\n".encode(), 2),
    ],
    ids=[
        "semicolons",
        "unicode text",
        "heading in words",
        "heading with invisible characters",
        "position 1.0",
        "sep=",
        "title",
        "empty columns",
        "spaces",
        "empty row",
        "spaces at the end",
        "tabs at the end",
        "aligned columns",
    ],
)
def test_csv_reader_accepts_tables_from_spreadsheet_programs(saved: bytes, first: int) -> None:
    found = list(read_mappings(io.BytesIO(saved), MappingFileFormat.CSV, lambda: ["PIN", "note"]))
    assert [each.mapping for each in found] == [
        {"principal": "user:a", "external_id": "A", "position": 1, "credentials": {"PIN": "0815"}},
        {"principal": "user:b", "external_id": "Zoë"},
    ]
    assert found[0].line == first


def test_csv_reader_finds_a_field_that_is_named_like_another_column() -> None:
    """The heading spells "principal" and "external_id" exactly. So "Position" is also taken as written, and means the field."""
    table = b"principal,external_id,Position\nuser:a,A,7\n"
    (found,) = read_mappings(io.BytesIO(table), MappingFileFormat.CSV, lambda: ["Position"])
    assert found.mapping == {"principal": "user:a", "external_id": "A", "credentials": {"Position": "7"}}


def test_csv_reader_uses_the_given_encoding() -> None:
    found = read_mappings(io.BytesIO(PLAIN_CSV.encode("cp1252")), MappingFileFormat.CSV, lambda: ["PIN"], "cp1252")
    assert [each.mapping["external_id"] for each in found] == ["A", "Zoë"]


def test_yaml_reader_ignores_comments() -> None:
    text = "- principal: user:a # Ann\n  external_id: A#1  # hers\n"
    text += "  credentials:\n    pin: '1 #2' # new\n    note: x  #gitleaks:allow\n"
    mapping = {"principal": "user:a", "external_id": "A#1", "credentials": {"pin": "1 #2", "note": "x"}}
    assert read(text, MappingFileFormat.YAML) == [(1, mapping)]


@pytest.mark.parametrize("size", [1, 2, 3, 5, 7, 11, 4096])
def test_json_reader_accepts_escaped_characters(size: int) -> None:
    """This also works if a chunk of the text ends inside an escape sequence."""
    expected = [{"principal": "user:a", "external_id": "\U00020bb7 \U0001f40e \\ud83d\\udc0e \\ é\n"}]
    text = io.StringIO(json.dumps(expected))
    source = JsonAsYaml(text)
    parts = iter(lambda: source.read(size), "")
    assert yaml.safe_load("".join(parts)) == expected
    assert [mapping for _, mapping in read(json.dumps(expected), MappingFileFormat.JSON)] == expected


@pytest.mark.parametrize(
    ("text", "line", "message"),
    [
        ("principal: user:a", 1, "does not begin with a list"),
        ("", 1, "does not begin with a list"),
        ("- user:a", 1, "expected a mapping"),
        ("- principal: user:a", 1, "no external_id"),
        (f"- principal: user:a\n  external_id: A\n  credentials: {{password: {CANARY}, password: x}}", 3, "twice"),
        ("- principal: user:a\n  external_id: 17\n", 2, "external_id is not text: put it in quotes"),
        ("- principal: user:a\n  external_id: A\n  credentials: {pin: 0815}", 3, "pin is not text"),
        (
            f"- principal: user:a\n  external_id: A\n  credentials: {{pin: &{CANARY} x}}",
            3,
            "pin begins with &, .* put it in quotes",
        ),
        ("- principal: user:a\n  external_id: A\n  credentials: {pin: yes}", 3, "pin is not text"),
        (f"- principal: user:a\n  external_id: A\n  credentials: {{pin: [{CANARY}]}}", 3, "pin is not a plain value"),
        (f"- principal: user:a\n  external_id: A\n  credentials: {CANARY}", 3, "expected credentials"),
        ("- principal: user:a\n  external_id: A\n  position: -1", 3, "position is not a number"),
        ("- principal: user:a\n  external_id: A\n  credentials:\n    pin:\n", 4, "pin has no value"),
        (
            f"- principal: user:a\n  external_id: A\n  credentials: {{pin: x #{CANARY}\n}}",
            3,
            "pin ends before a #.* put it in quotes",
        ),
        (f"- principal: user:a\n  external_id: A\n  credentials:\n    pin: x #{CANARY}", 4, "pin ends before a #"),
        ("- principal: user:a\n  external_id: A #7", 2, "external_id ends before a #"),
        ("- principal:\u00a0user:a\n", 1, "NAME: VALUE; it has a NO-BREAK SPACE"),
        ("- principal: user:a\n  external_id: A\n  position: x", 3, "position is not a number"),
        (f"- principal: user:a\n  external_id: A\n  password: {CANARY}", 3, "and nothing else"),
        ("- &a {principal: user:a, external_id: A}\n- *a\n", 2, "expected a mapping"),
        ("- {principal: user:a, external_id: A}\n--- \n- {}\n", 2, "more than one document"),
        (f'- principal: user:a\n  external_id: "{CANARY}\n', 3, "not YAML"),
        ('- principal: user:a\n  external_id: "CORP\\nina"', 2, r"external_id has a control character.* write \\\\ for"),
        ('- principal: user:a\n  external_id: "CORP\\carol"', 2, r"write \\\\ for a backslash"),
        (f"- principal: user:a\n  external_id: A\n  credentials: {{pin: @{CANARY}}}", 3, "begins with @.* in quotes"),
        (f"- principal: user:a\n  external_id: A\n  credentials:\n    pin: {CANARY}: x", 4, "a colon.* in quotes"),
        (f"- principal: user:a\n  external_id: A\n  credentials: {{pin: *{CANARY}}}", 3, "begins with \\*.* in quotes"),
        (f"- principal: user:a\n  external_id: A\n  credentials:\n    pin: |{CANARY}", 4, "begins with | or > in quotes"),
        (f"- principal: user:a\n  external_id: A\n  credentials:\n    pin: “{CANARY}”", 4, "curly quotes"),
        (
            f"- principal: user:a\n  external_id: A\n  credentials:\n    pin: !vault |\n      {CANARY}",
            4,
            "!vault, which only Ansible",
        ),
        (
            f"- principal: user:a\n  external_id: A\n  credentials:\n    key: -----BEGIN KEY-----\n      {CANARY}",
            4,
            "without its line breaks",
        ),
        (f"- principal: user:a\n  external_id: A\n  credentials:\n    pin: {CANARY}\ufffd", 4, "another program could not read"),
        (f"$ANSIBLE_VAULT;1.1;AES256\n{CANARY}\n", 1, "encrypted with ansible-vault"),
        (b"- principal: user:a\n  external_id: \xff\xfe", 1, "UTF-8"),
        (b"- principal: user:a\n  external_id: a\x00b", 1, "UTF-8"),
    ],
)
def test_yaml_errors_name_the_line_without_quoting_it(text: str | bytes, line: int, message: str) -> None:
    with pytest.raises(InputLineError, match=message) as raised:
        read(text, MappingFileFormat.YAML)
    assert (raised.value.line, CANARY in raised.value.message) == (line, False)


@pytest.mark.parametrize("name", ["alice", "bob", "eva", "Lena", "Nina", "victor", "carol"])
def test_json_with_a_single_backslash_is_refused(name: str) -> None:
    """YAML has more escapes than JSON, and would read \\a as a control character."""
    text = rf'[{{"principal": "user:a", "external_id": "CORP\{name}"}}]'
    with pytest.raises(InputLineError, match=r"write \\\\ for a backslash"):
        read(text, MappingFileFormat.JSON)
    assert read(text.replace("\\", "\\\\"), MappingFileFormat.JSON)[0][1]["external_id"] == f"CORP\\{name}"


@pytest.mark.parametrize(("value", "message"), [("NaN", "in quotes"), ('"two\nlines"', r"write \\n")])
def test_json_with_other_values_than_text_is_refused(value: str, message: str) -> None:
    """YAML would take them for text. Python writes NaN for a missing value."""
    with pytest.raises(InputLineError, match=f"pin .*{message}"):
        read(f'[{{"principal": "user:a", "external_id": "A", "credentials": {{"pin": {value}}}}}]', MappingFileFormat.JSON)


@pytest.mark.parametrize(
    ("text", "line", "message"),
    [
        ("", 1, "heading does not name principal and external_id"),
        ("principal,password\n", 1, "external_id"),
        ("principal,external_id,external_id\n", 1, "twice"),
        (f"principal,external_id\nuser:a,A\nuser:b,{CANARY},x\n", 3, "3 cells, and the heading has 2"),
        ("principal,external_id,position\nuser:a,A,first\n", 2, "position is not a number"),
        (f'principal,external_id\nuser:a,"{CANARY}"x\n', 2, "not CSV"),
        (f'principal,external_id\nuser:a,A\nuser:b,"{CANARY}\n', 3, "not CSV"),
        (b"principal,external_id\nuser:a,\xff\n", 2, "UTF-8.*--encoding"),
        ("principal,external_id,\nuser:a,A,x\n", 2, "column 3 has a value"),
        ("principal,external_id\nuser:a,4.711E+12\n", 2, "shortened"),
        ('principal;external_id;pin\nuser:a;A;"1,23457E+11"\n', 2, "pin is a number .* shortened"),
        ("principal,external_id,password\nuser:a,A,#NAME?\n", 2, "password was read as a formula"),
        ("principal,external_id\nuser:a,4.711e+16\n", 2, "shortened"),
        ("principal,external_id\nuser:a,#####\n", 2, "shortened"),
        ("principal,external_id,password\nuser:a,A,#¡VALOR!\n", 2, "password was read as a formula"),
        ("principal,external_id,password\nuser:a,A,#N/D\n", 2, "password was read as a formula"),
        ("principal,external_id,password\nuser:a,A,Err:508\n", 2, "password was read as a formula"),
        ("principal;external_id;position\nuser:a;A;1.000\n", 2, "position is not a number"),
        (f"principal,external_id,key\nuser:a,A,-----BEGIN KEY----- {CANARY}\n", 2, "without its line breaks"),
        (f'principal,external_id,pin\nuser:a,A,"=""{CANARY}"""\n', 2, "pin is a formula"),
    ],
)
def test_csv_errors_name_the_line_without_quoting_it(text: str | bytes, line: int, message: str) -> None:
    with pytest.raises(InputLineError, match=message) as raised:
        read(text, MappingFileFormat.CSV)
    assert (raised.value.line, CANARY in raised.value.message) == (line, False)


@given(
    st.one_of(st.binary(max_size=200), st.text(alphabet="-{}[]:,\"' \n&*!|>#user:aprincipalexternal_id", max_size=200)),
    st.sampled_from(MappingFileFormat),
)
def test_readers_return_mappings_or_a_line_error_for_any_input(content: bytes | str, form: MappingFileFormat) -> None:
    try:
        assert all("principal" in mapping for _, mapping in read(content, form))
    except InputLineError as raised:
        assert raised.line >= 1


@pytest.mark.parametrize("password", ["correct horse # 1", "correct horse #"])
def test_yaml_reader_cuts_no_password_at_a_comment(password: str) -> None:
    with pytest.raises(InputLineError) as refusal:
        read(f"- principal: user:a\n  external_id: A\n  credentials:\n    password: {password}\n", MappingFileFormat.YAML)
    assert (refusal.value.line, "ends before a #" in refusal.value.message) == (4, True)


class Store:
    """Answers requests to load mappings, and records them."""

    def __init__(self, fake: FakeSsod) -> None:
        self.batches: list[list[dict[str, object]]] = []
        self.fail_at: int | None = None
        fake.answers[LOAD] = self.answer
        fake.answers["GET /v1/applications/app"] = APPLICATION | {"fields": [{"name": "password"}]}

    def answer(self, request: Request) -> Reply:
        if len(self.batches) == self.fail_at:
            return problem(503, "master-lost")
        self.batches.append(request.body["mappings"])
        return ok({"created": len(self.batches[-1]), "changed": 0, "unchanged": 0})

    @property
    def principals(self) -> list[object]:
        return [each["principal"] for batch in self.batches for each in batch]


@pytest.fixture
def store(fake: FakeSsod) -> Store:
    return Store(fake)


def write_csv(path: Path, count: int, first: int = 0) -> Path:
    lines = [f"user:u{n:06},A{n},{CANARY}{n}" for n in range(first, first + count)]
    path.write_text("\n".join(["principal,external_id,password", *lines, ""]))
    path.chmod(0o600)
    return path


def test_load_sends_batches_in_file_order(store: Store, ssoctl: Ssoctl, tmp_path: Path) -> None:
    file = write_csv(tmp_path / "m.csv", 2500)
    result = ssoctl("mapping", "load", "app", file)
    assert result.code == 0
    assert [len(batch) for batch in store.batches] == [1000, 1000, 500]
    assert store.principals == [f"user:u{n:06}" for n in range(2500)]
    assert result.out.startswith("app: 2500 created, 0 changed, 0 unchanged; ")
    assert result.err.count("\n") == 1 and "does not know user:u000000, " in result.err
    assert not (tmp_path / "m.csv.progress").exists()


def test_large_credentials_make_smaller_batches(
    store: Store, ssoctl: Ssoctl, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(mapping_load, "BATCH_CHARACTERS", 100)
    assert ssoctl("mapping", "load", "app", write_csv(tmp_path / "m.csv", 12)).code == 0
    assert [len(batch) for batch in store.batches] == [6, 6]


def test_load_continues_after_an_interruption(store: Store, ssoctl: Ssoctl, tmp_path: Path) -> None:
    file = write_csv(tmp_path / "m.csv", 2500)
    store.fail_at = 2
    result = ssoctl("mapping", "load", "app", file)
    assert result.code == 5
    assert "none of the mappings in lines 2002 to 2501 was loaded" in result.err
    assert "the 2000 mappings before it are loaded; the same command continues after them" in result.err
    progress = tmp_path / "m.csv.progress"
    assert progress.stat().st_mode & 0o777 == 0o600
    assert CANARY not in progress.read_text() + result.err
    store.fail_at = None
    again = ssoctl("mapping", "load", "app", file)
    assert [len(batch) for batch in store.batches] == [1000, 1000, 500]
    assert again.out.startswith("app: 500 created, 0 changed, 0 unchanged, 2000 were loaded before; ")
    assert not progress.exists()


def test_load_continues_after_a_faulty_line_is_corrected(store: Store, ssoctl: Ssoctl, tmp_path: Path) -> None:
    file = write_csv(tmp_path / "m.csv", 1500)
    file.write_text(file.read_text() + "user:last\n")
    result = ssoctl("mapping", "load", "app", file)
    assert (result.code, f"{file}:1502: it has 1 cells" in result.err) == (2, True)
    assert "the 1000 mappings before it are loaded" in result.err
    write_csv(file, 1500)
    assert ssoctl("mapping", "load", "app", file).code == 0
    assert [len(batch) for batch in store.batches] == [1000, 500]


@pytest.mark.parametrize("change", ["first line", "shorter", "other application", "damaged"])
def test_load_refuses_progress_that_does_not_match(
    store: Store, ssoctl: Ssoctl, tmp_path: Path, fake: FakeSsod, change: str
) -> None:
    file = write_csv(tmp_path / "m.csv", 1500)
    store.fail_at = 1
    assert ssoctl("mapping", "load", "app", file).code == 5
    store.fail_at, application, progress = None, "app", tmp_path / "m.csv.progress"
    if change == "first line":
        file.write_text(file.read_text().replace("A0,", "B0,", 1))
    elif change == "shorter":
        write_csv(file, 500)
    elif change == "damaged":
        progress.write_bytes(b"{")
    else:
        application = "other"
    result = ssoctl("mapping", "load", application, file)
    assert (result.code, "remove it to load the whole file" in result.err) == (2, True)
    assert len(store.batches) == 1
    progress.unlink()
    assert ssoctl("mapping", "load", "app", file).code == 0


@pytest.mark.usefixtures("store")
def test_load_names_file_and_line_of_each_refused_mapping(fake: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    conditions = ["user:u000001: the application has no field x", "something of none of them"]
    fake.answers[LOAD] = problem(422, "invalid-value", conditions=conditions)
    file = write_csv(tmp_path / "m.csv", 3)
    result = ssoctl("mapping", "load", "app", file)
    assert result.code == 1
    assert f"  - {file}:3: user:u000001: the application has no field x\n  - something of none of them\n" in result.err
    assert "nothing was changed" in result.err


@pytest.mark.usefixtures("store")
def test_load_names_the_line_of_a_malformed_mapping(fake: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    fake.answers[LOAD] = problem(
        400, "malformed-request", detail="Expected `str` of length <= 512 - at `$.mappings[2].external_id`"
    )
    result = ssoctl("mapping", "load", "app", write_csv(tmp_path / "m.csv", 3))
    assert (result.code, "m.csv:4: this mapping" in result.err) == (2, True)


def test_a_dry_run_loads_nothing_and_leaves_no_progress(fake: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    """This also holds if it finds a faulty line after the first batch."""
    fake.answers["GET /v1/applications/app"] = APPLICATION | {"fields": [{"name": "password"}]}
    fake.answers[f"{LOAD}?dry_run=true"] = {"created": 1000, "changed": 0, "unchanged": 0}
    file = write_csv(tmp_path / "m.csv", 1000)
    assert "1000 would be created" in ssoctl("mapping", "load", "app", file, "--dry-run").out
    file.write_text(file.read_text() + "user:last\n")
    assert ssoctl("mapping", "load", "app", file, "--dry-run").code == 2
    assert fake.request_lines().count(f"{LOAD}?dry_run=true") == 2
    assert all(each.endswith("?dry_run=true") for each in fake.request_lines() if not each.startswith("GET"))
    assert sorted(os.listdir(tmp_path)) == ["m.csv", "s"]  # s is the socket of the fake ssod


def test_table_without_a_column_shows_what_it_would_remove(fake: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    """The table contains only new passwords. Loading it replaces all credentials of a mapping, so the PIN would be removed."""
    fake.answers["GET /v1/applications/app"] = APPLICATION | {"fields": [{"name": "password"}, {"name": "pin"}]}
    fake.answers[f"{LOAD}?dry_run=true"] = {"created": 0, "changed": 1, "unchanged": 0, "removed_credentials": ["pin"]}
    file = write_csv(tmp_path / "m.csv", 1)
    assert "this would remove pin from mappings of app" in ssoctl("mapping", "load", "app", file, "--dry-run").err
    exit_code, screen = run_in_terminal(ssoctl, ["mapping", "load", "app", file], [("[y/N]", "\n")])
    assert (exit_code, LOAD in fake.request_lines(), "remove pin from mappings of app" in screen) == (1, False, True)


def test_load_without_a_terminal_names_the_fields_that_it_has_removed(fake: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    fake.answers["GET /v1/applications/app"] = APPLICATION | {"fields": [{"name": "password"}, {"name": "pin"}]}
    fake.answers[LOAD] = {"created": 0, "changed": 1, "unchanged": 0, "removed_credentials": ["pin"]}
    result = ssoctl("mapping", "load", "app", write_csv(tmp_path / "m.csv", 1))
    assert (result.code, result.out.splitlines()[1:]) == (0, ["  removed: pin"])


def test_load_warns_about_principals_that_this_host_does_not_know(store: Store, ssoctl: Ssoctl, tmp_path: Path) -> None:
    """The warning names ten of them and counts the others."""
    names = [f"user:nobody-{number}" for number in range(12)]
    file = tmp_path / "m.csv"
    file.write_text("principal,external_id\nuser:root,R\n" + "".join(f"{name},{name}\n" for name in names))
    result = ssoctl("mapping", "load", "app", file)
    assert result.code == 0
    assert f"does not know {', '.join(names[:10])} and 2 more: this gives nobody access" in result.err


def test_spaces_around_credentials_are_kept_with_a_warning(store: Store, ssoctl: Ssoctl, tmp_path: Path) -> None:
    file = tmp_path / "m.csv"
    file.write_text("principal,external_id,pin\nuser:root,R,1 2\nuser:root2,S,12 \nuser:root3,T, 12\n")
    assert f"{file}:3: a credential has a space or line end around it" in ssoctl("mapping", "load", "app", file).err
    assert store.batches[0][1]["credentials"] == {"pin": "12 "}
    file.write_text("principal,external_id,pin\nuser:root,R,1\u200b2\n")
    assert f"{file}:2: a credential has" in ssoctl("mapping", "load", "app", file).err


@pytest.mark.parametrize(("value", "warned"), [("horse", 1), ("-----BEGIN KEY-----\n      AAAA", 0)])
def test_line_end_after_a_password_is_kept_with_a_warning(store: Store, ssoctl: Ssoctl, value: str, warned: int) -> None:
    """YAML adds it to a value that stands below `password: |`."""
    text = f"- principal: user:root\n  external_id: R\n  credentials:\n    password: |\n      {value}\n    pin: ''\n"
    result = ssoctl("mapping", "load", "app", "-", "--format", "yaml", stdin=text.encode())
    assert result.err.count("line end around it") == warned


@pytest.mark.parametrize("name", ["excel", "base64"])
def test_load_refuses_an_encoding_that_is_not_for_text(ssoctl: Ssoctl, tmp_path: Path, name: str) -> None:
    result = ssoctl("mapping", "load", "app", write_csv(tmp_path / "m.csv", 1), "--encoding", name)
    assert (result.code, f"--encoding {name} is not known" in result.err) == (2, True)


def test_load_reads_standard_input_if_the_format_is_given(store: Store, ssoctl: Ssoctl) -> None:
    assert ssoctl("mapping", "load", "app", "-", stdin=YAML.encode()).code == 2
    assert ssoctl("mapping", "load", "app", "-", "--format", "yaml", stdin=YAML.encode()).code == 0
    assert store.principals == ["user:a", "user:b", "user:c"]


def test_load_warns_if_others_can_read_the_file(store: Store, ssoctl: Ssoctl, tmp_path: Path) -> None:
    file = write_csv(tmp_path / "m.csv", 1)
    file.chmod(0o644)
    assert "can be read by others" in ssoctl("mapping", "load", "app", file).err
    assert ssoctl("mapping", "load", "app", tmp_path / "absent.csv").code == 2


def test_load_prints_only_the_counts_as_json(store: Store, ssoctl: Ssoctl, tmp_path: Path) -> None:
    result = ssoctl("mapping", "load", "app", write_csv(tmp_path / "m.csv", 3), "--json")
    assert json.loads(result.out) == {"created": 3, "changed": 0, "unchanged": 0, "removed_credentials": []}


def test_load_shows_a_progress_bar_in_a_terminal(store: Store, ssoctl: Ssoctl, tmp_path: Path) -> None:
    ours, theirs = pty.openpty()
    command = ssoctl.command("mapping", "load", "app", write_csv(tmp_path / "m.csv", 2500))
    process = subprocess.run(command, env=ssoctl.environment, stdout=subprocess.PIPE, stderr=theirs, timeout=60, check=False)
    os.close(theirs)
    shown = b""
    while True:
        try:
            part = os.read(ours, 65536)
        except OSError:
            break
        if not part:
            break
        shown += part
    os.close(ours)
    assert process.returncode == 0
    assert b"2,500 mappings, " in shown and b"100%" in shown and CANARY.encode() not in shown


def test_csv_cell_can_be_as_long_as_a_value() -> None:
    table = "principal,external_id,key\nuser:a,A,{}\n"
    assert read(table.format("x" * MAX_FIELD_VALUE_LENGTH), MappingFileFormat.CSV)[0][1]["credentials"] == {
        "key": "x" * MAX_FIELD_VALUE_LENGTH
    }
    with pytest.raises(InputLineError, match="more than 1,048,576 characters") as refused:
        read(table.format("x" * (MAX_FIELD_VALUE_LENGTH + 1)), MappingFileFormat.CSV)
    assert refused.value.line == 2


def test_quoted_cell_keeps_its_end_in_an_aligned_column() -> None:
    table = 'principal,external_id,key  \nuser:a,A,"a\r\n""b""\r\n"\nuser:b,B,"b "\nuser:c,C,b \n'
    assert [each["credentials"] for _, each in read(table, MappingFileFormat.CSV)] == [
        {"key": 'a\r\n"b"\r\n'},
        {"key": "b "},
        {"key": "b"},
    ]


@pytest.mark.parametrize("value", ["a \x85 b", "a \u2028 b", "a\x7f\x9fb"])
def test_json_keeps_characters_that_yaml_would_change(value: str) -> None:
    mapping = {"principal": "user:a", "external_id": "A", "credentials": {"key": value}}
    assert read(json.dumps([mapping], ensure_ascii=False), MappingFileFormat.JSON) == [(1, mapping)]


@pytest.mark.parametrize(("value", "words"), [("!", "with !"), ("! a", "with !"), ("'a\x85b'", "0085"), ("'a\u2028 b'", "2028")])
def test_value_that_yaml_would_change_is_refused(value: str, words: str) -> None:
    with pytest.raises(InputLineError, match=words) as refused:
        read(f"- principal: user:a\n  external_id: A\n  credentials:\n    key: {value}\n", MappingFileFormat.YAML)
    assert refused.value.line == 4
