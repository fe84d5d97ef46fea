"""A masked value is given only on request, by an enabled application, and with its own audit line."""

from __future__ import annotations

import msgspec
import pytest
from config_rows import put_config
from history_fixtures import OWNER, USER, define, write
from simulation import ADMIN, Host, World
from simulation_fixtures import Run
from timeline import Timeline

from ssod.applications.config_reader import DecryptedConfig
from ssod.core.limits import MAX_FIELD_VALUE_LENGTH
from ssod.db.entries import MAX_BATCH_BYTES
from ssod.db.entry_writer import WriteOptions
from ssod.errors import ApplicationDisabled, ConfigNotFound, InvalidValue, RowNotTrusted, SsoDisabled

VALUES = {"host": "h", "password": "p"}


def encode(config: DecryptedConfig) -> bytes:
    return msgspec.json.encode(config.properties)


async def read(host: Host, way: str, *, reveal: bool) -> object:
    if way == "values":
        return (await host.configs.get(USER, "store", "in", reveal=reveal)).properties
    if way == "answer":
        response = await host.configs.get_response(USER, "store", "in", (), encode, reveal=reveal)
    else:
        response = host.configs.cached_response(USER, "store", "in", (), reveal=reveal)
    assert response is not None and response.body is not None
    return msgspec.json.decode(response.body)


async def server_with_values(world: World) -> Host:
    (m1,) = await world.servers("m1")
    await define(m1, "store")
    await write(m1, "in", VALUES)
    return m1


def test_each_way_to_read_masks_audits_and_refuses_alike(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, ways = await server_with_values(world), ("values", "answer", "cached answer")
        m1.feed.mark_connected()
        m1.audit.lines.clear()
        for way in ways:
            assert [await read(m1, way, reveal=reveal) for reveal in (True, False)] == [VALUES, {"host": "h"}]
        assert [action for _, action, _, _ in m1.audit.lines] == ["reveal configuration", "read configuration"] * len(ways)
        await define(m1, "store", enabled=False)
        for way in ways:
            for reveal in (True, False):
                with pytest.raises(ApplicationDisabled):
                    await read(m1, way, reveal=reveal)
        with pytest.raises(ApplicationDisabled):
            await m1.history.get_config_version(OWNER, "store", "in", 1, reveal=False)
        await m1.sso.set_enabled(ADMIN, enabled=False)
        for way in ways:
            with pytest.raises(SsoDisabled):
                await read(m1, way, reveal=False)

    run(scenario)


def test_batch_masks_audits_and_refuses_like_single_reads(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1 = await server_with_values(world)
        await write(m1, "out", VALUES | {"host": "other"})
        m1.audit.lines.clear()
        singles = [await m1.configs.get(USER, "store", name, reveal=False) for name in ("out", "in")]
        assert await m1.configs.get_first(USER, "store", ["out", "absent", "in", "out"]) == (singles, [])
        assert [each.properties for each in singles] == [{"host": "other"}, {"host": "h"}]
        assert [line[1:3] for line in m1.audit.lines] == [("read configuration", f"store/{name}") for name in ("out", "in")] * 2
        with pytest.raises(InvalidValue):
            await m1.configs.get_first(USER, "store", ["i\0n"])
        await define(m1, "store", enabled=False)
        with pytest.raises(ApplicationDisabled):
            await m1.configs.get_first(USER, "store", ["in"])

    run(scenario)


def test_batch_of_large_configurations_names_the_remaining_ones(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, value = await server_with_values(world), "x" * MAX_FIELD_VALUE_LENGTH
        names = [f"large{number}" for number in range(MAX_BATCH_BYTES // len(value) // 2 + 2)]
        for name in names:
            await write(m1, name, {"host": value, "password": value})
        configs, remaining = await m1.configs.get_first(USER, "store", names)
        assert configs and remaining
        assert [*(each.record.name for each in configs), *remaining] == names

    run(scenario)


def test_cached_value_is_masked_as_soon_as_its_field_is_removed(run: Run) -> None:
    """The simulation sends no notifications, so the cache still has the value."""

    async def scenario(world: World) -> None:
        m1 = await server_with_values(world)
        m1.feed.mark_connected()
        await read(m1, "answer", reveal=False)
        await define(m1, "store", fields=())
        assert m1.configs.cached_response(USER, "store", "in", (), reveal=False) is None
        assert await read(m1, "answer", reveal=False) == {}

    run(scenario)


@pytest.mark.parametrize("is_same", [True, False])
def test_server_does_not_go_back_behind_a_write_that_changes_nothing(run: Run, is_same: bool) -> None:
    """The notification of the other server's write has not arrived. With other values in the cache, the first read is skipped."""

    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        await define(m1, "store")
        await write(m1, "in", VALUES)
        m2.feed.mark_connected()
        await read(m2, "values", reveal=True)
        new = VALUES if is_same else VALUES | {"password": "new"}
        for values in (VALUES | {"password": "between"}, new):
            await write(m1, "in", values)
        await write(m2, "in", new)
        assert (await m2.configs.get(USER, "store", "in", reveal=True)).record.version == 3

    run(scenario)


def test_merge_checks_the_stored_row_again_in_its_transaction(run: Run) -> None:
    """Otherwise, it would sign values that somebody has put there since its first read."""

    async def scenario(world: World) -> None:
        m1 = await server_with_values(world)
        record, key_id = m1.config_repository.get_config("store", "in").record, m1.node.keyring_for_decryption().current.id
        merge, options = record._replace(envelopes={}), WriteOptions(merge=True, must_exist=True)
        Timeline(world).sql("UPDATE config SET signature = NULL")
        with pytest.raises(RowNotTrusted):
            put_config(m1.config_repository, merge, key_id, options)
        await m1.config_writer.delete(OWNER, "store", "in", dry_run=False)
        with pytest.raises(ConfigNotFound):
            put_config(m1.config_repository, merge, key_id, options)

    run(scenario)
