"""The flags with which `config put` and `config stage` get the values of single fields, and their dates."""

import os
from collections.abc import Collection
from pathlib import Path
from typing import Annotated

import typer

from ssod.cli.common.client import SsodClient, api_path
from ssod.cli.common.errors import UsageError
from ssod.cli.common.files import STDIN_PATH
from ssod.cli.common.prompts import is_interactive, prompt_without_echo
from ssod.cli.data.field_values import read_file_value, read_piped_value
from ssod.core.field_dates import parse_field_date
from ssod.errors import InvalidValue
from ssod.schemas.applications import Application

ConfigName = Annotated[str, typer.Argument(metavar="NAME")]
Assignments = Annotated[
    list[str] | None,
    typer.Option(
        "--set",
        metavar="FIELD=VALUE",
        help="Set one property. Refused for masked fields, because every user of this host can read the arguments of a command.",
    ),
]
AskedField = Annotated[
    str | None,
    typer.Option(
        "--ask",
        metavar="FIELD",
        help="Set one property, masked or not. You type its value without an echo, or it is read from standard input: "
        "one line without its line end, or several lines byte for byte.",
    ),
]
FieldFiles = Annotated[
    list[str] | None,
    typer.Option(
        "--file",
        metavar="FIELD=PATH",
        help="Set one property, masked or not, to the content of a text file, byte for byte; `-` for standard input. "
        "Can be repeated.",
    ),
]
Length = Annotated[
    int | None,
    typer.Option("--length", metavar="N", help="The length of a generated password, or the bytes of a key. By default 32."),
]
Characters = Annotated[
    str | None,
    typer.Option(
        "--characters",
        metavar="SET",
        help="For a generated password: alphanumeric (the default), letters, digits or printable. Name allowed symbols after a "
        "plus sign, as in 'alphanumeric+-_!'. For a key: hex or base64.",
    ),
]
Expires = Annotated[
    list[str] | None,
    typer.Option(
        "--expires",
        metavar="[FIELD=]DATE",
        help="When a value expires: 2027-06-30 (in UTC), `never`, or a duration such as 90d, which later values get too. Without "
        "FIELD, it is for the fields of --ask, --file and --generate, or else of --set. A certificate has its own date.",
    ),
]


class FieldInput:
    """Checks the flags at once, so that nobody types a password in vain."""

    def __init__(self, assignments: list[str] | None, ask: str | None, files: list[str] | None, file: Path | None = None) -> None:
        self._assigned = _parse_field_assignments("--set", "FIELD=VALUE", assignments or [])
        paths = _parse_field_assignments("--file", "FIELD=PATH", files or [])
        self._paths = {field: Path(os.path.expanduser(path)) for field, path in paths.items()}
        self._ask = ask
        self._secret_fields = [*self._paths, *([] if ask is None else [ask])]
        self.fields = [*self._assigned, *self._secret_fields]
        if duplicates := sorted({field for field in self.fields if self.fields.count(field) > 1}):
            raise UsageError(
                f"two of --set, --ask and --file name {', '.join(duplicates)}; nothing was changed", next_step="give one of them"
            )
        if [file, *self._paths.values()].count(STDIN_PATH) + (ask is not None) > 1:
            raise UsageError(
                "only one of FILE, --ask and --file can read standard input; nothing was changed", next_step="name a file"
            )

    def parse_dates(self, expires: list[str] | None, generated: Collection[str]) -> dict[str, str]:
        unnamed = [each for each in expires or [] if "=" not in each]
        fields = [*self._secret_fields, *generated] or self.fields
        if len(unnamed) > 1 or (unnamed and not fields):
            raise UsageError(
                "--expires does not say which field it is for; nothing was changed", next_step="write --expires FIELD=DATE"
            )
        named = _parse_field_assignments("--expires", "FIELD=DATE", [each for each in expires or [] if "=" in each])
        dates = {field: date for field in fields for date in unnamed} | named
        try:
            for field, text in dates.items():
                parse_field_date(field, text)
        except InvalidValue as error:
            raise UsageError(f"{error.detail}; nothing was changed", next_step=error.next_step or "") from None
        return dates

    def read_values(self, client: SsodClient, verb: str, application: str, name: str) -> dict[str, str]:
        if self._assigned:
            _reject_masked_in_arguments(client, f"ssoctl config {verb} {application} {name}", application, self._assigned)
        values = self._assigned | {field: read_file_value(field, path) for field, path in self._paths.items()}
        if (ask := self._ask) is not None:
            values[ask] = prompt_without_echo(f"{ask}: ", f"use --file {ask}=PATH") if is_interactive() else read_piped_value(ask)
        return values


def _parse_field_assignments(option: str, form: str, assignments: list[str]) -> dict[str, str]:
    values: dict[str, str] = {}
    for assignment in assignments:
        field, equals, value = assignment.partition("=")
        # Do not quote the argument in the error: it may be a secret in the wrong place.
        if not equals or not field:
            raise UsageError(f"a {option} is not of the form {form}; nothing was changed")
        if field in values:
            raise UsageError(f"{option} names {field} twice; nothing was changed")
        values[field] = value
    return values


def _reject_masked_in_arguments(client: SsodClient, command: str, application: str, changed: dict[str, str]) -> None:
    document = client.get(api_path("applications", application), Application).document
    masked = {field.name for field in document.fields if field.masked}
    refused = sorted(masked & changed.keys())
    if refused:
        raise UsageError(
            f"--set does not take masked fields, and nothing was changed: {', '.join(refused)}",
            conditions=[
                "the arguments of a command can be read by every user of this host and stay in the shell's history",
                "so treat the given value as disclosed, and change it where it is used",
            ],
            next_step=f"give it at the terminal or on standard input: {command} --ask {refused[0]}",
        )
