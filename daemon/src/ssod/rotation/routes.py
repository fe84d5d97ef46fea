"""Routes for a rotation of the master secret. Each step is a request that can be repeated."""

import msgspec

from ssod.api.app import Request
from ssod.api.requests import Empty, PruneBody, RenewBody, SwitchBody
from ssod.api.routing import RouteGroup, route
from ssod.errors import (
    DatabaseRolledBack,
    InvalidValue,
    MastershipUnconfirmed,
    NoKeyring,
    NoMasterSecret,
    NotMaster,
    RotationRefused,
    ServerNotFound,
    StaleEpoch,
    VersionConflict,
)
from ssod.rotation.repository import ValuePlace
from ssod.rotation.service import RotationService
from ssod.schemas import secret as schemas
from ssod.schemas.base import format_timestamp
from ssod.secret.routes import verified_backup_answer
from ssod.servers.answers import notice_answer

ROTATION_STEP_ERRORS = (NotMaster, MastershipUnconfirmed, StaleEpoch, NoMasterSecret, NoKeyring, DatabaseRolledBack)


class RotationRoutes(RouteGroup):
    def __init__(self, rotation: RotationService) -> None:
        self._rotation = rotation

    @route("GET", "/v1/secret/rotation", "Show the progress of a rotation, and how many values each key encrypts", "manage secret")
    async def show(self, request: Request) -> schemas.Rotation:
        progress = await self._rotation.progress(request.call)
        environment = progress.environment
        current, next_key = environment.current_key_id, environment.next_key
        return schemas.Rotation(
            current_key_id=current.hex() if current else None,
            next=next_key
            and schemas.NextKey(
                key_id=next_key.key_id.hex(),
                created_at=format_timestamp(next_key.created_at),
                backup=verified_backup_answer(next_key.backup),
            ),
            values={key.hex(): count for key, count in progress.counts.items()},
            left=progress.remaining,
        )

    @route(
        "POST",
        "/v1/secret/rotation/prepare",
        "Generate the next secret, if there is none yet",
        "manage secret",
        problems=ROTATION_STEP_ERRORS,
    )
    async def prepare(self, request: Request, _body: Empty) -> schemas.Prepared:
        prepared = await self._rotation.prepare_next_secret(request.call)
        return schemas.Prepared(
            changed=prepared.changed, current_key_id=prepared.current.hex(), next_key_id=prepared.next_key_id.hex()
        )

    @route(
        "POST",
        "/v1/secret/rotation/switch",
        "Make the next secret the current one, if every server has it",
        "manage secret",
        problems=(*ROTATION_STEP_ERRORS, RotationRefused, ServerNotFound, VersionConflict),
    )
    async def switch(self, request: Request, body: SwitchBody) -> schemas.Switched:
        switched = await self._rotation.switch_to_next_secret(request.call, body.without, body.timeout, dry_run=body.dry_run)
        return schemas.Switched(
            changed=switched.changed,
            current_key_id=switched.current.hex(),
            servers=[notice_answer(each) for each in switched.servers],
        )

    @route(
        "POST",
        "/v1/secret/rotation/renew",
        "Re-encrypt a batch of values with the current secret",
        "manage secret",
        problems=(*ROTATION_STEP_ERRORS, VersionConflict, InvalidValue),
    )
    async def re_encrypt(self, request: Request, body: RenewBody) -> schemas.RenewedValues:
        after = ValuePlace(**msgspec.structs.asdict(body.after)) if body.after else None
        batch = await self._rotation.re_encrypt(request.call, after, body.limit)
        last = batch.last and schemas.ValuePlace(*batch.last)
        return schemas.RenewedValues(
            renewed=batch.re_encrypted, last=last, damaged=[schemas.ValuePlace(*each) for each in batch.damaged]
        )

    @route(
        "POST",
        "/v1/secret/prune",
        "Remove retired secrets that nothing needs",
        "manage secret",
        problems=(*ROTATION_STEP_ERRORS, VersionConflict, InvalidValue),
    )
    async def prune(self, request: Request, body: PruneBody) -> schemas.Pruned:
        result = await self._rotation.prune(request.call, body.days, body.count, dry_run=body.dry_run)
        return schemas.Pruned(
            pruned=[key.hex() for key in result.pruned],
            kept=[schemas.KeptKeyId(key_id=each.key_id.hex(), reason=each.reason) for each in result.kept],
        )
