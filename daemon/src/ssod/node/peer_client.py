"""The client for requests to other servers: mutual TLS with the enrolled name, and short time limits."""

import asyncio
import ssl
import time
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import TypeVar

import httpcore
import msgspec

from ssod.common.ports import (
    CertificateRenewed,
    KeyringResponse,
    LedgerRequest,
    MasterNoticeResult,
    PeerFailed,
    PeerNotMaster,
    PeerRefusedAsRevoked,
)
from ssod.core.crypto.keyring import InvalidKeyring, Keyring
from ssod.core.ha.ledger import Ledger
from ssod.core.row_states import Counts
from ssod.db.records import ServerRecord
from ssod.errors import MSGSPEC_DECODE_ERRORS, CertificateRevoked, NotEnrolled, NotMaster
from ssod.node.peer_pools import PEER_CONNECT_TIMEOUT, PeerConnectionPools
from ssod.schemas.base import ApiAnswer
from ssod.schemas.decoding import decode_answer
from ssod.schemas.local_copy import ComparedCopy, CopiedChanges
from ssod.schemas.peers import DatabaseEpoch, PeerLook
from ssod.schemas.pending import KeptInCopy
from ssod.system.tls import TLS_HANDSHAKE_TIMEOUT, TlsPeer, identify_tls_peer

Answer = TypeVar("Answer", bound=ApiAnswer)

# The time limit for an answer (seconds). If a request asks the master to wait for a change, the time of that wait is added.
PEER_RESPONSE_TIMEOUT = 5.0
# A detached server has nobody else to ask, so it gives the master this long (seconds).
ATTACH_TIMEOUT = 30.0
# Ask this many servers at a time. With hundreds at once, the handshakes alone would take longer than a server has for its answer.
MAX_CONCURRENT_PEER_REQUESTS = 100

# The exception for each problem that another server may answer with. All other problems are a PeerFailed.
_EXCEPTION_BY_PROBLEM = {
    CertificateRevoked.problem: PeerRefusedAsRevoked,
    NotMaster.problem: PeerNotMaster,
}


class NoticeAnswer(msgspec.Struct):
    name: str
    attached: bool
    key_id: str | None
    epoch: int
    version: str
    held_key_ids: list[str] = []
    sealed_key_id: str | None = None


class LedgerAnswer(msgspec.Struct):
    ledger: Ledger
    keyring: msgspec.Raw


class _ProblemDocument(msgspec.Struct):
    type: str = ""
    detail: str = "no reason given"


async def _no_certificate_problem() -> None:
    pass


async def _accept_any_certificate(_peer: TlsPeer, _name: str) -> None:
    pass


class PeerClient:
    """Sends requests to other servers. Call `replace_connections` after the certificates have changed.

    `certificate_problem` returns why other servers would refuse this server's certificate. In TLS 1.3 they close the connection
    without giving a reason. `require_ssod` raises NotEnrolled if a program other than ssod has answered.
    """

    def __init__(
        self,
        context: Callable[[], ssl.SSLContext],
        refuse_revoked: Callable[[str], None] = lambda _: None,
        certificate_problem: Callable[[], Awaitable[str | None]] = _no_certificate_problem,
        require_ssod: Callable[[TlsPeer, str], Awaitable[None]] = _accept_any_certificate,
    ) -> None:
        self._context = context
        self._refuse_revoked = refuse_revoked
        self._certificate_problem = certificate_problem
        self._require_ssod = require_ssod
        self._pools = PeerConnectionPools(context())
        self._request_slots = asyncio.Semaphore(MAX_CONCURRENT_PEER_REQUESTS)

    async def replace_connections(self) -> None:
        old, self._pools = self._pools, PeerConnectionPools(self._context())
        await old.close()

    async def close(self) -> None:
        await self._pools.close()

    async def _request(
        self,
        server: ServerRecord,
        path: str,
        seconds: float,
        *,
        handshake: float | None = None,
        body: bytes | None = None,
        etag: str | None = None,
    ) -> httpcore.Response:
        headers: dict[bytes | str, bytes | str] = {"content-type": "application/json"} if body is not None else {}
        if etag is not None:
            headers["if-none-match"] = etag
        pools, started = self._pools, time.monotonic()
        try:
            response = await pools.request(
                server,
                "GET" if body is None else "POST",
                f"https://{server.address}{path}",
                content=body,
                headers=headers,
                extensions={
                    "timeout": {
                        "connect": handshake or min(PEER_CONNECT_TIMEOUT, seconds),
                        "read": seconds,
                        "write": seconds,
                        "pool": seconds,
                    },
                    # The certificate must contain the enrolled name, whatever the address is.
                    "sni_hostname": server.name,
                },
            )
        except httpcore.TimeoutException:
            raise PeerFailed(f"no answer from {server.name} ({server.address}) within {time.monotonic() - started:.0f} s") from None
        except (httpcore.NetworkError, httpcore.ProtocolError, OSError, RuntimeError, ValueError, OverflowError) as error:
            if pools is not self._pools:  # `replace_connections` closed it during this request
                raise CertificateRenewed from None
            reason = await self._certificate_problem() or _describe_error(error)
            raise PeerFailed(f"{server.name} ({server.address}) cannot be reached: {reason}") from None
        peer = identify_tls_peer(response.extensions["network_stream"].get_extra_info("ssl_object"))
        try:
            self._refuse_revoked(peer.key)
            await self._require_ssod(peer, server.name)
        except (CertificateRevoked, NotEnrolled) as error:  # its answer must not be trusted
            raise PeerFailed(f"{server.name} ({server.address}) is not trusted: {error.detail}") from None
        if response.status in (200, 304):
            return response
        problem = _decode_problem_document(response.content)
        exception = _EXCEPTION_BY_PROBLEM.get(problem.type.rpartition(":")[2], PeerFailed)
        raise exception(f"{server.name} answered {response.status}: {problem.detail}")

    async def fetch_keyring(self, master: ServerRecord, etag: str | None, wait: float) -> KeyringResponse:
        response = await self._request(
            master,
            f"/v1/peer/keyring?wait={wait:.0f}",
            wait + PEER_RESPONSE_TIMEOUT if wait else ATTACH_TIMEOUT,
            handshake=TLS_HANDSHAKE_TIMEOUT,
            etag=etag if etag else '"none"',
        )
        headers = dict(response.headers)  # ssod writes its headers in lower case
        try:
            epoch = int(headers[b"holdfast-epoch"])
            keyring = Keyring.from_document(response.content) if response.status == 200 else None
        except (KeyError, ValueError, InvalidKeyring) as error:
            raise PeerFailed(f"{master.name} sent an invalid keyring: {error}") from None
        return KeyringResponse(epoch, keyring, headers.get(b"holdfast-ledger", b"").decode("latin-1"))

    async def _post(self, server: ServerRecord, path: str, seconds: float, body: object) -> bytes:
        """If a reload of this server interrupts the request, send it again. All requests between servers may be repeated."""
        async with self._request_slots:
            while True:
                with suppress(CertificateRenewed):
                    return (await self._request(server, path, seconds, body=msgspec.json.encode(body))).content

    async def notify(self, server: ServerRecord, master: str, epoch: int, timeout: float) -> MasterNoticeResult:
        started = time.monotonic()
        try:
            reply = decode_notice_answer(await self._post(server, "/v1/peer/notice", timeout, {"master": master, "epoch": epoch}))
        except (PeerFailed, *MSGSPEC_DECODE_ERRORS) as error:
            return MasterNoticeResult(server.name, False, False, None, None, time.monotonic() - started, str(error))
        elapsed = time.monotonic() - started
        detail = None if reply.attached else f"{server.name} was notified, but is not attached"
        return MasterNoticeResult(
            server.name, True, reply.attached, reply.key_id, reply.epoch, elapsed, detail, reply.held_key_ids, reply.sealed_key_id
        )

    async def get_status(self, server: ServerRecord, timeout: float, *, selftest: bool) -> PeerLook:
        """Raises PeerFailed."""
        return await self._ask(server, "/v1/peer/look", timeout, {"selftest": selftest}, PeerLook)

    async def read_epoch(self, server: ServerRecord, timeout: float) -> DatabaseEpoch:
        return await self._ask(server, "/v1/peer/epoch", timeout, {}, DatabaseEpoch)

    async def _ask(self, server: ServerRecord, path: str, timeout: float, body: object, answer: type[Answer]) -> Answer:
        try:
            return decode_answer(await self._post(server, path, timeout, body), answer)
        except MSGSPEC_DECODE_ERRORS as error:
            raise PeerFailed(f"{server.name} gave an answer that cannot be read: {error}") from None

    async def fetch_ledger(self, server: ServerRecord, request: LedgerRequest, timeout: float) -> tuple[Ledger, Keyring | None]:
        return _decode_ledger_answer(server, await self._post(server, "/v1/peer/ledger", timeout, request._asdict()))

    async def borrow_keyring(self, server: ServerRecord, timeout: float) -> tuple[Ledger, Keyring]:
        ledger, keyring = _decode_ledger_answer(server, await self._post(server, "/v1/peer/keyring/borrow", timeout, {}))
        if keyring is None:
            raise PeerFailed(f"{server.name} sent no keyring")
        return ledger, keyring

    async def compare_copy(self, server: ServerRecord, timeout: float) -> ComparedCopy:
        return await self._ask(server, "/v1/peer/copy/compare", timeout, {}, ComparedCopy)

    async def list_copied_changes(self, server: ServerRecord, counts: Counts, after: bytes | None, timeout: float) -> CopiedChanges:
        return await self._ask(server, "/v1/peer/copy/changes", timeout, {"counts": counts, "after": after}, CopiedChanges)

    async def keep_in_copy(
        self, server: ServerRecord, key: tuple[str, str], version: int, updated_at: int, timeout: float
    ) -> KeptInCopy:
        body = {"application": key[0], "name": key[1], "version": version, "updated_at": updated_at}
        return await self._ask(server, "/v1/peer/copy/keep", timeout, body, KeptInCopy)


def _decode_ledger_answer(server: ServerRecord, answer: bytes) -> tuple[Ledger, Keyring | None]:
    try:
        reply = msgspec.json.decode(answer, type=LedgerAnswer)
        return reply.ledger, None if bytes(reply.keyring) == b"null" else Keyring.from_document(bytes(reply.keyring))
    except (InvalidKeyring, *MSGSPEC_DECODE_ERRORS):
        # The decoder's message can quote secrets from the answer, so drop it.
        raise PeerFailed(f"{server.name} sent a ledger that cannot be read") from None


def decode_notice_answer(content: bytes) -> NoticeAnswer:
    """Raises an exception in MSGSPEC_DECODE_ERRORS."""
    return msgspec.json.decode(content, type=NoticeAnswer)


def _describe_error(error: Exception) -> str:
    return str(error) or type(error).__name__


def _decode_problem_document(content: bytes) -> _ProblemDocument:
    try:
        return msgspec.json.decode(content, type=_ProblemDocument)
    except MSGSPEC_DECODE_ERRORS:
        return _ProblemDocument()
