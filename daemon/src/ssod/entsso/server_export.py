"""Reads the output of samples/export_entsso.ps1. This script reads all configurations, with their values, from a running server of
ENTSSO (Microsoft's Enterprise Single Sign-On).
"""

from collections.abc import Iterable
from dataclasses import replace
from typing import Annotated, Final, Literal

import msgspec

from ssod.entsso import btdf_settings
from ssod.entsso.lenient_xml import parse_xml
from ssod.entsso.model import COPY_AGAIN, Application, EntssoSetting, InvalidEntssoFile, ParsedEntssoFile
from ssod.errors import MSGSPEC_DECODE_ERRORS

SERVER_EXPORT_FILE_KIND = "export of a running server"
# The tool BTDF stores all settings of an application in this one property, as the text of its settings file.
_BTDF_SETTINGS_PROPERTY: Final = ("{56d74464-67ea-464d-a9d4-3ebba4090010}", "AppConfig")


class _ExportedField(msgspec.Struct, frozen=True):
    label: Annotated[str, msgspec.Meta(min_length=1)]
    masked: bool


class _ExportedApplication(msgspec.Struct, frozen=True):
    name: Annotated[str, msgspec.Meta(min_length=1)]
    fields: list[_ExportedField]
    configurations: dict[str, dict[str, str]]


class _EntssoServerExport(msgspec.Struct, frozen=True):
    format: Literal["holdfast original 1"]
    applications: list[_ExportedApplication]


def parse_server_export(text: str) -> ParsedEntssoFile:
    """Read the output of the script. Raises InvalidEntssoFile."""
    try:
        export = msgspec.json.decode(text, type=_EntssoServerExport)
    except MSGSPEC_DECODE_ERRORS as error:
        # Drop the original error, because it may quote the content.
        if str(error) == "Input data was truncated":
            raise InvalidEntssoFile("it is cut off: the end of its JSON is missing", COPY_AGAIN) from None
        raise InvalidEntssoFile("it is not in the format of export_entsso.ps1", "run the script of this version again") from None
    return ParsedEntssoFile(SERVER_EXPORT_FILE_KIND, tuple(map(_convert_exported_application, export.applications)))


def _convert_exported_application(each: _ExportedApplication) -> Application:
    for identifier, values in each.configurations.items():
        if identifier.lower() == _BTDF_SETTINGS_PROPERTY[0] and _BTDF_SETTINGS_PROPERTY[1] in values:
            try:
                (application,) = btdf_settings.parse_btdf_settings(parse_xml(values[_BTDF_SETTINGS_PROPERTY[1]])).applications
            except InvalidEntssoFile as refusal:
                raise InvalidEntssoFile(f"{each.name}: {refusal.message}", refusal.next_step) from None
            others = {name: values for name, values in each.configurations.items() if name != identifier}
            undeclared = _undeclared_settings({setting.label for setting in application.settings}, others.values())
            return replace(application, name=each.name, settings=(*application.settings, *undeclared), configurations=others)
    fields = [EntssoSetting(field.label, ordinal, field.masked) for ordinal, field in enumerate(each.fields)]
    declared = {field.label for field in each.fields}
    return Application(
        each.name,
        (*fields, *_undeclared_settings(declared, each.configurations.values())),
        flags={"configstoreapp": True},
        configurations=each.configurations,
    )


def _undeclared_settings(declared: set[str], configurations: Iterable[dict[str, str]]) -> list[EntssoSetting]:
    return [
        EntssoSetting(label)
        for label in dict.fromkeys(label for values in configurations for label in values if label not in declared)
    ]
