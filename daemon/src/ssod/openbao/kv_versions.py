"""Deletes, undeletes and destroys versions in the KV engines. Clients expect success even if a version is absent."""

from contextlib import suppress

from ssod.api.handler import Request
from ssod.api.route_spec import APPLICATION_ERRORS, WRITE_ERRORS
from ssod.api.routing import route
from ssod.applications.config_writer import ConfigWriter
from ssod.errors import ConfigNotFound, RollbackRefused, VersionNotFound
from ssod.history.repository import Entry
from ssod.history.service import HistoryService
from ssod.openbao import schemas
from ssod.openbao.kv_engine import KvEngineRoutes


class OpenBaoKvVersionRoutes(KvEngineRoutes):
    def __init__(self, writer: ConfigWriter, history: HistoryService) -> None:
        self._writer = writer
        self._history = history

    @route(
        "DELETE",
        "/v1/kv/{application}/data/{config}",
        "Delete the current version of a configuration, if there is one",
        "change configuration",
        problems=APPLICATION_ERRORS,
    )
    async def delete(self, request: Request) -> None:
        application, name = request.path
        with suppress(ConfigNotFound):
            await self._writer.delete(request.call, application, name, dry_run=False)

    @route(
        "POST",
        "/v1/kv/{application}/delete/{config}",
        "Delete versions of a configuration",
        "change configuration",
        problems=APPLICATION_ERRORS,
    )
    async def delete_versions(self, request: Request, body: schemas.VersionsBody) -> None:
        application, name = request.path
        with suppress(ConfigNotFound):
            current = await self._writer.delete(request.call, application, name, dry_run=True)
            if current in body.numbers:
                await self._writer.delete(request.call, application, name, dry_run=False, version=current)
        # This comes second, so that it finds a version that another write has just replaced.
        with suppress(ConfigNotFound):
            await self._history.mark_old_config_versions(request.call, _entry(request), body.numbers, deleted=True)

    @route(
        "POST",
        "/v1/kv/{application}/undelete/{config}",
        "Bring back deleted versions of a configuration",
        "change configuration",
        problems=(*APPLICATION_ERRORS, *WRITE_ERRORS, RollbackRefused, VersionNotFound),
    )
    async def undelete_versions(self, request: Request, body: schemas.VersionsBody) -> None:
        with suppress(ConfigNotFound):
            await self._history.mark_old_config_versions(request.call, _entry(request), body.numbers, deleted=False)
            newest = (await self._history.config_versions(request.call, *request.path)).versions[0]
            if newest.number in body.numbers and newest.state in {"deleted", "unreadable"}:
                await self._history.undelete(request.call, _entry(request), dry_run=False)

    @route(
        "POST",
        "/v1/kv/{application}/destroy/{config}",
        "Remove versions of a configuration for good",
        "change configuration",
        problems=APPLICATION_ERRORS,
    )
    async def destroy_versions(self, request: Request, body: schemas.VersionsBody) -> None:
        with suppress(ConfigNotFound):
            await self._history.destroy(request.call, _entry(request), body.numbers, dry_run=False, like_openbao=True)

    @route(
        "DELETE",
        "/v1/kv/{application}/metadata/{config}",
        "Remove all versions of a configuration for good",
        "change configuration",
        problems=APPLICATION_ERRORS,
    )
    async def destroy_all_versions(self, request: Request) -> None:
        with suppress(ConfigNotFound):
            await self._history.destroy(request.call, _entry(request), None, dry_run=False, like_openbao=True)


def _entry(request: Request) -> Entry:
    application, name = request.path
    return Entry(application, "config", name)
