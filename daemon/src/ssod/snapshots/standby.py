"""Sends a snapshot to a standby (receiver.py). This runs in the worker, so that the master's ssod does not handle the bytes."""

import http.client
import socket
from typing import IO, TypeVar

import msgspec

from ssod.core.server_keys import ssod_certificate_problem
from ssod.core.snapshots import SnapshotName
from ssod.errors import MSGSPEC_DECODE_ERRORS, SnapshotFailed
from ssod.schemas.base import Problem
from ssod.schemas.snapshots import SnapshotFiles, SnapshotPartStored, SnapshotRemoval
from ssod.snapshots.jobs import Standby
from ssod.snapshots.places import describe_error
from ssod.system.tls import create_client_tls_context, identify_tls_peer
from ssod.system.tls_files import read_server_keys

# In base64 and with its name, a part stays below the limit for the body of a request between servers.
PART_BYTES = 45 << 10
CONNECT_TIMEOUT = 10.0
# After the last part, the standby reads the whole file back (seconds).
ANSWER_TIMEOUT = 300.0
# Give up if the standby's host acknowledges nothing for this long (milliseconds).
SILENCE_TIMEOUT_MS = 20_000

T = TypeVar("T")


class StandbyClient(http.client.HTTPConnection):
    def __init__(self, standby: Standby) -> None:
        super().__init__(standby.address, timeout=CONNECT_TIMEOUT)
        self._standby = standby

    def connect(self) -> None:
        """Check the standby's certificate as PeerClient does, because a false standby could claim to have a copy."""
        standby = self._standby
        super().connect()
        self.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, SILENCE_TIMEOUT_MS)
        self.sock = create_client_tls_context(standby.tls).wrap_socket(self.sock, server_hostname=standby.name)
        self.sock.settimeout(ANSWER_TIMEOUT)
        peer = identify_tls_peer(self.sock)
        problem = ssod_certificate_problem(peer, read_server_keys(standby.tls.server_keys))
        if problem := "it is revoked" if peer.key in standby.revoked_keys else problem:
            raise SnapshotFailed(f"its certificate is not trusted: {problem}", next_step="run renew_certificates.yml")

    def send_snapshot(self, source: IO[bytes], name: SnapshotName, sha256: str) -> None:
        stored = SnapshotPartStored(verified=False)
        for offset in range(0, name.size, PART_BYTES):
            part = {"name": str(name), "sha256": sha256, "offset": offset, "content": source.read(PART_BYTES)}
            stored = self._call("POST", "/v1/peer/snapshots", msgspec.json.encode(part), SnapshotPartStored)
        if not stored.verified:
            raise SnapshotFailed("it has not read its copy back")

    def read_removal_error(self) -> str | None:
        """Why it has not removed old snapshots. None if it does not answer, because the copy is saved anyway."""
        try:
            return self._call("GET", "/v1/peer/snapshots/removal", None, SnapshotRemoval).error
        except SnapshotFailed:
            return None

    def list_files(self) -> list[tuple[str, int]]:
        return list(self._call("GET", "/v1/peer/snapshots", None, SnapshotFiles).files.items())

    def _call(self, method: str, path: str, body: bytes | None, answer_type: type[T]) -> T:
        try:
            self.request(method, path, body, {"Content-Type": "application/json"} if body else {})
            response = self.getresponse()
            if response.status == http.HTTPStatus.OK:
                return msgspec.json.decode(response.read(), type=answer_type)
            problem = msgspec.json.decode(response.read(), type=Problem)
        except OSError as error:
            raise SnapshotFailed(f"it cannot be reached: {describe_error(error)}", next_step="see `ssoctl status`") from None
        except (http.client.HTTPException, *MSGSPEC_DECODE_ERRORS):
            raise SnapshotFailed("it has given no usable answer") from None
        raise SnapshotFailed(problem.detail, next_step=problem.next)
