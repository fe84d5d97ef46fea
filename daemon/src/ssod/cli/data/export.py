"""`ssoctl export` and `ssoctl import`: the whole store as a file, with ciphertexts instead of values."""

import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Annotated
from urllib.parse import urlencode

import msgspec
import typer

from ssod.cli.common.client import SsodClient, api_path
from ssod.cli.common.errors import CliError
from ssod.cli.common.files import check_output_path, stream_size, write_private_file
from ssod.cli.common.options import AsJson, DryRun, path_argument, path_option
from ssod.cli.common.output import echo, print_indented_json
from ssod.cli.common.progress import progress_bar
from ssod.cli.common.session import CliSession, get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.formats.export_reader import ExportFile, open_seekable
from ssod.cli.formats.export_writer import Page, render_export
from ssod.cli.formats.import_batches import ImportBatch, split_import_batches
from ssod.schemas.export import Counts, Imported


def export(
    context: typer.Context,
    output: Annotated[
        Path | None, path_option("--output", "The file for the export (mode 0600). Default: standard output.")
    ] = None,
) -> None:
    """Export the whole store as YAML, with encrypted values.

    The file has the applications, roles, configurations and mappings.
    """
    pages = _fetch_export_pages(get_session(context).client)
    if output is None:
        sys.stdout.buffer.writelines(line.encode() for line in render_export(pages))
        return
    check_output_path(output)
    write_private_file(output, (line.encode() for line in render_export(pages)))
    echo(f"the store is exported to {output}")


def _fetch_export_pages(client: SsodClient) -> Iterator[Page]:
    query = ""
    while True:
        page: Page = client.get(api_path("export") + query, dict).document
        after = page["next"]
        yield page
        if after is None:
            return
        query = "?" + urlencode({"after": after})


def import_store(
    context: typer.Context,
    *,
    file: Annotated[Path, path_argument("A file that `export` has written; `-` for standard input.")],
    only: Annotated[
        list[str] | None,
        typer.Option(
            "--only",
            metavar="APP[/NAME]",
            help="Import only this application with its data, or only this configuration or mapping; can be repeated.",
        ),
    ] = None,
    dry_run: DryRun = False,
    as_json: AsJson = False,
) -> None:
    """Import a file that `export` has written.

    Existing entries are left alone if they are equal. If one is different, the import is refused.
    """
    session = get_session(context)
    with open_seekable(file) as stream:
        with progress_bar(stream_size(stream), "entries read", quiet=as_json) as advance:
            entries = ExportFile(file, stream, advance, only or ())
        importer = ImportRun(session, str(file), dry_run=dry_run)
        with progress_bar(entries.counts.total(), "entries", quiet=as_json) as advance:
            for batch in split_import_batches(entries, importer.application_exists if dry_run else None):
                importer.import_batch(batch)
                advance(importer.processed_count, importer.processed_count)
    if as_json:
        print_indented_json(msgspec.json.encode({"created": importer.created, "unchanged": importer.unchanged}))
        return
    for name, count in importer.created.items():
        if count or importer.unchanged[name]:
            verb = "would be added" if dry_run else "added"
            echo(f"{name.replace('_', ' ')}: {count} {verb}, {importer.unchanged[name]} there already")
    if not importer.processed_count:
        echo("the file has no entries")


class ImportRun:
    """The progress of an import."""

    def __init__(self, session: CliSession, source: str, *, dry_run: bool) -> None:
        self._client = session.client
        self._steps = session.steps
        self._source = source
        self._dry_run = dry_run
        self.created, self.unchanged = (dict.fromkeys(Counts.__struct_fields__, 0) for _ in range(2))
        self._exists: dict[str, bool] = {}

    @property
    def processed_count(self) -> int:
        return sum(self.created.values()) + sum(self.unchanged.values())

    def application_exists(self, application: str) -> bool:
        if application not in self._exists:
            document = self._client.get_or_none(api_path("applications", application), dict, "application-not-found")
            self._exists[application] = document is not None
        return self._exists[application]

    def import_batch(self, batch: ImportBatch) -> None:
        try:
            response = self._send_batch(batch)
        except CliError as error:
            added = sum(self.created.values())
            if added and not self._dry_run:
                error.message += f" (imported before that: {added} entries; they stay, and the same command continues from there)"
            raise
        if batch.section:
            self.created[batch.section] += getattr(response.created, batch.section)
            self.unchanged[batch.section] += getattr(response.unchanged, batch.section)

    def _send_batch(self, batch: ImportBatch) -> Imported:
        path = api_path("import")
        if self._dry_run:
            return self._client.preview_change("POST", path, batch.body, Imported).document
        check_command = "ssoctl export"
        step = ChangeStep(f"{batch.section.replace('_', ' ') or 'a part'} of the store were imported", check_command)
        imported = self._client.send_change("POST", path, batch.body, Imported, step).document
        # After an interruption, report one line for all parts together.
        imported_so_far = (
            f"{self.processed_count + batch.size} entries of {self._source} are imported; the same command continues from there"
        )
        self._steps.done[:] = [ChangeStep(imported_so_far, check_command)]
        return imported
