"""A slow or unavailable user directory delays only the callers who must be looked up."""

from __future__ import annotations

import asyncio
import os
import subprocess
import sys
import threading
from collections.abc import Awaitable, Callable, Mapping
from pathlib import Path

import pytest
from simulation import FakeClock
from waiting import LIMIT

from ssod.api.callers import (
    CALLER_CACHE_SECONDS,
    GROUP_REFRESH_TIMEOUT,
    CallerNotCached,
    CallerResolver,
    UserGroups,
    look_up_user_groups,
)
from ssod.api.protocol import UnixPeer
from ssod.errors import UnknownCaller
from ssod.system.peer_process import get_process_start_time

ALICE, BOB = UnixPeer(1, 1), UnixPeer(2, 2)


class FakeNameService:
    """The name service with its data about all users. It can hang or fail."""

    def __init__(self) -> None:
        self.groups = {1: "staff"}
        self.answers = threading.Event()
        self.answers.set()
        self.down = False

    def __call__(self, uid: int, _gid: int | None, held: frozenset[int], _before: Mapping[int, str]) -> UserGroups | None:
        assert self.answers.wait(LIMIT)
        if self.down:
            raise ConnectionRefusedError
        return UserGroups(f"user{uid}", dict(self.groups), {group: f"held{group}" for group in held - self.groups.keys()})


Scenario = Callable[[CallerResolver, FakeNameService, FakeClock], Awaitable[None]]


def run_scenario(scenario: Scenario) -> None:
    clock, directory = FakeClock(), FakeNameService()

    async def live() -> None:
        try:
            await scenario(CallerResolver(clock, lambda _: None, directory), directory, clock)
        finally:
            directory.answers.set()

    asyncio.run(live())


def test_known_caller_keeps_groups_while_the_directory_hangs() -> None:
    """The first request waits for a moment, and later ones are served at once. A new caller must wait for the answer."""

    async def scenario(callers: CallerResolver, directory: FakeNameService, clock: FakeClock) -> None:
        with pytest.raises(CallerNotCached):
            callers.resolve_cached(ALICE)
        known = await callers.resolve(ALICE)
        assert known.principals == {"user:user1", "group:staff"}
        directory.answers.clear()
        clock.seconds += CALLER_CACHE_SECONDS
        assert await callers.resolve(ALICE) == known
        clock.seconds += GROUP_REFRESH_TIMEOUT
        assert callers.resolve_cached(ALICE) == known
        new = asyncio.create_task(callers.resolve(BOB))
        done, _ = await asyncio.wait({new}, timeout=GROUP_REFRESH_TIMEOUT / 10)
        assert not done
        directory.answers.set()
        assert (await new).name == "user:user2"

    run_scenario(scenario)


def test_known_caller_keeps_groups_while_the_directory_is_down() -> None:
    """A failed lookup changes nothing for known callers. New callers are refused in the meantime."""

    async def scenario(callers: CallerResolver, directory: FakeNameService, clock: FakeClock) -> None:
        known = await callers.resolve(ALICE)
        directory.down = True
        clock.seconds += CALLER_CACHE_SECONDS
        assert await callers.resolve(ALICE) == known
        with pytest.raises(UnknownCaller):
            await callers.resolve(BOB)

    run_scenario(scenario)


def test_group_changes_take_effect_within_seconds() -> None:
    """This holds when a user is added to a group, and when the user is removed from it."""

    async def scenario(callers: CallerResolver, directory: FakeNameService, clock: FakeClock) -> None:
        assert "group:admins" not in (await callers.resolve(ALICE)).principals
        directory.groups[9] = "admins"
        clock.seconds += CALLER_CACHE_SECONDS
        assert "group:admins" in (await callers.resolve(ALICE)).principals
        del directory.groups[9]
        clock.seconds += CALLER_CACHE_SECONDS
        assert "group:admins" not in (await callers.resolve(ALICE)).principals

    run_scenario(scenario)


def test_group_that_only_the_process_has_is_accepted() -> None:
    """An example is the group of a unit with `SupplementaryGroups=`. If the user has left the group since the process started, it
    no longer counts. It counts again for a process that started later.
    """

    async def scenario(callers: CallerResolver, directory: FakeNameService, clock: FakeClock) -> None:
        session = UnixPeer(1, 1, frozenset({9}), started_at=clock.seconds - 1)
        assert "group:held9" in (await callers.resolve(session)).principals
        directory.groups[9] = "admins"
        clock.seconds += CALLER_CACHE_SECONDS
        assert "group:admins" in (await callers.resolve(session)).principals
        del directory.groups[9]
        clock.seconds += CALLER_CACHE_SECONDS
        assert (await callers.resolve(session)).principals == {"user:user1", "group:staff"}
        unit = session._replace(started_at=clock.seconds + 1)
        assert "group:held9" in (await callers.resolve(unit)).principals

    run_scenario(scenario)


def test_local_users_and_their_groups_are_found() -> None:
    """The result is the same as from the standard library."""
    found = look_up_user_groups(os.getuid(), os.getgid(), frozenset(), {})
    assert found is not None
    assert found.member_groups.keys() == set(os.getgrouplist(found.name, os.getgid()))
    assert look_up_user_groups(54321, 54321, frozenset(), {}) is None


def test_start_time_is_known_only_for_existing_processes() -> None:
    """A child does not start before its parent. A process that has ended has no start time."""
    child = subprocess.Popen([sys.executable, "-c", "input()"], stdin=subprocess.PIPE)
    mine, theirs = get_process_start_time(os.getpid()), get_process_start_time(child.pid)
    child.communicate(b"\n")
    assert mine is not None
    assert theirs is not None
    assert mine <= theirs
    assert get_process_start_time(child.pid) is None
    assert get_process_start_time(0) is None


# Replaces an NSS module whose directory does not answer. The lookup ends when the test writes to the pipe.
HANGING_LOOKUP_SOURCE = """
#include <stdlib.h>
#include <unistd.h>
static void hang(void) { char byte; if (read(atoi(getenv("PIPE")), &byte, 1) != 1) abort(); }
int getgrouplist(const char *user, unsigned gid, unsigned *groups, int *count) { hang(); *count = 1; groups[0] = gid; return 1; }
int getpwuid_r(unsigned uid, void *entry, char *buffer, size_t size, void **found) { hang(); *found = 0; return 0; }
int getgrgid_r(unsigned gid, void *entry, char *buffer, size_t size, void **found) { hang(); *found = 0; return 0; }
"""
LOOKUP_SCRIPT = """
import os, sys, threading
from ssod.system import nss
for ask in (lambda: nss.get_user_group_ids("root", 0), lambda: nss.get_unix_user(0), lambda: nss.get_unix_group_name(0)):
    asking = threading.Thread(target=ask)
    asking.start()
    os.write(int(sys.argv[1]), b"x")
    asking.join()
"""


@pytest.mark.needs("cc")
def test_other_threads_continue_while_the_directory_hangs(tmp_path: Path) -> None:
    """One of them is the event loop. Python's own os.getgrouplist would stop all threads."""
    (tmp_path / "hanging.c").write_text(HANGING_LOOKUP_SOURCE)
    command = ["cc", "-shared", "-fPIC", "-o", "hanging.so", "hanging.c"]
    subprocess.run(command, cwd=tmp_path, check=True)
    ours, theirs = os.pipe()
    try:
        environment = os.environ | {"LD_PRELOAD": str(tmp_path / "hanging.so"), "PIPE": str(ours)}
        command = [sys.executable, "-c", LOOKUP_SCRIPT, str(theirs)]
        subprocess.run(command, env=environment, pass_fds=(ours, theirs), timeout=LIMIT, check=True)
    finally:
        os.close(ours)
        os.close(theirs)
