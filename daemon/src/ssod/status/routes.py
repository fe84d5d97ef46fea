"""Routes that anybody may use, and the self-test and refresh of one server."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from datetime import UTC, datetime
from typing import Any

import msgspec

from ssod import __version__
from ssod.api import requests as d
from ssod.api.app import Request, Route
from ssod.api.bodies import body_decoder
from ssod.api.response import Response, json_response
from ssod.api.route_spec import ANYBODY, ENCRYPT_ERRORS, RouteSpec
from ssod.applications.encryption import EncryptionService
from ssod.core.ha.health_messages import days_left
from ssod.core.ha.state import Mastership
from ssod.db.records import Environment
from ssod.failover.eligibility import MAX_READ_AGE, EligibilityChecker
from ssod.failover.pauses import PauseService
from ssod.failover.takeover_routes import takeovers_document
from ssod.node.context import Component, Context
from ssod.node.state import Node
from ssod.schemas import master as m
from ssod.schemas.base import format_timestamp
from ssod.schemas.status import Health, SelfTest, Status
from ssod.servers.answers import server_document
from ssod.servers.states import ServerStates
from ssod.system.tls import Identity


class StatusRoutes(Component):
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
        self._encryption = encryption
        self._fitness = fitness
        self._audit = context.audit
        self._database_kind = context.database.kind
        self._certificate = certificate
        self._metrics = metrics
        self._see_takeovers = see_takeovers
        self._pauses = pauses
        self._standings = ServerStates(context.sync)
        self._started = context.node.clock.monotonic()

    def routes(self) -> list[Route]:
        return [
            Route(
                "GET",
                "/v1/health",
                self.health,
                RouteSpec("One sentence on the health of this server", ANYBODY, Health, other_answers={503: Health}),
            ),
            Route(
                "GET",
                "/v1/status",
                self.status,
                RouteSpec("This server, the database, and every enrolled server", ANYBODY, Status),
            ),
            Route("GET", "/v1/master", self.master, RouteSpec("What this server knows of the master", ANYBODY, m.Master)),
            Route(
                "GET",
                "/v1/master/fitness",
                self.fitness,
                RouteSpec("Whether this server could be the master now", ANYBODY, m.Fitness),
            ),
            Route(
                "POST",
                "/v1/refresh",
                self.refresh,
                RouteSpec("Read the database, and ask the master for the keyring", "manage servers", Status, d.Empty),
            ),
            Route(
                "POST",
                "/v1/selftest",
                self.selftest,
                RouteSpec("Encrypt a random value, and decrypt it", "manage servers", SelfTest, d.Empty, problems=ENCRYPT_ERRORS),
            ),
            Route("GET", "/metrics", self.metrics, RouteSpec("Prometheus metrics", ANYBODY, str)),
        ]

    async def health(self, _request: Request) -> Response:
        await self._audit.check()
        status = 200 if self._node.health.can_decrypt else 503
        body = {"state": self._node.attachment, "sentence": self._node.health.summary()}
        return Response(msgspec.json.encode(body), status)

    async def metrics(self, request: Request) -> Response:
        await self._audit.check()
        content, content_type = self._metrics((request.header(b"accept") or b"").decode("latin-1"))
        return Response(content, content_type=content_type.encode())

    async def status_document(self) -> dict[str, Any]:
        await self._audit.check()
        unfit = await self._fitness.takeover_problems() if self._node.settings.may_become_master else []
        standbys = await self._standby_documents()
        node, state, environment = self._node, self._node.state, self._node.view.environment
        return {
            "server": {
                "name": state.server,
                "version": __version__,
                "state": node.attachment,
                "since": format_timestamp(node.health.since.utc),
                "sentence": node.health.summary(),
                "next": node.health.next_step,
                "key_id": node.key_id,
                "sealed_key_id": node.seal.key_id,
                "sealing": self._sealing_document(),
                "held_key_ids": node.held_key_ids,
                "epoch": state.epoch,
                "master": state.master,
                "mastership": node.mastership,
                "managed_by": node.settings.mandate.managed_by,
                "promotion": _promotion(node),
                "mandate": node.has_mandate,
                "may_become_master": node.settings.may_become_master,
                "unfit": unfit,
                "can_encrypt": node.health.can_encrypt,
                "can_decrypt": node.health.can_decrypt,
                "audit_problem": node.health.audit_problem.message if node.health.audit_problem is not None else "",
                "certificate_expires_at": format_timestamp(self._certificate().expiry.at),
                "certificate": self._certificate_document(),
                "uptime_seconds": round(node.clock.monotonic() - self._started),
            },
            "database": {
                "reachable": state.database_error is None and environment is not None,
                "kind": self._database_kind,
                "detail": state.database_error,
            },
            "environment": environment and self.environment_document(environment),
            "servers": self.server_documents() if environment else None,
            "servers_read_at": format_timestamp(self._standings.read_at())
            if environment and self._membership.node.view.enrolled
            else None,
            "standbys": standbys,
            "takeovers": takeovers_document(node),
            "rollback": self._rollback_document(),
        }

    def _rollback_document(self) -> dict[str, Any] | None:
        rollback, keyring = self._node.view.rollback, self._node.keyring
        sentence = rollback.describe(keyring)
        return (
            {"lost": rollback.loss_descriptions, "missing_key_ids": rollback.missing_key_ids(keyring), "sentence": sentence}
            if sentence
            else None
        )

    def server_documents(self) -> list[dict[str, Any]]:
        return [
            server_document(each, self._standings, self._standings.read_at())
            for each in self._membership.node.view.enrolled.values()
        ]

    async def _standby_documents(self) -> list[dict[str, Any]] | None:
        """Only the master judges the standbys. If it could not read their reports a moment ago, it does not wait for them again."""
        node = self._node
        is_read = (
            node.view.environment is not None
            and node.clock.monotonic() - self._membership.node.view.reports_read_at <= MAX_READ_AGE
        )
        found = await self._pauses.standbys() if is_read and node.mastership is Mastership.ACTIVE else None
        return None if found is None else [each._asdict() for each in self._standings.mark_silent_unfit(found)]

    def environment_document(self, environment: Environment) -> dict[str, Any]:
        backup = environment.backup
        return {
            "id": environment.id,
            "master": environment.master,
            "epoch": environment.epoch,
            "epoch_since": format_timestamp(environment.epoch_since),
            "master_confirmed_seconds": self._master_confirmed_seconds(environment),
            "current_key_id": environment.current_key_id.hex() if environment.current_key_id else None,
            "backup_verified_at": format_timestamp(backup.verified_at) if backup else None,
            "backup_place": backup.place if backup else None,
            "disabled_at": format_timestamp(self._authority.disabled_at),
        }

    def _master_confirmed_seconds(self, environment: Environment) -> float | None:
        """How many seconds ago the master last confirmed its mastership, by the database's clock. None if it has stepped down."""
        if environment.confirmed_ago is None:
            return None
        return round(environment.confirmed_ago + self._node.clock.monotonic() - self._membership.node.view.synced_at, 3)

    def _sealing_document(self) -> dict[str, Any]:
        node, sealing = self._node, self._membership.sealing
        cache = sealing.cache
        return {
            "key": sealing.sealing_key_name,
            "sealed_under": node.seal.sealing_key,
            "problem": node.seal.problem,
            "cache": cache
            and {
                "max_age_seconds": cache.max_age,
                "vouched_at": format_timestamp(datetime.fromtimestamp(cache.last_confirmed.at, UTC))
                if cache.last_confirmed
                else None,
                "used_until": format_timestamp(node.keyring_holder.cached_until),
                "refusal": node.keyring_holder.cache_problem,
            },
        }

    def _certificate_document(self) -> dict[str, Any]:
        certificate = self._certificate()
        expires, authority = certificate.expiry
        return {
            "key": certificate.key,
            "serial": certificate.serial,
            "expires_at": format_timestamp(expires),
            "days_left": days_left(expires, self._node.clock.now()),
            "expiring_authority": authority or "",
            "issuer": certificate.issuer,
            "authorities": certificate.authorities,
            "revoked": self._node.certificate.removal_message is not None,
        }

    async def present_document(self) -> dict[str, Any]:
        # Read the database now: people assume that the status is current, even if it is seconds old.
        await self._membership.sync_if_stale(reports=True)
        if self._node.view.environment is not None:  # do not wait a second time for a database that does not answer
            await self._see_takeovers()
        return await self.status_document()

    async def status(self, _request: Request) -> Response:
        return json_response(await self.present_document())

    async def refresh(self, request: Request) -> Response:
        self._authority.authorize(request.call, "manage servers", audit="never")
        body_decoder(d.Empty)(request.body)
        await self._membership.refresh()
        await self._membership.sync_if_stale(reports=True)
        return json_response(await self.status_document())

    async def selftest(self, request: Request) -> Response:
        self._authority.authorize(request.call, "manage servers", audit="never")
        body_decoder(d.Empty)(request.body)
        key_id, seconds = await self._encryption.selftest(request.call)
        return json_response({"ok": True, "key_id": key_id, "micros": round(seconds * 1_000_000)})

    async def fitness(self, _request: Request) -> Response:
        return json_response((await self._fitness.cluster_score())._asdict())

    def master(self, _request: Request) -> Response:
        node = self._node
        return json_response(
            {
                "this_server": node.state.server,
                "master": node.state.master,
                "epoch": node.state.epoch,
                "mastership": node.mastership,
                "managed_by": node.settings.mandate.managed_by,
                "promotion": _promotion(node),
                "may_become_master": node.settings.may_become_master,
                "sentence": node.health.summary(),
            }
        )


def _promotion(node: Node) -> str:
    return "automatic" if node.settings.promotion.is_automatic else "manual"
