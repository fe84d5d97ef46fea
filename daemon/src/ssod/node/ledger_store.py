"""Keeps this server's ledger (core/ha/ledger.py) up to date, in memory and in a file."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from msgspec.structs import replace

from ssod.common.executor import BlockingExecutor
from ssod.core.decisions import Decisions
from ssod.core.ha.ledger import Ledger, LedgerRevocation, is_authentic_ledger_record, merge_ledgers
from ssod.core.ha.lost_changes import LostChanges, find_lost_changes, find_lost_revocations, ledger_from_keyring, required_key_ids
from ssod.core.ha.own_environment import own_environments
from ssod.core.ha.state import Mastership
from ssod.db.ledger_file import LEDGER_READ_ERRORS, read_ledgers, write_ledgers
from ssod.db.records import Environment, StoredLedger
from ssod.node.state import Node

# After this time (seconds), a slow write continues in the background, so that the master can confirm its mastership.
LEDGER_WRITE_WAIT_SECONDS = 1.0


class LedgerStore:
    def __init__(
        self,
        node: Node,
        path: Path,
        disk: BlockingExecutor,
        warn: Callable[[str], None],
        on_change: Callable[[list[LedgerRevocation]], None],
    ) -> None:
        """`on_change` gets the active revocations after each change of the ledger."""
        self._node = node
        self._path = path
        self._disk = disk
        self._warn = warn
        self._other_ledgers: list[Ledger] = []
        self._saved = node.ledger
        self._write_task: asyncio.Task[None] | None = None
        self._on_change = on_change

    def load(self) -> None:
        """Read the file. Call this once, before the server answers requests. This function blocks."""
        try:
            ledger, *self._other_ledgers = read_ledgers(self._path) or [self._node.ledger]
        except LEDGER_READ_ERRORS as error:
            self._warn(f"{self._path} cannot be read, so it is rebuilt from the database and the other servers: {error}")
            return
        for other in self._other_ledgers:
            self._node.rights.withdraw(other.environment, other.withdrawals)
        self._saved = ledger
        self._set_if_changed(ledger)

    def own_environments(self) -> frozenset[str]:
        """The environments of which this server has a secret, in its ledgers or in its keyring. Any thread may call this."""
        seen, keyring = own_environments([self._node.ledger, *self._other_ledgers]), self._node.keyring
        return seen if keyring is None else seen | {keyring.environment}

    def _set_if_changed(self, ledger: Ledger) -> bool:
        if ledger == self._node.ledger:
            return False
        # Whoever edits the database can change the environment's id and change it back. That is no repair.
        before, after = (Decisions(each.repairs, each.withdrawals).last_repair for each in (self._node.ledger, ledger))
        if ledger.environment == self._node.ledger.environment and after > before:
            self._node.rights.forget_seen()
        self._node.rights.set_generation(ledger.repairs)
        self._node.rights.withdraw(ledger.environment, ledger.withdrawals)
        self._node.view.set_ledger(ledger)
        self._node.rights.note_secrets_changed()  # a prune may have been cancelled
        self._on_change(ledger.active_revocations)
        if self._node.state.mastership is not Mastership.PASSIVE:
            self._node.wake_waiters()  # the other servers learn the new digest
        return True

    def _ledger_for(self, environment: str) -> Ledger:
        known = (self._node.ledger, *self._other_ledgers)
        return next((each for each in known if each.environment == environment), Ledger(environment))

    def merge(self, other: Ledger) -> bool:
        """Add what this server or another enrolled one knows. Returns whether anything was new."""
        ours = self._node.ledger
        is_new = other.environment == ours.environment and self._set_if_changed(merge_ledgers(ours, other))
        if is_new:
            self._node.view.update_enrolled()
        return is_new

    def merge_from_database(self, stored: StoredLedger, current: bytes | None) -> None:
        """Add what the database has, except for records that this server cannot authenticate. `current` is its current secret."""
        node, environment = self._node, stored.ledger.environment
        keyring, ours = node.keyring, self._ledger_for(environment)
        if environment != node.ledger.environment:
            ledgers = (node.ledger, *self._other_ledgers)
            self._other_ledgers = [each for each in ledgers if each.environment not in {"", environment}]
        # After a downgrade, this flag keeps the site.yml of 0.5.0 from adopting rows unasked.
        ledger = merge_ledgers(ours, replace(stored.ledger, records=(), has_checked_rights=keyring is not None))
        if keyring is not None and (new := stored.tags.keys() - set(ledger.records)):
            authentic = tuple(
                each for each in new if is_authentic_ledger_record(each, stored.tags[each], keyring, ledger.retired_key_ids)
            )
            ledger = merge_ledgers(ledger, Ledger(records=authentic))
        if keyring is not None and keyring.environment == environment:
            # The sealed copy can be newer than the file of the ledger.
            known = {bytes.fromhex(each.key_id) for each in ledger.secrets} | stored.ledger.retired_key_ids
            ledger = merge_ledgers(ledger, ledger_from_keyring(keyring, None, current, known))
        self._set_if_changed(ledger)
        node.view.update_enrolled()

    def detect_lost_changes(self, before: Ledger, stored: StoredLedger, environment: Environment) -> LostChanges:
        """Compare a read of the database with `before`, the ledger at the start of that read."""
        node = self._node
        now = node.clock.now().utc
        # The records of this very read explain what it lacks. Without a keyring, this server cannot check them yet.
        records = tuple(each for each in stored.tags if node.keyring is None or each in node.ledger.records)
        seen = merge_ledgers(before, Ledger(records=records)) if before.environment == environment.id else Ledger()
        lost, undoes_rotation = find_lost_changes(seen, stored.ledger, environment.current_key_id, now)
        return LostChanges(
            lost,
            undoes_rotation,
            node.ledger.retired_key_ids,
            required_key_ids(node.ledger, environment.canaries),
            has_lost_this_server=bool(lost)
            and node.state.server not in node.view.listed
            and node.certificate.removal_message is None,
            has_unchecked_records=not stored.tags.keys() <= set(node.ledger.records),
            lost_revocations=find_lost_revocations(seen.active_revocations, stored.ledger),
        )

    async def note_lost_changes_and_save(self, lost_changes: LostChanges) -> bool:
        """Use the result of `detect_lost_changes`, and save the ledger. Returns whether the database's losses have changed."""
        has_changed = lost_changes.loss_descriptions != self._node.view.lost_changes.loss_descriptions
        self._node.view.set_lost_changes(lost_changes)
        await self.save()
        if has_changed:
            self._warn(
                lost_changes.describe(self._node.keyring) or "the SSO database has been repaired, and no longer lacks anything"
            )
        return has_changed

    async def save(self) -> None:
        """Write the file if the ledger has changed. After a failure, the next call tries again."""
        if self._write_task is None or self._write_task.done():
            if self._saved == self._node.ledger:
                return
            self._write_task = asyncio.create_task(self._write())
        elif self._node.view.ledger_problem is not None:
            return  # do not wait for a disk that has failed before
        with suppress(TimeoutError):
            await asyncio.wait_for(asyncio.shield(self._write_task), LEDGER_WRITE_WAIT_SECONDS)

    async def _write(self) -> None:
        node = self._node
        while (ledger := node.ledger) != self._saved:
            try:
                await self._disk(write_ledgers, self._path, [ledger, *self._other_ledgers])
            except OSError as error:
                problem = f"{self._path} cannot be written, so a restart would hide a rollback: {error.strerror or error}"
                if problem != node.view.ledger_problem:
                    self._warn(problem)
                node.view.set_ledger_problem(problem)
                return
            self._saved = ledger
            node.view.set_ledger_problem(None)
