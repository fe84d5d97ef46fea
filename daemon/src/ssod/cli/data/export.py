"""`ssoctl export` and `ssoctl import`: the whole store as a file, with ciphertexts instead of values."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Annotated
from urllib.parse import urlencode

import msgspec
import typer

from ssod.cli.common.client import Client, path_of
from ssod.cli.common.errors import CliError, ProblemAnswer
from ssod.cli.common.files import prepared, publish, refuse_bad_target, size_of
from ssod.cli.common.output import say, show_document
from ssod.cli.common.progress import progress
from ssod.cli.common.responses import Counts, Imported
from ssod.cli.common.session import AsJson, DryRun, Session, session_of
from ssod.cli.common.steps import Act
from ssod.cli.formats.export_reader import StoreEntries, opened
from ssod.cli.formats.export_writer import Page, lines
from ssod.cli.formats.import_batches import Part, parts


def export(
    context: typer.Context,
    output: Annotated[
        Path | None,
        typer.Option(
            "--output", metavar="FILE", readable=False, help="The file for the export (mode 0600). Default: standard output."
        ),
    ] = None,
) -> None:
    """Export the whole store as YAML: applications, roles, configurations and mappings, with ciphertexts instead of values."""
    pages = _pages(session_of(context).client)
    if output is None:
        sys.stdout.buffer.writelines(line.encode() for line in lines(pages))
        return
    refuse_bad_target(output)
    with prepared(output, (line.encode() for line in lines(pages))) as new:
        publish(new, output)
    say(f"the store is exported to {output}")


def _pages(client: Client) -> Iterator[Page]:
    query = ""
    while True:
        page: Page = client.read(path_of("export") + query, dict).document
        after = page["next"]
        yield page
        if after is None:
            return
        query = "?" + urlencode({"after": after})


def take(
    context: typer.Context,
    *,
    file: Annotated[
        Path, typer.Argument(metavar="FILE", readable=False, help="A file that `export` has written; `-` for standard input.")
    ],
    dry_run: DryRun = False,
    as_json: AsJson = False,
) -> None:
    """Import an exported store. Existing entries are left alone if they are equal; if one is different, the import is refused."""
    session = session_of(context)
    with opened(file) as stream:
        with progress(size_of(stream), "entries read", quiet=as_json) as advance:
            entries = StoreEntries(file, stream, advance)
        run = Import(session, str(file), dry_run=dry_run)
        with progress(entries.counts.total(), "entries", quiet=as_json) as advance:
            for part in parts(entries, run.is_there if dry_run else None):
                run.take(part)
                advance(run.done, run.done)
    if as_json:
        show_document(msgspec.json.encode({"created": run.created, "unchanged": run.unchanged}))
        return
    for name, count in run.created.items():
        if count or run.unchanged[name]:
            verb = "would be added" if dry_run else "added"
            say(f"{name.replace('_', ' ')}: {count} {verb}, {run.unchanged[name]} there already")
    if not run.done:
        say("there is nothing in it")


class Import:
    """The progress of an import."""

    def __init__(self, session: Session, source: str, *, dry_run: bool) -> None:
        self._client = session.client
        self._journal = session.journal
        self._source = source
        self._dry_run = dry_run
        self.created, self.unchanged = (dict.fromkeys(Counts.__struct_fields__, 0) for _ in range(2))
        self._known: dict[str, bool] = {}

    @property
    def done(self) -> int:
        return sum(self.created.values()) + sum(self.unchanged.values())

    def is_there(self, application: str) -> bool:
        if application not in self._known:
            try:
                self._client.read(path_of("applications", application), dict)
                self._known[application] = True
            except ProblemAnswer as problem:
                if problem.name != "application-not-found":
                    raise
                self._known[application] = False
        return self._known[application]

    def take(self, part: Part) -> None:
        try:
            answer = self._answer(part)
        except CliError as error:
            added = sum(self.created.values())
            if added and not self._dry_run:
                error.what += f" (imported before that: {added} entries; they stay, and the same command continues from there)"
            raise
        if part.section:
            self.created[part.section] += getattr(answer.created, part.section)
            self.unchanged[part.section] += getattr(answer.unchanged, part.section)

    def _answer(self, part: Part) -> Imported:
        path = path_of("import")
        if self._dry_run:
            return self._client.compute(path + "?dry_run=true", part.body, Imported).document
        look = "ssoctl export"
        act = Act(f"{part.section.replace('_', ' ') or 'a part'} of the store were imported", look)
        imported = self._client.act("POST", path, part.body, Imported, act).document
        # After an interruption, report one line for all parts together.
        imported_so_far = f"{self.done + part.size} entries of {self._source} are imported; the same command continues from there"
        self._journal.done[:] = [Act(imported_so_far, look)]
        return imported
