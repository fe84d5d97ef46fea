"""Routes that make this server the master, or end its mastership."""

from ssod.api.handler import Request
from ssod.api.requests import ActivateBody, DeactivateBody
from ssod.api.routing import RouteGroup, route
from ssod.errors import (
    ActivationRefused,
    InvalidValue,
    MastershipUnconfirmed,
    NoKeyring,
    StaleEpoch,
)
from ssod.failover.mastership import MastershipService
from ssod.failover.repair import RepairService
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas.master import Activated, Deactivated
from ssod.servers.answers import notice_answer


class MasterRoutes(ServiceBase, RouteGroup):
    def __init__(self, context: ServiceContext, mastership: MastershipService, repair: RepairService) -> None:
        super().__init__(context)
        self._mastership = mastership
        self._repair = repair

    @route(
        "POST",
        "/v1/master/activate",
        "Make this server the master",
        "manage master",
        problems=(ActivationRefused, StaleEpoch, MastershipUnconfirmed, InvalidValue, NoKeyring),
    )
    async def activate(self, request: Request, body: ActivateBody) -> Activated:
        changed, notices = await self._repair.activate_and_repair(
            request.call, body.expected_epoch, dry_run=body.dry_run, after_restore=body.after_restore
        )
        return Activated(
            changed=changed,
            master=self._node.state.master,
            epoch=self._node.state.epoch,
            servers=[notice_answer(each) for each in notices],
        )

    @route("POST", "/v1/master/deactivate", "End the mastership of this server", "manage master", problems=(StaleEpoch,))
    async def deactivate(self, request: Request, body: DeactivateBody) -> Deactivated:
        result = await self._mastership.deactivate(request.call, dry_run=body.dry_run)
        return Deactivated(changed=result.changed, epoch=result.epoch, recorded=result.recorded)
