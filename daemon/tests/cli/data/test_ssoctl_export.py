"""`ssoctl export` writes a store as YAML that other programs can read. `ssoctl import` sends it back in parts."""

from __future__ import annotations

import json
import stat
import subprocess
import tracemalloc
from io import BytesIO
from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest
import yaml
from fake_ssod import FakeSsod, Reply, Request, ok, problem
from ssoctl_harness import Ssoctl, run_in_terminal
from ssoctl_samples import ENVIRONMENT
from waiting import press_ctrl_c

from ssod.cli.common.errors import CommandRefused
from ssod.cli.formats.csv_reader import InputLineError
from ssod.cli.formats.export_format import EXPORT_FORMAT_ID, MAX_EXPORT_LINE_BYTES
from ssod.cli.formats.export_reader import ExportFile, open_seekable
from ssod.cli.formats.export_writer import render_export
from ssod.cli.formats.export_yaml import read_yaml_items
from ssod.cli.formats.import_batches import split_import_batches

SECTIONS = ("applications", "roles", "configs", "mappings", "unit_credentials", "disabled_by_user")
SFTP = {"name": "sftp", "type": "individual", "enabled": True, "fields": [{"name": "password", "masked": True, "label": "Paßwort"}]}
UNUSUAL_TEXT = "a\u0085b\u2028c\u202ed\x7f\U0001f600 'é\": #- {x}"
ALICE = {"application": "sftp", "principal": "user:alice", "external_id": UNUSUAL_TEXT, "ciphertexts": {"password": "hf1.AAAA"}}
BOB = ALICE | {"principal": "user:bob"}
DISABLED_MAPPING = {"application": "sftp", "principal": "user:bob"}


def page(after: str | None = None, **sections: object) -> dict[str, Any]:
    empty: dict[str, Any] = {name: [] for name in SECTIONS}
    return {"format": "holdfast store 1", "environment_id": ENVIRONMENT, **empty, **sections, "next": after}


@pytest.fixture
def export_ssod(fake: FakeSsod) -> FakeSsod:
    """An export of three pages. One section continues on the next page, and the last page is empty."""
    fake.answers |= {
        "GET /v1/export": page('[3,["a b"]]', applications=[SFTP], mappings=[ALICE]),
        "GET /v1/export?after=%5B3%2C%5B%22a+b%22%5D%5D": page("x", mappings=[BOB], disabled_by_user=[DISABLED_MAPPING]),
        "GET /v1/export?after=x": page(),
    }
    return fake


@pytest.fixture
def import_ssod(fake: FakeSsod) -> FakeSsod:
    """Answer that every entry of each part is new."""

    def taken(request: Request) -> Reply:
        sections = {name: len(entries) for name, entries in request.body.items() if name in SECTIONS[:-1]}
        return ok({"created": sections, "unchanged": {}})

    fake.answers |= {"POST /v1/import": taken, "POST /v1/import?dry_run=true": taken}
    return fake


def write_export(path: Path, **sections: object) -> Path:
    path.write_text(json.dumps({"format": "holdfast store 1", **sections}))
    return path


@pytest.mark.usefixtures("export_ssod")
def test_export_writes_yaml_with_one_line_per_entry(ssoctl: Ssoctl) -> None:
    """Every section appears only once, even if it came in several pages. Every character is preserved."""
    out = ssoctl("export").out
    document = yaml.safe_load(out)
    assert document == {
        "format": "holdfast store 1",
        "environment_id": ENVIRONMENT,
        "applications": [SFTP],
        "roles": [],
        "configs": [],
        "mappings": [ALICE, BOB],
        "unit_credentials": [],
        "disabled_by_user": [DISABLED_MAPPING],
    }
    assert [name for name in document if name in SECTIONS] == list(SECTIONS)
    assert sum(line.startswith("  - ") for line in out.split("\n")) == 4
    assert all(line.isprintable() for line in out.split("\n"))


@pytest.mark.usefixtures("export_ssod")
def test_export_writes_a_complete_private_file(ssoctl: Ssoctl, tmp_path: Path) -> None:
    """The content is the same as on standard output."""
    target = tmp_path / "store.yml"
    assert ssoctl("export", "--output", target).code == 0
    assert stat.S_IMODE(target.stat().st_mode) == 0o600
    assert target.read_text() == ssoctl("export").out


def test_export_and_import_show_their_progress_at_a_terminal(
    export_ssod: FakeSsod, import_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path
) -> None:
    target = tmp_path / "store.yml"
    exit_code, screen = run_in_terminal(ssoctl, ["export", "--output", target], [], "xterm")
    assert (exit_code, "3 entries, " in screen) == (0, True), screen
    exit_code, screen = run_in_terminal(ssoctl, ["import", target], [])
    assert (exit_code, "3 entries, " in screen) == (0, True), screen
    assert "entries, " not in run_in_terminal(ssoctl, ["export"], [], "xterm")[1]  # a bar would mix with the export


def test_export_keeps_the_older_file_if_it_fails(export_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    """Here, the last page fails."""
    target = tmp_path / "store.yml"
    target.write_text("older")
    export_ssod.answers["GET /v1/export?after=x"] = problem(503, "database-unavailable")
    assert ssoctl("export", "--output", target).code == 5
    assert target.read_text() == "older"
    assert list(tmp_path.glob("*store*")) == [target]


def test_import_accepts_an_export(export_ssod: FakeSsod, import_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    """The sections are sent in an order in which no entry refers to a later one."""
    target = tmp_path / "store.yml"
    ssoctl("export", "--output", target)
    result = ssoctl("import", target, "--json")
    assert json.loads(result.out)["created"] == {
        "applications": 1,
        "roles": 0,
        "configs": 0,
        "mappings": 2,
        "unit_credentials": 0,
    }
    bodies = [request.body for request in import_ssod.requests if request.method == "POST"]
    assert bodies == [
        {"format": "holdfast store 1", "applications": [SFTP]},
        {"format": "holdfast store 1", "mappings": [ALICE, BOB], "disabled_by_user": [DISABLED_MAPPING]},
    ]


@pytest.mark.medium
def test_import_sends_a_large_store_in_parts(import_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    """The parts are limited by number and size. The settings of users are sent with their mapping."""
    many = [ALICE | {"principal": f"user:{number}"} for number in range(1200)]
    large = [{"application": "a", "name": str(n), "ciphertexts": {"v": "x" * (3 << 20)}} for n in range(3)]
    choice = {"application": "sftp", "principal": "user:1100"}
    file = write_export(tmp_path / "s.yml", configs=large, mappings=many, disabled_by_user=[choice])
    assert "mappings: 1200 added" in ssoctl("import", file).out
    bodies = [request.body for request in import_ssod.requests]
    assert [len(body.get("configs", body.get("mappings"))) for body in bodies] == [1, 1, 1, 500, 500, 200]
    assert [body.get("disabled_by_user") for body in bodies[3:]] == [[], [], [choice]]


def test_import_dry_run_sends_mappings_with_their_new_application(import_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    """In a dry run, earlier parts add nothing. So a mapping is sent together with its new application, but without that
    application's thousands of users. An existing application is not sent.
    """
    import_ssod.answers |= {
        "GET /v1/applications/sftp": problem(404, "application-not-found"),
        "GET /v1/applications/there": {"name": "there"},
    }
    applications = [SFTP | {"users": ["user:a"] * 1000}, SFTP | {"name": "there"}]
    file = write_export(tmp_path / "s.yml", applications=applications, mappings=[ALICE, ALICE | {"application": "there"}])
    assert json.loads(ssoctl("import", file, "--dry-run", "--json").out)["created"]["applications"] == 2
    assert [name for name in import_ssod.request_lines() if name.startswith("POST")] == ["POST /v1/import?dry_run=true"] * 2
    assert import_ssod.requests[-1].body["applications"] == [
        {"name": "sftp", "type": "individual", "enabled": False, "fields": [{"name": "password"}]}
    ]


GRANT = {"application": "sftp", "unit": "a.service", "credential": "c", "config": "in", "field": "password"}
CONFIG = {"application": "sftp2", "name": "sftp", "ciphertexts": {}}
TWO_APPLICATIONS: dict[str, Any] = {
    "applications": [SFTP, SFTP | {"name": "sftp2"}],
    "roles": [{"role": "sso_auditor", "members": []}],
    "configs": [CONFIG, CONFIG | {"name": "other"}],
    "mappings": [ALICE, BOB],
    "unit_credentials": [GRANT],
    "disabled_by_user": [DISABLED_MAPPING],
}


@pytest.mark.parametrize(
    ("selectors", "sent"),
    [
        (
            ["sftp"],
            {"applications": [SFTP], "mappings": [ALICE, BOB], "disabled_by_user": [DISABLED_MAPPING], "unit_credentials": [GRANT]},
        ),
        (["sftp/user:alice", "sftp2/sftp"], {"configs": [CONFIG], "mappings": [ALICE], "disabled_by_user": []}),
        (["sftp/user:bob"], {"mappings": [BOB], "disabled_by_user": [DISABLED_MAPPING]}),
    ],
)
def test_import_sends_only_the_selected_entries(
    import_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path, selectors: list[str], sent: dict[str, Any]
) -> None:
    file = write_export(tmp_path / "s.yml", **TWO_APPLICATIONS)
    assert ssoctl("import", file, *(f"--only={each}" for each in selectors)).code == 0
    assert {name: value for request in import_ssod.requests for name, value in request.body.items() if name != "format"} == sent


@pytest.mark.parametrize("selector", ["", "sft", "sftp/", "sftp/alice", "sftp/*", "sftp/a.service", "sso_auditor"])
def test_import_sends_nothing_if_a_selector_names_no_entry(fake: FakeSsod, ssoctl: Ssoctl, tmp_path: Path, selector: str) -> None:
    result = ssoctl("import", write_export(tmp_path / "s.yml", **TWO_APPLICATIONS), "--only", "sftp2", "--only", selector)
    assert (result.code, fake.request_lines()) == (2, [])
    assert [line.rpartition(" ")[2] for line in result.err.splitlines() if line.startswith("  - ")] == [repr(selector)]


def test_import_reports_its_progress_if_ssod_refuses_a_part(import_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    """The message adds that the same command continues from there."""

    def refuse_mappings(request: Request) -> Reply:
        if "mappings" in request.body:
            return problem(409, "import-refused")
        return ok({"created": {"applications": 1}, "unchanged": {}})

    import_ssod.answers["POST /v1/import"] = refuse_mappings
    result = ssoctl("import", write_export(tmp_path / "s.yml", applications=[SFTP], mappings=[ALICE]))
    assert result.code == 1
    assert "imported before that: 1 entries; they stay, and the same command continues from there" in result.err


def test_import_reports_its_progress_if_interrupted(import_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    """The message has one line, even after many parts."""
    many = [ALICE | {"principal": f"user:{number}"} for number in range(2000)]
    command = ssoctl.command("import", write_export(tmp_path / "s.yml", mappings=many))
    taken = import_ssod.answers["POST /v1/import"]
    assert callable(taken)

    def interrupt(request: Request) -> Reply:
        if len(import_ssod.requests) == 3:
            press_ctrl_c(process.pid)
            process.wait(60)
        reply: Reply = taken(request)
        return reply

    import_ssod.answers["POST /v1/import"] = interrupt
    process = subprocess.Popen(command, stderr=subprocess.PIPE, text=True, env=ssoctl.environment)
    err = process.communicate(timeout=60)[1]
    assert process.returncode == 130
    assert err.count("done: ") == 2
    assert "  - done: 1000 entries of " in err and "the same command continues from there" in err


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("a: [", "it is not YAML"),
        ("\xff", "it does not say `format"),
        ("[]", "it does not say `format: holdfast store 1`"),
        ("format: holdfast store 2", "it does not say `format: holdfast store 1`"),
        ("format: holdfast store 1\nsecrets: []", "it has sections that are not known: secrets"),
        ("format: holdfast store 1\nconfigs: {}", "configs is not a list of entries"),
        ("format: holdfast store 1\nmappings: [hf1.CANARY]", "mappings is not a list of entries"),
        ("!!python/object/apply:os.system ['CANARY']", "it is not YAML"),
        ("format: holdfast store 1\nmappings:\n- external_id: &k7 CANARY", ":3 is not an exported store: a value begins with &"),
        ("format: holdfast store 1\nmappings: [{external_id: CANARY, external_id: b}]", "a name appears twice"),
        ("format: holdfast store 1\nroles: [{role: 2026-12-24}]", "put a date in quotes"),
        (
            "format: holdfast store 1\nmappings:\n- external_id: CANARY #7\n",
            ":3 is not an exported store: external_id ends before a #",
        ),
        ("format: holdfast store 1\nmappings:\n- external_id: “CANARY”", "external_id is in curly quotes"),
        ('format: holdfast store 1\nmappings:\n- external_id: "CANARY\\bob"', "external_id has a control character"),
    ],
)
def test_import_refuses_a_file_that_is_not_a_valid_store(
    fake: FakeSsod, ssoctl: Ssoctl, tmp_path: Path, text: str, words: str
) -> None:
    """This happens before any request, and the message contains nothing of the file's content."""
    file = tmp_path / "s.yml"
    file.write_text(text)
    result = ssoctl("import", file)
    assert result.code == 2
    assert words in result.err
    assert "CANARY" not in result.err
    assert fake.request_lines() == []


ALIAS_BOMB = "format: holdfast store 1\nroles:\n- members: &a [x]\n"
ALIAS_BOMB += "".join(f"- members: &{after} [{f'*{name}, ' * 10}]\n" for name, after in pairwise("abcdefghijk"))


@pytest.mark.medium
@pytest.mark.parametrize(
    ("text", "words"),
    [
        (
            "format: holdfast store 1\nroles: [{role: r, members: " + "[" * 100 + "]" * 100 + "}]",
            ":2 is not an exported store: it is nested more than 16 levels",
        ),
        ("format: holdfast store 1\nroles: " + "[" * 100_000 + "]" * 100_000, "exceeded maximum nesting depth"),
        ("[" * 100_000, "exceeded maximum nesting depth"),
        (ALIAS_BOMB, "aliases (*) expanded, this entry has more than 24 MiB"),
        ("format: holdfast store 1\nroles: [&a [*a]]", "an alias (*) refers to an unknown anchor"),
        ("format: holdfast store 1\nroles: [{role: " + "x" * (25 << 20), "an entry of more than 24 MiB"),
        ("\0" * 1000, "it is not YAML"),
    ],
    ids=["deep", "very deep", "deep and no store", "repeated", "endless", "large", "empty disk"],
)
def test_import_refuses_files_that_would_fill_the_memory(
    fake: FakeSsod, ssoctl: Ssoctl, tmp_path: Path, text: str, words: str
) -> None:
    """The message names the cause and a next step."""
    file = tmp_path / "s.yml"
    file.write_text(text)
    result = ssoctl("import", file)
    assert result.code == 2
    assert words in result.err
    assert "next: fix it, or use a file that `ssoctl export` wrote" in result.err
    assert fake.request_lines() == []


HANDWRITTEN = """\
# Ours
mappings:
- &alice
  application: sftp
  principal: user:alice
  external_id: "4711"
  ciphertexts: {password: hf1.AAAA}
- <<: *alice
  principal: user:bob
  position: 010
applications: [{name: sftp, type: individual, enabled: yes}]
format: holdfast store 1
"""
HANDWRITTEN_MAPPINGS = [
    {"application": "sftp", "principal": "user:alice", "external_id": "4711", "ciphertexts": {"password": "hf1.AAAA"}},
    {
        "application": "sftp",
        "principal": "user:bob",
        "external_id": "4711",
        "ciphertexts": {"password": "hf1.AAAA"},
        "position": 10,
    },
]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_import_accepts_a_file_written_by_hand(import_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path, encoding: str) -> None:
    """The sections may be in any order, with YAML's short forms, and in the encoding of the editor."""
    file = tmp_path / "s.yml"
    file.write_bytes(HANDWRITTEN.replace("\n", "\r\n").encode(encoding))
    assert ssoctl("import", file).code == 0
    applications, mappings = [request.body for request in import_ssod.requests]
    assert applications["applications"] == [{"name": "sftp", "type": "individual", "enabled": True}]
    assert mappings["mappings"] == HANDWRITTEN_MAPPINGS


@pytest.mark.parametrize("indent", [None, 2])
def test_import_accepts_json(import_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path, indent: int | None) -> None:
    """This also works if non-ASCII characters are escaped."""
    file = tmp_path / "s.json"
    file.write_text(json.dumps({"format": "holdfast store 1", "mappings": [ALICE]}, indent=indent))
    assert ssoctl("import", file).code == 0
    assert import_ssod.requests[0].body["mappings"] == [ALICE]


def test_import_accepts_an_export_that_was_edited_by_hand(
    export_ssod: FakeSsod, import_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path
) -> None:
    """The other values keep their meaning."""
    file = tmp_path / "s.yml"
    ssoctl("export", "--output", file)
    file.write_text(file.read_text() + "  - {application: sftp, principal: user:alice}  # ours\n")
    assert ssoctl("import", file).code == 0
    assert import_ssod.requests[-1].body["mappings"] == [ALICE, BOB]
    assert import_ssod.requests[-1].body["disabled_by_user"] == [DISABLED_MAPPING | {"principal": "user:alice"}, DISABLED_MAPPING]
    assert export_ssod is import_ssod


@pytest.mark.medium
def test_import_keeps_only_one_part_in_memory(tmp_path: Path) -> None:
    """This also holds for a store from a pipe."""
    many = (ALICE | {"principal": f"user:{number}", "ciphertexts": {"password": "x" * 2000}} for number in range(5000))
    file = tmp_path / "s.yml"
    file.write_text("".join(render_export(iter([page(mappings=list(many))]))))
    reading = subprocess.Popen(["/bin/cat", file], stdout=subprocess.PIPE)
    assert reading.stdout
    tracemalloc.start()
    try:
        with reading, open_seekable(Path(f"/dev/fd/{reading.stdout.fileno()}")) as stream:
            sizes = [part.size for part in split_import_batches(ExportFile(file, stream, lambda *_: None), None)]
        peak = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    assert sizes == [500] * 10
    assert peak < file.stat().st_size / 2


@pytest.mark.parametrize("text", ["*secret", "format: *secret", "roles: [{role: ! secret}]"])
def test_import_suggests_quotes_for_text_that_is_yaml_syntax(ssoctl: Ssoctl, text: str) -> None:
    result = ssoctl("import", "-", stdin=text.encode())
    assert result.code == 2
    assert "in quotes" in result.err
    assert "secret" not in result.err


def test_import_limits_the_values_with_an_anchor_in_all_entries_together(monkeypatch: pytest.MonkeyPatch) -> None:
    """They stay in memory until the end of the file."""
    monkeypatch.setattr("ssod.cli.formats.export_yaml.MAX_YAML_ENTRY_CHARACTERS", 250_000)
    entries = [f"- {{name: a{number}, users: &users{number} [{'x' * 100_000}]}}\n" for number in range(3)]
    assert list(read_yaml_items(BytesIO("".join(["applications:\n", *entries[:2]]).encode())))
    with pytest.raises(InputLineError, match="the values with an anchor"):
        list(read_yaml_items(BytesIO("".join(["applications:\n", *entries]).encode())))


@pytest.mark.medium
def test_export_writes_no_entry_that_an_import_cannot_read() -> None:
    entry = {"application": "app", "name": "huge", "ciphertexts": {"a": "x" * MAX_EXPORT_LINE_BYTES}}
    page = dict.fromkeys(SECTIONS, ()) | {"format": EXPORT_FORMAT_ID, "environment_id": "e", "configs": [entry]}
    with pytest.raises(CommandRefused, match="no import could read app/huge"):
        list(render_export(iter([page])))
