"""Identifies an enrolled server by its certificate."""

from ssod.api.handler import Request
from ssod.errors import NotEnrolled
from ssod.node.context import ServiceBase, ServiceContext
from ssod.system.tls import TlsPeer


class PeerAuthenticator(ServiceBase):
    def __init__(self, context: ServiceContext) -> None:
        super().__init__(context)
        self._ssod_certificates = context.ssod_certificates

    async def authenticate(self, request: Request, *, accept_any_ssod: bool = False) -> str:
        """The name of the enrolled server that sent the request. Raises NotEnrolled for all other callers.

        With `accept_any_ssod`, it need not be enrolled.
        """
        peer = await self.require_ssod(request)
        name = self._find_enrolled_name(peer)
        if name is None:
            await self._node_sync.sync()
            name = self._find_enrolled_name(peer)
        if name is None and accept_any_ssod:
            name = peer.name
        if name is None:
            raise NotEnrolled(f"{peer.name} is not enrolled", next_step="enrol it with `ssoctl servers enrol`, or site.yml")
        return name

    async def require_ssod(self, request: Request) -> TlsPeer:
        """Raises NotEnrolled or CertificateRevoked unless the caller has the valid certificate of an ssod."""
        peer = request.peer
        if not isinstance(peer, TlsPeer) or peer.name is None:
            raise NotEnrolled("this is for enrolled servers, over mutual TLS")
        if peer.is_client_only:  # a program may have had this name before a server got it
            raise NotEnrolled(
                f"the certificate of {peer.name} is only for clients", next_step="a server needs one that also allows serverAuth"
            )
        # If the servers are those of the local copy, the ledger has the revocations.
        if self._node.view.last_known is not None or not self._node.view.listed:
            await self._policy.ensure_revocations()
        self._revocation_list.reject_revoked_certificate(peer.key)
        await self._ssod_certificates.require(peer, peer.name)
        return peer

    def _find_enrolled_name(self, peer: TlsPeer) -> str | None:
        """Find the enrolled name among all names in the certificate. A company's CA may put several names into it, in any order,
        and in upper or lower case.
        """
        enrolled = self._node.view.enrolled
        if peer.name in enrolled:
            return peer.name
        names = {each.lower() for each in peer.names}
        return next((each for each in enrolled if each.lower() in names), None)
