"""Collects the facts for core/ha/eligibility.py, which decides whether this server could be the master now.

A cluster asks this every few seconds, so the answer must come quickly, even if the database or the disk does not answer.
"""

import asyncio
from collections.abc import Callable, Sequence
from typing import NamedTuple

from ssod.common.ports import HEALTH_CHECK_TIMEOUT
from ssod.core.ha.eligibility import MasterEligibilityFacts, SealedCopyFacts, master_eligibility_problems, sealed_copy_problem
from ssod.core.ha.state import Mastership
from ssod.db.records import Environment
from ssod.errors import SsodError
from ssod.node.context import ServiceBase, ServiceContext
from ssod.node.keyring_store import NO_KEYRING_MESSAGE, keyring_problems
from ssod.system.tasks import spawn_background_task

CLUSTER_SCORE_ELIGIBLE = 100
CLUSTER_SCORE_NO_DATABASE = 10  # the server could be the master, but cannot reach the database
CLUSTER_SCORE_INELIGIBLE = 0

# If the database does not answer at the moment, its last answer still counts for this long (seconds).
MAX_DATABASE_SILENCE_SECONDS = 3.0
DISK_TIMEOUT_MESSAGE = f"this host's disk has not answered for {HEALTH_CHECK_TIMEOUT:g} s"


class ClusterScore(NamedTuple):
    mastership: Mastership
    mandate: bool
    score: int
    reason: str


class MasterEligibilityChecker(ServiceBase):
    def __init__(self, context: ServiceContext, host_checks: Sequence[Callable[[], str | None]]) -> None:
        """`host_checks` are functions that return a problem of this host, or None. They may block."""
        super().__init__(context)
        self._keyring_store = context.ha.keyring_store
        self._audit = context.audit
        self._disk = context.disk_executor
        self._host_checks = host_checks
        self._database = context.database
        self._disk_check: asyncio.Task[list[str]] | None = None

    async def cluster_score(self) -> ClusterScore:
        """The answer to the cluster: a score for this server, and what prevents the best score."""
        database, host_problems = await asyncio.gather(self._database_problem(), self._check_disk_with_timeout())
        failed = self._standby_problems(host_problems)
        score = CLUSTER_SCORE_INELIGIBLE if failed else CLUSTER_SCORE_NO_DATABASE if database else CLUSTER_SCORE_ELIGIBLE
        reason = "; ".join([*failed, database] if database else failed)
        return ClusterScore(self._node.recheck_mastership(), self._node.has_mandate, score, reason)

    async def takeover_problems(self) -> list[str]:
        """Why this server cannot take over automatically. Empty if it can, or if only the database is lost."""
        return self._standby_problems(await self._check_disk_with_timeout())

    def keyring_serving_problems(self) -> list[str]:
        """What prevents this server from handing out the keyring. A damaged file does not, because ssod has read it already."""
        node, problems = self._node, []
        if node.certificate.has_expired(node.clock.now().utc):
            problems.append("the certificate that it uses has expired")
        if node.health.audit_problem is not None and node.health.is_audit_down:
            problems.append(node.health.audit_problem.message)
        return master_eligibility_problems(self._collect_facts(self._node.view.last_known, problems))

    def _standby_problems(self, host_problems: list[str]) -> list[str]:
        node, environment = self._node, self._node.view.last_known
        failed = master_eligibility_problems(self._collect_facts(environment, host_problems))
        if node.settings.may_become_master:
            current = environment.current_key_id if environment and not node.view.lost_changes.undoes_rotation else None
            needed = current.hex() if current else node.key_id
            missing = sealed_copy_problem(SealedCopyFacts(needed, node.seal.key_id, node.seal.problem))
            failed.extend([missing] if missing is not None else [])
        return failed

    async def promotion_problems(self, environment: Environment | None, *, after_restore: bool = False) -> list[str]:
        """What prevents a promotion of this server. With `after_restore`, do not check its keyring, because somebody will restore a
        backup on this server before the promotion.
        """
        return master_eligibility_problems(
            self._collect_facts(environment, await self._host_problems(), after_restore=after_restore)
        )

    def _collect_facts(
        self, environment: Environment | None, host_problems: list[str], *, after_restore: bool = False
    ) -> MasterEligibilityFacts:
        """`environment` is from the last read of the database. `host_problems` are the problems of this host and its audit log."""
        node = self._node
        keyring = [] if node.keyring is not None else [NO_KEYRING_MESSAGE]
        is_enrolled = True
        if environment is not None:
            is_enrolled = node.state.server in self._node.view.enrolled and node.certificate.removal_message is None
            keyring = keyring_problems(node.keyring, environment, node.ledger.pruned_key_ids)
        unusable = () if after_restore else tuple(keyring)
        return MasterEligibilityFacts(
            node.state.server, node.settings.may_become_master, is_enrolled, unusable, tuple(host_problems)
        )

    async def _check_disk_with_timeout(self) -> list[str]:
        # Only one check of the disk runs at a time. If the disk hangs, later callers share that check and do not queue.
        if self._disk_check is None or self._disk_check.done():
            self._disk_check = asyncio.create_task(self._check_disk())
        check = self._disk_check  # `self._disk_check` may be replaced during the wait
        done, _unused = await asyncio.wait({check}, timeout=HEALTH_CHECK_TIMEOUT)
        return check.result() if done else [DISK_TIMEOUT_MESSAGE]

    async def _check_disk(self) -> list[str]:
        await self._keyring_store.refresh_sealed_copy()
        return await self._host_problems()

    async def _host_problems(self) -> list[str]:
        problems = [await self._run_host_check(check) for check in self._host_checks]
        has_answered, audit = await self._audit.check_writable(), self._audit.problem
        problems.append(audit.message if audit is not None else None if has_answered else DISK_TIMEOUT_MESSAGE)
        return [each for each in problems if each is not None]

    async def _run_host_check(self, check: Callable[[], str | None]) -> str | None:
        try:
            return await self._disk(check)
        except (SsodError, OSError) as error:
            return f"this host's disk cannot be read: {getattr(error, 'strerror', None) or error}"

    async def _database_problem(self) -> str | None:
        task = spawn_background_task(self._node_sync.sync_if_stale())
        await asyncio.wait({task}, timeout=HEALTH_CHECK_TIMEOUT)
        node = self._node
        if node.state.database_error is not None:
            return node.state.database_error
        if not task.done() and node.clock.monotonic() - self._node.view.synced_at > MAX_DATABASE_SILENCE_SECONDS:
            return f"the SSO database has not answered for {HEALTH_CHECK_TIMEOUT:g} s"
        return "the SSO database is read-only" if self._database.read_only else None
