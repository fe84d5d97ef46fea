"""A slow or unavailable user directory delays only the callers who must be looked up."""

from __future__ import annotations

import asyncio
import os
import subprocess
import sys
import threading
from collections.abc import Awaitable, Callable
from pathlib import Path

import pytest
from preload import build_library
from simulation import FakeClock
from waiting import LIMIT

from ssod.api.callers import CallerNotCached, CallerResolver, UserGroups, look_up_user_groups
from ssod.api.connection_peer import UnixPeer
from ssod.api.lookup_cache import CALLER_CACHE_SECONDS, GROUP_REFRESH_TIMEOUT
from ssod.errors import UnknownCaller
from ssod.system.nss import UnixUser
from ssod.system.peer_process import get_process_start_time

ALICE, BOB = UnixPeer(1), UnixPeer(2)


class FakeNameService:
    """The name service with its data about all users. It can hang."""

    def __init__(self) -> None:
        self.groups = {1: "staff"}
        self.answers = threading.Event()
        self.answers.set()

    def __call__(self, uid: int, _previous: UserGroups | None) -> UserGroups:
        assert self.answers.wait(LIMIT)
        return UserGroups(UnixUser(f"user{uid}", uid), dict(self.groups))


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
        assert callers.resolve_cached(ALICE) == known
        clock.seconds += GROUP_REFRESH_TIMEOUT
        async with asyncio.timeout(GROUP_REFRESH_TIMEOUT / 2):
            assert await callers.resolve(ALICE) == known
        new = asyncio.create_task(callers.resolve(BOB))
        done, _ = await asyncio.wait({new}, timeout=GROUP_REFRESH_TIMEOUT / 10)
        assert not done
        directory.answers.set()
        assert (await new).name == "user:user2"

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


def test_new_login_has_a_new_group_at_once() -> None:
    async def scenario(callers: CallerResolver, directory: FakeNameService, _clock: FakeClock) -> None:
        await callers.resolve(ALICE)
        directory.groups[9] = "admins"
        assert "group:admins" in (await callers.resolve(UnixPeer(1, frozenset({1, 9})))).principals

    run_scenario(scenario)


def test_late_answer_for_the_unit_does_not_extend_the_groups_of_the_user() -> None:
    """The five seconds count from the older of the two answers."""

    async def scenario(_callers: CallerResolver, directory: FakeNameService, clock: FakeClock) -> None:
        callers = CallerResolver(clock, lambda _: None, directory, lambda _unit, _previous: frozenset({(9, "named")}))
        job = UnixPeer(1, frozenset({1, 9}), "job.service")
        await callers.resolve(job)
        clock.seconds += 1
        await callers.resolve(ALICE)
        directory.groups.clear()
        clock.seconds += CALLER_CACHE_SECONDS - 1
        assert (await callers.resolve(job)).principals == {"user:user1", "group:staff", "group:named"}
        clock.seconds += 1
        assert (await callers.resolve(job)).principals == {"user:user1", "group:named"}

    run_scenario(scenario)


def test_local_users_and_their_groups_are_found() -> None:
    """The result is the same as from the standard library."""
    found = look_up_user_groups(os.getuid(), None)
    assert found.groups.keys() == set(os.getgrouplist(*found.user))
    with pytest.raises(UnknownCaller):
        look_up_user_groups(54321, None)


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


# Replaces an NSS module whose directory is down. It knows no user, and only the group 1, which is local.
FAILING_LOOKUP_SOURCE = """
#include <errno.h>
#include <grp.h>
int getgrouplist(const char *user, gid_t gid, gid_t *groups, int *count) { *count = 1; groups[0] = gid; return 1; }
int getpwuid_r(unsigned uid, void *entry, char *buffer, size_t size, void **found) { return EAGAIN; }
int getgrgid_r(gid_t gid, struct group *entry, char *buffer, size_t size, struct group **found) {
    entry->gr_name = "local"; *found = entry; return gid == 1 ? 0 : EAGAIN;
}
"""
OUTAGE_SCRIPT = """
from ssod.api.callers import UnixUser, UnknownCaller, UserGroups, look_up_user_groups
known = UserGroups(UnixUser("alice", 2), {1: "local", 2: "alice", 3: "remote"})
print(*sorted(look_up_user_groups(1000, known).groups.values()))
try:
    look_up_user_groups(1001, None)
except UnknownCaller:
    print("refused")
"""


@pytest.mark.needs("cc")
def test_known_user_keeps_only_the_groups_of_the_directory_that_is_down(tmp_path: Path) -> None:
    """The removal from a local group takes effect. New users are refused."""
    environment = os.environ | {"LD_PRELOAD": str(build_library(tmp_path, FAILING_LOOKUP_SOURCE))}
    printed = subprocess.check_output([sys.executable, "-c", OUTAGE_SCRIPT], env=environment, text=True, timeout=LIMIT)
    assert printed.splitlines() == ["alice remote", "refused"]


@pytest.mark.needs("cc")
def test_other_threads_continue_while_the_directory_hangs(tmp_path: Path) -> None:
    """One of them is the event loop. Python's own os.getgrouplist would stop all threads."""
    library = build_library(tmp_path, HANGING_LOOKUP_SOURCE)
    ours, theirs = os.pipe()
    try:
        environment = os.environ | {"LD_PRELOAD": str(library), "PIPE": str(ours)}
        command = [sys.executable, "-c", LOOKUP_SCRIPT, str(theirs)]
        subprocess.run(command, env=environment, pass_fds=(ours, theirs), timeout=LIMIT, check=True)
    finally:
        os.close(ours)
        os.close(theirs)
