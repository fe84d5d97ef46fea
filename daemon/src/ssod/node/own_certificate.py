"""Watches this server's own certificate: when it expires, and whether other servers accept it. Also records it in the database."""

import asyncio
from contextlib import suppress

from ssod.access.revocation_repository import CertificateRepository
from ssod.common.executor import BlockingExecutor
from ssod.config import TlsConfig
from ssod.db.records import Certificate
from ssod.node.state import Node
from ssod.system import tls

# If a request to another server fails, check whether this server's own certificate is the cause. Wait this long for the check
# (seconds).
CERTIFICATE_CHECK_TIMEOUT = 1.0


class OwnCertificate:
    def __init__(self, node: Node, files: TlsConfig, repository: CertificateRepository, disk: BlockingExecutor) -> None:
        """Reads the certificate files. Raises ConfigurationRefused."""
        self._node = node
        self._repository = repository
        self._disk = disk
        self.replace(files, tls.read_tls_material(files))

    def replace(self, files: TlsConfig, loaded: tls.TlsMaterial) -> None:
        """Use a new certificate. `loaded` is the content of the `files`."""
        self._files = files
        self.loaded = loaded
        self._node.certificate.set_key(loaded.identity.key)
        self._node.certificate.set_expiry(*loaded.identity.expiry)

    @property
    def identity(self) -> tls.TlsIdentity:
        return self.loaded.identity

    def expires_timestamp(self) -> float:
        return self.identity.expiry.at.timestamp()

    def record_in_database(self) -> None:
        """Record the certificate in the database, so that it can be revoked if the server is removed. Do this at every report,
        because a restored database may lack it. This function blocks.
        """
        node, identity = self._node, self.identity
        self._repository.record(
            Certificate(node.state.server, identity.key, identity.serial, identity.expires_at), node.clock.now().utc
        )

    def problem_as_tls_server(self) -> str | None:
        """What is wrong with the certificate when other servers connect to this one, or None. This function blocks."""
        problem = tls.find_tls_server_problem(self._files, self._node.state.server)
        if problem is None and self.identity.expiry.at < self._node.clock.now().utc:
            return "the certificate that ssod uses has expired, although its file is renewed: run `systemctl reload ssod`"
        return problem

    async def problem_as_tls_client(self) -> str | None:
        """What is wrong with the certificate when this server connects to others. Also None if the disk does not answer in time."""
        with suppress(OSError):  # also for TimeoutError, which is an OSError
            async with asyncio.timeout(CERTIFICATE_CHECK_TIMEOUT):
                return await self._disk(tls.find_tls_client_problem, self._files, self._node.state.server)
        return None
