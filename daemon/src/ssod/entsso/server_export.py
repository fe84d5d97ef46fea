"""Reads the output of samples/export_entsso.ps1. This script reads all configurations, with their values, from a running server of
ENTSSO (Microsoft's Enterprise Single Sign-On).
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from typing import Annotated, Final, Literal

import msgspec

from ssod.entsso import btdf_settings
from ssod.entsso.lenient_xml import parse_xml
from ssod.entsso.model import Application, InvalidFile, ParsedFile, Setting
from ssod.errors import DECODE_ERRORS

KIND = "export of a running server"
# The tool BTDF stores all settings of an application in this one property, as the text of its settings file.
_BTDF_PROPERTY: Final = ("{56d74464-67ea-464d-a9d4-3ebba4090010}", "AppConfig")


class _Field(msgspec.Struct, frozen=True):
    label: Annotated[str, msgspec.Meta(min_length=1)]
    masked: bool


class _Application(msgspec.Struct, frozen=True):
    name: Annotated[str, msgspec.Meta(min_length=1)]
    fields: list[_Field]
    configurations: dict[str, dict[str, str]]


class _Export(msgspec.Struct, frozen=True):
    format: Literal["holdfast original 1"]
    applications: list[_Application]


def read(text: str) -> ParsedFile:
    """Read the output of the script. Raises InvalidFile."""
    try:
        export = msgspec.json.decode(text, type=_Export)
    except DECODE_ERRORS:
        # Drop the original error, because it may quote the content.
        raise InvalidFile("it is not in the format of export_entsso.ps1", "run the script of this version again") from None
    return ParsedFile(KIND, tuple(map(_parse_application, export.applications)))


def _parse_application(each: _Application) -> Application:
    for identifier, values in each.configurations.items():
        if identifier.lower() == _BTDF_PROPERTY[0] and _BTDF_PROPERTY[1] in values:
            try:
                (application,) = btdf_settings.read(parse_xml(values[_BTDF_PROPERTY[1]])).applications
            except InvalidFile as refusal:
                raise InvalidFile(f"{each.name}: {refusal.message}", refusal.next_step) from None
            others = {name: values for name, values in each.configurations.items() if name != identifier}
            undeclared = _undeclared_settings({setting.label for setting in application.settings}, others.values())
            return replace(application, name=each.name, settings=(*application.settings, *undeclared), configurations=others)
    fields = [Setting(field.label, ordinal, field.masked) for ordinal, field in enumerate(each.fields)]
    declared = {field.label for field in each.fields}
    return Application(
        each.name,
        (*fields, *_undeclared_settings(declared, each.configurations.values())),
        flags={"configstoreapp": True},
        configurations=each.configurations,
    )


def _undeclared_settings(declared: set[str], configurations: Iterable[dict[str, str]]) -> list[Setting]:
    return [
        Setting(label) for label in dict.fromkeys(label for values in configurations for label in values if label not in declared)
    ]
