"""The route that checks and adopts the rows of the SSO database."""

from ssod.api.handler import Request
from ssod.api.requests import AdoptBody
from ssod.api.routing import RouteGroup, route
from ssod.errors import InvalidValue, VersionConflict
from ssod.rights.adoption import AdoptionService
from ssod.schemas.rights import AdoptedRows


class RightsRoutes(RouteGroup):
    def __init__(self, adoption: AdoptionService) -> None:
        self._adoption = adoption

    @route(
        "POST",
        "/v1/rights/adopt",
        "Check a page of rows, and sign those that fail",
        "manage roles",
        problems=(InvalidValue, VersionConflict),
    )
    async def adopt(self, request: Request, body: AdoptBody) -> AdoptedRows:
        return await self._adoption.adopt_page(request.call, body.after, dry_run=body.dry_run)
