"""Tests the import from Enterprise Single Sign-On ("the original") with random changes to valid files. Each file is read, or
refused with a documented error.

HOLDFAST_FUZZ_EXAMPLES is the number of examples for each test.
"""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from mutations import mutated

from ssod.cli.common.errors import CliError
from ssod.cli.entsso.accounts import read_accounts_file
from ssod.entsso.detect import parse_entsso_file
from ssod.entsso.merge import ImportOptions, merge_entsso_files
from ssod.entsso.model import InvalidEntssoFile
from ssod.entsso.principals import find_windows_account_uses, translate_mappings_and_roles
from ssod.entsso.translate import translate_entsso_application

pytestmark = pytest.mark.medium

fuzzed = settings(max_examples=int(os.environ.get("HOLDFAST_FUZZ_EXAMPLES", "200")))

ORIGINAL = [
    b"""<SSO><application name="Quay"><description>d</description><appUserAccount>D\\A;D\\B</appUserAccount>
<field ordinal="0" label="User ID" masked="no"/><field ordinal="1" label="Pin">0042</field><flags enableApp="yes"
appTicketTimeout="5"/></application><mapping><windowsDomain>D</windowsDomain><windowsUserId>u</windowsUserId><externalApplication>quay</externalApplication>
<externalUserId>e</externalUserId></mapping><globalInfo><ticketTimeout>2</ticketTimeout></globalInfo></SSO>""",
    b"<a><![CDATA[<sso><application name='Quay'/></sso>]]></a>",
    b'<SSOApplicationExport><applicationData><add key="A" value="a&b" /><add key="B" value="" /></applicationData>'
    b"</SSOApplicationExport>",
    b'<settings><property name="SsoAppUserGroup">D\\A</property><property name="Host">h</property></settings>',
    b'<ssoAppConfig><appInfo name="Quay" enabled="true"/><appFields><field name="Host" value="h"/></appFields></ssoAppConfig>',
    b"""<Workbook><Worksheet><Table><Row><Cell><Data>Environment Name:</Data></Cell><Cell Index="3"><Data>Test</Data></Cell></Row>
<Row><Cell><Data>Settings:</Data></Cell></Row><Row><Cell MergeAcross="1"><Data>Host</Data></Cell><Cell><Data>h</Data></Cell></Row>
</Table></Worksheet></Workbook>""",
    b"""{"format": "holdfast original 1", "applications": [{"name": "Quay", "fields": [{"label": "Pin", "masked": true}],
"configurations": {"ConfigProperties": {"Pin": "1"}}}]}""",
    b"AAAAAAAAAAA=",
]


def original_file(content: bytes) -> None:
    """Every file that can be read can also be translated."""
    prepared = merge_entsso_files([("Quay", parse_entsso_file(content, lambda: "password"))], ImportOptions())
    list(find_windows_account_uses(prepared))
    types = {}
    for name, application in prepared.applications.items():
        wanted, _ = translate_entsso_application(name, application, lambda _: ("user:u",), frozenset(), None)
        declared = {field.name for field in wanted.fields}
        assert len(declared) == len(wanted.fields)
        assert all(values.keys() <= declared for values in wanted.configs.values())
        types[name] = wanted.type
    translate_mappings_and_roles(prepared, types, lambda _: ("user:u",))


@fuzzed
@given(content=mutated(*ORIGINAL))
def test_mutated_file_is_read_or_refused(content: bytes) -> None:
    with suppress(InvalidEntssoFile):
        original_file(content)


@fuzzed
@given(content=mutated(b"'D\\A': group:a\n'D\\B': [user:b, nobody]\n"))
def test_mutated_account_file_is_read_or_refused(content: bytes) -> None:
    with TemporaryDirectory() as directory, suppress(CliError):
        path = Path(directory, "accounts.yml")
        path.write_bytes(content)
        read_accounts_file(path)


_entries = st.dictionaries(
    st.text(st.characters(exclude_categories=["C"]), min_size=1).filter(str.strip),
    st.text(st.characters(exclude_categories=["Cs", "Cc"])),
)


@fuzzed
@given(entries=_entries)
def test_export_is_read_with_every_value_or_refused(entries: dict[str, str]) -> None:
    """The snap-in does not escape values, but other tools do. So a value that looks escaped is unescaped. Only an ambiguous file is
    refused.
    """
    text = "".join(f'<add key="{key}" value="{value}" />' for key, value in entries.items())
    try:
        (application,) = parse_entsso_file(
            f"<SSOApplicationExport><applicationData>{text}</applicationData></SSOApplicationExport>".encode(), str
        ).applications
    except InvalidEntssoFile as refused:
        assert "can be read in more than one way" in refused.message
        assert set('"<&') & set("".join([*entries, *entries.values()]))
        return
    if "&" not in text:
        assert {each.label: each.value or "" for each in application.settings} == entries


@pytest.mark.parametrize("content", ORIGINAL[:-1])
def test_files_are_valid_before_the_mutation(content: bytes) -> None:
    """Mutations of valid files reach deeper parts of the code."""
    original_file(content)
