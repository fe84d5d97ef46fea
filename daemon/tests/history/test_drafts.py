"""A large write is drafted before its transaction takes the lock, and stays correct if others write meanwhile."""

from __future__ import annotations

import os
from collections.abc import Callable
from datetime import UTC, datetime
from functools import partial
from typing import Any, cast

import pytest
from history_fixtures import FIELDS, OnServers, define, read, write
from simulation import ADMIN, Host
from sqlalchemy import select

from ssod.applications.batch_delete import DELETION_START_CURSOR, DeletionCursor
from ssod.applications.ciphertexts import encrypt_fields
from ssod.applications.repository import ApplicationRepository
from ssod.applications.service import ApplicationService
from ssod.core.crypto.places import config_place
from ssod.core.history import UNKNOWN_AUTHOR
from ssod.db import schema as t
from ssod.db.applications import ApplicationCache
from ssod.db.entries import MAX_LOCKED_VALUES
from ssod.db.entry_writer import EntryWrite, WriteContext, WriteOptions, draft_entries, write_entries
from ssod.db.signing.state import SigningHost
from ssod.errors import InvalidValue, ServerTooSlow, VersionConflict
from ssod.schemas.applications import Field

NAMES = [f"c{number:03}" for number in range(120)]


class CountingHost:
    def __init__(self, host: SigningHost) -> None:
        self._host = host
        self.keyring_uses = 0

    def __getattr__(self, name: str) -> object:
        self.keyring_uses += name == "keyring"
        return getattr(self._host, name)


def draft_passwords(host: Host, options: WriteOptions) -> Callable[[], list[int]]:
    """Draft a new password for each name. The result stores them, and returns their versions."""
    keyring = host.node.keyring_for_encryption()
    context = WriteContext(keyring.current.id, UNKNOWN_AUTHOR, datetime.now(UTC))
    writes = [
        EntryWrite(
            application="store",
            name=name,
            envelopes=encrypt_fields(keyring, partial(config_place, "store", name), {"password": "drafted"}, os.urandom),
            options=options,
            context=context,
        )
        for name in NAMES
    ]
    draft = draft_entries(host.database, "config", writes, ApplicationCache())
    assert draft is not None

    def store() -> list[int]:
        with host.database.write_transaction() as connection:
            return [each.version for each in write_entries(connection, "config", writes, ApplicationCache(), draft)]

    return store


def test_draft_comes_after_the_changes_that_were_committed_before_it(on_servers: OnServers) -> None:
    async def scenario(m1: Host, s1: Host) -> None:
        store = draft_passwords(m1, WriteOptions())
        await write(s1, "other", {"password": "p"})
        assert store() == [1] * len(NAMES)
        changes = m1.database.fetch_all(select(t.history.c.name).filter_by(kind="config").order_by(t.history.c.at))
        assert [each.name for each in changes] == ["other", *NAMES]
        assert await read(s1, NAMES[-1]) == (1, {"password": "drafted"})
        recorded = m1.database.fetch_all(select(t.latest_change.c.key2).filter_by(kind="config"))
        assert {each.key2 for each in recorded} == {"other", *NAMES}

    on_servers(scenario)


def test_draft_builds_on_an_entry_that_was_written_meanwhile(on_servers: OnServers) -> None:
    async def scenario(m1: Host, s1: Host) -> None:
        merge, create = draft_passwords(m1, WriteOptions(merge=True)), draft_passwords(m1, WriteOptions(if_version=0))
        await write(s1, NAMES[0], {"host": "meanwhile"})
        with pytest.raises(VersionConflict):
            create()
        assert merge()[:2] == [2, 1]
        assert await read(m1, NAMES[0]) == (2, {"host": "meanwhile", "password": "drafted"})

    on_servers(scenario)


def test_draft_stores_no_field_that_was_removed_meanwhile(on_servers: OnServers) -> None:
    async def scenario(m1: Host, s1: Host) -> None:
        store = draft_passwords(m1, WriteOptions())
        await define(s1, "store", fields=FIELDS[:1])
        with pytest.raises(InvalidValue, match="no field password"):
            store()

    on_servers(scenario)


def test_drafted_write_signs_nothing_under_the_lock(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        store, host = draft_passwords(m1, WriteOptions()), CountingHost(m1.database.rights.host)
        m1.database.rights.host = cast("SigningHost", host)
        store()
        assert host.keyring_uses < 10

    on_servers(scenario)


def test_deletion_goes_on_in_smaller_parts_if_this_host_is_too_slow(on_servers: OnServers) -> None:
    class Starved(ApplicationRepository):
        def delete_batch(self, *arguments: Any, divisor: int = 1) -> DeletionCursor | None:
            if divisor < 10:
                raise ServerTooSlow("it has stalled")
            return super().delete_batch(*arguments, divisor=divisor)

    async def scenario(m1: Host, _: Host) -> None:
        for name in "abc":
            await write(m1, name, {"password": "p"})
        await ApplicationService(m1.context, Starved(m1.database, 2)).delete(ADMIN, "store", with_data=True, dry_run=False)
        assert await m1.applications.find("store") is None

    on_servers(scenario)


def test_each_part_of_a_deletion_is_smaller_if_the_entries_have_many_fields(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        fields = [f"f{number}" for number in range(MAX_LOCKED_VALUES // 3)]
        await define(m1, "store", fields=tuple(map(Field, fields)))
        for name in "abc":
            await write(m1, name, dict.fromkeys(fields, "value"))
        assert not m1.application_repository.delete("store", with_data=True)
        assert m1.application_repository.delete_batch("store", DELETION_START_CURSOR) == (0, "b")

    on_servers(scenario)
