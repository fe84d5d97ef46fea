"""Lists the values that expire, and counts them for the metrics. It reads no value."""

from collections.abc import Iterator
from contextlib import suppress

from ssod.common.ports import Call
from ssod.core.alerts.expiring import WARNING_DAYS, ExpiringValue, count_warnings
from ssod.core.field_dates import SECONDS_PER_DAY
from ssod.errors import Unavailable
from ssod.expiring.repository import DueConfig, DueRepository
from ssod.node.context import ServiceBase, ServiceContext

# Seconds between two checks of the dates, until the first one is possible, and between two transactions while notes are missing.
CHECK_INTERVAL, START_INTERVAL, CATCH_UP_INTERVAL = 10.0, 1.0, 0.1


class ExpiringService(ServiceBase):
    """`counts` is the result of `count_warnings`, or None if this server does not check the dates."""

    def __init__(self, context: ServiceContext, repository: DueRepository) -> None:
        super().__init__(context)
        self._repository = repository
        self.counts: dict[int, int] | None = None
        self.pause = CHECK_INTERVAL

    @property
    def is_responsible(self) -> bool:
        """Standbys check the dates too, because the master may be lost."""
        node = self._node
        is_member = node.state.server in node.view.enrolled and node.health.server_removed_message is None
        return node.settings.may_become_master and is_member and node.view.environment is not None

    async def list_values(self, call: Call, within: int, application_name: str | None) -> tuple[list[ExpiringValue], float]:
        """The values that the caller may list, and the database's time."""
        if application_name is not None:
            application = await self._policy.load_application(application_name)
            self._authorizer.authorize(call, "list configuration", application, audit="never")
        await self._authorizer.require_right_anywhere(call.caller, "list configuration")  # an empty list would reassure the caller
        values, now = await self._read(within)
        return [
            each
            for each in values
            if application_name in (None, each.application)
            and self._authorizer.has_right(call.caller, "list configuration", self._policy.stored_application(each.application))
        ], now

    async def read_for_warnings(self) -> tuple[list[ExpiringValue], float]:
        return await self._read(max(WARNING_DAYS) * SECONDS_PER_DAY)

    async def _read(self, within: int) -> tuple[list[ExpiringValue], float]:
        await self._policy.ensure_loaded()
        configs, now = await self._executor(self._repository.read_due, within)
        values = [each for config in configs for each in self._values_of(config) if each.expiry.at <= now + within]
        return sorted(values, key=lambda each: (each.expiry.at, each)), now

    def _values_of(self, config: DueConfig) -> Iterator[ExpiringValue]:
        application = (self._policy.applications or {}).get(config.application)
        if application is not None and config.notes.pending is None:
            for field, expiry in config.notes.only({each.name for each in application.fields}).expiries().items():
                yield ExpiringValue(application.name, config.name, field, application.contact, expiry)

    async def check(self) -> None:
        """Call this regularly. The counts stay while the database is lost, because the values still expire."""
        is_starting = self.counts is None and self._node.settings.may_become_master
        self.pause = START_INTERVAL if is_starting and not self.is_responsible else CHECK_INTERVAL
        if not self._node.settings.may_become_master:
            self.counts = None
        if not self.is_responsible:
            return
        with suppress(Unavailable):  # the status reports it
            if self._node.health.can_encrypt and await self._executor(self._repository.update_notes):
                self.pause = CATCH_UP_INTERVAL
            else:
                self.counts = count_warnings(*await self.read_for_warnings())
