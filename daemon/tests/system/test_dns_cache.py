"""A name server that does not answer delays one lookup, and not every connection."""

from __future__ import annotations

import threading

import pytest
from waiting import LIMIT, wait_for

from ssod.system.dns_cache import DnsCache


class Resolver:
    """Answers only when the test allows it. `found` contains its addresses."""

    def __init__(self) -> None:
        self.lets = threading.Event()
        self.lets.set()
        self.found = ["192.0.2.1"]

    def __call__(self, host: str) -> list[str]:
        assert self.lets.wait(LIMIT)
        if not self.found:
            raise OSError(f"{host} is not known")
        return self.found


def short_timeout_cache(resolver: Resolver) -> DnsCache:
    return DnsCache(resolver, slow_after=0.2, timeout=0.5)


def test_caller_connects_to_the_name_if_the_lookup_is_fast() -> None:
    """`slow` returns no addresses then. The same holds for an address instead of a name."""
    resolver = Resolver()
    found = short_timeout_cache(resolver)
    assert found.addresses_if_slow("db") is None
    assert found.addresses_if_slow("192.0.2.7") is None
    resolver.found = []
    with pytest.raises(OSError, match="db is not known"):
        found.addresses_if_slow("db")


def test_last_result_is_used_while_the_nameserver_is_dead() -> None:
    """After a slow lookup, the last result is used at once. A new result replaces it, and a fast lookup ends this mode."""
    resolver = Resolver()
    found = short_timeout_cache(resolver)
    found.addresses_if_slow("db")
    resolver.lets.clear()
    assert found.addresses_if_slow("db") == ["192.0.2.1"]
    resolver.found = ["192.0.2.2"]
    resolver.lets.set()
    wait_for(lambda: found.addresses_if_slow("db") is None, "a lookup is fast again")


def test_lookup_succeeds_for_the_next_caller_after_a_timeout() -> None:
    """The lookup continues after the first caller has given up."""
    resolver = Resolver()
    resolver.lets.clear()
    found = short_timeout_cache(resolver)
    with pytest.raises(OSError, match="the nameservers in /etc/resolv"):
        found.addresses_if_slow("db")
    resolver.lets.set()
    assert found.addresses_if_slow("db") == ["192.0.2.1"]
