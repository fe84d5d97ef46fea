"""Looks up host names in the background, because a look-up may take 5 s or more if a nameserver is down.

If a look-up is slow, callers get the addresses that the previous look-up found. So a slow nameserver does not delay connections.
"""

import socket
import threading
import time
from collections.abc import Callable
from ipaddress import ip_address

DnsResolver = Callable[[str], list[str]]


def resolve_host(host: str) -> list[str]:
    """Ask the system for the addresses of a host. Blocks. Raises OSError."""
    return list(dict.fromkeys(str(info[4][0]) for info in socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)))


class _DnsLookup:
    """A running look-up. It has its own thread, because it cannot be cancelled."""

    def __init__(self) -> None:
        self.started = time.monotonic()
        self.done = threading.Event()
        self.error: OSError | None = None


class DnsCache:
    def __init__(self, look_up: DnsResolver = resolve_host, *, slow_after: float = 1.0, timeout: float = 8.0) -> None:
        """A look-up that takes more than `slow_after` seconds is slow: callers then get the addresses that were found earlier. If
        there are none, callers wait up to `timeout` seconds.

        The look-up continues after that time, for later callers.
        """
        self._resolve = look_up
        self._slow_after = slow_after
        self._timeout = timeout
        self._lock = threading.Lock()
        self._addresses: dict[str, list[str]] = {}
        self._lookups: dict[str, _DnsLookup] = {}
        # Names whose last look-up was slow. If there is an earlier result for such a name, callers get it at once.
        self._slow_hosts: set[str] = set()

    def addresses_if_slow(self, host: str) -> list[str] | None:
        """If the look-up of the host is slow, return the addresses to connect to. If it is quick, return None: then connect to the
        name itself.

        If the host was found before, this blocks for `self._slow_after` seconds at most. Raises OSError if the host is not found.
        """
        try:
            ip_address(host)
        except ValueError:
            pass
        else:
            return None
        with self._lock:
            cached, was_slow = self._addresses.get(host), host in self._slow_hosts
            lookup = self._lookups.get(host)
            if lookup is None:
                lookup = self._lookups[host] = _DnsLookup()
                threading.Thread(target=self._run_lookup, args=(host, lookup), daemon=True, name="ssod-name").start()
        if cached is not None and was_slow:
            return cached
        lookup.done.wait(self._timeout if cached is None else max(0.0, self._slow_after - (time.monotonic() - lookup.started)))
        with self._lock:
            cached, was_slow = self._addresses.get(host), host in self._slow_hosts
        if lookup.done.is_set() and lookup.error is not None:
            raise lookup.error
        if cached is None:
            raise OSError(f"the name {host} was not found within {self._timeout:g} s: see the nameservers in /etc/resolv.conf")
        return cached if was_slow or not lookup.done.is_set() else None

    def _run_lookup(self, host: str, lookup: _DnsLookup) -> None:
        try:
            addresses = self._resolve(host)
        except OSError as error:
            addresses, lookup.error = [], error
        with self._lock:
            if addresses:
                self._addresses[host] = addresses
            if time.monotonic() - lookup.started > self._slow_after:
                self._slow_hosts.add(host)
            else:
                self._slow_hosts.discard(host)
            del self._lookups[host]
        lookup.done.set()


# All parts of this process share these results.
shared_dns_cache = DnsCache()
