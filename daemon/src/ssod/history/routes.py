"""Routes for the history: versions, rollback, undelete and destroy."""

import re
from datetime import UTC, datetime
from typing import Annotated, Any

import msgspec

from ssod.api.handler import Request
from ssod.api.requests import DestroyBody, Empty, RollbackApplicationBody, RollbackBody, UndeleteApplicationBody, VersionNumber
from ssod.api.response import Response
from ssod.api.route_spec import APPLICATION_ERRORS, DRY_RUN_PARAMETER, WRITE_ERRORS, ErrorClasses, QueryParameter
from ssod.api.routing import RouteGroup, route
from ssod.applications.config_routes import REVEAL_PARAMETER, encode_config_answer
from ssod.core.durations import format_precise_timestamp
from ssod.core.history import ChangeRecord, EntryKind, split_page
from ssod.core.limits import MAX_BATCH_ENTRIES
from ssod.core.namesakes import END_OF_TIME
from ssod.db.clock import from_microseconds, to_microseconds
from ssod.errors import (
    ApplicationNotFound,
    ConfigNotFound,
    ExternalIdTaken,
    InvalidValue,
    MalformedRequest,
    MappingNotFound,
    RollbackRefused,
    SsodError,
    VersionConflict,
    VersionNotFound,
    WouldLoseData,
)
from ssod.history.application_rollback import ApplicationRollback, RollbackPage
from ssod.history.repository import Entry
from ssod.history.restorer import RestoredEntry
from ssod.history.service import HistoryService
from ssod.schemas import history as schemas
from ssod.schemas.applications import Config
from ssod.schemas.base import Name

_CONFIG, _MAPPING = "/v1/applications/{application}/config/{config}", "/v1/applications/{application}/mappings/{principal}"
_CONFIG_ERRORS, _MAPPING_ERRORS = (
    (ApplicationNotFound, ConfigNotFound, InvalidValue),
    (ApplicationNotFound, MappingNotFound, InvalidValue),
)
_RESTORE_ERRORS: ErrorClasses = (VersionNotFound, RollbackRefused, *WRITE_ERRORS)
_DESTROY_ERRORS = (VersionNotFound, RollbackRefused, VersionConflict)
_APPLICATION_RESTORE_ERRORS: ErrorClasses = (ApplicationNotFound, RollbackRefused, WouldLoseData, ExternalIdTaken, *WRITE_ERRORS)
_DRY_RUN = (DRY_RUN_PARAMETER,)

_LAST_DATE = to_microseconds(datetime.max.replace(tzinfo=UTC))
_SINCE = QueryParameter("since", Annotated[datetime, msgspec.Meta(tz=True)], "Only changes from this time on.")
# A number in `since` means seconds since 1970, unless it looks like a date, as 2026, 2026.11 and 20261123 do.
_DATE = re.compile(r"(19|20)\d\d(\.?\d\d?){0,2}")
_APPLICATION = QueryParameter("application", Name, "Only the changes of this application.")
_AFTER = QueryParameter("after", Annotated[str, msgspec.Meta(pattern="^[0-9]{1,18}$")], "The `next` of the page before.")
_LIMIT = QueryParameter("limit", Annotated[int, msgspec.Meta(ge=1, le=MAX_BATCH_ENTRIES)], "How many at most.")


class HistoryRoutes(RouteGroup):
    def __init__(self, history: HistoryService, applications: ApplicationRollback) -> None:
        self._history = history
        self._applications = applications

    @route(
        "GET",
        "/v1/changes",
        "List who has changed what, without values",
        "read history",
        query=(_SINCE, _APPLICATION, _AFTER, _LIMIT),
        problems=(ApplicationNotFound, InvalidValue),
    )
    async def list_changes(self, request: Request) -> schemas.RecordedChanges:
        since, application, after, limit = (
            _parse(request.query.get(each.name), each.name, each.kind) for each in (_SINCE, _APPLICATION, _AFTER, _LIMIT)
        )
        limit = limit or MAX_BATCH_ENTRIES
        until = END_OF_TIME if after is None else int(after)
        records = await self._history.changes(request.call, application, to_microseconds(since) if since else 0, until, limit + 1)
        page, following = split_page(records, limit)
        return schemas.RecordedChanges(
            changes=[_change_answer(each) for each in page], next=None if following is None else str(following)
        )

    @route(
        "GET", f"{_CONFIG}/history", "List the versions of a configuration, without values", "read history", problems=_CONFIG_ERRORS
    )
    async def config_history(self, request: Request) -> schemas.History:
        return await self._list_versions(request, "config")

    @route(
        "GET",
        f"{_CONFIG}/versions/{{version}}",
        "Read a version of a configuration; audited",
        "read old versions",
        answer=Config,
        query=(REVEAL_PARAMETER,),
        problems=(*APPLICATION_ERRORS, *_CONFIG_ERRORS, VersionNotFound),
    )
    async def get_config_version(self, request: Request) -> Response:
        application, name, version = request.path
        number = _parse(version, "the version", VersionNumber, InvalidValue)
        return Response(
            encode_config_answer(
                await self._history.get_config_version(request.call, application, name, number, reveal=request.query_flag("reveal"))
            )
        )

    @route(
        "POST",
        f"{_CONFIG}/rollback",
        "Make a new version of a configuration from an old one",
        "change configuration",
        query=_DRY_RUN,
        problems=(*_CONFIG_ERRORS, *_RESTORE_ERRORS),
    )
    async def roll_back_config(self, request: Request, body: RollbackBody) -> schemas.RestoredEntry:
        return await self._roll_back(request, "config", body)

    @route(
        "POST",
        f"{_CONFIG}/undelete",
        "Bring back a deleted configuration",
        "change configuration",
        query=_DRY_RUN,
        problems=(*_CONFIG_ERRORS, *_RESTORE_ERRORS),
    )
    async def undelete_config(self, request: Request, _body: Empty) -> schemas.RestoredEntry:
        return await self._undelete(request, "config")

    @route(
        "POST",
        f"{_CONFIG}/destroy",
        "Remove old versions of a configuration for good",
        "change configuration",
        query=_DRY_RUN,
        problems=(*_CONFIG_ERRORS, *_DESTROY_ERRORS),
    )
    async def destroy_config_versions(self, request: Request, body: DestroyBody) -> schemas.Destroyed:
        return await self._destroy(request, "config", body)

    @route(
        "GET",
        f"{_MAPPING}/history",
        "List the versions of a mapping, without credentials",
        "read history",
        problems=_MAPPING_ERRORS,
    )
    async def mapping_history(self, request: Request) -> schemas.History:
        return await self._list_versions(request, "mapping")

    @route(
        "POST",
        f"{_MAPPING}/rollback",
        "Make a new version of a mapping from an old one",
        "manage mappings",
        query=_DRY_RUN,
        problems=(*_MAPPING_ERRORS, *_RESTORE_ERRORS, ExternalIdTaken),
    )
    async def roll_back_mapping(self, request: Request, body: RollbackBody) -> schemas.RestoredEntry:
        return await self._roll_back(request, "mapping", body)

    @route(
        "POST",
        f"{_MAPPING}/undelete",
        "Bring back a deleted mapping",
        "manage mappings",
        query=_DRY_RUN,
        problems=(*_MAPPING_ERRORS, *_RESTORE_ERRORS, ExternalIdTaken),
    )
    async def undelete_mapping(self, request: Request, _body: Empty) -> schemas.RestoredEntry:
        return await self._undelete(request, "mapping")

    @route(
        "POST",
        f"{_MAPPING}/destroy",
        "Remove old versions of a mapping for good",
        "manage mappings",
        query=_DRY_RUN,
        problems=(*_MAPPING_ERRORS, *_DESTROY_ERRORS),
    )
    async def destroy_mapping_versions(self, request: Request, body: DestroyBody) -> schemas.Destroyed:
        return await self._destroy(request, "mapping", body)

    @route(
        "POST",
        "/v1/applications/{application}/rollback",
        "Bring an application and its data back to a time, page by page",
        "change configuration",
        query=_DRY_RUN,
        problems=_APPLICATION_RESTORE_ERRORS,
    )
    async def roll_back_application(self, request: Request, body: RollbackApplicationBody) -> schemas.RestoredApplication:
        time, dry_run = min(max(0, to_microseconds(body.to)), _LAST_DATE), request.query_flag("dry_run")
        return _page_answer(await self._applications.run_page(request.call, request.path[0], time, body.after, dry_run=dry_run))

    @route(
        "POST",
        "/v1/applications/{application}/undelete",
        "Bring back a deleted application with its data, page by page",
        "change application",
        query=_DRY_RUN,
        problems=_APPLICATION_RESTORE_ERRORS,
    )
    async def undelete_application(self, request: Request, body: UndeleteApplicationBody) -> schemas.RestoredApplication:
        dry_run = request.query_flag("dry_run")
        return _page_answer(await self._applications.run_page(request.call, request.path[0], None, body.after, dry_run=dry_run))

    async def _list_versions(self, request: Request, kind: EntryKind) -> schemas.History:
        application, entry, versions = await self._history.history(request.call, _entry(request, kind))
        answers = [
            schemas.HistoryVersion(
                version=each.number,
                state=each.state,
                written=each.written and _change_answer(each.written),
                deleted=each.deleted and _change_answer(each.deleted),
                destroyed=each.destroyed and _change_answer(each.destroyed),
            )
            for each in versions
        ]
        return schemas.History(application=application.name, name=entry.name, limits=application.history, versions=answers)

    async def _roll_back(self, request: Request, kind: EntryKind, body: RollbackBody) -> schemas.RestoredEntry:
        entry, dry_run = _entry(request, kind), request.query_flag("dry_run")
        return _restored_answer(await self._history.rollback(request.call, entry, body.to, body.if_version, dry_run=dry_run))

    async def _undelete(self, request: Request, kind: EntryKind) -> schemas.RestoredEntry:
        return _restored_answer(
            await self._history.undelete(request.call, _entry(request, kind), dry_run=request.query_flag("dry_run"))
        )

    async def _destroy(self, request: Request, kind: EntryKind, body: DestroyBody) -> schemas.Destroyed:
        result = await self._history.destroy(
            request.call, _entry(request, kind), body.versions, dry_run=request.query_flag("dry_run")
        )
        return schemas.Destroyed(
            destroyed=result.destroyed, same_values=result.same_values, same_pending_values=result.same_pending_values
        )


def _entry(request: Request, kind: EntryKind) -> Entry:
    return Entry(request.path[0], kind, request.path[1])


def _parse(text: str | None, name: str, kind: Any, refusal: type[SsodError] = MalformedRequest) -> Any:
    try:
        return None if text is None else msgspec.convert(text, kind, strict=kind is _SINCE.kind and bool(_DATE.fullmatch(text)))
    except (msgspec.ValidationError, UnicodeError) as error:
        raise refusal(f"{name} is not valid: {error}") from None


def _change_answer(record: ChangeRecord) -> schemas.RecordedChange:
    return schemas.RecordedChange(
        time=format_precise_timestamp(from_microseconds(record.made_at)),
        application=record.application,
        kind=record.kind,
        name=record.name,
        action=record.action,
        version=record.version,
        restored=record.restored,
        caller=record.caller,
        server=record.server,
        fields=list(record.fields),
        removed=list(record.removed),
        written_back_at=record.origin and format_precise_timestamp(from_microseconds(record.at)),
        former_version=record.first_version if record.first_version != record.version else None,
    )


def _restored_answer(entry: RestoredEntry) -> schemas.RestoredEntry:
    step = entry.step
    return schemas.RestoredEntry(
        kind=entry.kind,
        name=step.name,
        action=step.action,
        restored=step.target or None,
        version=entry.version,
        fields=list(step.fields),
        left_out=list(step.left_out),
        problem=step.problem,
        warning=step.warning,
    )


def _page_answer(page: RollbackPage) -> schemas.RestoredApplication:
    entries = [_restored_answer(each) for each in page.entries]
    return schemas.RestoredApplication(changes=page.changes, problems=page.problems, entries=entries, next=page.next)
