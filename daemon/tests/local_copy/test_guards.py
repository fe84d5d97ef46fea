"""Each check that keeps a keyring or a row from the wrong party. A test fails if its check is removed."""

from __future__ import annotations

import sqlite3
from collections.abc import Awaitable, Callable
from contextlib import closing

import pytest
from copy_files import config_row, edit_state, read_notes
from history_fixtures import write
from keys import make_keyring
from msgspec.structs import replace
from offline_fixtures import DAY, Site, password
from restore_fixtures import dump, put_back, repair
from simulation import ADMIN
from timeline import Snapshot

from ssod.core.crypto.keyring import Keyring
from ssod.errors import AuditUnavailable, NoKeyring, NotEnrolled
from ssod.local_copy import row_confirmer

OnSite = Callable[[Callable[[Site], Awaitable[None]]], None]


def edit(site: Site, name: str, sql: str, *values: object) -> None:
    with closing(sqlite3.connect(site.copy_path(name))) as file, file:
        file.execute(sql, values)


@pytest.mark.parametrize("fault", ["canary", "no shared secret", "environment", None])
def test_borrowed_keyring_must_fit_the_canaries_and_the_environment(on_site: OnSite, fault: str | None) -> None:
    async def scenario(site: Site) -> None:
        await site.cut_power("s1")
        s1, real = site["s1"], site.world.sealed("m1")
        assert real is not None
        assert s1.copy.header is not None
        if fault == "canary":
            s1.copy.header = replace(
                s1.copy.header, canaries={key: each[:-1] + bytes([each[-1] ^ 1]) for key, each in s1.copy.header.canaries.items()}
            )
        offered = {
            "no shared secret": make_keyring(7, environment=real.environment),
            "environment": Keyring.from_document(real.to_document().replace(real.environment.encode(), b"another")),
        }.get(fault or "", real)
        m2 = await site.start("m2")
        m2.lender.lend = lambda *_: offered  # type: ignore[method-assign]
        await site.catch_up()
        assert (s1.node.keyring is None) == (fault is not None)

    on_site(scenario)


def test_only_a_standby_lends_only_to_an_enrolled_server_and_only_with_an_audit_line(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m2 = site["m2"]
        assert m2.lender.lend(ADMIN, "s1") is m2.node.keyring
        with pytest.raises(NoKeyring):
            site["s1"].lender.lend(ADMIN, "m2")
        with pytest.raises(NotEnrolled):
            m2.lender.lend(ADMIN, "stranger")
        m2.audit.full = True
        with pytest.raises(AuditUnavailable):
            m2.lender.lend(ADMIN, "s1")

    on_site(scenario)


@pytest.mark.quick
def test_no_server_gives_the_keyring_to_an_enrolment_whose_signature_it_cannot_check(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, m2 = site["m1"], site["m2"]
        assert (await m1.keyrings.serve_keyring(ADMIN, "s1", None, 0))[2] is not None
        for host in (m1, m2):
            # A server lists such an enrolment, because it may have missed the rotation that explains the signature.
            host.node.view.enrolled["s1"] = host.node.view.enrolled["s1"]._replace(is_signed=None)
        with pytest.raises(NotEnrolled):
            await m1.keyrings.serve_keyring(ADMIN, "s1", None, 0)
        with pytest.raises(NotEnrolled):
            m2.lender.lend(ADMIN, "s1")

    on_site(scenario)


@pytest.mark.parametrize("cause", ["ended", "turned off", "removed"])
def test_standby_without_a_valid_copy_lends_nothing(on_site: OnSite, cause: str) -> None:
    async def scenario(site: Site) -> None:
        m2 = site["m2"]
        if cause == "ended":
            await site.lose_database()
            await site.catch_up(31 * DAY)
        elif cause == "removed":
            m2.node.certificate.set_revoked(m2.node.utc_now())
        else:
            m2.copy.max_age = 0
        with pytest.raises(NoKeyring):
            m2.lender.lend(ADMIN, "s1")

    on_site(scenario)


def test_edited_age_does_not_extend_a_copy(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        await write(site["m1"], "db", {"password": "p"})
        await site.catch_up()
        await site.cut_power()
        edit(site, "m2", "UPDATE copy_header SET document = CAST(json_set(CAST(document AS TEXT), '$.stamp', 'OWUxOA==') AS BLOB)")
        assert await password(await site.start("m2")) == "DatabaseUnavailable"

    on_site(scenario)


async def lose_two_rows(site: Site) -> Snapshot:
    snapshot = await dump(site)
    for name in ("db", "other"):
        await write(site["m1"], name, {"password": "lost"})
    await site.catch_up()
    return snapshot


@pytest.mark.parametrize("part", ["time", "row"])
def test_row_that_was_edited_in_a_copy_is_neither_served_nor_written_back(on_site: OnSite, part: str) -> None:
    async def scenario(site: Site) -> None:
        snapshot = await lose_two_rows(site)
        for name in ("m1", "m2", "s1"):
            site.stop(name)
        path = site.copy_path("m1")
        other = read_notes(path)[config_row("other")].state
        assert other is not None
        edit_state(path, config_row("db"), lambda state: other if part == "row" else state._replace(stamp=state.stamp + 10**9))
        site.replace_database(snapshot)
        m1 = await site.start("m1")
        assert await password(m1) != "lost"
        assert (await repair(site, "restore")).rows == ["configuration store/other"]
        assert await password(m1) == "old"

    on_site(scenario)


@pytest.mark.parametrize(
    "sql",
    [
        "UPDATE lost_change SET stamp = stamp + 1000000000 WHERE key2 = 'db'",
        "UPDATE lost_change SET (content, stamp) = (SELECT content, stamp FROM lost_change WHERE key2 = 'other') WHERE key2 = 'db'",
    ],
    ids=["time", "another row"],
)
def test_lost_row_that_was_edited_in_the_database_is_neither_served_nor_written_back(on_site: OnSite, sql: str) -> None:
    async def scenario(site: Site) -> None:
        await put_back(site, await lose_two_rows(site))
        for name in ("m1", "m2", "s1"):
            site.stop(name)
        site.copy_path("m1").unlink()
        site.sql(sql)
        m1 = await site.start("m1")
        assert await password(m1) == "RowNotTrusted"
        newer = await repair(site, "restore")
        assert (newer.rows, newer.outdated) == (["configuration store/other"], ["configuration store/db"])
        assert await password(m1) == "old"

    on_site(scenario)


def test_row_under_a_pruned_secret_is_not_written_back(on_site: OnSite) -> None:
    async def scenario(site: Site) -> None:
        m1, snapshot = site["m1"], site.snapshot()
        await write(m1, "db", {"password": "lost"})
        await put_back(site, snapshot)
        stolen, ((content,),) = site.copy_path("m2").read_bytes(), site.sql("SELECT content FROM lost_change")
        await site.rotate(m1)
        await m1.rotation.re_encrypt(ADMIN, None, 1000)
        assert await site.prune(m1)
        assert await password(await site.start("m1")) == "lost"
        for name in ("m1", "m2", "s1"):
            site.stop(name)
        site.copy_path("m1").unlink()
        site.copy_path("m2").write_bytes(stolen)
        site.sql("UPDATE lost_change SET content = ?", content)
        for name in ("m1", "m2"):
            await site.start(name)
        await repair(site, "restore")
        assert site.sql("SELECT name FROM config") == []

    on_site(scenario)


def test_another_version_with_the_same_number_is_not_confirmed(on_site: OnSite, monkeypatch: pytest.MonkeyPatch) -> None:
    async def scenario(site: Site) -> None:
        await write(site["m1"], "db", {"password": "p"})
        await site.catch_up()
        assert (await site["m2"].row_confirmer.follow_and_confirm("store", "db", 1, 0)).problem

    monkeypatch.setattr(row_confirmer, "KEEP_TIMEOUT", row_confirmer.KEEP_POLL_INTERVAL)
    on_site(scenario)
