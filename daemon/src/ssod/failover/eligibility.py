"""Collects the facts for core/ha/eligibility.py, which decides whether this server could be the master now.

A cluster asks this every few seconds, so the answer must come quickly, even if the database or the disk does not answer.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from typing import NamedTuple

from ssod.common.executor import Offload
from ssod.common.ports import Audit
from ssod.core.ha.eligibility import Copy, Facts, copy_problem, problems
from ssod.core.ha.state import Mastership
from ssod.db.records import Environment
from ssod.errors import SsodError
from ssod.node.keyring_store import NO_KEYRING, keyring_problems
from ssod.node.state import Node
from ssod.node.sync import Membership

COULD_BE_MASTER = 100
NOT_CONFIRMED = 10  # the server could be the master, but cannot reach the database
UNFIT = 0

# How long to wait here for the database or for the disk (seconds).
LOOK_LIMIT = 0.8
# If the database does not answer at the moment, its last answer still counts for this long (seconds).
FRESH = 3.0
SILENT_DISK = f"this host's disk has not answered for {LOOK_LIMIT:g} s"


class Verdict(NamedTuple):
    mastership: Mastership
    mandate: bool
    score: int
    reason: str


class Fitness:
    def __init__(
        self,
        node: Node,
        membership: Membership,
        audit: Audit,
        disk: Offload,
        host_checks: Sequence[Callable[[], str | None]],
        read_only: Callable[[], bool],
    ) -> None:
        """`host_checks` are functions that return a problem of this host, or None. They may block."""
        self._node = node
        self._membership = membership
        self._audit = audit
        self._disk = disk
        self._host_checks = host_checks
        self._read_only = read_only
        self._probing: asyncio.Task[list[str]] | None = None

    async def verdict(self) -> Verdict:
        """The answer to the cluster: a score for this server, and what prevents the best score."""
        database, on_host = await asyncio.gather(self._database_problem(), self._disk_in_time())
        failed = self._unfit(on_host)
        score = UNFIT if failed else NOT_CONFIRMED if database else COULD_BE_MASTER
        reason = "; ".join([*failed, database] if database else failed)
        return Verdict(self._node.mastership, self._node.mandate.given(), score, reason)

    async def takeover_problems(self) -> list[str]:
        """Why this server cannot take over automatically. Empty if it can, or if only the database is lost."""
        return self._unfit(await self._disk_in_time())

    def serving_problems(self) -> list[str]:
        """What prevents this server from handing out the keyring. A damaged file does not, because ssod has read it already."""
        node, found = self._node, []
        if node.certificate_expires is not None and node.certificate_expires < node.clock.now().utc:
            found.append("the certificate that it uses has expired")
        if node.trouble is not None and node.is_unaudited:
            found.append(node.trouble.what)
        return problems(self._facts(self._membership.last_known, found))

    def _unfit(self, on_host: list[str]) -> list[str]:
        node, environment = self._node, self._membership.last_known
        failed = problems(self._facts(environment, on_host))
        if node.may_become_master:
            current = environment.current_key_id if environment and not node.rollback.undoes_rotation else None
            needed = current.hex() if current else node.key_id
            missing = copy_problem(Copy(needed, node.sealed_key_id, node.seal_problem))
            failed.extend([missing] if missing is not None else [])
        return failed

    async def promotion_problems(self, environment: Environment | None, *, after_restore: bool = False) -> list[str]:
        """What prevents a promotion of this server. With `after_restore`, do not check its keyring, because somebody will restore a
        backup on this server before the promotion.
        """
        return problems(self._facts(environment, await self._look_at_disk(), after_restore=after_restore))

    def _facts(self, environment: Environment | None, on_host: list[str], *, after_restore: bool = False) -> Facts:
        """`environment` is from the last read of the database. `on_host` are the problems of this host and its audit log."""
        node = self._node
        keyring = [] if node.keyring is not None else [NO_KEYRING]
        is_enrolled = True
        if environment is not None:
            is_enrolled = node.state.server in self._membership.enrolled and node.removed is None
            keyring = keyring_problems(node.keyring, environment, node.ledger.pruned)
        keyring = [] if after_restore else keyring
        return Facts(node.state.server, node.may_become_master, is_enrolled, tuple(keyring), tuple(on_host))

    async def _disk_in_time(self) -> list[str]:
        # Only one check of the disk runs at a time. If the disk hangs, later callers share that check and do not queue.
        if self._probing is None or self._probing.done():
            self._probing = asyncio.create_task(self._check_disk())
        probing = self._probing  # `self._probing` may be replaced during the wait
        done, _ = await asyncio.wait({probing}, timeout=LOOK_LIMIT)
        return probing.result() if done else [SILENT_DISK]

    async def _check_disk(self) -> list[str]:
        await self._membership.sealing.check()
        return await self._look_at_disk()

    async def _look_at_disk(self) -> list[str]:
        found = [await self._checked(check) for check in self._host_checks]
        return [each for each in (*found, await self._audit_problem()) if each is not None]

    async def _checked(self, check: Callable[[], str | None]) -> str | None:
        try:
            return await self._disk(check)
        except (SsodError, OSError) as error:
            return f"this host's disk cannot be read: {getattr(error, 'strerror', None) or error}"

    async def _audit_problem(self) -> str | None:
        is_known, trouble = await self._audit.look(), self._audit.trouble
        if trouble is not None:
            return trouble.what
        return None if is_known else SILENT_DISK

    async def _database_problem(self) -> str | None:
        look = asyncio.ensure_future(self._membership.look())
        self._membership.keep([look])
        await asyncio.wait({look}, timeout=LOOK_LIMIT)
        node = self._node
        if node.state.database_lost is not None:
            return node.state.database_lost
        if not look.done() and node.clock.monotonic() - self._membership.looked > FRESH:
            return f"the SSO database has not answered for {LOOK_LIMIT:g} s"
        return "the SSO database is read-only" if self._read_only() else None
