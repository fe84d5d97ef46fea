"""Builds the answer of `GET /v1/status`: this server, the database, and the environment as far as this server knows it."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from functools import partial
from typing import Any, cast

from msgspec.structs import replace

from ssod import __version__
from ssod.applications.plan import describe_unfinished_deletion
from ssod.common.ports import HEALTH_CHECK_TIMEOUT
from ssod.core.access import Caller
from ssod.core.backups import is_backup_file_lost
from ssod.core.durations import format_timestamp, format_unix_time
from ssod.core.ha.health_messages import days_until_expiry
from ssod.core.ha.hints import HINT_FINISH_DELETION
from ssod.core.ha.state import Mastership
from ssod.core.rights import PUT_BACK_CAUSES
from ssod.db.collation import find_collation_problem
from ssod.db.records import Environment
from ssod.db.schema_version import find_schema_incompatibility
from ssod.errors import DatabaseUnavailable
from ssod.failover.eligibility import MAX_DATABASE_SILENCE_SECONDS, MasterEligibilityChecker
from ssod.failover.pauses import TakeoverService
from ssod.failover.takeover_routes import candidate_answer, takeovers_answer
from ssod.node.context import ServiceBase, ServiceContext
from ssod.node.state import Node
from ssod.rights.monitor import RightsMonitor
from ssod.schemas import status as schemas
from ssod.schemas.local_copy import LocalCopy
from ssod.schemas.master import Candidate, PromotionMode
from ssod.schemas.pending import ForgottenChanges
from ssod.schemas.repair import Rollback
from ssod.schemas.rights import RightsStatus
from ssod.schemas.servers import Server
from ssod.servers.answers import server_answer
from ssod.servers.states import ServerStates
from ssod.snapshots.monitor import SnapshotMonitor
from ssod.status.backup_file import BackupFileCheck
from ssod.system.tls import TlsIdentity

# A read for the status waits this long for the one before it (seconds). That may need a table that is locked.
TURN_SECONDS = 0.2


async def _run_in_turn(*reads: Callable[[], Awaitable[Any]]) -> list[Any]:
    """An idle server keeps two connections to the database, so reads at the same time would each need a login."""
    running = []
    for read in reads:
        running.append(asyncio.ensure_future(read()))
        await asyncio.wait(running[-1:], timeout=TURN_SECONDS)
    return await asyncio.gather(*running)


class StatusReporter(ServiceBase):
    def __init__(  # noqa: PLR0913  each is the source of one part of the status
        self,
        context: ServiceContext,
        eligibility: MasterEligibilityChecker,
        pauses: TakeoverService,
        identity: Callable[[], TlsIdentity],
        refresh_takeovers: Callable[[], Awaitable[None]],
        rights: RightsMonitor,
        snapshots: SnapshotMonitor,
        find_newest_snapshot: Callable[[], Awaitable[str | None]],
        describe_copy: Callable[[], LocalCopy | None],
        find_forgotten: Callable[[Caller], Awaitable[ForgottenChanges]],
    ) -> None:
        super().__init__(context)
        self._eligibility = eligibility
        self._pauses = pauses
        self._rights = rights
        self._snapshots = snapshots
        self._find_newest_snapshot = find_newest_snapshot
        self._identity = identity
        self._describe_copy = describe_copy
        self._find_forgotten = find_forgotten
        self._refresh_takeovers = refresh_takeovers
        self._keyring_store = context.ha.keyring_store
        self._audit = context.audit
        self._database = context.database
        self._server_states = ServerStates(context.node, context.ha.followers)
        self._collation_problem: str | None = None
        self._backup_file = BackupFileCheck(context.node.state.server)
        self._started_at = context.node.clock.monotonic()

    async def sync_and_build_status(self, caller: Caller) -> schemas.Status:
        # Read the database now: people assume that the status is current, even if it is seconds old.
        await self._node_sync.sync_if_stale(reports=True)
        if self._node.view.environment is None:  # do not wait a second time for a database that does not answer
            return await self.build_status()
        schema_fits, forgotten, *_unused = await _run_in_turn(
            self._check_schema,
            partial(self._check_pending_values, caller),
            self._refresh_takeovers,
            self._snapshots.try_refresh,
            self._check_collation,
            self._rights.check_if_due,
        )
        status = await self.build_status(schema_fits)
        return replace(status, forgotten_changes=forgotten, unfinished_deletions=self._describe_deletions(caller))

    def _describe_deletions(self, caller: Caller) -> list[str]:
        sentences = (
            f"{describe_unfinished_deletion(each)}: {HINT_FINISH_DELETION}"
            if self._authorizer.has_right(caller, "read application", each)
            else "an application is partly deleted: an SSO administrator sees which one"
            for each in self._policy.partly_deleted.values()
        )
        return sorted(set(sentences))

    async def _check_pending_values(self, caller: Caller) -> ForgottenChanges:
        with suppress(DatabaseUnavailable, TimeoutError):
            async with asyncio.timeout(HEALTH_CHECK_TIMEOUT):
                return await self._find_forgotten(caller)
        return ForgottenChanges()

    async def _check_schema(self) -> bool | None:
        """Somebody may have restored an older schema since ssod started. None if the database does not answer at once."""
        with suppress(DatabaseUnavailable, TimeoutError):
            async with asyncio.timeout(HEALTH_CHECK_TIMEOUT):
                return find_schema_incompatibility(await self._executor(self._database.read_schema_version)) is None
        return None

    async def _check_collation(self) -> None:
        with suppress(DatabaseUnavailable, TimeoutError):
            async with asyncio.timeout(HEALTH_CHECK_TIMEOUT):
                self._collation_problem = await self._executor(find_collation_problem, self._database)

    async def build_status(self, schema_fits: bool | None = None) -> schemas.Status:
        await self._audit.check_writable()
        if (last_known := self._node.view.last_known) is not None:
            await self._backup_file.check(last_known.backup)
        unfit = await self._eligibility.takeover_problems() if self._node.settings.may_become_master else []
        standbys = await self._standby_fitness_answers()
        newest_snapshot = await self._find_newest_snapshot() if self._node.state.database_error is not None else None
        node, state, environment = self._node, self._node.state, self._node.view.environment
        return schemas.Status(
            server=schemas.ThisServer(
                name=state.server,
                version=__version__,
                state=node.attachment,
                since=format_timestamp(node.health.attachment_since.utc),
                sentence=node.health.summary(),
                next=node.health.next_step,
                key_id=node.key_id,
                sealed_key_id=node.seal.key_id,
                sealing=self._sealing_status(),
                held_key_ids=node.held_key_ids,
                epoch=state.epoch,
                master=state.master,
                mastership=node.mastership,
                managed_by=node.settings.mandate.managed_by,
                promotion=promotion_mode(node),
                mandate=node.has_mandate,
                may_become_master=node.settings.may_become_master,
                unfit=unfit,
                can_encrypt=node.health.can_encrypt,
                can_decrypt=node.health.can_decrypt,
                keyring_borrowed=node.keyring is not None and node.keyring.decrypt_only,
                removed=node.health.server_removed_message is not None,
                audit_problem=node.health.audit_problem.message if node.health.audit_problem is not None else "",
                memory_problem=node.memory.problem or "",
                snapshot_key_problem=node.view.snapshot_key_problem or "",
                slow_database=node.view.response_times.describe_slowness() or "",
                certificate_expires_at=format_timestamp(self._identity().expiry.at),
                certificate=self._certificate_status(),
                uptime_seconds=round(node.clock.monotonic() - self._started_at),
            ),
            database=schemas.Database(
                reachable=state.database_error is None and environment is not None,
                kind=cast("schemas.DatabaseKind", self._database.dialect_name),
                detail=state.database_error,
                schema_fits=schema_fits,
                newest_snapshot=newest_snapshot,
                collation_problem=self._collation_problem,
            ),
            environment=environment and self.environment_answer(environment),
            servers=self.server_answers() if environment else None,
            servers_read_at=format_timestamp(self._server_states.reports_read_time())
            if environment and self._node.view.enrolled
            else None,
            standbys=standbys,
            takeovers=takeovers_answer(node),
            held=sorted(node.rights.holds),
            rollback=self._rollback_status(),
            rights=RightsStatus(
                checked=True,
                ever_checked=node.ledger.has_checked_rights,
                rejected=len(problems := node.rights.problems),
                put_back=sum(each in PUT_BACK_CAUSES for each in problems.values()),
                sentence=node.rights.describe(),
            ),
            snapshots=self._snapshots.status,
            local_copy=self._describe_copy(),
        )

    def server_answers(self) -> list[Server]:
        return [
            server_answer(each, self._server_states, self._server_states.reports_read_time())
            for each in self._node.view.enrolled.values()
        ]

    def environment_answer(self, environment: Environment) -> schemas.Environment:
        backup, file = environment.backup, self._backup_file.state_of(environment.backup)
        return schemas.Environment(
            id=environment.id,
            master=environment.master,
            epoch=environment.epoch,
            epoch_since=format_timestamp(environment.epoch_since),
            master_confirmed_seconds=self._seconds_since_master_confirmed(environment),
            current_key_id=environment.current_key_id.hex() if environment.current_key_id else None,
            backup_verified_at=format_timestamp(backup.verified_at) if backup and not is_backup_file_lost(file) else None,
            backup_place=self._describe_backup_place(backup.place) if backup else None,
            backup_file=file,
            disabled_at=format_timestamp(self._policy.disabled_at),
        )

    def _describe_backup_place(self, place: str) -> str:
        """Holdfast begins a place with HOST:PATH."""
        host = place.partition(":")[0]
        is_gone = host not in self._node.view.enrolled and self._node.ledger.has_removal_of(host)
        return f"{place}; {host} was removed since, so run backup_secret.yml" if is_gone else place

    def _rollback_status(self) -> Rollback | None:
        lost_changes, keyring = self._node.view.lost_changes, self._node.keyring
        sentence = lost_changes.describe(keyring)
        return (
            Rollback(lost=lost_changes.loss_descriptions, missing_key_ids=lost_changes.missing_key_ids(keyring), sentence=sentence)
            if sentence
            else None
        )

    async def _standby_fitness_answers(self) -> list[Candidate] | None:
        """Only the master judges the standbys. If it could not read their reports a moment ago, it does not wait for them again."""
        node = self._node
        is_fresh = (
            node.view.environment is not None
            and node.clock.monotonic() - self._node.view.reports_read_at <= MAX_DATABASE_SILENCE_SECONDS
        )
        candidates = await self._pauses.candidates_for_status() if is_fresh and node.mastership is Mastership.ACTIVE else None
        return (
            None if candidates is None else [candidate_answer(each) for each in self._server_states.mark_silent_unfit(candidates)]
        )

    def _seconds_since_master_confirmed(self, environment: Environment) -> float | None:
        """How many seconds ago the master last confirmed its mastership, by the database's clock. None if it has stepped down."""
        if environment.confirmed_ago is None:
            return None
        return round(environment.confirmed_ago + self._node.clock.monotonic() - self._node.view.synced_at, 3)

    def _sealing_status(self) -> schemas.Sealing:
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
        certificate = self._identity()
        expires, authorizer = certificate.expiry
        return schemas.Certificate(
            key=certificate.key,
            serial=certificate.serial,
            expires_at=format_timestamp(expires),
            days_left=days_until_expiry(expires, self._node.clock.now()),
            expiring_authority=authorizer or "",
            issuer=certificate.issuer,
            authorities=list(certificate.authorities),
            revoked=self._node.certificate.removal_message is not None,
            renewal_problem=self._node.certificate.renewal_problem,
        )


def promotion_mode(node: Node) -> PromotionMode:
    return "automatic" if node.settings.promotion.is_automatic else "manual"
