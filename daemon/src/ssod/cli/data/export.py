"""`ssoctl export` and `ssoctl import`: the whole store as a file, with ciphertexts instead of values."""

import sys
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Annotated
from urllib.parse import urlencode

import msgspec
import typer

from ssod.cli.common.client import CHANGE_TIMEOUT_SECONDS, SsodClient, api_path
from ssod.cli.common.errors import CliError, CommandRefused
from ssod.cli.common.files import check_output_path, stream_size, write_private_file
from ssod.cli.common.options import AsJson, DryRun, path_argument, path_option
from ssod.cli.common.output import echo, print_indented_json
from ssod.cli.common.progress import ProgressCallback, progress_bar
from ssod.cli.common.session import CliSession, get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.formats.export_reader import ExportFile, open_seekable
from ssod.cli.formats.export_writer import Page, render_export
from ssod.cli.formats.import_batches import ImportBatch, split_import_batches
from ssod.schemas.export import Counts, Imported, Replacement


def export(
    context: typer.Context,
    output: Annotated[
        Path | None, path_option("--output", "The file for the export (mode 0600). Default: standard output.")
    ] = None,
) -> None:
    """Export the whole store as YAML, with encrypted values.

    The file has the applications, roles, configurations and mappings.
    """
    client = get_session(context).client
    if output is not None:
        check_output_path(output)
    # A bar would mix with an export on the same terminal.
    with progress_bar(None, "entries", quiet=not sys.stderr.isatty() or (output is None and sys.stdout.isatty())) as advance:
        lines = (line.encode() for line in render_export(_fetch_export_pages(client, advance)))
        if output is None:
            sys.stdout.buffer.writelines(lines)
            return
        write_private_file(output, lines)
    echo(f"the store is exported to {output}")


def _fetch_export_pages(client: SsodClient, advance: ProgressCallback) -> Iterator[Page]:
    query, count = "", 0
    while True:
        page: Page = client.get(api_path("export") + query, dict, CHANGE_TIMEOUT_SECONDS).document
        after = page["next"]
        count += sum(len(page[section]) for section in Counts.__struct_fields__)
        advance(count, count)
        yield page
        if after is None:
            return
        query = "?" + urlencode({"after": after})


def import_store(  # noqa: PLR0913  the parameters are the flags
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
    replace: Annotated[
        bool, typer.Option("--replace", help="Replace entries that exist and are different. Try it with --dry-run first.")
    ] = False,
    with_rights: Annotated[
        bool, typer.Option("--with-rights", help="Also give the rights in the file, even those that were taken away since.")
    ] = False,
    with_old_passwords: Annotated[
        bool,
        typer.Option(
            "--with-old-passwords", help="Also take passwords that were destroyed, or changed in their target or by their user."
        ),
    ] = False,
    dry_run: DryRun = False,
    as_json: AsJson = False,
) -> None:
    """Import a file that `export` has written.

    Existing entries are left alone if they are equal. If one is different, the import is refused, unless you give --replace. An
    import deletes no entry. Without --with-rights, it gives no right, except in an application with a new name.
    """
    new_run = partial(ImportRun, get_session(context), str(file), with_rights=with_rights, with_old_passwords=with_old_passwords)
    with open_seekable(file) as stream:
        with progress_bar(stream_size(stream), "entries read", quiet=as_json) as advance:
            entries = ExportFile(file, stream, advance, only or ())
        if replace and not dry_run:
            # Otherwise, a file of another environment would replace applications and roles before ssod refuses its first value.
            new_run(replace=True, dry_run=True).import_file(entries, quiet=as_json)
        run = new_run(replace=replace, dry_run=dry_run)
        run.import_file(entries, quiet=as_json)
    if as_json:
        report = {"created": run.created, "unchanged": run.unchanged, "replaced": run.replaced, "replacements": run.replacements}
        print_indented_json(msgspec.json.encode(report | {"withheld": run.withheld}))
    else:
        _print_import_report(run, replace=replace, dry_run=dry_run)
    run.require_nothing_withheld("give the rights that you want one by one, or all with --with-rights")


def _print_import_report(run: "ImportRun", *, replace: bool, dry_run: bool) -> None:
    would_be = "would be " if dry_run else ""
    for replacement in run.replacements:
        echo(f"{replacement.entry} {would_be or 'was '}replaced:")
        for change in replacement.changes:
            echo(f"  - {change}")
    for name, count in run.created.items():
        if count or run.replaced[name] or run.unchanged[name]:
            replaced = f"{run.replaced[name]} {would_be}replaced, " if replace else ""
            echo(f"{name.replace('_', ' ')}: {count} {would_be}added, {replaced}{run.unchanged[name]} there already")
    if not run.processed_count:
        echo("the file has no entries")


class ImportRun:
    """The progress of an import."""

    def __init__(
        self,
        session: CliSession,
        source: str,
        *,
        dry_run: bool,
        replace: bool = False,
        with_rights: bool = False,
        with_old_passwords: bool = False,
    ) -> None:
        self._client = session.client
        self._steps = session.steps
        self._source = source
        self._dry_run = dry_run
        self._flags = {"replace": replace, "with_rights": with_rights, "with_old_passwords": with_old_passwords}
        self.created, self.replaced, self.unchanged = (dict.fromkeys(Counts.__struct_fields__, 0) for _unused in range(3))
        self.replacements: list[Replacement] = []
        self.withheld: list[Replacement] = []
        self._exists: dict[str, bool] = {}

    @property
    def processed_count(self) -> int:
        return self._written_count + sum(self.unchanged.values())

    @property
    def _written_count(self) -> int:
        return sum(self.created.values()) + sum(self.replaced.values())

    def import_file(self, entries: ExportFile, *, quiet: bool) -> None:
        with progress_bar(entries.counts.total(), "entries checked" if self._dry_run else "entries", quiet=quiet) as advance:
            for batch in split_import_batches(entries, self._keeps_application if self._dry_run else None):
                self.import_batch(batch)
                advance(self.processed_count, self.processed_count)

    def require_nothing_withheld(self, next_step: str) -> None:
        if self.withheld:
            raise CommandRefused(
                f"everything else {'would be' if self._dry_run else 'is'} imported, but not these rights and passwords",
                conditions=[f"{each.entry}: {sentence}" for each in self.withheld for sentence in each.changes],
                next_step=next_step,
            )

    def _keeps_application(self, application: str) -> bool:
        if self._flags["replace"]:
            return False
        if application not in self._exists:
            document = self._client.get_or_none(api_path("applications", application), dict, "application-not-found")
            self._exists[application] = document is not None
        return self._exists[application]

    def import_batch(self, batch: ImportBatch) -> None:
        try:
            response = self._send_batch(batch)
        except CliError as error:
            if (written := self._written_count) and not self._dry_run:
                error.message += f" (imported before that: {written} entries; they stay, and the same command continues from there)"
            raise
        # A batch of a dry run also has applications that its entries need. Do not count them again.
        if batch.section:
            self.created[batch.section] += getattr(response.created, batch.section)
            self.replaced[batch.section] += getattr(response.replaced, batch.section)
            self.unchanged[batch.section] += getattr(response.unchanged, batch.section)
            self.replacements += [each for each in response.replacements if each.section == batch.section]
            self.withheld += [each for each in response.withheld or () if each.section == batch.section]

    def _send_batch(self, batch: ImportBatch) -> Imported:
        path = api_path("import", query={name: "true" for name, is_set in self._flags.items() if is_set})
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
