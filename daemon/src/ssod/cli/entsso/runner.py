"""Carries out the plan of an import from Enterprise Single Sign-On. Finished steps are kept. The next run continues after them."""

import codecs
import csv
import io
from collections.abc import Iterable, Iterator, Mapping
from itertools import chain
from pathlib import Path

import msgspec

from ssod.cli.common.client import api_path
from ssod.cli.common.errors import UsageError
from ssod.cli.common.progress import ProgressCallback
from ssod.cli.common.session import CliSession
from ssod.cli.common.steps import ChangeStep
from ssod.cli.data.export import ImportRun
from ssod.cli.entsso.plan import Document, Plan, PlannedConfigWrite
from ssod.cli.formats.export_format import ExportFileItem
from ssod.cli.formats.import_batches import split_import_batches
from ssod.core.limits import MAX_BATCH_ENTRIES
from ssod.entsso.principals import DesiredMapping
from ssod.schemas.access import RoleWritten
from ssod.schemas.applications import ApplicationWritten, Config, ConfigWritten
from ssod.schemas.mappings import Loaded
from ssod.system.disk import write_atomically

IMPORT_SOURCE_LABEL = "the ENTSSO files"


class _PlanAsExportEntries:
    """New applications and mappings, in the form of `ssoctl export`."""

    disabled: frozenset[bytes] = frozenset()
    applications: Mapping[str, msgspec.Raw] = {}

    def __init__(self, plan: Plan) -> None:
        self._plan = plan

    def iter_applications_first(self) -> Iterator[ExportFileItem]:
        yield from (ExportFileItem(0, "applications", each) for each in self._plan.created)
        yield from (ExportFileItem(0, "mappings", _mapping_to_export_entry(each)) for each in self._plan.mappings)


def _mapping_to_export_entry(each: DesiredMapping) -> Document:
    """A mapping without credentials, in the form of `ssoctl export`. It is enabled, so it works as soon as it has credentials."""
    return {
        "application": each.application,
        "principal": each.principal,
        "external_id": each.external_id,
        "position": each.position,
        "ciphertexts": {},
    }


class ImportPlanRunner:
    def __init__(self, session: CliSession, plan: Plan, advance: ProgressCallback) -> None:
        self._client = session.client
        self._session = session
        self._plan = plan
        self._advance = advance
        self._done = 0

    def run(self) -> None:
        for role, members in self._plan.roles.items():
            step = ChangeStep(f"members of {role} were added", "ssoctl role list")
            self._client.send_change("PUT", api_path("roles", role), {"members": members}, RoleWritten, step)
            self._report_progress(1)
        for name, document in self._plan.changed.items():
            step = ChangeStep(f"application {name} was changed", f"ssoctl application show {name}")
            self._client.send_change("PUT", api_path("applications", name), document, ApplicationWritten, step)
            self._report_progress(1)
        importer = ImportRun(self._session, IMPORT_SOURCE_LABEL, dry_run=False)
        for batch in split_import_batches(_PlanAsExportEntries(self._plan), None):
            importer.import_batch(batch)
            self._report_progress(batch.size)
        for name, mappings in self._plan.changed_mappings.items():
            for start in range(0, len(mappings), MAX_BATCH_ENTRIES):
                self._change_mappings(name, mappings[start : start + MAX_BATCH_ENTRIES])
        for config in self._plan.configs:
            self._put_config(config)
        importer.require_nothing_withheld("to give them, run the command again with --replace")

    def _report_progress(self, steps: int) -> None:
        self._done += steps
        self._advance(self._done, self._done)

    def _change_mappings(self, application: str, mappings: list[DesiredMapping]) -> None:
        """Change these mappings, and keep their credentials."""
        body = {"mappings": [{"principal": e.principal, "external_id": e.external_id, "position": e.position} for e in mappings]}
        step = ChangeStep(f"{len(mappings)} mappings of {application} were changed", f"ssoctl mapping list {application}")
        self._client.send_change("POST", api_path("applications", application, "mappings", "load"), body, Loaded, step)
        self._report_progress(len(mappings))

    def _put_config(self, config: PlannedConfigWrite) -> None:
        path = api_path("applications", config.application, "config", config.name)
        values = config.values
        if config.keeps_other_values:
            values = self._client.get(path + "?reveal=true", Config).document.properties | values
        step = ChangeStep(
            f"configuration {config.application}/{config.name} was written",
            f"ssoctl config get {config.application} {config.name}",
        )
        self._client.send_change("PUT", path, {"properties": values, "if_version": config.version}, ConfigWritten, step)
        self._report_progress(1)


def write_credential_templates(directory: Path, plan: Plan) -> list[Path]:
    """For each application that has mappings without credentials, write a CSV file for `mapping load`. Existing files are not
    changed.
    """
    incomplete = {name: each for name, each in plan.without_credentials.items() if each and plan.fields.get(name)}
    tables = {directory / f"{name}.csv": name for name in incomplete}
    new = {path: name for path, name in tables.items() if not path.exists()}
    try:
        _write_csv_templates(new, plan.fields, incomplete)
    except OSError as error:
        raise UsageError(
            f"everything is imported, but the tables for credentials cannot be written into {directory}: {error.strerror}",
            next_step="name another directory with --tables, and run it again",
        ) from None
    return list(new)


def _write_csv_templates(
    new: Mapping[Path, str], fields: Mapping[str, list[str]], incomplete: Mapping[str, list[DesiredMapping]]
) -> None:
    for path, name in new.items():
        path.parent.mkdir(mode=0o700, exist_ok=True)
        # Do not flush each file to the disk: there may be thousands, and another run writes missing ones.
        write_atomically(path, _render_credentials_csv(fields[name], incomplete[name]), sync=False)


def _render_credentials_csv(fields: list[str], mappings: Iterable[DesiredMapping]) -> Iterator[bytes]:
    rows: Iterator[list[object]] = (
        [each.principal, each.external_id, each.position, *("" for _unused in fields)] for each in mappings
    )
    yield codecs.BOM_UTF8  # without it, spreadsheets would use the code page of their host
    header: list[object] = ["principal", "external_id", "position", *fields]
    for row in chain([header], rows):
        line = io.StringIO()
        csv.writer(line).writerow(row)
        yield line.getvalue().encode()
