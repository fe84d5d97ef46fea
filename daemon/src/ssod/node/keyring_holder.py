"""Holds the keyring in memory. A keyring from the sealed cache expires."""

from collections.abc import Callable
from datetime import datetime

from ssod.common.ports import Clock
from ssod.core.crypto.keyring import Keyring
from ssod.core.durations import format_timestamp
from ssod.core.ha.state import Instant


class KeyringHolder:
    def __init__(self, clock: Clock, on_change: Callable[[], None]) -> None:
        self._clock = clock
        self._on_change = on_change
        self._keyring: Keyring | None = None
        self.expiry: Instant | None = None  # set only if the keyring is from the sealed cache
        self._cache_problem: str | None = None

    @property
    def keyring(self) -> Keyring | None:
        """None as soon as a cached keyring has expired, even before `drop_if_expired` has run."""
        return None if self.expiry is not None and self._expiry_message() else self._keyring

    @property
    def cached_until(self) -> datetime | None:
        return self.expiry.utc if self.expiry is not None and self.keyring is not None else None

    @property
    def cache_problem(self) -> str | None:
        """Why the sealed cache is not used."""
        return self._expiry_message() or self._cache_problem

    def _expiry_message(self) -> str | None:
        if self.expiry is None or self._clock.monotonic() < self.expiry.monotonic:
            return None
        return f"the sealed cache expired at {format_timestamp(self.expiry.utc)} (sealing.cache_max_age)"

    def set_keyring(self, keyring: Keyring | None) -> None:
        """Replace the keyring. An expiry stays, because the new keyring may have been made from the cached one."""
        self._keyring = keyring
        self._on_change()

    def set_from_sealed_cache(self, keyring: Keyring, expiry: Instant) -> None:
        """Use a keyring from the sealed cache until it expires. This server can decrypt with such a keyring, but not encrypt."""
        self.expiry, self._cache_problem = expiry, None
        self.set_keyring(keyring)

    def clear_cache_expiry(self) -> None:
        """The master has confirmed the keyring, so it no longer expires."""
        self.expiry = self._cache_problem = None

    def drop_cached(self, reason: str) -> None:
        """Stop using a keyring from the sealed cache, if there is one. The status shows `reason`."""
        self._cache_problem = reason
        if self.expiry is not None:
            self.expiry = None
            self.set_keyring(None)

    def drop_if_expired(self) -> None:
        if reason := self._expiry_message():
            self.drop_cached(reason)
