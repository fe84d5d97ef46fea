"""Routes for other servers, which need this server's keyring or its local copy."""

from typing import cast

import msgspec

from ssod.api.handler import Request
from ssod.api.requests import CopiedKeysBody, CopiedRowsBody, Empty, KeepInCopyBody
from ssod.api.route_spec import ENROLLED_SERVERS_ONLY
from ssod.api.routing import RouteGroup, route
from ssod.errors import AuditUnavailable, InvalidValue, NoKeyring, NotEnrolled
from ssod.local_copy.lending import KeyringLender
from ssod.local_copy.offers import CopyOffers
from ssod.local_copy.row_confirmer import RowConfirmer
from ssod.node.context import ServiceBase, ServiceContext
from ssod.node.peer_auth import PeerAuthenticator
from ssod.schemas.local_copy import CopiedAuthors, CopiedKeys, CopiedStates
from ssod.schemas.peers import Keyring, PeerLedger  # pylint: disable=unused-import  # named in a cast
from ssod.schemas.pending import KeptInCopy


class LocalCopyRoutes(ServiceBase, RouteGroup):
    def __init__(self, context: ServiceContext, lender: KeyringLender, offers: CopyOffers, confirmer: RowConfirmer) -> None:
        super().__init__(context)
        self._lender = lender
        self._offers = offers
        self._confirmer = confirmer
        self._peer_auth = PeerAuthenticator(context)

    @route(
        "POST",
        "/v1/peer/keyring/borrow",
        "Get the keyring from a standby, only to decrypt",
        ENROLLED_SERVERS_ONLY,
        body=Empty,
        problems=(NoKeyring, AuditUnavailable),
    )
    async def borrow_keyring(self, request: Request) -> PeerLedger:
        await self._peer_auth.authenticate(request)
        request.decode_body(Empty)
        await self._lender.merge_ledgers()
        keyring = self._lender.lend(request.call, await self._peer_auth.authenticate(request))
        # The keyring encodes itself, so that its secrets are never put into a struct.
        return PeerLedger(self._node.ledger, cast("Keyring", msgspec.Raw(keyring.to_document())))

    async def _require_standby(self, request: Request) -> None:
        name = await self._peer_auth.authenticate(request)
        if not self._node.view.enrolled[name].may_become_master:
            raise NotEnrolled(f"{name} is not enrolled as a standby")

    @route(
        "POST",
        "/v1/peer/copy/keys",
        "List the rows in this server's local copy",
        ENROLLED_SERVERS_ONLY,
        body=CopiedKeysBody,
        problems=(InvalidValue,),
    )
    async def list_copied_keys(self, request: Request) -> CopiedKeys:
        await self._require_standby(request)
        body = request.decode_body(CopiedKeysBody)
        return await self._offers.list_keys(body.table, body.after)

    @route(
        "POST",
        "/v1/peer/copy/states",
        "Read all states that this server's local copy has of some rows",
        ENROLLED_SERVERS_ONLY,
        body=CopiedRowsBody,
        problems=(InvalidValue,),
    )
    async def read_copied_states(self, request: Request) -> CopiedStates:
        await self._require_standby(request)
        body = request.decode_body(CopiedRowsBody)
        return await self._offers.read_states(body.table, body.keys)

    @route(
        "POST",
        "/v1/peer/copy/authors",
        "Read who has written the states that this server's local copy has of some rows",
        ENROLLED_SERVERS_ONLY,
        body=CopiedRowsBody,
        problems=(InvalidValue,),
    )
    async def read_copied_authors(self, request: Request) -> CopiedAuthors:
        await self._require_standby(request)
        body = request.decode_body(CopiedRowsBody)
        return await self._offers.read_authors(body.table, body.keys)

    @route(
        "POST", "/v1/peer/copy/keep", "Keep a configuration in this server's local copy", ENROLLED_SERVERS_ONLY, body=KeepInCopyBody
    )
    async def keep_in_copy(self, request: Request) -> KeptInCopy:
        await self._peer_auth.authenticate(request)
        body = request.decode_body(KeepInCopyBody)
        return await self._confirmer.follow_and_confirm(body.application, body.name, body.version, body.updated_at)
