"""Routes that anybody may use, and the self-test and refresh of one server."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from datetime import UTC, datetime
from typing import Any

import msgspec

from ssod import __version__
from ssod.access.authorizer import Authority
from ssod.api import requests as d
from ssod.api.app import Request, Route
from ssod.api.bodies import body_as
from ssod.api.response import Response, answer
from ssod.api.route_spec import ANYBODY, ENCRYPTING, Description
from ssod.api.shapes import server_document, time_text
from ssod.applications.encryption import Encryption
from ssod.common.ports import Audit
from ssod.core.ha.health_messages import days_left
from ssod.core.ha.state import Mastership
from ssod.db.records import Environment
from ssod.failover.eligibility import FRESH, Fitness
from ssod.failover.pauses import Pauses
from ssod.failover.takeover_routes import takeovers_document
from ssod.node.state import Node
from ssod.node.sync import Membership
from ssod.schemas import master as m
from ssod.schemas.status import Health, SelfTest, Status
from ssod.servers.states import Standings
from ssod.system.tls import Identity


class StatusRoutes:
    def __init__(
        self,
        node: Node,
        membership: Membership,
        encryption: Encryption,
        fitness: Fitness,
        audit: Audit,
        authority: Authority,
        database_kind: str,
        certificate: Callable[[], Identity],
        metrics: Callable[[str], tuple[bytes, str]],
        see_takeovers: Callable[[], Awaitable[None]],
        pauses: Pauses,
    ) -> None:
        self._node = node
        self._membership = membership
        self._encryption = encryption
        self._fitness = fitness
        self._audit = audit
        self._authority = authority
        self._database_kind = database_kind
        self._certificate = certificate
        self._metrics = metrics
        self._see_takeovers = see_takeovers
        self._pauses = pauses
        self._standings = Standings(membership)
        self._started = node.clock.monotonic()

    def routes(self) -> list[Route]:
        return [
            Route(
                "GET",
                "/v1/health",
                self.health,
                Description("One sentence on the health of this server", ANYBODY, Health, otherwise={503: Health}),
            ),
            Route(
                "GET",
                "/v1/status",
                self.status,
                Description("This server, the database, and every enrolled server", ANYBODY, Status),
            ),
            Route("GET", "/v1/master", self.master, Description("What this server knows of the master", ANYBODY, m.Master)),
            Route(
                "GET",
                "/v1/master/fitness",
                self.fitness,
                Description("Whether this server could be the master now", ANYBODY, m.Fitness),
            ),
            Route(
                "POST",
                "/v1/refresh",
                self.refresh,
                Description("Read the database, and ask the master for the keyring", "manage servers", Status, d.Empty),
            ),
            Route(
                "POST",
                "/v1/selftest",
                self.selftest,
                Description("Encrypt a random value, and decrypt it", "manage servers", SelfTest, d.Empty, problems=ENCRYPTING),
            ),
            Route("GET", "/metrics", self.metrics, Description("Prometheus metrics", ANYBODY, str)),
        ]

    async def health(self, _request: Request) -> Response:
        await self._audit.look()
        status = 200 if self._node.can_decrypt else 503
        body = {"state": self._node.attachment, "sentence": self._node.sentence()}
        return Response(msgspec.json.encode(body), status)

    async def metrics(self, request: Request) -> Response:
        await self._audit.look()
        content, content_type = self._metrics((request.header(b"accept") or b"").decode("latin-1"))
        return Response(content, content_type=content_type.encode())

    async def status_document(self) -> dict[str, Any]:
        await self._audit.look()
        unfit = await self._fitness.takeover_problems() if self._node.may_become_master else []
        standbys = await self._standby_documents()
        node, state, environment = self._node, self._node.state, self._node.environment
        return {
            "server": {
                "name": state.server,
                "version": __version__,
                "state": node.attachment,
                "since": time_text(node.since.utc),
                "sentence": node.sentence(),
                "next": node.next_step,
                "key_id": node.key_id,
                "sealed_key_id": node.sealed_key_id,
                "sealing": self._sealing_document(),
                "held_key_ids": node.held_key_ids,
                "epoch": state.epoch,
                "master": state.master,
                "mastership": node.mastership,
                "managed_by": node.mandate.managed_by,
                "promotion": _promotion(node),
                "mandate": node.mandate.given(),
                "may_become_master": node.may_become_master,
                "unfit": unfit,
                "can_encrypt": node.can_encrypt,
                "can_decrypt": node.can_decrypt,
                "audit_problem": node.trouble.what if node.trouble is not None else "",
                "certificate_expires_at": time_text(self._certificate().expiry.at),
                "certificate": self._certificate_document(),
                "uptime_seconds": round(node.clock.monotonic() - self._started),
            },
            "database": {
                "reachable": state.database_lost is None and environment is not None,
                "kind": self._database_kind,
                "detail": state.database_lost,
            },
            "environment": environment and self.environment_document(environment),
            "servers": self.server_documents() if environment else None,
            "servers_read_at": time_text(self._standings.read_at()) if environment and self._membership.enrolled else None,
            "standbys": standbys,
            "takeovers": takeovers_document(node),
            "rollback": self._rollback_document(),
        }

    def _rollback_document(self) -> dict[str, Any] | None:
        rollback, keyring = self._node.rollback, self._node.keyring
        sentence = rollback.sentence(keyring)
        return {"lost": rollback.lost, "missing_key_ids": rollback.missing(keyring), "sentence": sentence} if sentence else None

    def server_documents(self) -> list[dict[str, Any]]:
        return [server_document(each, self._standings, self._standings.read_at()) for each in self._membership.enrolled.values()]

    async def _standby_documents(self) -> list[dict[str, Any]] | None:
        """Only the master judges the standbys. If it could not read their reports a moment ago, it does not wait for them again."""
        node = self._node
        is_read = node.environment is not None and node.clock.monotonic() - self._membership.reports_read <= FRESH
        found = await self._pauses.standbys() if is_read and node.mastership is Mastership.ACTIVE else None
        return None if found is None else [each._asdict() for each in self._standings.without_the_silent(found)]

    def environment_document(self, environment: Environment) -> dict[str, Any]:
        backup = environment.backup
        return {
            "id": environment.id,
            "master": environment.master,
            "epoch": environment.epoch,
            "epoch_since": time_text(environment.epoch_since),
            "master_confirmed_seconds": self._master_confirmed_seconds(environment),
            "current_key_id": environment.current_key_id.hex() if environment.current_key_id else None,
            "backup_verified_at": time_text(backup.verified_at) if backup else None,
            "backup_place": backup.place if backup else None,
            "disabled_at": time_text(self._authority.disabled_at),
        }

    def _master_confirmed_seconds(self, environment: Environment) -> float | None:
        """How many seconds ago the master last confirmed its mastership, by the database's clock. None if it has stepped down."""
        if environment.confirmed_ago is None:
            return None
        return round(environment.confirmed_ago + self._node.clock.monotonic() - self._membership.looked, 3)

    def _sealing_document(self) -> dict[str, Any]:
        node, sealing = self._node, self._membership.sealing
        cache = sealing.cache
        return {
            "key": sealing.seals_with,
            "sealed_under": node.sealed_under,
            "problem": node.seal_problem,
            "cache": cache
            and {
                "max_age_seconds": cache.max_age,
                "vouched_at": time_text(datetime.fromtimestamp(cache.vouched.at, UTC)) if cache.vouched else None,
                "used_until": time_text(node.borrowed_until),
                "refusal": node.cache_refusal,
            },
        }

    def _certificate_document(self) -> dict[str, Any]:
        certificate = self._certificate()
        expires, authority = certificate.expiry
        return {
            "key": certificate.key,
            "serial": certificate.serial,
            "expires_at": time_text(expires),
            "days_left": days_left(expires, self._node.clock.now()),
            "expiring_authority": authority or "",
            "issuer": certificate.issuer,
            "authorities": certificate.authorities,
            "revoked": self._node.removed is not None,
        }

    async def present_document(self) -> dict[str, Any]:
        # Read the database now: people assume that the status is current, even if it is seconds old.
        await self._membership.look(reports=True)
        if self._node.environment is not None:  # do not wait a second time for a database that does not answer
            await self._see_takeovers()
        return await self.status_document()

    async def status(self, _request: Request) -> Response:
        return answer(await self.present_document())

    async def refresh(self, request: Request) -> Response:
        self._authority.everywhere(request.call.caller, "manage servers")
        body_as(d.Empty)(request.body)
        await self._membership.refresh()
        await self._membership.look(reports=True)
        return answer(await self.status_document())

    async def selftest(self, request: Request) -> Response:
        self._authority.everywhere(request.call.caller, "manage servers")
        body_as(d.Empty)(request.body)
        key_id, seconds = await self._encryption.selftest(request.call)
        return answer({"ok": True, "key_id": key_id, "micros": round(seconds * 1_000_000)})

    async def fitness(self, _request: Request) -> Response:
        return answer((await self._fitness.verdict())._asdict())

    def master(self, _request: Request) -> Response:
        node = self._node
        return answer(
            {
                "this_server": node.state.server,
                "master": node.state.master,
                "epoch": node.state.epoch,
                "mastership": node.mastership,
                "managed_by": node.mandate.managed_by,
                "promotion": _promotion(node),
                "may_become_master": node.may_become_master,
                "sentence": node.sentence(),
            }
        )


def _promotion(node: Node) -> str:
    return "automatic" if node.promotion.is_automatic else "manual"
