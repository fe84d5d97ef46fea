"""Routes for a rotation of the master secret. Each step is a request that can be repeated."""

from __future__ import annotations

import msgspec

from ssod.api import requests as d
from ssod.api.app import Request, Route
from ssod.api.bodies import body_decoder
from ssod.api.response import Response, json_response
from ssod.api.route_spec import RouteSpec
from ssod.errors import (
    DatabaseRolledBack,
    InvalidValue,
    MastershipUnconfirmed,
    NoKeyring,
    NoSecret,
    NotMaster,
    RotationRefused,
    ServerNotFound,
    StaleEpoch,
    VersionConflict,
)
from ssod.rotation.repository import ValuePlace
from ssod.rotation.service import RotationService
from ssod.schemas import secret as w
from ssod.schemas.base import format_timestamp
from ssod.secret.routes import backup_document
from ssod.servers.answers import noticed_documents

AS_MASTER = (NotMaster, MastershipUnconfirmed, StaleEpoch, NoSecret, NoKeyring, DatabaseRolledBack)


class RotationRoutes:
    def __init__(self, rotation: RotationService) -> None:
        self._rotation = rotation
        self._empty_body = body_decoder(d.Empty)
        self._switch_body = body_decoder(d.SwitchBody)
        self._renew_body = body_decoder(d.RenewBody)
        self._prune_body = body_decoder(d.PruneBody)

    def routes(self) -> list[Route]:
        path = "/v1/secret/rotation"
        return [
            Route(
                "GET",
                path,
                self.show,
                RouteSpec("Show the progress of a rotation, and how many values each key encrypts", "manage secret", w.Rotation),
            ),
            Route(
                "POST",
                f"{path}/prepare",
                self.prepare,
                RouteSpec(
                    "Generate the next secret, if there is none yet", "manage secret", w.Prepared, d.Empty, problems=AS_MASTER
                ),
            ),
            Route(
                "POST",
                f"{path}/switch",
                self.switch,
                RouteSpec(
                    "Make the next secret the current one, if every server has it",
                    "manage secret",
                    w.Switched,
                    d.SwitchBody,
                    problems=(*AS_MASTER, RotationRefused, ServerNotFound, VersionConflict),
                ),
            ),
            Route(
                "POST",
                f"{path}/renew",
                self.re_encrypt,
                RouteSpec(
                    "Re-encrypt a batch of values with the current secret",
                    "manage secret",
                    w.RenewedValues,
                    d.RenewBody,
                    problems=(*AS_MASTER, VersionConflict, InvalidValue),
                ),
            ),
            Route(
                "POST",
                "/v1/secret/prune",
                self.prune,
                RouteSpec(
                    "Remove retired secrets that nothing needs",
                    "manage secret",
                    w.Pruned,
                    d.PruneBody,
                    problems=(*AS_MASTER, VersionConflict, InvalidValue),
                ),
            ),
        ]

    async def show(self, request: Request) -> Response:
        progress = await self._rotation.progress(request.call)
        environment = progress.environment
        current, coming = environment.current_key_id, environment.next_key
        return json_response(
            {
                "current_key_id": current.hex() if current else None,
                "next": coming
                and {
                    "key_id": coming.key_id.hex(),
                    "created_at": format_timestamp(coming.created_at),
                    "backup": coming.backup and backup_document(coming.backup),
                },
                "values": {key.hex(): count for key, count in progress.counts.items()},
                "left": progress.remaining,
            }
        )

    async def prepare(self, request: Request) -> Response:
        self._empty_body(request.body)
        prepared = await self._rotation.prepare(request.call)
        return json_response(
            {"changed": prepared.changed, "current_key_id": prepared.current.hex(), "next_key_id": prepared.next_key_id.hex()}
        )

    async def switch(self, request: Request) -> Response:
        body = self._switch_body(request.body)
        switched = await self._rotation.switch(request.call, body.without, body.timeout, dry_run=body.dry_run)
        return json_response(
            {
                "changed": switched.changed,
                "current_key_id": switched.current.hex(),
                "servers": noticed_documents(switched.servers),
            }
        )

    async def re_encrypt(self, request: Request) -> Response:
        body = self._renew_body(request.body)
        after = ValuePlace(**msgspec.structs.asdict(body.after)) if body.after else None
        batch = await self._rotation.re_encrypt(request.call, after, body.limit)
        return json_response(
            {
                "renewed": batch.re_encrypted,
                "last": batch.last and batch.last._asdict(),
                "damaged": [place._asdict() for place in batch.damaged],
            }
        )

    async def prune(self, request: Request) -> Response:
        body = self._prune_body(request.body)
        found = await self._rotation.prune(request.call, body.days, body.count, dry_run=body.dry_run)
        return json_response(
            {
                "pruned": [key.hex() for key in found.pruned],
                "kept": [{"key_id": each.key_id.hex(), "reason": each.reason} for each in found.kept],
            }
        )
