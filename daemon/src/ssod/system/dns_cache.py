"""Looks up host names in the background, because a look-up may take 5 s or more if a nameserver is down.

If a look-up is slow, callers get the addresses that the previous look-up found. So a slow nameserver does not delay connections.
"""

from __future__ import annotations

import socket
import threading
import time
from collections.abc import Callable
from ipaddress import ip_address

LookUp = Callable[[str], list[str]]


def look_up(host: str) -> list[str]:
    """Ask the system for the addresses of a host. Blocks. Raises OSError."""
    return list(dict.fromkeys(str(found[4][0]) for found in socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)))


class _Asking:
    """A running look-up. It has its own thread, because it cannot be cancelled."""

    def __init__(self) -> None:
        self.began = time.monotonic()
        self.done = threading.Event()
        self.error: OSError | None = None


class Names:
    def __init__(self, look_up: LookUp = look_up, *, quick: float = 1.0, longest: float = 8.0) -> None:
        """A look-up that takes more than `quick` seconds is slow: callers then get the addresses that were found earlier. If there
        are none, callers wait up to `longest` seconds.

        The look-up continues after that time, for later callers.
        """
        self._look_up = look_up
        self._quick = quick
        self._longest = longest
        self._lock = threading.Lock()
        self._known: dict[str, list[str]] = {}
        self._asking: dict[str, _Asking] = {}
        # Names whose last look-up was slow. If there is an earlier result for such a name, callers get it at once.
        self._slow: set[str] = set()

    def slow(self, host: str) -> list[str] | None:
        """If the look-up of the host is slow, return the addresses to connect to. If it is quick, return None: then connect to the
        name itself.

        If the host was found before, this blocks for `self._quick` seconds at most. Raises OSError if the host is not found.
        """
        try:
            ip_address(host)
        except ValueError:
            pass
        else:
            return None
        with self._lock:
            known, was_slow = self._known.get(host), host in self._slow
            asking = self._asking.get(host)
            if asking is None:
                asking = self._asking[host] = _Asking()
                threading.Thread(target=self._ask, args=(host, asking), daemon=True, name="ssod-name").start()
        if known is not None and was_slow:
            return known
        asking.done.wait(self._longest if known is None else max(0.0, self._quick - (time.monotonic() - asking.began)))
        with self._lock:
            known, was_slow = self._known.get(host), host in self._slow
        if asking.done.is_set() and asking.error is not None:
            raise asking.error
        if known is None:
            raise OSError(f"the name {host} was not found within {self._longest:g} s: see the nameservers in /etc/resolv.conf")
        return known if was_slow or not asking.done.is_set() else None

    def _ask(self, host: str, asking: _Asking) -> None:
        try:
            found = self._look_up(host)
        except OSError as error:
            found, asking.error = [], error
        with self._lock:
            if found:
                self._known[host] = found
            if time.monotonic() - asking.began > self._quick:
                self._slow.add(host)
            else:
                self._slow.discard(host)
            del self._asking[host]
        asking.done.set()


# All parts of this process share these results.
names = Names()
