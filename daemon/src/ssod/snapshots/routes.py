"""Routes for snapshots, and those with which a standby gets its copies."""

from ssod.api.handler import Request
from ssod.api.requests import SnapshotPartBody
from ssod.api.route_spec import ENROLLED_SERVERS_ONLY, OPEN_TO_ANYBODY
from ssod.api.routing import RouteGroup, route
from ssod.core.snapshots import parse_snapshot_name
from ssod.errors import (
    DatabaseRolledBack,
    DatabaseUnavailable,
    InvalidValue,
    MastershipUnconfirmed,
    NoKeyring,
    NoMasterSecret,
    NotMaster,
    SnapshotFailed,
    SnapshotsOff,
    StaleEpoch,
)
from ssod.node.context import ServiceBase, ServiceContext
from ssod.node.peer_auth import PeerAuthenticator
from ssod.schemas import snapshots as schemas
from ssod.snapshots.receiver import SnapshotReceiver
from ssod.snapshots.service import SnapshotService

_MASTER_PROBLEMS = (SnapshotsOff, NotMaster, MastershipUnconfirmed)
_CREATE_PROBLEMS = (*_MASTER_PROBLEMS, StaleEpoch, NoMasterSecret, NoKeyring, DatabaseRolledBack, SnapshotFailed)
_PEER_PROBLEMS = (SnapshotsOff, NotMaster, SnapshotFailed)


class SnapshotRoutes(ServiceBase, RouteGroup):
    """`receiver` is None on a server that keeps no snapshots."""

    def __init__(self, context: ServiceContext, service: SnapshotService, receiver: SnapshotReceiver | None) -> None:
        super().__init__(context)
        self._service, self._receiver = service, receiver
        self._peer_auth = PeerAuthenticator(context)

    @route("POST", "/v1/snapshots", "Make a snapshot, and copy it to all places", "manage secret", problems=_CREATE_PROBLEMS)
    async def create(self, request: Request) -> schemas.SnapshotCreated:
        return await self._service.create(request.call)

    @route(
        "POST",
        "/v1/snapshots/release",
        "Accept that values have vanished, and let the kept snapshot expire",
        "manage secret",
        problems=_CREATE_PROBLEMS,
    )
    async def release(self, request: Request) -> schemas.SnapshotReleased:
        return await self._service.release(request.call)

    @route("GET", "/v1/snapshots", "The snapshots in each place", "manage secret", problems=_MASTER_PROBLEMS)
    async def list_snapshots(self, request: Request) -> schemas.SnapshotListing:
        return await self._service.list_snapshots(request.call)

    @route(
        "GET", "/v1/snapshots/status", "What each place has saved", OPEN_TO_ANYBODY, problems=(SnapshotsOff, DatabaseUnavailable)
    )
    async def status(self, _request: Request) -> schemas.SnapshotStatus:
        return await self._service.read_status()

    @route(
        "POST",
        "/v1/peer/snapshots",
        "Give a standby a part of a snapshot",
        ENROLLED_SERVERS_ONLY,
        body=SnapshotPartBody,
        problems=(*_PEER_PROBLEMS, InvalidValue),
    )
    async def receive_part(self, request: Request) -> schemas.SnapshotPartStored:
        receiver, part = await self._receiver_for_master(request), request.decode_body(SnapshotPartBody)
        name = parse_snapshot_name(part.name)
        if name is None or not name.belongs_to(self._node.environment_id):
            raise InvalidValue("this is not the name of a snapshot of this environment")
        return schemas.SnapshotPartStored(verified=await receiver.store_part(name, part.sha256, part.offset, part.content))

    @route("GET", "/v1/peer/snapshots", "The snapshots that a standby has", ENROLLED_SERVERS_ONLY, problems=_PEER_PROBLEMS)
    async def list_own(self, request: Request) -> schemas.SnapshotFiles:
        return schemas.SnapshotFiles(files=await (await self._receiver_for_master(request)).list_files())

    @route(
        "GET",
        "/v1/peer/snapshots/removal",
        "Why a standby has not removed old snapshots",
        ENROLLED_SERVERS_ONLY,
        problems=_PEER_PROBLEMS,
    )
    async def read_removal(self, request: Request) -> schemas.SnapshotRemoval:
        return schemas.SnapshotRemoval(error=(await self._receiver_for_master(request)).removal_error)

    async def _receiver_for_master(self, request: Request) -> SnapshotReceiver:
        """Only the master may write here. Otherwise, any server could displace the good snapshots."""
        sender = await self._peer_auth.authenticate(request)
        view = self._node.view  # the database names the master without a signature, but the enrolments are signed
        if sender != self._node.state.master or not (view.may_get_keyring(sender) and view.enrolled[sender].may_become_master):
            raise NotMaster(f"{self._node.state.server} takes snapshots only from its master, {self._node.state.master or 'none'}")
        if self._receiver is None:
            raise SnapshotsOff(f"{self._node.state.server} is not configured to keep snapshots")
        return self._receiver
