"""Carries out the plan of an import from Enterprise Single Sign-On. Finished steps are kept. The next run continues after them."""

from __future__ import annotations

import codecs
import csv
import io
import os
from collections.abc import Iterable, Iterator, Mapping
from itertools import chain
from pathlib import Path

import msgspec

from ssod.cli.common.client import path_of
from ssod.cli.common.errors import UsageRefused
from ssod.cli.common.files import temporary_name
from ssod.cli.common.progress import Advance
from ssod.cli.common.responses import ApplicationWritten
from ssod.cli.common.session import Session
from ssod.cli.common.steps import Act
from ssod.cli.data.export import Import
from ssod.cli.entsso.plan import ConfigPlan, Document, Plan
from ssod.cli.formats.import_batches import parts
from ssod.cli.formats.yaml_stream import Item
from ssod.core.limits import BATCH
from ssod.entsso.principals import PersonMapping
from ssod.schemas.access import RoleWritten
from ssod.schemas.applications import Config, ConfigWritten
from ssod.schemas.mappings import Loaded

SOURCE = "the original"


class _Entries:
    """New applications and mappings, in the form of `ssoctl export`."""

    disabled: frozenset[bytes] = frozenset()
    applications: Mapping[str, msgspec.Raw] = {}

    def __init__(self, plan: Plan) -> None:
        self._plan = plan

    def in_order(self) -> Iterator[Item]:
        yield from (Item(0, "applications", each) for each in self._plan.created)
        yield from (Item(0, "mappings", _mapping(each)) for each in self._plan.mappings)


def _mapping(each: PersonMapping) -> Document:
    """A mapping without credentials, in the form of `ssoctl export`. It is enabled, so it works as soon as it has credentials."""
    return {
        "application": each.application,
        "principal": each.principal,
        "external_id": each.external_id,
        "position": each.position,
        "ciphertexts": {},
    }


class Run:
    def __init__(self, session: Session, plan: Plan, advance: Advance) -> None:
        self._client = session.client
        self._session = session
        self._plan = plan
        self._advance = advance
        self._done = 0

    def carry_out(self) -> None:
        for role, members in self._plan.roles.items():
            act = Act(f"members of {role} were added", "ssoctl role list")
            self._client.act("PUT", path_of("roles", role), {"members": members}, RoleWritten, act)
            self._told(1)
        for name, document in self._plan.changed.items():
            act = Act(f"application {name} was changed", f"ssoctl application show {name}")
            self._client.act("PUT", path_of("applications", name), document, ApplicationWritten, act)
            self._told(1)
        run = Import(self._session, SOURCE, dry_run=False)
        for part in parts(_Entries(self._plan), None):
            run.take(part)
            self._told(part.size)
        for name, mappings in self._plan.moved.items():
            for start in range(0, len(mappings), BATCH):
                self._move(name, mappings[start : start + BATCH])
        for config in self._plan.configs:
            self._put(config)

    def _told(self, steps: int) -> None:
        self._done += steps
        self._advance(self._done, self._done)

    def _move(self, application: str, mappings: list[PersonMapping]) -> None:
        """Change these mappings, and keep their credentials."""
        body = {"mappings": [{"principal": e.principal, "external_id": e.external_id, "position": e.position} for e in mappings]}
        act = Act(f"{len(mappings)} mappings of {application} were changed", f"ssoctl mapping list {application}")
        self._client.act("POST", path_of("applications", application, "mappings", "load"), body, Loaded, act)
        self._told(len(mappings))

    def _put(self, config: ConfigPlan) -> None:
        path = path_of("applications", config.application, "config", config.name)
        values = config.values
        if config.kept:
            values = self._client.read(path + "?reveal=true", Config).document.properties | values
        act = Act(
            f"configuration {config.application}/{config.name} was written",
            f"ssoctl config get {config.application} {config.name}",
        )
        self._client.act("PUT", path, {"properties": values, "if_version": config.version}, ConfigWritten, act)
        self._told(1)


def write_tables(directory: Path, plan: Plan) -> list[Path]:
    """For each application that has mappings without credentials, write a CSV file for `mapping load`. Existing files are not
    changed.
    """
    wanted = {name: each for name, each in plan.without_credentials.items() if each and plan.fields.get(name)}
    tables = {directory / f"{name}.csv": name for name in wanted}
    new = {path: name for path, name in tables.items() if not path.exists()}
    try:
        _write(new, plan.fields, wanted)
    except OSError as error:
        raise UsageRefused(
            f"everything is imported, but the tables for credentials cannot be written into {directory}: {error.strerror}",
            next_step="name another directory with --tables, and run it again",
        ) from None
    return list(new)


def _write(new: Mapping[Path, str], fields: Mapping[str, list[str]], wanted: Mapping[str, list[PersonMapping]]) -> None:
    for path, name in new.items():
        path.parent.mkdir(mode=0o700, exist_ok=True)
        # Do not flush each file to the disk: there may be thousands, and another run writes missing ones.
        temporary = temporary_name(path)
        with open(os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as file:
            file.writelines(_table(fields[name], wanted[name]))
        temporary.rename(path)


def _table(fields: list[str], mappings: Iterable[PersonMapping]) -> Iterator[bytes]:
    rows: Iterator[list[object]] = ([each.principal, each.external_id, each.position, *("" for _ in fields)] for each in mappings)
    yield codecs.BOM_UTF8  # without it, spreadsheets would use the code page of their host
    heading: list[object] = ["principal", "external_id", "position", *fields]
    for row in chain([heading], rows):
        line = io.StringIO()
        csv.writer(line).writerow(row)
        yield line.getvalue().encode()
