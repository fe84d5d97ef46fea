"""Routes that anybody may use, and the self-test and refresh of one server."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import cast

import msgspec

from ssod import __version__
from ssod.api.app import Request
from ssod.api.requests import Empty
from ssod.api.response import Response
from ssod.api.route_spec import ANYBODY, ENCRYPT_ERRORS
from ssod.api.routing import RouteGroup, route
from ssod.applications.encryption import EncryptionService
from ssod.core.ha.health_messages import days_left
from ssod.core.ha.state import Mastership
from ssod.db.records import Environment
from ssod.failover.eligibility import MAX_READ_AGE, EligibilityChecker
from ssod.failover.pauses import PauseService
from ssod.failover.takeover_routes import candidate_answer, takeovers_answer
from ssod.node.context import Component, Context
from ssod.node.state import Node
from ssod.schemas import status as schemas
from ssod.schemas.base import format_timestamp, format_unix_time
from ssod.schemas.master import Candidate, Fitness, Master, Promotion
from ssod.schemas.rollback import Rollback
from ssod.schemas.servers import Server
from ssod.servers.answers import server_answer
from ssod.servers.states import ServerStates
from ssod.system.tls import Identity


class StatusRoutes(Component, RouteGroup):
    def __init__(
        self,
        context: Context,
        encryption: EncryptionService,
        fitness: EligibilityChecker,
        certificate: Callable[[], Identity],
        metrics: Callable[[str], tuple[bytes, str]],
        see_takeovers: Callable[[], Awaitable[None]],
        pauses: PauseService,
    ) -> None:
        super().__init__(context)
        self._fetcher = context.ha.fetcher
        self._keyring_store = context.ha.keyring_store
        self._encryption = encryption
        self._fitness = fitness
        self._audit = context.audit
        self._database_kind = context.database.kind
        self._certificate = certificate
        self._metrics = metrics
        self._see_takeovers = see_takeovers
        self._pauses = pauses
        self._standings = ServerStates(context.node, context.ha.followers)
        self._started = context.node.clock.monotonic()

    @route(
        "GET",
        "/v1/health",
        "One sentence on the health of this server",
        ANYBODY,
        answer=schemas.Health,
        other_answers={503: schemas.Health},
    )
    async def health(self, _request: Request) -> Response:
        await self._audit.check()
        status = 200 if self._node.health.can_decrypt else 503
        body = schemas.Health(state=self._node.attachment, sentence=self._node.health.summary())
        return Response(msgspec.json.encode(body), status)

    @route("GET", "/v1/status", "This server, the database, and every enrolled server", ANYBODY)
    async def status(self, _request: Request) -> schemas.Status:
        return await self.read_status()

    @route("GET", "/v1/master", "What this server knows of the master", ANYBODY)
    def master(self, _request: Request) -> Master:
        node = self._node
        return Master(
            this_server=node.state.server,
            master=node.state.master,
            epoch=node.state.epoch,
            mastership=node.mastership,
            managed_by=node.settings.mandate.managed_by,
            promotion=_promotion(node),
            may_become_master=node.settings.may_become_master,
            sentence=node.health.summary(),
        )

    @route("GET", "/v1/master/fitness", "Whether this server could be the master now", ANYBODY)
    async def fitness(self, _request: Request) -> Fitness:
        score = await self._fitness.cluster_score()
        return Fitness(mastership=score.mastership, mandate=score.mandate, score=score.score, reason=score.reason)

    @route("POST", "/v1/refresh", "Read the database, and ask the master for the keyring", "manage servers", body=Empty)
    async def refresh(self, request: Request) -> schemas.Status:
        self._authority.authorize(request.call, "manage servers", audit="never")
        request.decode(Empty)
        await self._fetcher.refresh()
        await self._node_sync.sync_if_stale(reports=True)
        return await self.build_status()

    @route("POST", "/v1/selftest", "Encrypt a random value, and decrypt it", "manage servers", body=Empty, problems=ENCRYPT_ERRORS)
    async def selftest(self, request: Request) -> schemas.SelfTest:
        self._authority.authorize(request.call, "manage servers", audit="never")
        request.decode(Empty)
        key_id, seconds = await self._encryption.selftest(request.call)
        return schemas.SelfTest(ok=True, key_id=key_id, micros=round(seconds * 1_000_000))

    @route("GET", "/metrics", "Prometheus metrics", ANYBODY, answer=str)
    async def metrics(self, request: Request) -> Response:
        await self._audit.check()
        content, content_type = self._metrics((request.header(b"accept") or b"").decode("latin-1"))
        return Response(content, content_type=content_type.encode())

    async def build_status(self) -> schemas.Status:
        await self._audit.check()
        unfit = await self._fitness.takeover_problems() if self._node.settings.may_become_master else []
        standbys = await self._standbys()
        node, state, environment = self._node, self._node.state, self._node.view.environment
        return schemas.Status(
            server=schemas.ThisServer(
                name=state.server,
                version=__version__,
                state=node.attachment,
                since=format_timestamp(node.health.since.utc),
                sentence=node.health.summary(),
                next=node.health.next_step,
                key_id=node.key_id,
                sealed_key_id=node.seal.key_id,
                sealing=self._sealing(),
                held_key_ids=node.held_key_ids,
                epoch=state.epoch,
                master=state.master,
                mastership=node.mastership,
                managed_by=node.settings.mandate.managed_by,
                promotion=_promotion(node),
                mandate=node.has_mandate,
                may_become_master=node.settings.may_become_master,
                unfit=unfit,
                can_encrypt=node.health.can_encrypt,
                can_decrypt=node.health.can_decrypt,
                audit_problem=node.health.audit_problem.message if node.health.audit_problem is not None else "",
                certificate_expires_at=format_timestamp(self._certificate().expiry.at),
                certificate=self._certificate_status(),
                uptime_seconds=round(node.clock.monotonic() - self._started),
            ),
            database=schemas.Database(
                reachable=state.database_error is None and environment is not None,
                kind=cast("schemas.DatabaseKind", self._database_kind),
                detail=state.database_error,
            ),
            environment=environment and self.environment_answer(environment),
            servers=self.server_answers() if environment else None,
            servers_read_at=format_timestamp(self._standings.read_at()) if environment and self._node.view.enrolled else None,
            standbys=standbys,
            takeovers=takeovers_answer(node),
            rollback=self._rollback(),
        )

    def _rollback(self) -> Rollback | None:
        rollback, keyring = self._node.view.rollback, self._node.keyring
        sentence = rollback.describe(keyring)
        return (
            Rollback(lost=rollback.loss_descriptions, missing_key_ids=rollback.missing_key_ids(keyring), sentence=sentence)
            if sentence
            else None
        )

    def server_answers(self) -> list[Server]:
        return [server_answer(each, self._standings, self._standings.read_at()) for each in self._node.view.enrolled.values()]

    async def _standbys(self) -> list[Candidate] | None:
        """Only the master judges the standbys. If it could not read their reports a moment ago, it does not wait for them again."""
        node = self._node
        is_fresh = node.view.environment is not None and node.clock.monotonic() - self._node.view.reports_read_at <= MAX_READ_AGE
        candidates = await self._pauses.standbys() if is_fresh and node.mastership is Mastership.ACTIVE else None
        return None if candidates is None else [candidate_answer(each) for each in self._standings.mark_silent_unfit(candidates)]

    def environment_answer(self, environment: Environment) -> schemas.Environment:
        backup = environment.backup
        return schemas.Environment(
            id=environment.id,
            master=environment.master,
            epoch=environment.epoch,
            epoch_since=format_timestamp(environment.epoch_since),
            master_confirmed_seconds=self._master_confirmed_seconds(environment),
            current_key_id=environment.current_key_id.hex() if environment.current_key_id else None,
            backup_verified_at=format_timestamp(backup.verified_at) if backup else None,
            backup_place=backup.place if backup else None,
            disabled_at=format_timestamp(self._authority.disabled_at),
        )

    def _master_confirmed_seconds(self, environment: Environment) -> float | None:
        """How many seconds ago the master last confirmed its mastership, by the database's clock. None if it has stepped down."""
        if environment.confirmed_ago is None:
            return None
        return round(environment.confirmed_ago + self._node.clock.monotonic() - self._node.view.synced_at, 3)

    def _sealing(self) -> schemas.Sealing:
        node, sealing = self._node, self._keyring_store
        cache = sealing.cache
        return schemas.Sealing(
            key=sealing.sealing_key_name,
            sealed_under=node.seal.sealing_key,
            problem=node.seal.problem,
            cache=None
            if cache is None
            else schemas.Cache(
                max_age_seconds=cache.max_age,
                vouched_at=format_unix_time(cache.last_confirmed.at) if cache.last_confirmed else None,
                used_until=format_timestamp(node.keyring_holder.cached_until),
                refusal=node.keyring_holder.cache_problem,
            ),
        )

    def _certificate_status(self) -> schemas.Certificate:
        certificate = self._certificate()
        expires, authority = certificate.expiry
        return schemas.Certificate(
            key=certificate.key,
            serial=certificate.serial,
            expires_at=format_timestamp(expires),
            days_left=days_left(expires, self._node.clock.now()),
            expiring_authority=authority or "",
            issuer=certificate.issuer,
            authorities=list(certificate.authorities),
            revoked=self._node.certificate.removal_message is not None,
        )

    async def read_status(self) -> schemas.Status:
        # Read the database now: people assume that the status is current, even if it is seconds old.
        await self._node_sync.sync_if_stale(reports=True)
        if self._node.view.environment is not None:  # do not wait a second time for a database that does not answer
            await self._see_takeovers()
        return await self.build_status()


def _promotion(node: Node) -> Promotion:
    return "automatic" if node.settings.promotion.is_automatic else "manual"
