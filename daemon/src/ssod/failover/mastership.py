"""Makes this server the master, or ends its mastership. The database refuses this if another server was faster."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import NamedTuple

from ssod.access.authorizer import Authority
from ssod.common.executor import Offload
from ssod.common.ports import Audit, Call, Noticed
from ssod.core.ha.events import Deactivated
from ssod.core.ha.hints import SEPARATE
from ssod.core.ha.state import CONFIRMATION_WINDOW, Mastership
from ssod.db.environment import EnvironmentRepository
from ssod.db.records import Environment
from ssod.errors import (
    ActivationRefused,
    AuditUnavailable,
    DatabaseUnavailable,
    InvalidValue,
    MastershipUnconfirmed,
    NotEnrolled,
    NotMaster,
    StaleEpoch,
)
from ssod.failover.eligibility import Fitness
from ssod.node.keyring_store import as_the_database_says, keyring_problems
from ssod.node.state import Node
from ssod.node.sync import Membership
from ssod.system import audit_barrier

# A new master notifies all other servers at the same time, and waits this long for their answers (seconds). So servers that are
# down delay a promotion only by this time. Slow servers still get the notification.
PATIENCE = 1.0

# How long a new master waits between two reads of the database while it must not act yet (seconds).
RETRY = 0.15

# The cluster may end a mastership while the database does not answer. Then wait only this long for the database (seconds).
LEAVE_SECONDS = 2.0

THROUGH_THE_CLUSTER = "move the role through the cluster: run promote_master.yml, or `crm_resource --move`"


class Left(NamedTuple):
    """The result of a deactivation. If the database did not answer, `epoch` is the last one that this server has read."""

    changed: bool
    recorded: bool
    epoch: int


class MastershipService:
    def __init__(
        self,
        node: Node,
        membership: Membership,
        repository: EnvironmentRepository,
        authority: Authority,
        audit: Audit,
        offload: Offload,
        fitness: Fitness,
        warn: Callable[[str], None],
    ) -> None:
        self._node = node
        self._membership = membership
        self._repository = repository
        self._authority = authority
        self._audit = audit
        self._offload = offload
        self._fitness = fitness
        self._warn = warn
        self.followers = membership.followers
        self._begins = False
        self._one_at_a_time = asyncio.Lock()

    async def activate(
        self, call: Call, expected_epoch: int | None, *, dry_run: bool, after_restore: bool = False
    ) -> tuple[bool, list[Noticed]]:
        """Make this server the master and notify all others. Returns (False, []) if it is the master already.

        If a condition is not met, nothing changes, and the error lists every such condition. `after_restore` is for the dry run of
        promote_master.yml. With this option, the master secret and the cluster's permission (mandate) may be missing, because the
        playbook provides them later.

        Raises ActivationRefused, StaleEpoch, InvalidValue.
        """
        self._authority.everywhere(call.caller, "manage master")
        if after_restore and not dry_run:
            raise InvalidValue(
                "after_restore is for a dry run: a server without the master secret cannot become the master",
                next_step="restore the backup first (`ssoctl secret restore FILE`), then activate without after_restore",
            )
        async with self._one_at_a_time:
            node = self._node
            environment = await self._read_prepared()
            if environment is not None and node.mastership is Mastership.ACTIVE:
                return False, []
            failed = await self._failed_conditions(environment, after_restore=after_restore)
            database = await self._database_conditions(environment)
            if environment is not None and expected_epoch not in {None, environment.epoch}:
                failed.append(f"epoch {expected_epoch} was expected; the database is at epoch {environment.epoch}")
            if failed:
                raise ActivationRefused(
                    f"{node.state.server} cannot become the master, and nothing was changed",
                    next_step="fix every condition, or choose another standby" if node.mandate.given() else THROUGH_THE_CLUSTER,
                    conditions=[*failed, *database],
                )
            if database or environment is None:  # only the database prevents the activation
                raise DatabaseUnavailable(
                    f"{node.state.server} cannot become the master yet, and nothing was changed",
                    next_step="repair what the condition names, then activate again",
                    conditions=database,
                )
            if dry_run:
                return True, []
            self._audit.record(call, "activate master", node.state.server, node.key_id or "")
            with self._beginning():
                epoch = await self._offload(
                    self._repository.activate, node.state.server, environment.epoch, environment.current_key_id, node.state.epoch
                )
                await self._begin(environment, epoch)
            # Do not wait for an answer of the earlier master, which may be down.
            notifications = {name: task for name, task in self._membership.notices.last.items() if name != environment.master}
            noticed = await self._membership.notices.answers(sorted({node.state.server, *notifications}), notifications, PATIENCE)
            await self._membership.report()
            return True, noticed

    async def take_over(self, call: Call, epoch: int, reason: str, write: Callable[[], int | None]) -> int | None:
        """Replace a lost master automatically. The epoch is a number that rises with each change of master: `epoch` is that of the
        lost master. Returns the new epoch, or None if the master is back, or if another server has replaced it already. `write`
        makes the change in the database. Raises the same errors as `activate`.
        """
        async with self._one_at_a_time:
            newest = self._node.state.epoch
            environment = await self._read_prepared()
            state = self._node.state
            acts = state.mastership is not Mastership.PASSIVE and state.older_epoch is None
            if environment is None or environment.epoch != epoch or state.epoch != newest or acts:
                return None
            failed = [
                *await self._failed_conditions(environment, after_restore=False),
                *await self._copy_problems(environment),
                *await self._database_conditions(environment),
            ]
            if failed:
                raise ActivationRefused(f"{self._node.state.server} cannot take over", conditions=failed)
            self._audit.record(call, "take over from master", reason, self._node.key_id or "")
            with self._beginning():
                taken = await self._offload(write)
                if taken is not None:
                    await self._begin(environment, taken)
                    await self._membership.report()
            return taken

    async def _read_prepared(self) -> Environment | None:
        """Read the database. Unless this server is the master, also ask the others for newer epochs and for missing secrets."""
        environment = await self._membership.observe_whole()
        if environment is None or self._node.mastership is Mastership.ACTIVE:
            return environment
        await self._membership.sync.prepare_mastership(environment.master)
        # Read again even if another task has asked them already. That task may be about to resume this server's mastership.
        return await self._membership.observe_whole()

    @contextmanager
    def _beginning(self) -> Iterator[None]:
        """Use this in a `with` statement while this server is becoming the master. Other servers that ask it for the keyring then
        wait until it acts as the master.
        """
        self._begins = True
        try:
            yield
        finally:
            self._begins = False

    async def _begin(self, environment: Environment, epoch: int) -> None:
        """Begin to act as the master of `epoch`. `environment` was read before the change, and names the earlier master."""
        # If `ssod` crashes from here on, it becomes the master at its next start: the database names this server, and the sealed
        # copy has the keyring.
        if self._node.keyring is not None:
            backed_up = environment.backup is not None
            await self._membership.sealing.alter(
                lambda keyring: as_the_database_says(keyring, environment).at(epoch).with_backup(backed_up)
            )
        await self._succeed(environment.master)

    async def _succeed(self, earlier: str | None) -> None:
        """Wait until this server acts as the master. If the earlier master has not stepped down, the last confirmation of its
        mastership must expire first.
        """
        if earlier is not None:
            self._membership.notices.notify([earlier])
        deadline = self._node.clock.monotonic() + CONFIRMATION_WINDOW + PATIENCE
        while True:
            environment = await self._membership.observe()
            if self._node.mastership is Mastership.ACTIVE:
                return
            if environment is not None and environment.master != self._node.state.server:
                raise StaleEpoch(self._node.state.epoch, environment.epoch, environment.master)
            if not self._node.mandate.given():
                raise MastershipUnconfirmed(self._node.mandate.missing(), next_step=THROUGH_THE_CLUSTER)
            left = deadline - self._node.clock.monotonic()
            if left <= 0:
                raise MastershipUnconfirmed(
                    f"the database names {self._node.state.server} as master, and it cannot act yet: {self._node.state.reason}",
                    next_step="it begins by itself as soon as it can; see `ssoctl status`",
                )
            await asyncio.sleep(min(RETRY, left))  # the earlier master may step down at any moment

    async def _failed_conditions(self, environment: Environment | None, *, after_restore: bool) -> list[str]:
        node = self._node
        failed = [] if after_restore or node.mandate.given() else [node.mandate.missing()]
        if node.state.elsewhere is not None and environment is not None and environment.holder.is_live:
            failed.append(f"{node.state.reason}: {SEPARATE}")
        known = environment or self._membership.last_known
        failed.extend(await self._fitness.promotion_problems(known, after_restore=after_restore))
        if node.keyring is not None:
            try:
                await self._membership.sealing.seal(node.keyring)
            except OSError as error:
                failed.append(f"the keyring cannot be sealed on this host's disk: {error.strerror or error}")
        return failed

    async def _copy_problems(self, environment: Environment) -> list[str]:
        """Why this server would not have the right keyring after a restart. Opens the sealed copy on its disk, and checks it with
        the canaries (encrypted test values) in the database.
        """
        kept = await self._membership.sealing.read()
        if kept is None and environment.current_key_id is not None:
            return [self._node.seal_problem or "there is no sealed copy of the keyring on this host's disk"]
        failed = keyring_problems(kept, environment, self._node.ledger.pruned)
        return [f"the sealed copy on this host's disk is of no use: {each}" for each in failed]

    async def _database_conditions(self, environment: Environment | None) -> list[str]:
        if environment is None:
            return [f"the SSO database cannot be reached: {self._node.state.database_lost}"]
        try:
            return [] if await self._offload(self._repository.is_writable) else ["the SSO database is read-only"]
        except DatabaseUnavailable as error:
            return [error.detail]

    async def deactivate(self, call: Call, *, dry_run: bool) -> Left:
        """End this server's mastership, and leave the environment without a master.

        The mastership ends even if the audit log cannot be written. After the cluster has withdrawn the mandate (the permission to
        be the master), the mastership ends even without the database.
        """
        self._authority.everywhere(call.caller, "manage master")
        node = self._node
        stepped_down = node.mind_mandate() or node.owed is not None
        async with self._one_at_a_time:
            environment = await self._look_to_leave()
            if environment is None:
                if node.mandate.given():
                    raise DatabaseUnavailable(
                        f"a mastership ends in the SSO database, which cannot be reached: {node.state.database_lost}",
                        next_step=f"{node.detached_step}. Meanwhile, this master is unconfirmed and refuses requests",
                    )
                return Left(stepped_down, False, node.state.epoch)
            if environment.master != node.state.server or node.state.elsewhere is not None:
                return Left(stepped_down, True, environment.epoch)  # another server or a machine of the same name is the master
            if dry_run:
                return Left(True, True, environment.epoch)
            try:
                self._audit.record(call, "deactivate master", node.state.server)
                await audit_barrier.written()
            except AuditUnavailable as error:
                audit_barrier.forget()
                self._warn(f"a deactivation by {call.caller.name} was not audited: {error.detail}")
            acts = node.state.mastership is not Mastership.PASSIVE
            try:
                epoch = await self._offload(self._repository.deactivate, node.state.server, environment.epoch, acts=acts)
            except StaleEpoch:
                await self._membership.observe()
                if node.mandate.given():
                    raise
                return Left(stepped_down, True, node.state.epoch)
            except DatabaseUnavailable:
                if node.mandate.given():
                    raise
                return Left(stepped_down, False, node.state.epoch)
            self._membership.changed_mastership(Deactivated(epoch, node.clock.now()))
            await self._membership.settle()
            await self._membership.report()
            return Left(True, True, epoch)

    async def _look_to_leave(self) -> Environment | None:
        """Read the environment from the database. None if it does not answer. Without a mandate, wait only LEAVE_SECONDS."""
        if self._node.mandate.given():
            return await self._membership.observe()
        look = asyncio.ensure_future(self._membership.observe())
        self._membership.keep([look])
        await asyncio.wait([look], timeout=LEAVE_SECONDS)
        return look.result() if look.done() else None

    async def keyring_for(self, call: Call, peer: str, etag: str | None, wait: float) -> tuple[int, str | None, bytes | None]:
        """Return the keyring for an enrolled server that asks this master: (epoch, etag, document).

        If the server already has it (its `etag` is current), wait up to `wait` seconds for a new keyring or ledger. If there is
        no new keyring, the document is None. Raises NotMaster, MastershipUnconfirmed.
        """
        with self.followers.asking(peer):
            await self._begun()
            return await self._keyring_for(call, peer, etag, wait)

    async def _begun(self) -> None:
        """If this server is becoming the master, wait until it acts as the master. The other servers already know from the database
        that it is the master, and ask it now. If it refused them, they would ask again only after a second.
        """
        node = self._node
        deadline = node.clock.monotonic() + PATIENCE
        while self._begins and node.mastership is not Mastership.ACTIVE and (left := deadline - node.clock.monotonic()) > 0:
            await node.wait_for_change(left)

    async def _keyring_for(self, call: Call, peer: str, etag: str | None, wait: float) -> tuple[int, str | None, bytes | None]:
        node = self._node
        deadline, ledger = node.clock.monotonic() + wait, node.ledger
        while True:
            node.require_master()
            if peer not in self._membership.enrolled:
                raise NotEnrolled(f"{peer} is not enrolled", next_step="enrol it with `ssoctl servers enrol`, or site.yml")
            keyring = node.keyring
            current = keyring.etag if keyring is not None else None
            left = deadline - node.clock.monotonic()
            if current != etag and keyring is not None:
                self._audit.record(call, "disclose keyring", peer, keyring.current.id.hex())
                return node.state.epoch, current, keyring.document()
            if node.stopping:
                raise NotMaster(
                    f"{node.state.server} is being stopped", next_step="ask again: it comes back, or another one is promoted"
                )
            if left <= 0 or (node.ledger is not ledger and node.ledger.digest != ledger.digest):
                return node.state.epoch, current, None
            with self.followers.attached(peer):
                await node.wait_for_change(left)
