"""Disables or enables SSO in the whole environment. While SSO is disabled, no server returns a value to anybody, but administration
still works.
"""

from datetime import datetime

from ssod.access.authorizer import Authorizer
from ssod.access.policy_cache import PolicyCache
from ssod.access.repository import AccessRepository
from ssod.common.executor import BlockingExecutor
from ssod.common.ports import Call, Clock


class SsoSwitch:
    def __init__(
        self, repository: AccessRepository, authorizer: Authorizer, policy: PolicyCache, executor: BlockingExecutor, clock: Clock
    ) -> None:
        self._repository = repository
        self._authorizer = authorizer
        self._policy = policy
        self._executor = executor
        self._clock = clock

    async def disabled_at(self) -> datetime | None:
        """When SSO was disabled, or None. Every caller may see this, because it explains why requests are refused."""
        await self._policy.reload([])
        return self._policy.disabled_at

    async def set_enabled(self, call: Call, *, enabled: bool) -> datetime | None:
        """Enable or disable SSO. Returns when it was disabled, or None if it is enabled."""
        self._authorizer.authorize(call, "enable SSO", audit=("enable SSO" if enabled else "disable SSO", ""))
        disabled_at = await self._executor(self._repository.set_sso_disabled, None if enabled else self._clock.now().utc)
        await self._policy.reload([])
        return disabled_at
