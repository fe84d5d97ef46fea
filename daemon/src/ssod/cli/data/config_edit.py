"""`ssoctl config edit`: the rounds between the editor and the server. It never overwrites a change that the person has not seen."""

import re
import sys
from collections.abc import Callable, Iterable, Mapping

from ssod.cli.common.client import SsodClient, api_path
from ssod.cli.common.errors import CliError, CommandRefused, ProblemError, UsageError
from ssod.cli.common.output import echo, print_error, warn
from ssod.cli.common.prompts import is_output_on_terminal
from ssod.cli.data.editor import Editor, open_editor
from ssod.cli.formats.csv_reader import InputLineError
from ssod.cli.formats.values_yaml import read_values, write_values
from ssod.core.mappings import has_copy_paste_error
from ssod.schemas.applications import Application, Config, ConfigWritten

Values = Mapping[str, str]
# The lines that this command has put at the top of the file.
_HEADER = re.compile(rb"\A(?:\xef\xbb\xbf)?(?:#\|.*\n)*")
_HEADER_LINES_AFTER_A_MISTAKE = 3


def merge_values(base: Values, ours: Values, theirs: Values) -> tuple[list[tuple[str, str]], list[str]]:
    """Merge two edits of `base`.

    Return the merged lines, and notes for the person. A field that both have changed is there twice.
    """
    lines, notes = [], []
    for field in {**ours, **theirs}:
        old, our, their = base.get(field), ours.get(field), theirs.get(field)
        candidates = [their] if our == old else [our] if their in (old, our) else [our, their]
        lines += [(field, value) for value in candidates if value is not None]
        if len(candidates) == 1:
            notes += [f"{field} has their change"] if their not in (old, our) else []
        elif our is None or their is None:
            notes.append(f"{'you' if our is None else 'they'} have removed {field}, and the other has changed it. It is kept below")
        else:
            notes.append(f"you have both changed {field}. Yours is first: remove one of the two")
    return lines, notes


class ConfigEdit:
    """One session of `ssoctl config edit` for one configuration. `write` sends the body of a PUT."""

    def __init__(
        self, client: SsodClient, application: str, name: str, write: Callable[[dict[str, object]], ConfigWritten]
    ) -> None:
        self._client, self._write = client, write
        self._title = f"{application}/{name}"
        self._path = api_path("applications", application, "config", name)
        self._fields = [each.name for each in client.get(api_path("applications", application), Application).document.fields]
        self._version, self._stored = self._read()

    def run(self) -> ConfigWritten | None:
        """Open the editor until the server accepts the values, and return its answer.

        Return None if the person has changed nothing.
        """
        # Nobody should type in vain: without the right to write, or while the application is held.
        self._client.preview_change("PUT", self._path, {"properties": self._stored, "if_version": self._version}, ConfigWritten)
        body, notes, has_failed = write_values(self._stored.items()).encode(), list[str](), False
        with open_editor("values.yml") as editor:
            while True:
                edited = self._edit(editor, body, notes)
                is_repeated, body = has_failed and edited == body, edited
                try:
                    return self._store(body)
                except _Conflict as conflict:
                    body, notes, has_failed = conflict.body, conflict.notes, False
                except CommandRefused:
                    raise
                except CliError as error:
                    if is_repeated:
                        _ask_for_another_round(error)
                    notes, has_failed = [f"NOT STORED: {error.message}", *error.conditions, error.next_step], True

    def _read(self) -> tuple[int, Values]:
        config = self._client.get_or_none(f"{self._path}?reveal=true", Config, "config-not-found")
        return (config.version, config.properties) if config else (0, {})

    def _edit(self, editor: Editor, body: bytes, notes: Iterable[str]) -> bytes:
        header = [
            f"{self._title}, {f'version {self._version}' if self._version else 'new'}. Fields: {', '.join(self._fields) or 'none'}",
            "Write FIELD: VALUE. Every value is text. A field without a line is removed. To cancel, remove all lines.",
            *filter(None, notes),
        ]
        text = "".join(f"#| {''.join(each if each.isprintable() else ' ' for each in line)}\n" for line in header)
        edited = _HEADER.sub(b"", editor.edit(text.encode() + body))
        # Some editors drop the last line end, which belongs to a value in a block.
        return edited.removesuffix(b"\n") + b"\n"

    def _store(self, body: bytes) -> ConfigWritten | None:
        try:
            values = read_values(body, self._stored.items())
        except InputLineError as error:
            raise UsageError(f"line {_HEADER_LINES_AFTER_A_MISTAKE + error.line}: {error.message}") from None
        if values == self._stored:
            echo(f"{self._title}, version {self._version}: nothing to change")
            return None
        if not values:
            raise CommandRefused("nothing was changed: the file has no values")
        try:
            written = self._write({"properties": values, "if_version": self._version})
        except ProblemError as problem:
            if problem.name != "version-conflict":
                raise
            base, (self._version, self._stored) = self._stored, self._read()
            if not self._version:
                raise CommandRefused(
                    f"nothing was changed: somebody has deleted {self._title} meanwhile",
                    next_step="see `ssoctl config history`. `ssoctl config undelete` brings it back",
                ) from None
            raise _Conflict(*merge_values(base, values, self._stored)) from None
        if spaced := [field for field, value in values.items() if value != self._stored.get(field) and has_copy_paste_error(value)]:
            warn(f"these values include surrounding spaces, curly quotes or an invisible character: {', '.join(spaced)}")
        return written


class _Conflict(Exception):
    def __init__(self, lines: Iterable[tuple[str, str]], notes: Iterable[str]) -> None:
        self.body = write_values(lines).encode()
        self.notes = [
            "NOT STORED: somebody else has changed it meanwhile. Closing the editor stores both changes, as below.",
            *notes,
        ]


def _ask_for_another_round(error: CliError) -> None:
    """Ask whether to open the editor again after the same text has failed twice, and raise CliError if not.

    Without a terminal, it raises at once, because an editor that is a script would go on for ever.
    """
    if not is_output_on_terminal():
        raise error
    print_error(error)
    with open("/dev/tty", encoding="utf-8", errors="replace") as keyboard:
        print("Open your text in the editor again? With no, it is lost. [Y/n] ", end="", file=sys.stderr, flush=True)
        if (answer := keyboard.readline()).strip().lower() in ("n", "no") or not answer:
            raise CommandRefused("nothing was changed")
