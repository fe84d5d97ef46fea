"""`ssoctl mapping load`: loads hundreds of thousands of mappings, in batches. Each batch is loaded completely or not at all."""

from __future__ import annotations

import hashlib
import os
import re
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from functools import cache
from pathlib import Path
from typing import Annotated, BinaryIO

import msgspec
import typer

from ssod.cli.common.client import SsodClient, api_path
from ssod.cli.common.errors import CliError, ProblemError, UsageError
from ssod.cli.common.files import STDIN_PATH, unreadable_file_error, warn_if_others_can_read, write_private_file
from ssod.cli.common.options import ApplicationName, AsJson, DryRun, Yes, path_argument
from ssod.cli.common.output import echo, print_indented_json, warn
from ssod.cli.common.principals import UnknownPrincipalCollector
from ssod.cli.common.progress import ProgressCallback, progress_bar
from ssod.cli.common.prompts import confirm_on_tty, is_output_on_terminal
from ssod.cli.common.session import CliSession, get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.data.removals import require_no_masked_removal
from ssod.cli.formats.csv_reader import InputLineError, MappingEntry
from ssod.cli.formats.mapping_reader import MappingFileFormat, read_mappings
from ssod.core.mappings import has_copy_paste_error
from ssod.errors import MSGSPEC_DECODE_ERRORS
from ssod.schemas.applications import Application
from ssod.schemas.mappings import Loaded

# A request is full when it has this many mappings, or when their credentials have more than this many characters. ssod accepts much
# larger requests (16 MiB).
MAX_MAPPINGS_PER_BATCH = 1000
BATCH_CHARACTERS = 2 << 20
CHECKPOINT_FORMAT = "holdfast progress 1"
FORMAT_BY_SUFFIX = {
    ".yml": MappingFileFormat.YAML,
    ".yaml": MappingFileFormat.YAML,
    ".json": MappingFileFormat.JSON,
    ".csv": MappingFileFormat.CSV,
    ".tsv": MappingFileFormat.CSV,
    ".txt": MappingFileFormat.CSV,  # Excel's "Unicode text"
}
UNSUPPORTED_WORKBOOK_SUFFIXES = (".xlsx", ".xls", ".xlsm", ".ods")
# The place of a wrong mapping in the body, such as `$.mappings[3]`, as ssod's message names it.
_MAPPING_INDEX_IN_ERROR = re.compile(r"\$\.mappings\[(\d+)\]")


class MappingLoadCheckpoint(msgspec.Struct):
    """The content of FILE.progress: how many mappings are loaded, and their hash, which shows whether the file was changed."""

    format: str
    application: str
    loaded: int
    sha256: str


def load(  # noqa: PLR0913  the parameters are the flags
    context: typer.Context,
    *,
    application: ApplicationName,
    file: Annotated[Path, path_argument("A list of mappings in YAML, JSON or CSV; `-` for standard input.")],
    file_format: Annotated[
        MappingFileFormat | None,
        typer.Option("--format", help="The format. Default: from the file's name (.yml, .yaml, .json, .csv, .tsv or .txt)."),
    ] = None,
    encoding: Annotated[
        str | None,
        typer.Option(
            "--encoding",
            metavar="NAME",
            help="The encoding of a file that is not in Unicode, such as cp1252 for Excel's plain CSV.",
        ),
    ] = None,
    dry_run: DryRun = False,
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Create and replace mappings from FILE, 1,000 at a time. After an interruption, run the command again: it continues where it
    stopped.
    """
    file_format = file_format or _format_from_suffix(file)
    _require_known_encoding(encoding)
    client = get_session(context).client

    @cache
    def fields() -> list[str]:
        return [field.name for field in client.get(api_path("applications", application), Application).document.fields]

    def refuse_removals(batch: list[MappingEntry]) -> None:
        removed = _find_removals(client, application, batch, set(fields()))
        require_no_masked_removal(client, application, removed, _describe_removals(application, removed))

    with _open_file_or_stdin(file) as stream:
        # A person is asked once, about the whole file. A pipe or a script stops before a batch that would remove a password.
        reads_ahead = stream.seekable() and (dry_run or (not yes and is_output_on_terminal()))
        if reads_ahead:
            start = stream.tell()
            with closing(read_mappings(stream, file_format, fields, encoding)) as source:
                removed = _find_removals(client, application, source, set(fields()))
            if removed and dry_run:
                warn(f"this would {_describe_removals(application, removed)}")
            elif removed:
                confirm_on_tty(_describe_removals(application, removed))
            stream.seek(start)
        check = None if reads_ahead or yes or dry_run else refuse_removals
        loader = _MappingLoader(get_session(context), application, file, check, dry_run=dry_run)
        quiet = as_json or not sys.stderr.isatty()  # show progress only on a terminal
        size = None if quiet else os.fstat(stream.fileno()).st_size or None
        with (
            progress_bar(size, "mappings", quiet=quiet) as advance,
            closing(read_mappings(stream, file_format, fields, encoding)) as source,
        ):
            loader.load(source, stream, advance)
    loader.principals.warn()
    if loader.suspicious_line:
        warn(
            f"{file}:{loader.suspicious_line}: a credential has a space or line end around it, curly quotes, or an invisible "
            "character; it is stored as it is, and there may be more"
        )
    document = loader.total
    if as_json:
        print_indented_json(msgspec.json.encode(document))
        return
    skipped_text = f", {loader.skipped} were loaded before" if loader.skipped else ""
    echo(
        f"{application}: {document.created} {'would be ' if dry_run else ''}created, {document.changed} changed, "
        f"{document.unchanged} unchanged{skipped_text}; {loader.elapsed_seconds:.1f} s"
    )
    if document.removed_credentials:
        echo(f"  {'would be ' if dry_run else ''}removed: {', '.join(document.removed_credentials)}")


def _find_removals(client: SsodClient, application: str, entries: Iterable[MappingEntry], fields: set[str]) -> list[str]:
    """Each row replaces all credentials of a mapping, even if it has only a new password."""
    removed: set[str] = set()
    replacing = (each for each in _until_wrong_line(entries) if each.mapping.get("credentials") is not None)
    partial = (each for each in replacing if fields.difference(each.mapping["credentials"]))
    for batch in _batch_mappings(partial):
        path, body = api_path("applications", application, "mappings", "load"), {"mappings": [each.mapping for each in batch]}
        with suppress(ProblemError):  # the real load reports the same refusal later, with the line number
            removed.update(client.preview_change("POST", path, body, Loaded).document.removed_credentials)
    return sorted(removed)


def _until_wrong_line(entries: Iterable[MappingEntry]) -> Iterator[MappingEntry]:
    """The real load reports a wrong line, after it has loaded the batches before it."""
    with suppress(InputLineError):
        yield from entries


def _describe_removals(application: str, removed: list[str]) -> str:
    return f"remove {', '.join(removed)} from mappings of {application}, because the file gives them only other credentials"


def _format_from_suffix(file: Path) -> MappingFileFormat:
    suffix = file.suffix.lower()
    if suffix in UNSUPPORTED_WORKBOOK_SUFFIXES:
        raise UsageError(f"{file} is a workbook; nothing was changed", next_step='save the sheet as "CSV UTF-8", and load that')
    if suffix == ".xml":
        raise UsageError(
            f"{file} is XML; nothing was changed",
            next_step="import a file of Enterprise Single Sign-On with: ssoctl original import FILE --accounts accounts.yml",
        )
    if suffix not in FORMAT_BY_SUFFIX:
        raise UsageError(f"the name of {file} does not show its format", next_step="add --format yaml, json or csv")
    return FORMAT_BY_SUFFIX[suffix]


def _require_known_encoding(encoding: str | None) -> None:
    try:
        "".encode(encoding or "utf-8")
    except LookupError:
        raise UsageError(f"--encoding {encoding} is not known", next_step="use cp1252, or cp1250 in Central Europe") from None


@contextmanager
def _open_file_or_stdin(file: Path) -> Iterator[BinaryIO]:
    if file == STDIN_PATH:
        yield sys.stdin.buffer
        return
    try:
        stream = file.open("rb")
    except OSError as error:
        raise unreadable_file_error(file, error) from None
    with stream:
        warn_if_others_can_read(file)
        yield stream


class _MappingLoader:
    def __init__(
        self,
        session: CliSession,
        application: str,
        file: Path,
        check: Callable[[list[MappingEntry]], None] | None,
        *,
        dry_run: bool,
    ) -> None:
        self._check = check
        self._steps = session.steps
        self._client = session.client
        self._application = application
        self._file = file
        self._dry_run = dry_run
        self._digest = hashlib.sha256()
        self._checkpoint_file = None if dry_run or file == STDIN_PATH else file.with_name(f"{file.name}.progress")
        self._started = time.monotonic()
        self.skipped = self._read_checkpoint()
        self._loaded = 0
        self.principals = UnknownPrincipalCollector()
        # The first line that has a credential with a space or line end around it.
        self.suspicious_line = 0
        self.total = Loaded(created=0, changed=0, unchanged=0)

    @property
    def elapsed_seconds(self) -> float:
        return time.monotonic() - self._started

    def _read_checkpoint(self) -> int:
        """How many mappings at the beginning of the file are loaded already."""
        if self._checkpoint_file is None:
            return 0
        try:
            self._checkpoint = msgspec.json.decode(self._checkpoint_file.read_bytes(), type=MappingLoadCheckpoint)
        except FileNotFoundError:
            if not os.access(self._checkpoint_file.parent, os.W_OK | os.X_OK):
                warn(f"{self._checkpoint_file} cannot be written: after an interruption, the load starts from the beginning")
                self._checkpoint_file = None
            return 0
        except (OSError, *MSGSPEC_DECODE_ERRORS):
            raise self._checkpoint_error("is not a valid progress file") from None
        if (self._checkpoint.format, self._checkpoint.application) != (CHECKPOINT_FORMAT, self._application):
            raise self._checkpoint_error("belongs to another application")
        return self._checkpoint.loaded

    def _checkpoint_error(self, reason: str) -> UsageError:
        return UsageError(
            f"{self._checkpoint_file} {reason}; nothing was changed",
            next_step="remove it to load the whole file: mappings that are equal are left as they are",
        )

    def load(self, source: Iterable[MappingEntry], stream: BinaryIO, advance: ProgressCallback) -> None:
        position = stream.tell if self._file != STDIN_PATH else lambda: 0
        try:
            batches = _batch_mappings(self._skip_loaded(source))
            # Do not read ahead from a pipe: its writer may be slow, and would delay the report of an error.
            for batch in batches if self._file == STDIN_PATH else _prefetch_batches(batches):
                self._load_batch(batch)
                advance(position(), self._loaded)
        except InputLineError as line_error:
            raise UsageError(
                f"{self._file}:{line_error.line}: {line_error.message}",
                conditions=self._progress_summary(),
                next_step="fix that line and run it again",
            ) from None
        if self._checkpoint_file is not None:
            self._checkpoint_file.unlink(missing_ok=True)

    def _skip_loaded(self, source: Iterable[MappingEntry]) -> Iterator[MappingEntry]:
        number = 0
        for number, entry in enumerate(source, 1):
            if number <= self.skipped:
                self._hash_entry(entry)
                if number == self.skipped and self._digest.hexdigest() != self._checkpoint.sha256:
                    raise self._checkpoint_error(f"does not match the first {self.skipped} mappings of this file")
                continue
            yield entry
        if number < self.skipped:
            raise self._checkpoint_error(f"records {self.skipped} mappings, but this file has only {number}")

    def _hash_entry(self, entry: MappingEntry) -> None:
        self._digest.update(msgspec.json.encode(entry.mapping))

    def _load_batch(self, batch: list[MappingEntry]) -> None:
        path = api_path("applications", self._application, "mappings", "load")
        body = {"mappings": [entry.mapping for entry in batch]}
        check_command = f"ssoctl mapping list {self._application}"
        step = ChangeStep(f"{len(batch)} mappings from line {batch[0].line} of {self._file} were loaded", check_command)
        try:
            if self._check:
                self._check(batch)
            loaded = self._client.send_change("POST", path, body, Loaded, step, dry_run=self._dry_run).document
        except ProblemError as problem:
            raise self._add_line_numbers(problem, batch) from None
        except CliError as error:
            error.conditions = (*error.conditions, *self._progress_summary())
            raise
        self.total = Loaded(
            created=self.total.created + loaded.created,
            changed=self.total.changed + loaded.changed,
            unchanged=self.total.unchanged + loaded.unchanged,
            removed_credentials=sorted({*self.total.removed_credentials, *loaded.removed_credentials}),
        )
        self._loaded += len(batch)
        self.principals.collect_unknown(entry.mapping["principal"] for entry in batch)
        for entry in batch:
            self._hash_entry(entry)
            if not self.suspicious_line and any(map(has_copy_paste_error, (entry.mapping.get("credentials") or {}).values())):
                self.suspicious_line = entry.line
        if not self._dry_run:
            # After an interruption, report one line for all batches together.
            self._steps.done[:] = [ChangeStep(f"{self._loaded + self.skipped} mappings of {self._file} are loaded", check_command)]
        if self._checkpoint_file is not None:
            checkpoint = MappingLoadCheckpoint(
                CHECKPOINT_FORMAT, self._application, self._loaded + self.skipped, self._digest.hexdigest()
            )
            write_private_file(self._checkpoint_file, msgspec.json.encode(checkpoint))

    def _progress_summary(self) -> list[str]:
        loaded = self._loaded + self.skipped
        if self._dry_run or not loaded:
            return ["nothing was changed"]
        resume_hint = "" if self._checkpoint_file is None else "; the same command continues after them"
        return [f"the {loaded} mappings before it are loaded{resume_hint}"]

    def _add_line_numbers(self, problem: ProblemError, batch: list[MappingEntry]) -> ProblemError:
        """The refusal, with the line number of each mapping in it."""
        lines = {entry.mapping["principal"]: entry.line for entry in batch}
        located = []
        for condition in problem.conditions:
            principal = next((each for each in lines if condition.startswith(f"{each}: ")), None)
            located.append(f"{self._file}:{lines[principal]}: {condition}" if principal else condition)
        index = _MAPPING_INDEX_IN_ERROR.search(problem.message)
        if index and int(index[1]) < len(batch):
            located.append(f"{self._file}:{batch[int(index[1])].line}: this mapping")
        first, last = batch[0].line, batch[-1].line
        return ProblemError(
            f"none of the mappings in lines {first} to {last} was loaded: {problem.message}",
            name=problem.name,
            status=problem.status,
            next_step=problem.next_step,
            conditions=[*located, *self._progress_summary()],
            tracking_id=problem.tracking_id,
        )


def _batch_mappings(source: Iterable[MappingEntry]) -> Iterator[list[MappingEntry]]:
    batch: list[MappingEntry] = []
    characters = 0
    for entry in source:
        batch.append(entry)
        characters += sum(map(len, (entry.mapping.get("credentials") or {}).values()))
        if len(batch) == MAX_MAPPINGS_PER_BATCH or characters > BATCH_CHARACTERS:
            yield batch
            batch, characters = [], 0
    if batch:
        yield batch


def _prefetch_batches(batches: Iterator[list[MappingEntry]]) -> Iterator[list[MappingEntry]]:
    """The same batches. The next one is read while one is being loaded."""
    with ThreadPoolExecutor(1) as reader:
        pending = reader.submit(next, batches, None)
        while (batch := pending.result()) is not None:
            pending = reader.submit(next, batches, None)
            yield batch
