"""Each file type of Enterprise Single Sign-On ("the original") is recognised by its content, and read as its tools write it."""

from __future__ import annotations

import base64
import hashlib
import json
from pathlib import Path

import pytest
from Crypto.Cipher import DES3
from Crypto.Util.Padding import pad

from ssod.entsso.detect import parse_entsso_file
from ssod.entsso.merge import ImportOptions, merge_entsso_files
from ssod.entsso.model import Application, InvalidEntssoFile, ParsedEntssoFile
from ssod.entsso.principals import find_windows_account_uses
from ssod.entsso.translate import translate_entsso_application

PASSWORD = "øl-og-vafler"
EXPORT = "<SSOApplicationExport><applicationData>{}</applicationData></SSOApplicationExport>"
SETTINGS = '<settings><property name="SSOAPPUSERGROUP">D\\U;D\\V</property><property name="Mail.Host">m1</property></settings>'
DECLARED = '<?xml version="1.0" encoding="{}"?>\n'
APPLICATION = '<SSO><application name="Quay">{}</application></SSO>'


def parse(text: str | bytes, **options: str) -> ParsedEntssoFile:
    content = text if isinstance(text, bytes) else text.encode()
    return parse_entsso_file(content, lambda: PASSWORD, **options)


def parse_application(text: str | bytes, **options: str) -> Application:
    (application,) = parse(text, **options).applications
    return application


def values(application: Application) -> dict[str, str | None]:
    return {each.label: each.value for each in application.settings}


def encrypt(text: str, password: str = PASSWORD) -> bytes:
    key = hashlib.md5(password.encode(), usedforsecurity=False).digest()
    return base64.b64encode(DES3.new(key, DES3.MODE_ECB).encrypt(pad(text.encode(), 8)))


def test_application_is_read_with_old_element_names_in_any_case() -> None:
    application = parse_application(
        '<sso><APPLICATION Name=" Quay "><Description>Near\n the sea</Description><UserGroup>D\\A; D \\ B,d\\a</UserGroup>'
        '<appAdminGroup/><FIELD ordinal="1" LABEL="Pin" masked="YES">\n  0042\n </FIELD><field ordinal="0" label="Id"/>'
        '<Flags groupapp="On" allowLocalGroups="yes" appTicketTimeOut="5"/></APPLICATION></sso>'
    )
    assert (application.name, application.description, application.contact) == ("Quay", "Near the sea", None)
    assert (application.users, application.administrators) == (("D\\A", "D\\B"), None)
    assert [(each.label, each.ordinal, each.masked, each.value) for each in application.settings] == [
        ("Id", 0, None, None),
        ("Pin", 1, True, "0042"),
    ]
    assert application.flags == {"groupapp": True, "allowlocalaccounts": True, "apptickettimeout": 5}


def test_an_unknown_setting_is_named_whatever_its_value_is() -> None:
    """It is not refused: the plan says that it is left out. A misspelled element is also an unknown setting."""
    application = parse_application(APPLICATION.format('<flags numFields="2" enableApp="yes"/><appUserAcount>D\\A</appUserAcount>'))
    assert application.flags == {"numfields": True, "enableapp": True, "appuseracount": True}


def test_an_empty_windows_account_is_ignored() -> None:
    """Generators write every element, with or without a value."""
    assert parse_application(APPLICATION.format("<appUserAccount>D\\A</appUserAccount><windowsAccount />")).windows_account is None


@pytest.mark.parametrize(
    "text",
    [
        "<a><b/><sso><mapping><windowsUserId>u</windowsUserId><externalApplication>Q</externalApplication></mapping></sso></a>",
        "<a><![CDATA[<?xml version='1.0'?><sso><mapping><windowsUserId>u</windowsUserId>"
        "<externalApplication>Q</externalApplication></mapping></sso>]]></a>",
        "<x:sso xmlns:x='urn:x'><x:mapping><x:windowsUserId>u</x:windowsUserId>"
        "<x:externalApplication>Q</x:externalApplication></x:mapping></x:sso>",
        "<a><b/><![CDATA[<x:sso xmlns:x='urn:x'><x:mapping><x:windowsUserId>u</x:windowsUserId>"
        "<x:externalApplication>Q</x:externalApplication></x:mapping></x:sso>]]></a>",
    ],
    ids=["inside another document", "as text of another document", "in a namespace", "as text after an element, in a namespace"],
)
def test_sso_element_is_found_anywhere_in_a_file(text: str) -> None:
    assert [(each.account, each.application) for each in parse(text).mappings] == [("u", "Q")]


@pytest.mark.parametrize(
    "content",
    [
        SETTINGS.encode("utf-8-sig"),
        SETTINGS.encode("utf-16"),
        SETTINGS.encode("utf-16-be"),
        ("\n" + DECLARED.format("utf-16") + SETTINGS).encode(),
        (DECLARED.format("utf-8") + SETTINGS).replace("\n", "\r\n").encode("utf-16"),
    ],
    ids=["with a mark", "UTF-16", "UTF-16 without a mark", "declared as UTF-16, and is none", "declared as UTF-8, and is UTF-16"],
)
def test_settings_are_read_in_any_encoding(content: bytes) -> None:
    application = parse_application(content)
    assert (application.users, application.administrators) == (("D\\U", "D\\V"), ("BizTalk Server Administrators",))
    assert values(application) == {"Mail.Host": "m1"}


def test_code_page_must_be_declared_or_given() -> None:
    text = '<settings><property name="City">Tromsø</property></settings>'
    assert values(parse_application((DECLARED.format("windows-1252") + text).encode("cp1252"))) == {"City": "Tromsø"}
    assert values(parse_application(text.encode("cp865"), encoding="cp865")) == {"City": "Tromsø"}
    with pytest.raises(InvalidEntssoFile, match="line 1 is not text in UTF-8"):
        parse_application(text.encode("cp1252"))


@pytest.mark.parametrize("declared", ["utf-8", "utf-16", "us-ascii"])
def test_a_file_that_declares_a_wrong_encoding_needs_its_code_page(declared: str) -> None:
    content = (DECLARED.format(declared) + '<settings><property name="City">Tromsø</property></settings>').encode("cp850")
    with pytest.raises(InvalidEntssoFile) as refused:
        parse_application(content)
    assert refused.value.message == "line 2 is not text in UTF-8"
    assert "--encoding" in refused.value.next_step
    assert values(parse_application(content, encoding="cp850")) == {"City": "Tromsø"}


@pytest.mark.parametrize("wrap", [str.encode, encrypt], ids=["open", "encrypted"])
def test_an_export_keeps_every_character_of_a_value(wrap: object) -> None:
    """This includes line breaks, which XML would replace by spaces. The tool may or may not have escaped the value."""
    escaped = (
        '<add key="A" value="x &amp; &#10;y" />\r\n<add\nvalue="p\r\nq" key="B"/><add key="C" value="" /><add key="" value="z"/>'
    )
    assert callable(wrap)
    assert values(parse_application(wrap("<!--<?xml version='1.0'?>-->" + EXPORT.format(escaped)))) == {
        "A": "x & \ny",
        "B": "p\r\nq",
        "C": None,
    }
    joined = '<add key="A" value="a"b&c<d>" /><add key="B & C" value="" /><add key="D" value="1=2" />'
    assert values(parse_application(wrap(EXPORT.format(joined)))) == {"A": 'a"b&c<d>', "B & C": None, "D": "1=2"}


@pytest.mark.parametrize("value", ["<!-- a note -->text", "<!\u2014 a note - >text"])
def test_an_export_keeps_markup_in_a_value(value: str) -> None:
    assert values(parse_application(EXPORT.format(f'<add key="A" value="{value}" />'))) == {"A": value}


@pytest.mark.parametrize(
    "entry",
    ['<add key="Pin" value="0815&amp;b" />', '<add key="Pin" value="0815" />b" />', '<add key="Pin" value="0815" value="b" />'],
    ids=["escaped or not", "ends twice", "two values"],
)
def test_ambiguous_entry_is_refused_without_revealing_its_value(entry: str) -> None:
    with pytest.raises(InvalidEntssoFile) as refused:
        parse_application(EXPORT.format(f'<add key="Other" value="x&y" />{entry}'))
    assert "entry 2 (Pin)" in refused.value.message
    assert "0815" not in refused.value.message + refused.value.next_step


def test_wrong_password_is_refused() -> None:
    with pytest.raises(InvalidEntssoFile, match="the password does not decrypt it"):
        parse_application(encrypt(EXPORT.format(""), "another"))


@pytest.mark.parametrize(
    "text",
    [
        "<!DOCTYPE sso [<!ENTITY a 'b'>]>" + APPLICATION.format(""),
        "<!DOCTYPE x>" + EXPORT.format('<add key="A" value="&x;" />'),
    ],
)
def test_a_dtd_is_refused(text: str) -> None:
    with pytest.raises(InvalidEntssoFile, match="DTD"):
        parse_application(text)


def test_invalid_xml_is_refused_with_its_line_but_not_its_text() -> None:
    with pytest.raises(InvalidEntssoFile) as refused:
        parse_application("\n\n" + APPLICATION.format('\n<field label="a">pass&word;</field>'))
    assert refused.value.message.startswith("line 4, column")
    assert "word" not in refused.value.message


@pytest.mark.parametrize(
    "text",
    [
        "- " + APPLICATION.format("\n- <description>d</description>"),
        '<?xml version="1.0" ?>\n- ' + APPLICATION.format("\n-<description>d</description>"),
        "<!— a comment - >" + APPLICATION.format("<description>d</description>"),
        APPLICATION.format("<description>d</description><appAdminAccount>D\\A<appAdminAccount>"),
        APPLICATION.format("<description>d</description>").replace('"Quay"', "“Quay”"),
    ],
    ids=["from a browser", "from a browser, with a declaration", "long dash", "closed by its beginning", "typographic quotes"],
)
def test_known_mistakes_in_the_manuals_are_corrected(text: str) -> None:
    application = parse_application(text)
    assert (application.name, application.description) == ("Quay", "d")


def test_system_settings_are_read() -> None:
    parsed_file = parse(
        "<UpdateConfiguration><sso><globalnfo><secretServer>s1</secretServer></globalInfo></sso></UpdateConfiguration>"
    )
    assert parsed_file.system == {"secretserver": "s1"}


@pytest.mark.parametrize(
    "accounts", ["D\\A\nD\\B", "D\\A</ssoAdminAccount><ssoAdminAccount>D\\B"], ids=["on two lines", "in two elements"]
)
def test_several_administrators_of_the_system_are_read(accounts: str) -> None:
    parsed_file = parse(f"<sso><globalInfo><ssoAdminAccount>{accounts}</ssoAdminAccount></globalInfo></sso>")
    used = find_windows_account_uses(merge_entsso_files([("", parsed_file)], ImportOptions()))
    assert [account for account, _ in used] == ["D\\A", "D\\B"]


def sheet(*rows: str) -> str:
    office = "urn:schemas-microsoft-com:office:spreadsheet"
    table = "".join(f"<Row>{row}</Row>" for row in rows)
    return (
        f'<?xml version="1.0"?><?mso-application progid="Excel.Sheet"?><Workbook xmlns="{office}" xmlns:ss="{office}">'
        f'<Worksheet ss:Name="Settings"><Table>{table}</Table></Worksheet></Workbook>'
    )


def cells(*texts: str | None) -> str:
    return "".join(
        f'<Cell ss:Index="{column}"><Data ss:Type="String">{text}</Data></Cell>' for column, text in enumerate(texts, 1) if text
    )


SHEET = sheet(
    cells("A title"),
    cells("Environment Name:", "Default Values", "Test", "Prod.xml"),
    cells("Generate File?", None, "Yes"),
    cells("Settings:"),
    cells("Host", "d", None, "p"),
    cells("Empty"),
    '<Cell ss:MergeAcross="1"><Data ss:Type="String">Wide</Data></Cell><Cell><Data>t</Data></Cell>',
)


def test_a_spreadsheet_gives_the_settings_of_one_environment() -> None:
    """An empty cell means that the value of the default column is used."""
    assert values(parse_application(SHEET, environment="test")) == {"Host": "d", "Empty": None, "Wide": "t"}
    assert values(parse_application(SHEET, environment="Prod.xml")) == {"Host": "p", "Empty": None, "Wide": None}
    with pytest.raises(InvalidEntssoFile) as refused:
        parse_application(SHEET)
    assert refused.value.next_step.endswith("Test, Prod.xml")


def test_environments_with_the_same_name_are_named_by_their_settings_files() -> None:
    rows = (
        cells("Environment Name:", "Default Values", "Test", "Live", "Live"),
        cells("Settings File Name:", None, "test.xml", "north.xml", "south.xml"),
        cells("Settings:"),
        cells("Host", None, "t", "n", "s"),
    )
    with pytest.raises(InvalidEntssoFile) as refused:
        parse_application(sheet(*rows), environment="Live")
    assert refused.value.message == "it has 2 environments named Live"
    assert refused.value.next_step.endswith("Test, north.xml, south.xml")
    assert values(parse_application(sheet(*rows), environment="south.xml")) == {"Host": "s"}


def test_a_cell_with_only_spaces_is_empty() -> None:
    """BTDF also treats such a cell as empty, and removes spaces around a value."""
    rows = (
        cells("Environment Name:", "Default Values", "Test"),
        cells("Settings:"),
        cells("Host", "d", " "),
        cells("Port", "1", " 2 "),
    )
    assert values(parse_application(sheet(*rows))) == {"Host": "d", "Port": "2"}


def test_other_sheets_of_a_spreadsheet_have_no_settings() -> None:
    notes = f"<Worksheet><Table><Row>{cells('Ask Mira', 'about the port')}</Row></Table></Worksheet>"
    both = SHEET.replace("</Workbook>", f"{notes}</Workbook>").replace("<Worksheet", f"{notes}<Worksheet", 1)
    assert values(parse_application(both, environment="test")) == {"Host": "d", "Empty": None, "Wide": "t"}


def test_export_of_another_snap_in_is_read() -> None:
    application = parse_application(
        '<ssoAppConfig xmlns="urn:x"><appInfo name="Quay" userAccounts="D\\A,D\\B" useSSOAffiliateAdmins="true" enabled="false"/>'
        '<appFields><field ordinal="0" name="Host" masked="false" value=" h " identifier="i"/><field name="Pin" masked="true"/>'
        "</appFields></ssoAppConfig>"
    )
    assert (application.name, application.users) == ("Quay", ("D\\A", "D\\B"))
    assert application.flags == {"configstoreapp": True, "adminaccountsame": True, "enableapp": False}
    assert [(each.label, each.masked, each.value) for each in application.settings] == [("Host", False, " h "), ("Pin", True, None)]


def test_masked_is_unknown_in_an_export_of_another_snap_in() -> None:
    """This snap-in marks every field as unmasked, including passwords."""
    fields = '<field ordinal="0" name="Host" masked="false"/><field ordinal="1" name="Password" masked="false"/>'
    application = parse_application(f'<ssoAppConfig><appInfo name="Quay"/><appFields>{fields}</appFields></ssoAppConfig>')
    assert [each.masked for each in application.settings] == [None, None]


@pytest.mark.parametrize(
    ("content", "reason"),
    [
        (b"", "empty"),
        (b"PK\x03\x04", "workbook"),
        (b"some words", "not a file with data from Enterprise"),
        (b"<BindingInfo><a>&lt;AffiliateApplicationName/&gt;</a></BindingInfo>", "not a file with data from Enterprise"),
        (b"<sso><SourceMA/><ENTSSOMA><Application/></ENTSSOMA></sso>", "no application, mapping or globalInfo"),
        (APPLICATION.format('<flags enableApp="maybe"/>').encode(), "Quay: enableapp is neither yes nor no"),
        (APPLICATION.format('<field ordinal="x"/>').encode(), "ordinal"),
        (b"<sso><application/></sso>", "has no name"),
        (b"<sso><mapping/></sso>", "no windowsUserId"),
        (b"<settings><property/></settings>", "property 1 has no name"),
    ],
)
def test_unusable_file_is_refused_with_the_reason(content: bytes, reason: str) -> None:
    with pytest.raises(InvalidEntssoFile) as refused:
        parse(content)
    assert reason in refused.value.message


def test_export_of_a_running_server_keeps_every_configuration() -> None:
    """BTDF stores its settings in a single value. Windows PowerShell may add a byte-order mark to what it pipes."""
    btdf = {"{56D74464-67EA-464d-A9D4-3EBBA4090010}": {"AppConfig": DECLARED.format("utf-16") + SETTINGS}}
    exported = {
        "format": "holdfast original 1",
        "applications": [
            {
                "name": "Quay",
                "fields": [{"label": "dummy", "masked": False}, {"label": "Pin", "masked": True}],
                "configurations": {"{0F3A}": {"Pin": "1", "New": ""}},
            },
            {"name": "Mail", "fields": [{"label": "AppConfig", "masked": True}], "configurations": btdf},
        ],
    }
    quay, mail = parse("\ufeff" + json.dumps(exported)).applications
    expected, _ = translate_entsso_application("Quay", quay, lambda _: None, frozenset(), None)
    assert [(each.name, each.masked) for each in expected.fields] == [("Pin", True), ("New", None)]
    assert expected.configs == {"0F3A": {"Pin": "1", "New": ""}}
    assert (mail.name, values(mail)) == ("Mail", {"Mail.Host": "m1"})
    btdf["{56D74464-67EA-464d-A9D4-3EBBA4090010}"]["AppConfig"] = "<settings>"
    with pytest.raises(InvalidEntssoFile, match="Mail: line 1"):
        parse(json.dumps(exported))
    with pytest.raises(InvalidEntssoFile, match="not in the format of export_entsso"):
        parse('{"format": "holdfast original 2"}')


def test_the_export_script_is_ascii() -> None:
    """Windows PowerShell reads a script without a byte-order mark in the code page of the system."""
    assert (Path(__file__).parents[3] / "samples/export_entsso.ps1").read_bytes().isascii()


def test_repr_contains_no_values() -> None:
    assert "s3cret" not in repr(parse(EXPORT.format('<add key="A" value="s3cret" />')))


@pytest.mark.parametrize(
    "value", ['1" note="2', '1" VALUE="2', '1" xmlns:a="2', '1" /><b c="2', '1" />2<b c="3', '1">2</add><b c="3']
)
def test_value_that_makes_valid_xml_by_chance_is_not_cut(value: str) -> None:
    with pytest.raises(InvalidEntssoFile, match="more than one way"):
        parse_application(EXPORT.format(f'<add key="A" value="{value}" /><add key="B" value="b" />'))


def test_end_of_the_last_entry_does_not_become_a_part_of_its_value() -> None:
    with pytest.raises(InvalidEntssoFile, match="more than one way"):
        parse_application(EXPORT.format('<add key="A" value="a&b"></add>'))


@pytest.mark.parametrize(
    "value", ['<ship id="7" />', '<a><b name="n" value="x &amp; y"/>\r\n</a>\n', '<?xml version="1.0"?><a b="" />']
)
def test_xml_document_in_an_export_is_kept(value: str) -> None:
    entries = f'<add key="A" value="{value}" /><add key="B" value="b" /><add key="C" value="{value}" />'
    assert values(parse_application(encrypt(EXPORT.format(entries)))) == {"A": value, "B": "b", "C": value}


def test_value_that_contains_entries_is_not_split() -> None:
    with pytest.raises(InvalidEntssoFile, match="more than one way"):
        parse_application(EXPORT.format('<add key="A" value="<c><d e="1" /><add key="f" value="2" /></c>" />'))


def test_escapes_in_an_export_cause_a_warning() -> None:
    assert "&amp;" in parse(EXPORT.format('<add key="A" value="a&amp;b" />')).notes[0]
    assert parse(EXPORT.format('<add key="A" value="a&b" />')).notes == ()


def test_line_breaks_in_attributes_are_kept() -> None:
    assert values(parse_application(EXPORT.format("<add key='A' value='a\n\tb' />"))) == {"A": "a\n\tb"}
    other = '<ssoAppConfig><appInfo name="Q"/><appFields><field name="A" value="a\r\nb"/></appFields></ssoAppConfig>'
    assert values(parse_application(other)) == {"A": "a\r\nb"}


@pytest.mark.parametrize("mistake", ["", "<!\u2014 a comment - >", "- "], ids=["valid", "long dash", "from a browser"])
@pytest.mark.parametrize(
    "document", ['<settings><property name="A">{}</property></settings>', APPLICATION.format('<field label="A">{}</field>')]
)
@pytest.mark.parametrize(
    ("written", "value"),
    [
        ("a=\u201cb\u201d", "a=\u201cb\u201d"),
        ("a\n- ", "a\n- "),
        ("a<!-- b -> c -->d", "ad"),
        ("<![CDATA[<a><!-- b --></a>]]>", "<a><!-- b --></a>"),
        ("<![CDATA[</field></property>\n- <globalnfo a=\u201cb\u201d>]]>", "</field></property>\n- <globalnfo a=\u201cb\u201d>"),
        ("\n  <![CDATA[\n a\n]]>\n", "\n a\n"),
        ("\nfirst\nlast\n", "\nfirst\nlast\n"),
        ("\n  \u00a0a\n", "\u00a0a"),
    ],
)
def test_correction_of_the_markup_changes_no_value(mistake: str, document: str, written: str, value: str) -> None:
    assert values(parse_application(mistake + document.format(written))) == {"A": value}


def test_correction_of_quotes_changes_no_attribute_in_plain_quotes() -> None:
    fields = '<field name=\u201cA\u201d value="a=\u201cb\u201d"/>'
    assert values(parse_application(f"<ssoAppConfig><appFields>{fields}</appFields></ssoAppConfig>")) == {"A": "a=\u201cb\u201d"}


@pytest.mark.parametrize(
    ("written", "reason"), [('a<b c="1"/>', "has XML elements"), ("\n- <![CDATA[a]]>", "not XML"), ("a<!\u2014 b - >", "not XML")]
)
def test_markup_that_may_belong_to_a_value_is_refused(written: str, reason: str) -> None:
    with pytest.raises(InvalidEntssoFile, match=reason):
        parse_application(f'- <settings><property name="A">{written}</property></settings>')


def test_no_configuration_of_a_running_server_is_lost() -> None:
    btdf = {"{56D74464-67EA-464d-A9D4-3EBBA4090010}": {"AppConfig": SETTINGS}}
    application = {"name": "Quay", "fields": [], "configurations": btdf | {"a b": {"Pin": "1"}, "a_b": {"Pin": "2"}}}
    parsed_file = parse_application(json.dumps({"format": "holdfast original 1", "applications": [application]}))
    expected, problems = translate_entsso_application("Quay", parsed_file, lambda _: None, frozenset(), None)
    assert (expected.configs, problems) == (
        {"ConfigProperties": {"Mail.Host": "m1"}, "a_b_2": {"Pin": "1"}, "a_b": {"Pin": "2"}},
        [],
    )


_ONE_ENTRY = EXPORT.format('<add key="City" value="Tromsø" />')
_SERVER_EXPORT = {"format": "holdfast original 1", "applications": [{"name": "Tromsø", "fields": [], "configurations": {}}]}


@pytest.mark.parametrize(
    "content",
    [
        encrypt(_ONE_ENTRY),
        encrypt(DECLARED.format("utf-8") + _ONE_ENTRY),
        base64.encodebytes(base64.b64decode(encrypt(_ONE_ENTRY))).strip(),
        encrypt(_ONE_ENTRY).decode().encode("utf-16"),
        _ONE_ENTRY.encode(),
        SETTINGS.encode("utf-16"),
        (DECLARED.format("utf-8") + APPLICATION.format("<!-- ø --><description><![CDATA[ø]]></description>")).encode(),
        json.dumps(_SERVER_EXPORT, ensure_ascii=False).encode(),
    ],
    ids=["encrypted", "encrypted with a declaration", "in lines", "encrypted in UTF-16", "snap-in", "BTDF", "ssomanage", "server"],
)
def test_file_that_is_cut_off_anywhere_is_refused_as_cut_off(content: bytes) -> None:
    assert parse(content).applications
    for length in range(36, len(content)):
        with pytest.raises(InvalidEntssoFile, match="cut off"):
            parse(content[:length])
