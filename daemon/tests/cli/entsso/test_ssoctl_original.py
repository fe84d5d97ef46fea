"""`ssoctl original` shows a plan, reports all problems before it sends anything, and never shows a value."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pyrage
import pytest
from fake_ssod import FakeSsod, Reply, Request, ok, problem
from ssoctl_harness import Ssoctl

from ssod.cli.entsso.accounts import read_accounts_file
from ssod.cli.entsso.hints import HINT_BY_ENTSSO_COMMAND
from ssod.entsso.names import sanitize_name

CANARY = "canary-3fd1-secret"
STORE = (
    '<SSO><application name="Quay"><appUserAccount>D\\Crew;D\\Pilots</appUserAccount>'
    f'<field ordinal="0" label="Host" masked="no">{CANARY}-1</field><field ordinal="1" label="Pin">{CANARY}</field>'
    '<flags configStoreApp="yes" enableApp="yes"/></application></SSO>'
)
EXISTING_APPLICATION = {
    "name": "Quay",
    "enabled": True,
    "administrators": [],
    "users": ["group:root"],
    "fields": [{"name": "Host", "masked": False, "label": "Host"}],
    "version": 4,
}
STORED_MAPPING = {
    "principal": "user:root",
    "external_id": "7",
    "position": 0,
    "enabled": True,
    "disabled_by_user": False,
    "disabled_by_administrator": False,
    "fields": ["Pin"],
    "version": 1,
}
CONFIG = "/v1/applications/Quay/config/ConfigProperties"


@pytest.fixture
def store(tmp_path: Path) -> Path:
    path = tmp_path / "store.xml"
    path.write_text(STORE)
    path.chmod(0o600)
    return path


@pytest.fixture
def accounts(tmp_path: Path) -> Path:
    path = tmp_path / "accounts.yml"
    path.write_text("D\\crew: group:root\n'D\\Pilots': Nobody\n")
    return path


def put_response(added: list[str], changed: list[str], version: int = 2, removed: list[str] | None = None) -> dict[str, object]:
    return {"version": version, "changes": {"added": added, "changed": changed, "removed": removed or []}}


def write_requests(fake: FakeSsod) -> list[Request]:
    return [each for each in fake.requests if each.method != "GET" and "dry_run" not in each.path]


def test_accounts_adds_missing_accounts_and_keeps_existing_lines(ssoctl: Ssoctl, store: Path, accounts: Path) -> None:
    accounts.write_text("# mine\n'd\\CREW': group:root # yes")
    result = ssoctl("original", "accounts", store, "--output", accounts)
    assert (result.code, result.err) == (0, "")
    assert accounts.read_text() == "# mine\n'd\\CREW': group:root # yes\n'D\\Pilots':  # users of Quay\n"
    ssoctl("original", "accounts", store, "--output", accounts)
    assert accounts.read_text().count("Pilots") == 1


@pytest.mark.parametrize("account", ["D\\bob", "D\\crew"])
def test_an_account_in_double_quotes_is_refused(ssoctl: Ssoctl, store: Path, accounts: Path, account: str) -> None:
    """In YAML, a backslash has a meaning there, so the account would match nobody."""
    accounts.write_text(f'"{account}": group:root\n')
    assert "next: write the account in single quotes" in ssoctl("original", "accounts", store, "--output", accounts).err


def test_an_account_that_is_listed_twice_is_refused(ssoctl: Ssoctl, store: Path, accounts: Path) -> None:
    accounts.write_text("'D\\Crew': nobody\n'd\\crew': group:root\n")
    assert "accounts.yml:2: this account is listed twice" in ssoctl("original", "accounts", store, "--output", accounts).err


@pytest.mark.parametrize("lines", ["'D\\Crew':group:root\n", "'D\\Crew': group:root\n'D\\Pilots':nobody\n", "- group:root\n"])
def test_an_account_without_a_space_after_its_colon_is_refused(ssoctl: Ssoctl, store: Path, accounts: Path, lines: str) -> None:
    """The file is not read as an empty one, and new accounts are not added to it."""
    accounts.write_text(lines)
    result = ssoctl("original", "accounts", store, "--output", accounts)
    assert result.code == 2
    assert "with a space after the colon" in result.err
    assert accounts.read_text() == lines


def test_accounts_file_accepts_several_notations(accounts: Path) -> None:
    accounts.write_text("D\\A: Nobody\nD\\B: group:root, user:eve\nD\\C: ['group:root,user:eve']\nD\\D: certificate:a,b\n")
    two = ("group:root", "user:eve")
    assert read_accounts_file(accounts) == {"d\\a": (), "d\\b": two, "d\\c": two, "d\\d": ("certificate:a,b",)}


def test_accounts_of_all_settings_of_btdf_are_listed(ssoctl: Ssoctl, tmp_path: Path) -> None:
    files = [tmp_path / f"{name}.xml" for name in ("Orders", "Billing")]
    for file in files:
        file.write_text(f'<settings><property name="SsoAppUserGroup">D\\{file.stem}</property></settings>')
    assert ssoctl("original", "accounts", *files, "--output", tmp_path / "accounts.yml").code == 0
    listed = (tmp_path / "accounts.yml").read_text()
    assert "'D\\Orders':" in listed
    assert f"'D\\Billing':  # users of {sanitize_name(str(files[1]))}" in listed


def test_accounts_of_applications_that_need_another_name_are_listed(ssoctl: Ssoctl, tmp_path: Path) -> None:
    """Otherwise, the import with --name would ask for accounts that are not in the list."""
    file, output = tmp_path / "store.xml", tmp_path / "accounts.yml"
    names = ("My App", "My_App", "$(APP)", "密码")
    texts = (f'<application name="{name}"><appUserAccount>D\\{n}</appUserAccount></application>' for n, name in enumerate(names))
    file.write_text(f"<SSO>{''.join(texts)}</SSO>", "utf-8")
    assert ssoctl("original", "accounts", file, "--output", output).code == 0
    assert all(f"'D\\{number}':" in output.read_text() for number in range(len(names)))


@pytest.mark.parametrize("encoding", ["ascii", "utf-8-sig", "utf-16"])
def test_accounts_need_no_password_of_an_encrypted_export(ssoctl: Ssoctl, tmp_path: Path, encoding: str) -> None:
    """PowerShell adds a byte-order mark to a file that it copies as text."""
    export = tmp_path / "Quay.sso"
    export.write_text("A" * 32, encoding)
    result = ssoctl("original", "accounts", export, "--output", tmp_path / "accounts.yml")
    assert (result.code, result.err) == (0, "")


def test_each_unreadable_file_is_listed_with_its_own_next_step(ssoctl: Ssoctl, tmp_path: Path) -> None:
    empty, book = tmp_path / "empty.xml", tmp_path / "book.xlsx"
    empty.write_bytes(b"")
    book.write_bytes(b"PK\x03\x04")
    result = ssoctl("original", "accounts", empty, book, "--output", tmp_path / "accounts.yml")
    assert f"{empty}: it is empty\n" in result.err
    assert f'{book}: it is a workbook: save it as "XML Spreadsheet 2003"\n' in result.err


def test_import_creates_a_new_application_with_its_values(fake: FakeSsod, ssoctl: Ssoctl, store: Path, accounts: Path) -> None:
    """No value is in the output."""
    fake.answers |= {
        "GET /v1/applications": {"applications": []},
        "POST /v1/import": {"created": {"applications": 1}, "unchanged": {}},
        f"PUT {CONFIG}": put_response(["Host", "Pin"], []),
    }
    result = ssoctl("original", "import", store, "--accounts", accounts)
    assert result.code == 0, result.err
    application, config = (each.body for each in write_requests(fake))
    assert application["applications"] == [
        {
            "name": "Quay",
            "type": "config_store",
            "enabled": True,
            "description": "",
            "contact": "",
            "users": ["group:root"],
            "administrators": [],
            "fields": [{"name": "Host", "masked": False, "label": "Host"}, {"name": "Pin", "masked": True, "label": "Pin"}],
            "flags": {},
        }
    ]
    assert config == {"properties": {"Host": f"{CANARY}-1", "Pin": CANARY}, "if_version": 0}
    assert CANARY not in result.out + result.err
    assert "Host, Pin (masked)" in result.out


@pytest.mark.parametrize(
    ("options", "sent"),
    [((), {"Host": "old", "Pin": CANARY}), (("--replace",), {"Host": f"{CANARY}-1", "Pin": CANARY})],
    ids=["kept", "replaced"],
)
def test_import_replaces_different_values_only_with_replace(
    fake: FakeSsod, ssoctl: Ssoctl, store: Path, accounts: Path, options: tuple[str, ...], sent: dict[str, str]
) -> None:
    fake.answers |= {
        "GET /v1/applications": {"applications": [EXISTING_APPLICATION]},
        f"PUT {CONFIG}?dry_run=true": put_response([], ["Host"]),
        f"GET {CONFIG}?reveal=true": {
            "application": "Quay",
            "name": "ConfigProperties",
            "version": 2,
            "properties": {"Host": "old"},
            "masked": [],
        },
        "PUT /v1/applications/Quay": EXISTING_APPLICATION | {"plan": {"changes": [], "destroys": []}},
        f"PUT {CONFIG}": put_response([], []),
    }
    result = ssoctl("original", "import", store, "--accounts", accounts, *options)
    assert result.code == 0, result.err
    application, config = (each.body for each in write_requests(fake))
    assert [each["name"] for each in application["fields"]] == ["Host", "Pin"]
    assert (application["if_version"], config) == (4, {"properties": sent, "if_version": 2})
    assert CANARY not in result.out + result.err


def test_a_type_that_would_delete_data_is_reported_with_the_plan(
    fake: FakeSsod, ssoctl: Ssoctl, store: Path, accounts: Path
) -> None:
    """Without --replace, the type stays, and the values that it cannot keep are left out."""
    both = [*EXISTING_APPLICATION["fields"], {"name": "Pin", "masked": True, "label": "Pin"}]  # type: ignore[misc]
    fake.answers |= {
        "GET /v1/applications": {"applications": [EXISTING_APPLICATION | {"type": "individual", "fields": both}]},
        "PUT /v1/applications/Quay?dry_run=true": problem(409, "data-loss"),
        f"PUT {CONFIG}?dry_run=true": put_response(["Host", "Pin"], [], 0),
    }
    result = ssoctl("original", "import", store, "--accounts", accounts)
    assert (result.code, "its values are left out" in result.out) == (0, True)
    refused = ssoctl("original", "import", store, "--accounts", accounts, "--replace")
    assert (refused.code, "add --without Quay, or delete it first" in refused.err) == (2, True)
    assert write_requests(fake) == []


def test_import_does_not_change_equal_applications(fake: FakeSsod, ssoctl: Ssoctl, store: Path, accounts: Path) -> None:
    both = [*EXISTING_APPLICATION["fields"], {"name": "Pin", "masked": True, "label": "Pin"}]  # type: ignore[misc]
    fake.answers |= {
        "GET /v1/applications": {"applications": [EXISTING_APPLICATION | {"fields": both}]},
        f"PUT {CONFIG}?dry_run=true": put_response([], []),
    }
    result = ssoctl("original", "import", store, "--accounts", accounts, "--json")
    assert json.loads(result.out) == {"changes": 0, "equal": 1, "plan": [], "tables": []}
    assert write_requests(fake) == []


def test_a_value_that_the_file_no_longer_has_is_reported(fake: FakeSsod, ssoctl: Ssoctl, store: Path, accounts: Path) -> None:
    """The import never deletes a value, because a file may leave out masked ones. So it must not report that the application
    matches the file.
    """
    store.write_text(STORE.replace(f">{CANARY}<", "><"))
    both = [*EXISTING_APPLICATION["fields"], {"name": "Pin", "masked": True, "label": "Pin"}]  # type: ignore[misc]
    fake.answers |= {
        "GET /v1/applications": {"applications": [EXISTING_APPLICATION | {"fields": both}]},
        f"PUT {CONFIG}?dry_run=true": put_response([], [], removed=["Pin", "Port"]),
    }
    result = ssoctl("original", "import", store, "--accounts", accounts, "--replace")
    assert "without a value in the file, and keeps its value here: Pin\n" in result.out
    assert write_requests(fake) == []


def test_import_reports_every_problem_before_it_changes_anything(
    fake: FakeSsod, ssoctl: Ssoctl, store: Path, accounts: Path
) -> None:
    fake.answers["GET /v1/applications"] = {"applications": []}
    accounts.write_text("D\\Crew: group:no-such-group\n")
    result = ssoctl("original", "import", store, "--accounts", accounts, "--open", "Pni")
    assert result.code == 2
    assert write_requests(fake) == []
    for reason in ("--open pni", "D\\Pilots is not filled in", "group:no-such-group, for D\\Crew: this host does not know it"):
        assert reason in result.err


def test_the_case_of_a_certificate_makes_no_difference(fake: FakeSsod, ssoctl: Ssoctl, tmp_path: Path, accounts: Path) -> None:
    """Otherwise, each run would import its mapping again."""
    file, certificate = tmp_path / "store.xml", "certificate:GW1.example.com"
    file.write_text(
        '<SSO><application name="Pier"><appUserAccount>D\\Gw</appUserAccount></application>'
        "<mapping><windowsDomain>D</windowsDomain><windowsUserId>Gw</windowsUserId><externalApplication>Pier</externalApplication>"
        "<externalUserId>7</externalUserId></mapping><globalInfo><ssoAdminAccount>D\\Gw</ssoAdminAccount></globalInfo></SSO>"
    )
    accounts.write_text(f"D\\Gw: {certificate}\n")
    pier = EXISTING_APPLICATION | {"name": "Pier", "type": "individual", "users": [certificate]}
    fake.answers |= {
        "GET /v1/applications": {"applications": [pier]},
        "GET /v1/applications/Pier/mappings?after=&limit=1000": {
            "mappings": [STORED_MAPPING | {"principal": certificate}],
            "next": None,
        },
        "GET /v1/roles": {"roles": [{"role": "sso_administrator", "members": [certificate], "configured": []}]},
    }
    result = ssoctl("original", "import", file, "--accounts", accounts, "--json")
    assert (result.code, json.loads(result.out)["changes"]) == (0, 0), result.err


def test_plan_reports_an_account_that_belongs_to_another_principal(
    fake: FakeSsod, ssoctl: Ssoctl, tmp_path: Path, accounts: Path
) -> None:
    """This happens if accounts.yml is corrected after an import."""
    file = tmp_path / "store.xml"
    file.write_text(
        "<SSO><mapping><windowsUserId>Eve</windowsUserId><externalApplication>Pier</externalApplication>"
        "<externalUserId>7</externalUserId></mapping></SSO>"
    )
    accounts.write_text("Eve: user:man\n")
    fake.answers |= {
        "GET /v1/applications": {"applications": [EXISTING_APPLICATION | {"name": "Pier", "type": "individual"}]},
        "GET /v1/applications/Pier/mappings?after=&limit=1000": {"mappings": [STORED_MAPPING], "next": None},
    }
    result = ssoctl("original", "import", file, "--accounts", accounts)
    assert result.code == 2
    assert "`ssoctl mapping delete Pier user:root`" in result.err
    assert write_requests(fake) == []


def test_import_creates_mappings_and_a_table_for_mapping_load(
    fake: FakeSsod, ssoctl: Ssoctl, tmp_path: Path, accounts: Path
) -> None:
    """After an interruption, the next run sends only the missing entries. An existing table is not replaced."""
    file = tmp_path / "mappings.xml"
    people = "".join(
        f"<mapping><windowsDomain>D</windowsDomain><windowsUserId>{name}</windowsUserId><externalApplication>PIER</externalApplication>"
        f"<externalUserId>00{name}</externalUserId></mapping>"
        for name in ("root", "man")
    )
    file.write_text(f"<sso>{people}</sso>")
    accounts.write_text("'D\\root': user:root\n'D\\man': user:man\n")
    pier = EXISTING_APPLICATION | {"name": "Pier", "type": "individual", "fields": [{"name": "Pin", "masked": True}]}
    there = STORED_MAPPING | {"principal": "user:man", "external_id": "00man"}

    def imported(request: Request) -> Reply:
        return ok({"created": {"mappings": len(request.body["mappings"])}, "unchanged": {}})

    fake.answers |= {
        "GET /v1/applications": {"applications": [pier]},
        "GET /v1/applications/Pier/mappings?after=&limit=1000": {"mappings": [there], "next": None},
        "POST /v1/import": imported,
    }
    result = ssoctl("original", "import", file, "--accounts", accounts)
    assert result.code == 0, result.err
    (request,) = write_requests(fake)
    assert request.body["mappings"] == [
        {"application": "Pier", "principal": "user:root", "external_id": "00root", "position": 0, "ciphertexts": {}}
    ]
    table = tmp_path / "mappings" / "Pier.csv"
    assert table.read_text("utf-8-sig").splitlines() == ["principal,external_id,position,Pin", "user:root,00root,0,"]
    table.write_text("filled in")
    assert ssoctl("original", "import", file, "--accounts", accounts).code == 0
    assert table.read_text() == "filled in"


def test_import_decrypts_an_export_of_a_running_server(fake: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    """An existing key is never replaced."""
    key, file = tmp_path / "key", tmp_path / "export.age"
    recipient = pyrage.x25519.Recipient.from_str(ssoctl("original", "key", "--output", key).out.strip())
    assert key.stat().st_mode & 0o777 == 0o600
    assert ssoctl("original", "key", "--output", key).code == 2
    configurations = {"ConfigProperties": {"Pin": CANARY}}
    application = {"name": "Quay", "fields": [{"label": "Pin", "masked": True}], "configurations": configurations}
    exported = {"format": "holdfast original 1", "applications": [application]}
    file.write_bytes(pyrage.encrypt(json.dumps(exported).encode(), [recipient]))
    fake.answers["GET /v1/applications"] = {"applications": []}
    result = ssoctl("original", "import", file, "--identity-file", key, "--dry-run")
    assert (result.code, result.err) == (0, "")
    assert "configuration ConfigProperties: new, with Pin" in result.out
    assert CANARY not in result.out
    assert "--identity-file" in ssoctl("original", "import", file).err
    file.write_bytes(file.read_bytes()[:-1])
    assert "it is cut off or damaged" in ssoctl("original", "import", file, "--identity-file", key).err
    file.write_bytes(pyrage.encrypt(b"{}", [pyrage.x25519.Identity.generate().to_public()]))
    assert f"{key} does not decrypt it" in ssoctl("original", "import", file, "--identity-file", key).err


@pytest.mark.parametrize("word", ["-listapps", "listApps", "–ListApps", "/listapps"])
def test_ssoctl_suggests_a_replacement_for_entsso_commands(ssoctl: Ssoctl, word: str) -> None:
    result = ssoctl(word)
    assert result.code == 2
    assert "use `ssoctl application list`" in result.err


def test_ssops_commands_get_a_hint_only_with_their_dash(ssoctl: Ssoctl) -> None:
    assert "use `ssoctl mapping put APP PRINCIPAL --ask`" in ssoctl("-list").err
    assert "Enterprise Single Sign-On" not in ssoctl("list").err


@pytest.mark.parametrize("command", [("import",), ("mapping", "load", "Quay")])
def test_other_import_commands_suggest_original_import_for_xml(ssoctl: Ssoctl, store: Path, command: tuple[str, ...]) -> None:
    result = ssoctl(*command, store)
    assert result.code == 2
    assert "ssoctl original import" in result.err


def test_every_hint_is_documented_and_names_an_existing_command(ssoctl: Ssoctl) -> None:
    documented = (Path(__file__).parents[4] / "docs" / "guide" / "coming-from-entsso.md").read_text().lower()
    for verb, hint in HINT_BY_ENTSSO_COMMAND.items():
        assert f"`-{verb}" in documented, verb
        for command in re.findall(r"`ssoctl ([a-z ]+[a-z])", hint):
            assert ssoctl(*command.split(), "--help").code == 0, hint


def test_import_stops_if_ssod_refuses(fake: FakeSsod, ssoctl: Ssoctl, store: Path, accounts: Path) -> None:
    fake.answers |= {"GET /v1/applications": {"applications": []}, "POST /v1/import": problem(403, "forbidden")}
    assert ssoctl("original", "import", store, "--accounts", accounts).code == 3
    assert len(write_requests(fake)) == 1


def test_account_in_double_quotes_is_refused_by_its_line(fake: FakeSsod, store: Path, accounts: Path, ssoctl: Ssoctl) -> None:
    """YAML reads \\b there as a control character, so the account would seem not to be filled in."""
    fake.answers["GET /v1/applications"] = {"applications": []}
    accounts.write_text('D\\crew: group:root\n"D\\boat": group:root\n')
    result = ssoctl("original", "import", store, "--accounts", accounts)
    assert (result.code, f"{accounts}:2: the account has a control character" in result.err) == (2, True)
