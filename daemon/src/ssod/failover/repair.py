"""Repairs the SSO database after a rollback: writes back the master, the secrets and the revocations that the servers have seen."""

from collections.abc import Awaitable, Callable
from typing import NamedTuple

from msgspec.structs import replace

from ssod.access.authorizer import Permit
from ssod.common.ports import Call, MasterNoticeResult
from ssod.core.crypto.keyring import Keyring, RandomBytesSource
from ssod.core.ha.ledger import Ledger, sign_ledger_records
from ssod.core.newest import NewerRowsChoice
from ssod.core.rights import Withdrawal
from ssod.core.withdrawal_keys import EndOfLosses, LastRepair, to_key
from ssod.db.clock import to_microseconds
from ssod.db.environment import EnvironmentRepository
from ssod.db.records import BackupRecord, Environment, MasterKeyRecord
from ssod.errors import DatabaseUnavailable
from ssod.failover.mastership import MastershipService
from ssod.failover.repair_repository import RepairPlan, RepairRepository
from ssod.local_copy.write_back import WriteBackService
from ssod.local_copy.write_back_repository import describe_row
from ssod.node.context import ServiceBase, ServiceContext
from ssod.rights.repository import RightsRepository
from ssod.schemas.local_copy import NewerRows
from ssod.schemas.peers import DatabaseEpoch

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
        self._copy = context.copy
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
        elif repairable or newer_rows in {"restore", "discard"}:
            node.require_master()
        elif (
            newer_rows is None and not (dry_run or node.settings.may_become_master) and "outdated" in node.rights.problems.values()
        ):
            node.require_master()  # all servers would accept their outdated mappings, and a plain server cannot ask for their names
        newer, rows, is_accepting = await self._write_back(permit, newer_rows, dry_run=dry_run)
        if not dry_run:
            await self._accept_restore()
        lost = [each for each in node.view.lost_changes.loss_descriptions if not (dry_run and each in repairable)]
        repaired = [*(each for each in repairable if each not in lost), *rows]
        has_changed_rows = bool(newer.rows or newer.older or (newer.destroyed if newer_rows == "restore" else newer.skipped))
        has_changed = bool(repaired) or is_accepting or (has_changed_rows and newer_rows in {"restore", "discard"})
        return RepairResult(has_changed, repaired, lost, node.view.lost_changes.missing_key_ids(node.keyring), newer)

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
            await self._write_back(permit, None, dry_run=False)
        if (changed or repairable or after_restore) and not dry_run:
            await self._accept_restore()
        return changed or bool(repairable), replies

    async def _write_back(
        self, permit: Permit, choice: NewerRowsChoice | None, *, dry_run: bool
    ) -> tuple[NewerRows, list[str], bool]:
        """Repair the environment and the rights. Returns what the local copies have, a phrase for each repaired row, and whether
        the servers accept older rows afterwards.
        """
        node = self._node
        has_losses = bool(node.view.lost_changes.repairable_losses(node.keyring))
        is_restoring = choice == "restore" and not dry_run
        if is_restoring and has_losses:
            await self._write_back_losses(permit)
        highest_rank = 0
        newer, rows, is_accepting = NewerRows(), [], False
        has_rights = node.keyring is not None and node.keyring.current.id not in node.pruned_key_ids
        if has_rights and node.settings.may_become_master:
            # Before the servers accept the database, so that no program gets an older row that a copy can replace.
            newer, highest_rank = await self._copies.run(permit, dry_run=not is_restoring)
        if has_rights:
            refused = [row for row, cause in node.rights.problems.items() if cause == "outdated"]
            # The servers have listed their outdated applications and entries, if this one may ask them.
            unlisted = [row for row in refused if not node.settings.may_become_master or row.table in {"server", "unit_credential"}]
            newer = replace(
                newer, outdated=[*newer.outdated, *(each for each in map(describe_row, unlisted) if each not in newer.rows)]
            )
            rows = await self._repair_rights(permit, dry_run=dry_run)
            if choice is not None or self._may_go_back(newer, has_older_rows=bool(refused)):
                is_accepting = bool(refused or newer.outdated)
                if not dry_run:
                    await self._settle(permit, highest_rank, choice, newer)
        if has_losses and not dry_run and not is_restoring:
            await self._write_back_losses(permit)
        if (has_losses or has_rights) and not dry_run:
            await self._policy.reload()
            await self._notifier.notify_and_wait(sorted(node.view.enrolled), REPAIR_NOTICE_TIMEOUT)
        return newer, rows, is_accepting

    def _may_go_back(self, newer: NewerRows, *, has_older_rows: bool) -> bool:
        """Without a decision, the servers accept older rows only if no copy has a newer one. A copy that nobody could ask may have
        one. That must not keep a program waiting whose row this server refuses.
        """
        if newer.needs_decision or self._copy.has_newer_rows:
            return False
        has_asked_all = self._node.settings.may_become_master and not newer.silent_servers
        return has_asked_all or has_older_rows or not self._copy.is_kept

    async def _repair_rights(self, permit: Permit, *, dry_run: bool) -> list[str]:
        """Remove the withdrawn rights from the rows."""
        if not dry_run:
            permit.audit("repair rights")
        withdrawn = await self._executor(self._rights.repair, self._node.clock.now().utc, dry_run=dry_run)
        return list(map(_describe_withdrawal, withdrawn))

    async def _settle(self, permit: Permit, highest_rank: int, choice: NewerRowsChoice | None, newer: NewerRows) -> None:
        """Make all servers accept the database's rows, except where a copy has a newer value. `keep` and `discard` give up those
        values too, and those of the clients. A server may have seen a newer row, so do this even if this one has noticed nothing.
        """
        node = self._node
        for each in newer.outdated:  # afterwards, no server knows of them
            permit.audit("accept older row", each)
        clocks = to_microseconds(node.utc_now()), await self._executor(self._repository.read_time)
        time = 1 + max(node.rights.decisions.settled, highest_rank, *clocks)
        may_keep_rows = choice == "keep" and (newer.needs_decision or newer.silent_servers or not node.settings.may_become_master)
        records = {to_key(LastRepair()): Withdrawal(time, False)}
        if not may_keep_rows:
            records[to_key(EndOfLosses())] = Withdrawal(time, False)
        generation, discards = time * (choice in {"keep", "discard"}), time * (choice == "discard")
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
