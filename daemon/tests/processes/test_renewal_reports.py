"""Servers show what the role pki reports about a certificate that was not renewed."""

from __future__ import annotations

from pathlib import Path

import pytest
from databases import create_schema
from pki import Authority
from postgres import running_postgres
from servers import Fleet, Server
from waiting import wait_for


def problem(server: Server) -> str:
    return server.status()["certificate"].get("renewal_problem") or ""


@pytest.mark.slow
@pytest.mark.needs("postgres")
def test_server_reports_its_own_certificate_and_the_master_that_of_postgresql(tmp_path: Path, authority: Authority) -> None:
    with running_postgres() as postgres:
        fleet = Fleet(tmp_path, authority, postgres.url())
        create_schema(fleet.url)
        fleet.add("m1", "s1")
        m1, s1 = fleet.servers
        settings = postgres.directory / "data/postgresql.conf"
        before = settings.read_text()
        try:
            fleet.make_ready()
            settings.write_text(f"{before}holdfast.certificate_not_renewed = on\n")
            postgres.execute("SELECT pg_reload_conf()")
            (s1.root / "not-renewed").write_text("the file\nis empty")
            assert "the certificate of PostgreSQL" in wait_for(lambda: problem(m1), "m1 reports PostgreSQL")
            assert wait_for(lambda: problem(s1), "s1 reports its file") == "the file is empty"
            for server in fleet.servers:
                assert problem(server) in server.status()["sentence"]
                assert server.status()["can_encrypt"]
                assert b"\nssod_certificate_not_renewed 1.0\n" in server.exchange("GET", "/metrics")[1]
            settings.write_text(before)
            postgres.execute("SELECT pg_reload_conf()")
            (s1.root / "not-renewed").unlink()
            wait_for(lambda: not problem(m1) and not problem(s1), "the reports have ended")
        finally:
            fleet.stop()
