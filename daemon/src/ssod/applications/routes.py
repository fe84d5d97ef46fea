"""Routes for applications."""

from typing import Any

import msgspec

from ssod.api.handler import Request
from ssod.api.requests import ApplicationBody
from ssod.api.route_spec import (
    DRY_RUN_PARAMETER,
    OPEN_TO_ANYBODY,
    QueryParameter,
)
from ssod.api.routing import RouteGroup, route
from ssod.applications.plan import ApplicationSpec, describe_unfinished_deletion
from ssod.applications.service import ApplicationService
from ssod.core.ha.hints import HINT_FINISH_DELETION
from ssod.db.records import Application
from ssod.errors import (
    ApplicationIncomplete,
    ApplicationInUse,
    ApplicationNotFound,
    DatabaseUnavailable,
    InvalidValue,
    VersionConflict,
    WouldLoseData,
)
from ssod.schemas import applications as schemas

DELETE_WITH_DATA_PARAMETER = QueryParameter("with_data", bool, "Delete its configurations and mappings with it.")


class ApplicationRoutes(RouteGroup):
    def __init__(self, applications: ApplicationService) -> None:
        self._applications = applications

    @route(
        "GET", "/v1/applications", "List the applications that the caller may see", OPEN_TO_ANYBODY, problems=(DatabaseUnavailable,)
    )
    async def list_applications(self, request: Request) -> schemas.Applications:
        applications = await self._applications.list_visible(request.call.caller)
        return schemas.Applications(applications=[_application_answer(each) for each in applications])

    @route("GET", "/v1/applications/{application}", "Show an application", "read application", problems=(ApplicationNotFound,))
    async def show_application(self, request: Request) -> schemas.Application:
        return _application_answer(await self._applications.get(request.call, request.path[0]))

    @route(
        "PUT",
        "/v1/applications/{application}",
        "Create or change an application",
        "change application users",
        query=(DRY_RUN_PARAMETER,),
        problems=(VersionConflict, WouldLoseData, ApplicationIncomplete, InvalidValue),
    )
    async def put_application(self, request: Request, body: ApplicationBody) -> schemas.ApplicationWritten:
        application, plan = await self._applications.put(
            request.call,
            ApplicationSpec(
                request.path[0],
                body.description,
                body.contact,
                tuple(body.administrators),
                tuple(body.users),
                tuple(body.fields),
                body.enabled,
                body.type,
                _given_members(body.flags),
                _given_members(body.history),
            ),
            body.if_version,
            accept_loss=body.data_loss == "accept",
            dry_run=request.query_flag("dry_run"),
        )
        return schemas.ApplicationWritten(**msgspec.structs.asdict(_application_answer(application)), plan=plan)

    @route(
        "DELETE",
        "/v1/applications/{application}",
        "Delete an application",
        "change application",
        query=(DELETE_WITH_DATA_PARAMETER, DRY_RUN_PARAMETER),
        problems=(ApplicationNotFound, ApplicationInUse),
    )
    async def delete_application(self, request: Request) -> schemas.ApplicationDeleted:
        destroys = await self._applications.delete(
            request.call, request.path[0], with_data=request.query_flag("with_data"), dry_run=request.query_flag("dry_run")
        )
        return schemas.ApplicationDeleted(destroys=destroys)


def _given_members(body: msgspec.Struct) -> dict[str, Any]:
    return {name: value for name, value in msgspec.structs.asdict(body).items() if value is not None}


def _application_answer(application: Application) -> schemas.Application:
    return schemas.Application(
        name=application.name,
        description=application.description,
        contact=application.contact,
        enabled=application.enabled,
        administrators=list(application.administrators),
        users=list(application.users),
        fields=list(application.fields),
        version=application.version,
        type=application.type,
        flags=application.flags,
        history=application.history,
        unfinished_deletion=f"{describe_unfinished_deletion(application)}: {HINT_FINISH_DELETION}"
        if application.deleting
        else msgspec.UNSET,
    )
