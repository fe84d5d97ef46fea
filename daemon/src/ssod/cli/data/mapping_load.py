"""`ssoctl mapping load`: loads hundreds of thousands of mappings, in batches. Each batch is loaded completely or not at all."""

from __future__ import annotations

import hashlib
import os
import re
import sys
import time
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from itertools import islice
from pathlib import Path
from typing import Annotated, BinaryIO

import msgspec
import typer

from ssod.cli.common.client import Client, path_of
from ssod.cli.common.errors import CliError, ProblemAnswer, UsageRefused
from ssod.cli.common.files import STANDARD_INPUT, is_readable_by_others, prepared, publish
from ssod.cli.common.output import say, show_document, warn
from ssod.cli.common.principals import LongLook
from ssod.cli.common.progress import Advance, progress
from ssod.cli.common.prompts import confirm_loss, somebody_watches
from ssod.cli.common.responses import Application
from ssod.cli.common.session import AsJson, DryRun, Session, Yes, session_of
from ssod.cli.common.steps import Act
from ssod.cli.formats.csv_reader import BadLine, Entry
from ssod.cli.formats.mapping_reader import Format, entries
from ssod.core.mappings import is_spaced
from ssod.errors import UNREADABLE
from ssod.schemas.mappings import Loaded, MappingWritten

# A request is full when it has this many mappings, or when their credentials have more than this many characters. ssod accepts much
# larger requests (16 MiB).
BATCH = 1000
BATCH_CHARACTERS = 2 << 20
# How many mappings are tried first, to see whether the file would remove credentials.
TRIED = 20
PROGRESS_FORMAT = "holdfast progress 1"
FORMATS = {
    ".yml": Format.YAML,
    ".yaml": Format.YAML,
    ".json": Format.JSON,
    ".csv": Format.CSV,
    ".tsv": Format.CSV,
    ".txt": Format.CSV,  # Excel's "Unicode text"
}
WORKBOOKS = (".xlsx", ".xls", ".xlsm", ".ods")
# The place of a wrong mapping in the body, such as `$.mappings[3]`, as ssod's message names it.
_AT = re.compile(r"\$\.mappings\[(\d+)\]")


class Progress(msgspec.Struct):
    """The content of FILE.progress: how many mappings are loaded, and their hash, which shows whether the file was changed."""

    format: str
    application: str
    loaded: int
    sha256: str


def load(
    context: typer.Context,
    *,
    application: Annotated[str, typer.Argument(metavar="APP")],
    file: Annotated[
        Path,
        typer.Argument(metavar="FILE", readable=False, help="A list of mappings in YAML, JSON or CSV; `-` for standard input."),
    ],
    form: Annotated[
        Format | None,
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
    form = form or _format_of(file)
    _refuse_unknown(encoding)
    client = session_of(context).client

    def fields() -> list[str]:
        return [field.name for field in client.read(path_of("applications", application), Application).document.fields]

    with _opened(file) as stream:
        if stream.seekable() and (dry_run or (not yes and somebody_watches())):
            start = stream.tell()
            with suppress(BadLine), closing(entries(stream, form, fields, encoding)) as source:
                _confirm_removals(client, application, islice(source, TRIED), dry_run=dry_run)
            stream.seek(start)
        run = _Run(session_of(context), application, file, dry_run=dry_run)
        quiet = as_json or not sys.stderr.isatty()  # show progress only on a terminal
        size = None if quiet else os.fstat(stream.fileno()).st_size or None
        with progress(size, "mappings", quiet=quiet) as advance, closing(entries(stream, form, fields, encoding)) as source:
            run.load(source, stream, advance)
    run.principals.warn()
    if run.spaced:
        warn(
            f"{file}:{run.spaced}: a credential has a space or line end around it, curly quotes, or an invisible character;"
            " that is a part of it, and there may be more"
        )
    document = run.total
    if as_json:
        show_document(msgspec.json.encode(document))
        return
    again = f", {run.skipped} were loaded before" if run.skipped else ""
    say(
        f"{application}: {document.created} {'would be ' if dry_run else ''}created, {document.changed} changed, "
        f"{document.unchanged} unchanged{again}; {run.seconds:.1f} s"
    )


def _confirm_removals(client: Client, application: str, first: Iterable[Entry], *, dry_run: bool) -> None:
    """Ask before credentials are removed. Each row replaces all credentials of a mapping, even if it has only a new password."""
    removed: set[str] = set()
    for entry in first:
        body = {name: value for name, value in entry.mapping.items() if name != "principal"}
        path = path_of("applications", application, "mappings", entry.mapping["principal"]) + "?dry_run=true"
        with suppress(ProblemAnswer):  # the real load reports the same refusal later, with the line number
            removed.update(client.compute(path, body, MappingWritten, method="PUT").document.changes.removed)
    loss = f"remove {', '.join(sorted(removed))} from mappings of {application}, because the file gives them only other credentials"
    if removed and dry_run:
        warn(f"this would {loss}")
    elif removed:
        confirm_loss(loss)


def _format_of(file: Path) -> Format:
    suffix = file.suffix.lower()
    if suffix in WORKBOOKS:
        raise UsageRefused(f"{file} is a workbook; nothing was changed", next_step='save the sheet as "CSV UTF-8", and load that')
    if suffix == ".xml":
        raise UsageRefused(
            f"{file} is XML; nothing was changed",
            next_step="take a file of Enterprise Single Sign-On with: ssoctl original import FILE --accounts accounts.yml",
        )
    if suffix not in FORMATS:
        raise UsageRefused(f"the name of {file} does not say what is in it", next_step="add --format yaml, json or csv")
    return FORMATS[suffix]


def _refuse_unknown(encoding: str | None) -> None:
    try:
        "".encode(encoding or "utf-8")
    except LookupError:
        raise UsageRefused(f"--encoding {encoding} is not known", next_step="say cp1252, or cp1250 in Central Europe") from None


@contextmanager
def _opened(file: Path) -> Iterator[BinaryIO]:
    if file == STANDARD_INPUT:
        yield sys.stdin.buffer
        return
    try:
        stream = file.open("rb")
    except OSError as error:
        raise UsageRefused(f"cannot read {file}: {error.strerror}", next_step="name a file that you may read") from None
    with stream:
        if is_readable_by_others(file):
            warn(f"{file} can be read by others on this host, and holds credentials: chmod 600 {file}")
        yield stream


class _Run:
    def __init__(self, session: Session, application: str, file: Path, *, dry_run: bool) -> None:
        self._journal = session.journal
        self._client = session.client
        self._application = application
        self._file = file
        self._dry_run = dry_run
        self._digest = hashlib.sha256()
        self._progress = None if dry_run or file == STANDARD_INPUT else file.with_name(f"{file.name}.progress")
        self._began = time.monotonic()
        self.skipped = self._skip()
        self._loaded = 0
        self.principals = LongLook()
        # The first line that has a credential with a space or line end around it.
        self.spaced = 0
        self.total = Loaded(created=0, changed=0, unchanged=0)

    @property
    def seconds(self) -> float:
        return time.monotonic() - self._began

    def _skip(self) -> int:
        """How many mappings at the beginning of the file are loaded already."""
        if self._progress is None:
            return 0
        try:
            self._before = msgspec.json.decode(self._progress.read_bytes(), type=Progress)
        except FileNotFoundError:
            if not os.access(self._progress.parent, os.W_OK | os.X_OK):
                warn(f"{self._progress} cannot be written: after an interruption, the load starts from the beginning")
                self._progress = None
            return 0
        except (OSError, *UNREADABLE):
            raise self._other_progress("is not readable as what this command writes") from None
        if (self._before.format, self._before.application) != (PROGRESS_FORMAT, self._application):
            raise self._other_progress("is of another application")
        return self._before.loaded

    def _other_progress(self, what: str) -> UsageRefused:
        return UsageRefused(
            f"{self._progress} {what}; nothing was changed",
            next_step="remove it to load the whole file: mappings that are equal are left as they are",
        )

    def load(self, source: Iterable[Entry], stream: BinaryIO, advance: Advance) -> None:
        place = stream.tell if self._file != STANDARD_INPUT else lambda: 0
        try:
            batches = _batches(self._after_skipped(source))
            # Do not read ahead from a pipe: its writer may be slow, and would delay the report of an error.
            for batch in batches if self._file == STANDARD_INPUT else _one_ahead(batches):
                self._load(batch)
                advance(place(), self._loaded)
        except BadLine as bad:
            raise UsageRefused(
                f"{self._file}:{bad.line}: {bad.what}", conditions=self._so_far(), next_step="fix that line and run it again"
            ) from None
        if self._progress is not None:
            self._progress.unlink(missing_ok=True)

    def _after_skipped(self, source: Iterable[Entry]) -> Iterator[Entry]:
        number = 0
        for number, entry in enumerate(source, 1):
            if number <= self.skipped:
                self._note(entry)
                if number == self.skipped and self._digest.hexdigest() != self._before.sha256:
                    raise self._other_progress(f"is of other mappings than the first {self.skipped} of this file")
                continue
            yield entry
        if number < self.skipped:
            raise self._other_progress(f"is of {self.skipped} mappings, and this file has {number}")

    def _note(self, entry: Entry) -> None:
        self._digest.update(msgspec.json.encode(entry.mapping))

    def _load(self, batch: list[Entry]) -> None:
        path = path_of("applications", self._application, "mappings", "load") + ("?dry_run=true" if self._dry_run else "")
        body = {"mappings": [entry.mapping for entry in batch]}
        look = f"ssoctl mapping list {self._application}"
        try:
            if self._dry_run:
                loaded = self._client.compute(path, body, Loaded).document
            else:
                act = Act(f"lines {batch[0].line} and following of {self._file}, {len(batch)} mappings, were loaded", look)
                loaded = self._client.act("POST", path, body, Loaded, act).document
        except ProblemAnswer as problem:
            raise self._located(problem, batch) from None
        except CliError as error:
            error.conditions = (*error.conditions, *self._so_far())
            raise
        self.total = Loaded(
            created=self.total.created + loaded.created,
            changed=self.total.changed + loaded.changed,
            unchanged=self.total.unchanged + loaded.unchanged,
        )
        self._loaded += len(batch)
        self.principals.take(entry.mapping["principal"] for entry in batch)
        for entry in batch:
            self._note(entry)
            if not self.spaced and any(map(is_spaced, (entry.mapping.get("credentials") or {}).values())):
                self.spaced = entry.line
        if not self._dry_run:
            # After an interruption, report one line for all batches together.
            self._journal.done[:] = [Act(f"{self._loaded + self.skipped} mappings of {self._file} are loaded", look)]
        if self._progress is not None:
            done = Progress(PROGRESS_FORMAT, self._application, self._loaded + self.skipped, self._digest.hexdigest())
            with prepared(self._progress, msgspec.json.encode(done)) as path_of_progress:
                publish(path_of_progress, self._progress)

    def _so_far(self) -> list[str]:
        loaded = self._loaded + self.skipped
        if self._dry_run or not loaded:
            return ["nothing was changed"]
        goes_on = "" if self._progress is None else "; the same command continues after them"
        return [f"the {loaded} mappings before it are loaded{goes_on}"]

    def _located(self, problem: ProblemAnswer, batch: list[Entry]) -> ProblemAnswer:
        """The refusal, with the line number of each mapping in it."""
        lines = {entry.mapping["principal"]: entry.line for entry in batch}
        located = []
        for condition in problem.conditions:
            principal = next((each for each in lines if condition.startswith(f"{each}: ")), None)
            located.append(f"{self._file}:{lines[principal]}: {condition}" if principal else condition)
        at = _AT.search(problem.what)
        if at and int(at[1]) < len(batch):
            located.append(f"{self._file}:{batch[int(at[1])].line}: this mapping")
        first, last = batch[0].line, batch[-1].line
        return ProblemAnswer(
            f"of the mappings in lines {first} to {last} none was loaded: {problem.what}",
            name=problem.name,
            status=problem.status,
            next_step=problem.next_step,
            conditions=[*located, *self._so_far()],
            tracking_id=problem.tracking_id,
        )


def _batches(source: Iterable[Entry]) -> Iterator[list[Entry]]:
    batch: list[Entry] = []
    characters = 0
    for entry in source:
        batch.append(entry)
        characters += sum(map(len, (entry.mapping.get("credentials") or {}).values()))
        if len(batch) == BATCH or characters > BATCH_CHARACTERS:
            yield batch
            batch, characters = [], 0
    if batch:
        yield batch


def _one_ahead(batches: Iterator[list[Entry]]) -> Iterator[list[Entry]]:
    """The same batches. The next one is read while one is being loaded."""
    with ThreadPoolExecutor(1) as reader:
        ahead = reader.submit(next, batches, None)
        while (batch := ahead.result()) is not None:
            ahead = reader.submit(next, batches, None)
            yield batch
