"""A stopping master waits for the servers that will soon ask again, but for no others."""

from __future__ import annotations

import asyncio

import pytest
from waiting import LIMIT

from ssod.errors import NotMaster
from ssod.node.ha import followers
from ssod.node.ha.followers import FollowerTracker


def test_stopping_master_waits_for_the_next_request_of_a_server(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(followers, "RECONNECT_SECONDS", 3600.0)

    async def scenario() -> None:
        following = FollowerTracker(asyncio.get_running_loop().time)
        with following.track_request("s1"):
            pass
        telling = asyncio.create_task(following.wait_informed_of_stop())
        await asyncio.sleep(0)
        assert not telling.done()
        with pytest.raises(NotMaster), following.track_request("s1"):
            raise NotMaster("it is being stopped")
        async with asyncio.timeout(LIMIT):
            await telling

    asyncio.run(scenario())


def test_server_is_attached_while_it_waits_with_the_current_keyring() -> None:
    async def scenario() -> None:
        following = FollowerTracker(asyncio.get_running_loop().time)
        attaching = asyncio.create_task(following.wait_attached("s1", 10))
        with following.track_request("s1"):
            await asyncio.sleep(0)
            assert not await following.wait_attached("s1", 0)
        with following.track_attached("s1"):
            assert await attaching
        assert not await following.wait_attached("s1", 0)

    asyncio.run(scenario())


def test_stopping_master_gives_up_on_a_server_that_does_not_ask_again(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(followers, "RECONNECT_SECONDS", 0.01)

    async def scenario() -> None:
        following = FollowerTracker(asyncio.get_running_loop().time)
        with following.track_request("s1"):
            pass
        async with asyncio.timeout(LIMIT):
            await following.wait_informed_of_stop()

    asyncio.run(scenario())
