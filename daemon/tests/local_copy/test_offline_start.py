"""Servers start without the database, and serve from their local copies what they would serve with it."""

from __future__ import annotations

import os
import sqlite3
from collections.abc import Awaitable, Callable
from contextlib import closing
from datetime import timedelta
from pathlib import Path

import pytest
from copy_files import config_row, edit_state, read_rows
from history_fixtures import OWNER, USER, caller, define, write
from offline_fixtures import DAY, Site, outcome, password, unit_password
from simulation import ADMIN, NOBODY, Host

from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.core.crypto.places import config_place
from ssod.core.rights import RowId
from ssod.db.records import UnitCredential
from ssod.errors import NoKeyring, Unavailable
from ssod.mappings.service import MappingSpec
from ssod.schemas.applications import ApplicationType

OnSite = Callable[[Callable[[Site], Awaitable[None]]], None]
UNAVAILABLE = "DatabaseUnavailable"


async def fill(site: Site) -> Host:
    m1 = site["m1"]
    for name in ("db", "asked", "other"):
        await write(m1, name, {"password": f"{name} 1"})
    await m1.unit_credentials.put_grant(ADMIN, UnitCredential("app.service", "pw", "store", "db", "password"), dry_run=False)
    await site.catch_up()
    assert await password(site["s1"], "asked") == "asked 1"
    await site.catch_up()
    return m1


def damage_file(path: Path, damage: str) -> None:
    """Change one part of a row, and leave its signature as it is."""
    if damage == "table":
        with closing(sqlite3.connect(path)) as file:
            file.execute("DROP TABLE copy_note")
        return
    rows, save_as = read_rows(path), None
    if damage == "user":
        row = RowId("application", ("store",))
        edited = rows[row]._replace(columns=rows[row].columns | {"users": ["user:ann", "user:eve"]})
    elif damage == "value":
        row = config_row("db")
        edited = rows[row]._replace(values=rows[config_row("other")].values)
    else:
        row, save_as = (RowId("unit_credential", (unit, "pw")) for unit in ("app.service", "eve.service"))
        edited = rows[row]._replace(columns=rows[row].columns | {"unit": "eve.service"})
    edit_state(path, row, lambda state: state._replace(row=edited), save_as=save_as)


def test_standby_has_everything_and_a_plain_server_what_it_needs(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = await fill(site)
        for name in ("db", "asked"):
            await write(m1, name, {"password": f"{name} 2"})
        await site.catch_up()
        await site.cut_power("m2", "s1")
        m2, s1 = site["m2"], site["s1"]
        assert [await password(m2, name) for name in ("db", "asked", "other", "none")] == [
            "db 2",
            "asked 2",
            "other 1",
            UNAVAILABLE,
        ]
        assert [await password(s1, name) for name in ("db", "asked", "other")] == ["db 2", "asked 2", UNAVAILABLE]
        for host in (m2, s1):
            assert (await unit_password(host), await password(host, call=NOBODY)) == ("db 2", "Forbidden")
            assert ("unit:app.service", "load unit credential", "store/db/password", "allowed") in host.audit.lines
            assert (await host.configs.get(USER, "store", "db", reveal=True)).cached_at is not None
            with pytest.raises(Unavailable):
                await write(host, "db", {"password": "offline"})
        assert not list(site.world.root.glob("s1.sealed"))

    on_site(scenario)


def test_refusal_says_why_the_copy_has_no_answer_and_what_helps(on_site: OnSite) -> None:
    async def refusal(host: Host, name: str) -> str:
        with pytest.raises(Unavailable) as refused:
            await host.configs.get(USER, "store", name, reveal=True)
        return f"{refused.value.detail}: {refused.value.next_step}"

    async def scenario(site: Site) -> None:
        m1 = await fill(site)
        await m1.config_writer.delete(OWNER, "store", "asked", dry_run=False)
        await site.catch_up()
        await site.cut_power("s1")
        assert "no keyring to check its local copy: start a standby" in await refusal(site["s1"], "db")
        assert (site["s1"].node.health.next_step or "").startswith("start a standby")
        await site.start("m2")
        await site.catch_up()
        assert "does not have this: ask a standby" in await refusal(site["s1"], "other")
        assert "says that this was deleted" in await refusal(site["m2"], "asked")

    on_site(scenario)


def test_time_of_the_copy_is_not_before_its_last_change(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = await fill(site)
        await site.catch_up(20)
        await write(m1, "db", {"password": "db 2"})
        written_at = m1.node.utc_now()
        await site.catch_up()
        await site.cut_power("m2")
        cached_at = (await site["m2"].configs.get(USER, "store", "db", reveal=True)).cached_at
        assert cached_at is not None
        assert cached_at >= written_at

    on_site(scenario)


@pytest.mark.parametrize("size", [None, 10_000], ids=["deleted", "cut off"])
def test_running_server_notices_at_once_that_its_file_is_damaged(on_site: OnSite, size: int | None) -> None:
    async def scenario(site: Site) -> None:
        await fill(site)
        await site.lose_database()
        path = site.copy_path("m2")
        if size is None:
            path.unlink()
        else:
            os.truncate(path, size)
        await site.catch_up()
        assert "must be made anew" in (site["m2"].copy.problem() or "")

    on_site(scenario)


def test_borrowed_keyring_neither_encrypts_nor_signs_until_a_master_answers(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await fill(site)
        site.stop("m1")
        s1 = await site.start("s1")
        s1.node.configure(s1.node.settings._replace(encrypt_while_detached=True))
        assert (await password(s1, "other"), s1.node.health.can_encrypt) == ("other 1", False)
        with pytest.raises(Unavailable):
            s1.node.keyring_for_encryption()
        with pytest.raises(NoKeyring):
            await define(s1, "store", description="signed")
        await s1.sso.set_enabled(ADMIN, enabled=False)
        assert site.sql("SELECT signature FROM environment") == [(None,)]
        await site.start("m1")
        await site.catch_up()
        assert s1.node.health.can_encrypt

    on_site(scenario)


def test_server_that_was_off_learns_of_withdrawals_from_a_ledger(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = await fill(site)
        site.stop("m2")
        await define(m1, "store", users=("user:bob",))
        await m1.unit_credentials.delete_grant(ADMIN, "store", "app.service", "pw", dry_run=False)
        await site.catch_up()
        await site.cut_power("s1", "m2")
        m2 = site["m2"]
        assert [await password(m2), await unit_password(m2), await password(m2, call=OWNER)] == ["Forbidden", UNAVAILABLE, "db 1"]

    on_site(scenario)


def test_standby_that_missed_a_removal_lends_nothing_if_another_server_knows_it(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = await fill(site)
        for name in ("m2", "s1"):
            site.stop(name)
        await site.remove("s1", m1)
        await site.cut_power("m2")
        await site.start("m1")
        s1 = await site.start("s1")
        assert s1.node.keyring is None
        assert not list((site.world.root / "s1.state").iterdir())

    on_site(scenario)


def test_standby_that_reaches_nobody_lends_a_removed_server_only_the_secrets_from_before(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = await fill(site)
        before = m1.node.key_id
        for name in ("m2", "s1"):
            site.stop(name)
        await site.remove("s1", m1)
        await site.rotate(m1)
        await site.cut_power("m2", "s1")
        keyring = site["s1"].node.keyring
        assert keyring is not None
        assert [each.hex() for each in keyring.keys] == [before]

    on_site(scenario)


def test_disk_of_a_standby_gives_its_values(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await fill(site)
        await site.cut_power("m2")
        keyring = site["m2"].node.keyring  # from its sealed copy
        envelope = read_rows(site.copy_path("m2"))[config_row("other")].values["password"]
        assert b"other 1" not in site.copy_path("m2").read_bytes()
        assert keyring is not None
        assert keyring.decrypt(config_place("store", "other", "password"), envelope) == b"other 1"

    on_site(scenario)


def test_older_file_gives_older_values_until_it_ends_but_no_withdrawn_right(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = await fill(site)
        older = site.copy_path("m2").read_bytes()
        await write(m1, "db", {"password": "db 2"})
        await define(m1, "store", users=())
        await site.catch_up(20 * DAY)
        await site.cut_power()
        site.copy_path("m2").write_bytes(older)
        m2 = await site.start("m2")
        assert (await password(m2, call=OWNER), await password(m2)) == ("db 1", "Forbidden")
        await site.catch_up(11 * DAY)
        assert await password(await site.start("m2"), call=OWNER) == UNAVAILABLE

    on_site(scenario)


@pytest.mark.parametrize("change", ["value", "user", "grant", "disable"])
def test_change_that_was_announced_but_not_read_is_not_undone_by_a_restart(on_site: OnSite, change: str) -> None:
    async def scenario(site: Site) -> None:
        m1 = await fill(site)
        actions: dict[str, Callable[[], Awaitable[object]]] = {
            "value": lambda: write(m1, "db", {"password": "db 2"}),
            "user": lambda: define(m1, "store", users=()),
            "grant": lambda: m1.unit_credentials.delete_grant(ADMIN, "store", "app.service", "pw", dry_run=False),
            "disable": lambda: m1.sso.set_enabled(ADMIN, enabled=False),
        }
        await actions[change]()
        site.notify()
        site.stop("m1")  # its ledger reaches nobody
        await site.lose_database()
        await site.cut_power("m2")
        assert await (unit_password if change == "grant" else password)(site["m2"]) == UNAVAILABLE

    on_site(scenario)


def test_replaced_and_deleted_values_are_erased_from_the_file(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = await fill(site)
        envelopes = [
            each for (each,) in site.sql("SELECT envelope FROM config_value WHERE name != 'asked'") if isinstance(each, bytes)
        ]

        def count() -> int:
            return sum(each in path.read_bytes() for path in (site.world.root / "m2.state").iterdir() for each in envelopes)

        assert count() == 2
        await write(m1, "db", {"password": "new"})
        await m1.config_writer.delete(OWNER, "store", "other", dry_run=False)
        await site.catch_up()
        assert count() == 0

    on_site(scenario)


def test_mapping_is_served_only_if_the_copy_knows_all_that_could_apply(on_site: OnSite) -> None:
    ann = Call(Caller("user:ann", frozenset({"user:ann", "group:team"})), "t")

    async def account(host: Host, application: str, call: Call) -> str:
        async def read() -> str:
            return (await host.credentials.look_up_own(call, application)).external_id

        return await outcome(read())

    async def scenario(site: Site) -> None:
        m1, m2 = site["m1"], site["m2"]
        specs = [MappingSpec("group:team", "shared", 5, credentials={"password": "p"})]
        for name in ("cached", "uncached"):
            await define(m1, name, type=ApplicationType.GROUP, users=("group:team",))
            await m1.mappings.put_many(OWNER, name, specs, dry_run=False)
        await site.catch_up()
        assert [await account(m2, name, ann) for name in ("cached", "uncached")] == ["shared", "shared"]
        await site.catch_up()
        await define(m1, "uncached", type=ApplicationType.GROUP, users=("group:team",), flags={"credential_cache": False})
        await site.catch_up()
        await site.cut_power("m2")
        m2, special = site["m2"], Call(Caller("user:eve", frozenset({"user:eve", "group:team", "group:special"})), "t")
        assert [await account(m2, "cached", each) for each in (ann, special)] == ["shared", UNAVAILABLE]
        assert [row.key[0] for row in read_rows(site.copy_path("m2")) if row.table == "mapping"] == ["cached"]

    on_site(scenario)


def test_copy_ends_after_its_age_even_if_the_clock_is_set_back(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await fill(site)
        await site.cut_power("m2")
        await site.catch_up(29 * DAY)
        assert await password(site["m2"]) == "db 1"
        site.world.clock.start_time -= timedelta(days=10)
        assert await password(await site.start("m2")) == UNAVAILABLE
        site.world.clock.start_time += timedelta(days=10)
        await site.catch_up()
        assert await password(site["m2"]) == "db 1"
        await site.catch_up(DAY)
        assert (await password(site["m2"]), await unit_password(site["m2"])) == (UNAVAILABLE, UNAVAILABLE)
        assert "ended at" in (site["m2"].copy.problem() or "")

    on_site(scenario)


@pytest.mark.parametrize("damage", ["user", "value", "grant", "table", "cut off", "foreign"])
def test_damaged_copy_grants_nothing_and_is_made_anew(on_site: OnSite, damage: str) -> None:
    async def scenario(site: Site) -> None:
        await fill(site)
        site.stop("m2")
        path = site.copy_path("m2")
        if damage not in {"cut off", "foreign"}:
            damage_file(path, damage)
        else:
            path.write_bytes(path.read_bytes()[:10_000] if damage == "cut off" else site.copy_path("m1").read_bytes())
        await site.cut_power("m2")
        m2 = site["m2"]
        assert "db 1" not in (await password(m2, call=caller("user:eve")), await unit_password(m2, "eve.service"))
        assert await password(m2) in ({"db 1"} if damage == "grant" else {UNAVAILABLE, "Forbidden"})
        assert [each for each in m2.warnings if "changed outside ssod" in each or "made anew" in each]
        assert not m2.node.rights.problems
        await site.bring_database_back()
        await site.cut_power("m2")
        assert await unit_password(site["m2"]) == "db 1"

    on_site(scenario)


def test_copy_is_usable_right_after_a_rotation_and_a_prune(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1 = await fill(site)
        await site.rotate(m1)
        await site.catch_up()
        while (await m1.rotation.re_encrypt(ADMIN, None, 1000)).re_encrypted:
            pass
        assert await site.prune(m1)
        for host in site.running.values():
            await host.ha.fetcher.refresh()
        await site.cut_power("m2", "s1")
        assert [await unit_password(site[name]) for name in ("m2", "s1")] == ["db 1", "db 1"]

    on_site(scenario)


def test_rows_that_vanish_stay_in_the_copy_and_a_repair_brings_them_back(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await fill(site)
        await site.lose_database()
        site.sql("DELETE FROM config_value")
        site.sql("DELETE FROM config WHERE name = 'db'")
        await site.bring_database_back()
        await site.cut_power("m2")
        assert [await password(site["m2"], name) for name in ("db", "other")] == ["db 1", "other 1"]
        m1 = await site.start("m1")
        await site.bring_database_back()
        await m1.repair.repair(ADMIN, dry_run=False, newer_rows="restore")
        assert await password(m1) == "db 1"

    on_site(scenario)
