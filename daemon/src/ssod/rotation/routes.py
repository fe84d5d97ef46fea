"""Routes for a rotation of the master secret. Each step is a request that can be repeated."""

import re
from typing import Any, cast  # pylint: disable=unused-import  # named in a cast

import msgspec

from ssod.api.handler import Request
from ssod.api.requests import Empty, PruneBody, RenewBody, SwitchBody
from ssod.api.routing import RouteGroup, route
from ssod.core.durations import format_timestamp
from ssod.core.history import EntryKind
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
from ssod.rotation.old_versions import OldVersionKey
from ssod.rotation.repository import ValuePlace
from ssod.rotation.service import RotationService
from ssod.schemas import secret as schemas
from ssod.secret.routes import verified_backup_answer
from ssod.servers.answers import notice_answer

ROTATION_STEP_ERRORS = (NotMaster, MastershipUnconfirmed, StaleEpoch, NoMasterSecret, NoKeyring, DatabaseRolledBack)
_ENTRY_KINDS: dict[str, EntryKind] = {"old_application": "application", "old_config": "config", "old_mapping": "mapping"}


def _parse_place(place: schemas.ValuePlace) -> ValuePlace | OldVersionKey:
    if place.kind not in _ENTRY_KINDS:
        return msgspec.convert(msgspec.structs.astuple(place), ValuePlace)
    if not re.fullmatch("[0-9]{1,9}", place.field):
        raise InvalidValue("after.field must be the number of a version", next_step="send `last` of the answer before as `after`")
    return OldVersionKey(place.application, _ENTRY_KINDS[place.kind], place.owner, int(place.field))


def _place_answer(place: ValuePlace | OldVersionKey) -> schemas.ValuePlace:
    if isinstance(place, ValuePlace):
        return schemas.ValuePlace(*place)
    return schemas.ValuePlace(cast("Any", f"old_{place.kind}"), place.application, place.name, str(place.version))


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
            old_versions={key.hex(): count for key, count in progress.old_versions.items()},
            left=progress.remaining,
            predates_removal=progress.predates_removal,
        )

    @route(
        "POST",
        "/v1/secret/rotation/prepare",
        "Generate the next secret, if there is no usable one",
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
        batch = await self._rotation.re_encrypt(request.call, _parse_place(body.after) if body.after else None, body.limit)
        return schemas.RenewedValues(
            renewed=batch.re_encrypted,
            last=_place_answer(batch.last) if batch.last else None,
            damaged=list(map(_place_answer, batch.damaged)),
            unreadable=list(map(_place_answer, batch.unreadable)),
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
