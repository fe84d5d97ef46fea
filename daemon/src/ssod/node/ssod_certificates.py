"""Tells the certificates of ssod from all others of the same CA, with the rule in core/server_keys.py."""

import asyncio
from contextlib import suppress

from ssod.common.executor import BlockingExecutor
from ssod.core.server_keys import PresentedCertificate, ServerKeys, ssod_certificate_problem
from ssod.errors import ConfigurationRefused, NotEnrolled
from ssod.node.state import Node
from ssod.system.tls import TlsPeer
from ssod.system.tls_files import read_server_keys

# How long a request with an unknown key waits for the disk (seconds).
READ_TIMEOUT = 1.0
NEXT_STEP = "if this is the certificate of ssod, run renew_certificates.yml"


class SsodCertificates:
    def __init__(self, node: Node, disk: BlockingExecutor) -> None:
        self._node = node
        self._disk = disk
        self.configure("", None)

    def configure(self, path: str, listed: ServerKeys | None) -> None:
        """`listed` is the content of the file at `path`."""
        self._path, self._listed = path, listed
        self._rows: object = None
        self._server_names: frozenset[str] = frozenset()

    async def require(self, certificate: PresentedCertificate, name: str) -> None:
        """Raises NotEnrolled unless this is a certificate of ssod."""
        if self._find_problem(certificate) is None:
            return
        # The playbooks list a new key on all servers before its owner uses it, and do not reload them.
        with suppress(OSError, ConfigurationRefused):  # keep the present list. TimeoutError is an OSError
            async with asyncio.timeout(READ_TIMEOUT):
                self.configure(self._path, await self._disk(read_server_keys, self._path))
        if problem := self._find_problem(certificate):
            raise NotEnrolled(f"the certificate of {name} is not that of ssod: {problem}", next_step=NEXT_STEP)

    def own_problem(self, own: PresentedCertificate) -> str | None:
        """Why other servers do not take this server's certificate for that of ssod, or None."""
        problem = self._find_problem(own)
        return problem and f"others refuse its certificate: {problem}; run renew_certificates.yml"

    def borrows_server_name(self, peer: TlsPeer) -> bool:
        """Whether this is the certificate of another service, such as PostgreSQL, with the name of a server."""
        if peer.is_client_only or peer.name is None or self._find_problem(peer) is None:
            return False
        rows = self._node.view.listed
        if rows is not self._rows:
            names = (self._node.state.server, *rows, *(self._listed or {}).values())
            self._rows, self._server_names = rows, frozenset(each.lower() for each in names)
        return peer.name.lower() in self._server_names

    def _find_problem(self, certificate: PresentedCertificate) -> str | None:
        return ssod_certificate_problem(certificate, self._listed)
