"""A configuration has a limit for all its values together. One that is larger already stays usable."""

from __future__ import annotations

import os
from datetime import UTC, datetime
from functools import partial

import pytest
from config_rows import put_config
from history_fixtures import OWNER, OnServers, define, read, write
from simulation import Host

from ssod.applications.ciphertexts import encrypt_fields
from ssod.applications.config_repository import ConfigRepository
from ssod.core.crypto.places import config_place
from ssod.core.limits import MAX_CONFIG_BYTES
from ssod.db.entry_writer import WriteOptions
from ssod.db.records import ConfigRecord
from ssod.errors import InvalidValue
from ssod.pending.repository import ConfigKey
from ssod.schemas.applications import Field

pytestmark = pytest.mark.medium

VALUE = "ü" * (1 << 19)
FULL = {f"f{number}": VALUE for number in range(MAX_CONFIG_BYTES >> 20)}


async def store_unchecked(host: Host, values: dict[str, str], options: WriteOptions) -> None:
    await define(host, "store", fields=tuple(map(Field, [*FULL, "more"])))
    keyring = host.node.keyring_for_encryption()
    envelopes = encrypt_fields(keyring, partial(config_place, "store", "c"), values, os.urandom)
    record = ConfigRecord("store", "c", 0, datetime.now(UTC), envelopes)
    put_config(ConfigRepository(host.database), record, keyring.current.id, options)


def test_merge_cannot_grow_a_configuration_beyond_the_limit(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await store_unchecked(m1, dict(list(FULL.items())[1:]), WriteOptions())
        assert await write(m1, "c", {"f0": VALUE}, merge=True) == 2
        for dry_run in (True, False):
            with pytest.raises(InvalidValue, match="would have 16,777,217 bytes, and the limit is 16 MiB"):
                await m1.config_writer.put(OWNER, "store", "c", {"more": "x"}, WriteOptions(merge=True), dry_run=dry_run)
        with pytest.raises(InvalidValue, match="the limit is 16 MiB"):  # a parallel merge gets this far
            await store_unchecked(m1, {"more": "x"}, WriteOptions(merge=True))
        with pytest.raises(InvalidValue, match="the limit is 16 MiB"):
            await m1.pending.stage(OWNER, ConfigKey("store", "c"), {"more": "x"}, {}, {}, None, dry_run=False)
        assert await write(m1, "c", {"more": "x"}, merge=True, remove=["f0"]) == 3

    on_servers(scenario)


def test_larger_configuration_opens_and_changes_but_does_not_grow(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await store_unchecked(m1, FULL | {"more": "old"}, WriteOptions())
        await write(m1, "c", {"more": "new"}, merge=True)
        assert await read(m1, "c") == (2, FULL | {"more": "new"})
        with pytest.raises(InvalidValue, match="the limit is 16 MiB"):
            await write(m1, "c", {"more": "longer"}, merge=True)

    on_servers(scenario)
