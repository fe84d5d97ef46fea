"""Repairs the SSO database after a rollback: writes back the master, the secrets and the revocations that the servers have seen."""

from collections.abc import Awaitable, Callable
from typing import NamedTuple

from msgspec.structs import replace

from ssod.access.authorizer import Permit
from ssod.common.ports import Call, MasterNoticeResult
from ssod.core.crypto.keyring import Keyring, RandomBytesSource
from ssod.core.ha.ledger import Ledger, sign_ledger_records
from ssod.core.rights import Withdrawal
from ssod.core.withdrawal_keys import LastRepair, to_key
from ssod.core.write_back import NewerRowsChoice
from ssod.db.clock import to_microseconds
from ssod.db.environment import EnvironmentRepository
from ssod.db.records import BackupRecord, Environment, MasterKeyRecord
from ssod.errors import DatabaseUnavailable
from ssod.failover.mastership import MastershipService
from ssod.failover.repair_repository import RepairPlan, RepairRepository
from ssod.node.context import ServiceBase, ServiceContext
from ssod.rights.repository import RightsRepository
from ssod.schemas.local_copy import NewerRows
from ssod.schemas.peers import DatabaseEpoch
from ssod.write_back.batch import describe_row
from ssod.write_back.service import WriteBackService

# How long to wait until the other servers have read the repaired database (seconds).
REPAIR_NOTICE_TIMEOUT = 2.0


class RepairResult(NamedTuple):
    """`repaired` is what the database has again, and `lost` what it still lacks. `missing_key_ids` are the secrets that no
    reachable server has.
    """

    changed: bool
    repaired: list[str]
    lost: list[str]
    missing_key_ids: list[str]
    newer: NewerRows


def plan_repair(ledger: Ledger, keyring: Keyring, environment: Environment, random: RandomBytesSource) -> RepairPlan:
    """The database gets only secrets that the keyring has, because servers refuse a keyring that lacks one of them."""
    held = {key: each for each in ledger.secrets if (key := bytes.fromhex(each.key_id)) in keyring.keys}
    keys = [
        MasterKeyRecord(key, keyring.keys[key].make_canary(random), each.created_at, each.retired_at) for key, each in held.items()
    ]
    current = keyring.current.id if keyring.current.id in held.keys() - ledger.retired_key_ids else None
    backup = None
    if current is not None and current != environment.current_key_id and (latest := held[current].backup) is not None:
        backup = BackupRecord(latest.sha256, current, latest.verified_at, latest.place, latest.protection)
    # If the master has a pruned secret again, it may have encrypted with it since the rollback. So leave that to the next prune.
    pruned = ledger.pruned_key_ids.difference(keyring.keys)
    return RepairPlan(
        keys, current, backup, pruned, ledger.active_revocations, sign_ledger_records(ledger.records, keyring, random)
    )


def _describe_withdrawal(right: str) -> str:
    return "that SSO is disabled" if right.startswith("environment/") else f"the withdrawal of {right}"


class RepairService(ServiceBase):
    def __init__(
        self,
        context: ServiceContext,
        mastership: MastershipService,
        repository: RepairRepository,
        rights: RightsRepository,
        copies: WriteBackService,
        accept_restore: Callable[[], Awaitable[None]],
    ) -> None:
        super().__init__(context)
        self._ledger_sync = context.ha.ledger_sync
        self._notifier = context.ha.notifier
        self._mastership = mastership
        self._repository = repository
        self._rights = rights
        self._copies = copies
        self._accept_restore = accept_restore
        self._environment = EnvironmentRepository(context.database)

    async def read_epoch(self) -> DatabaseEpoch:
        """For a server that compares its database with this one. An earlier read could be from before a rollback."""
        environment = await self._executor(self._environment.read)
        return DatabaseEpoch(environment.id, environment.epoch)

    async def repair(self, call: Call, *, dry_run: bool, newer_rows: NewerRowsChoice | None = None) -> RepairResult:
        """This server must be the master. If the servers do not follow the master in the database, this server becomes the master.

        Raises NotMaster, ActivationRefused, NoKeyring, StaleEpoch.
        """
        node = self._node
        permit = self._authorizer.authorize(call, "manage master", audit="later")
        await self._read_environment()
        await self._ledger_sync.pull_from_all()
        await self._read_environment()
        repairable = node.view.lost_changes.repairable_losses(node.keyring)
        if node.state.older_epoch is not None or node.health.has_removed_master:
            await self._mastership.activate(call, None, dry_run=dry_run)
        elif repairable or newer_rows is not None:
            node.require_master()
        has_rights = node.keyring is not None and node.keyring.current.id not in node.pruned_key_ids
        if repairable and not dry_run:  # first, because the lost rows may need the secret of a lost rotation
            await self._write_back_losses(permit)
        newer, has_changed_rows = NewerRows(), False
        if has_rights:
            newer, has_changed_rows = await self._decide(permit, newer_rows, dry_run=dry_run)
        rights = await self._repair_rights(permit, dry_run=dry_run) if has_rights else []
        if not dry_run:
            await self._finish()
        lost = [each for each in node.view.lost_changes.loss_descriptions if not (dry_run and each in repairable)]
        repaired = [*(each for each in repairable if each not in lost), *rights]
        missing = node.view.lost_changes.missing_key_ids(node.keyring)
        return RepairResult(bool(repaired) or has_changed_rows, repaired, lost, missing, newer)

    async def activate_and_repair(
        self, call: Call, expected_epoch: int | None, *, dry_run: bool, after_restore: bool = False
    ) -> tuple[bool, list[MasterNoticeResult]]:
        """Like MastershipService.activate, and then repair the database: whoever promotes a server expects it to work."""
        permit = self._authorizer.authorize(call, "manage master", audit="later")
        changed, replies = await self._mastership.activate(call, expected_epoch, dry_run=dry_run, after_restore=after_restore)
        if changed and self._node.settings.mandate.managed_by == "cluster":
            return changed, replies  # the cluster has asked, and a person must learn of the rollback first
        repairable = self._node.view.lost_changes.repairable_losses(self._node.keyring)
        if repairable and not dry_run:
            await self._write_back_losses(permit)
            if self._node.keyring is not None and self._node.keyring.current.id not in self._node.pruned_key_ids:
                await self._repair_rights(permit, dry_run=False)
            await self._finish()
        elif (changed or after_restore) and not dry_run:
            await self._accept_restore()
        return changed or bool(repairable), replies

    async def _decide(self, permit: Permit, choice: NewerRowsChoice | None, *, dry_run: bool) -> tuple[NewerRows, bool]:
        """Without a choice, this only reports what `restore` would do. Also returns whether the choice changes anything."""
        node = self._node
        # The other servers let only a standby make them compare.
        silent = await self._copies.compare_copies() if node.settings.may_become_master else []
        await self._policy.reload()
        newer, has_changed = await self._copies.decide(permit, choice or "restore", dry_run=dry_run or choice is None)
        # No copy has these rows. Only this server's memory knows that they are old.
        remembered = [describe_row(row) for row, cause in node.rights.problems.items() if cause == "outdated"]
        named = {*newer.rows, *newer.deleted, *newer.outdated}
        newer = replace(
            newer, silent_servers=silent, outdated=[*newer.outdated, *(each for each in remembered if each not in named)]
        )
        if choice is not None and not dry_run:
            await self._publish_decision(permit, choice, remembered)
        return newer, choice is not None and (has_changed or bool(remembered))

    async def _finish(self) -> None:
        await self._policy.reload()
        await self._notifier.notify_and_wait(sorted(self._node.view.enrolled), REPAIR_NOTICE_TIMEOUT)
        if not self._node.rights.holds:
            await self._accept_restore()

    async def _repair_rights(self, permit: Permit, *, dry_run: bool) -> list[str]:
        """Remove the withdrawn rights from the rows."""
        if not dry_run:
            permit.audit("repair rights")
        withdrawn = await self._executor(self._rights.repair, self._node.clock.now().utc, dry_run=dry_run)
        return list(map(_describe_withdrawal, withdrawn))

    async def _publish_decision(self, permit: Permit, choice: NewerRowsChoice, remembered: list[str]) -> None:
        """Make all servers forget the rows that only their memory has. `keep` and `discard` also give up the values that only
        clients have, so do this even if nothing is held.
        """
        node = self._node
        for each in remembered:  # afterwards, no server knows of them
            permit.audit("accept older row", each)
        clocks = to_microseconds(node.utc_now()), await self._executor(self._repository.read_time)
        time = 1 + max(node.rights.decisions.last_repair, node.ledger.repairs, *clocks)
        records = {to_key(LastRepair()): Withdrawal(time, False)}
        generation, discards = time * (choice != "restore"), time * (choice == "discard")
        await self._ledger_sync.publish(Ledger(node.ledger.environment, withdrawals=records, repairs=generation, discards=discards))

    async def _write_back_losses(self, permit: Permit) -> None:
        node = self._node
        environment = await self._read_environment()
        keyring, now = node.keyring_for_decryption(), node.clock_guard.time_to_record()
        plan = plan_repair(node.ledger, keyring, environment, self._random)
        permit.audit("repair database", ", ".join(node.view.lost_changes.repairable_losses(keyring)), keyring.current.id.hex())
        await self._executor(self._repository.repair, node.state.server, node.state.epoch, plan, now)
        await self._read_environment()

    async def _read_environment(self) -> Environment:
        environment = await self._node_sync.sync_and_wait()
        if environment is None:
            raise DatabaseUnavailable(
                f"the SSO database cannot be repaired, because it cannot be reached: {self._node.state.database_error}",
                next_step=self._node.health.detached_hint,
            )
        return environment
