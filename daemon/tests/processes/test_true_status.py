"""What real servers say about themselves and about each other after a fault, and what they advise."""

from __future__ import annotations

import re
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

import psycopg
import pytest
from pki import Authority
from postgres import SUPERUSER, Postgres, running_postgres
from servers import Fleet, Server
from waiting import LIMIT, wait_for

from ssod.core.ha import hints

pytestmark = pytest.mark.slow

FleetFactory = Callable[..., Fleet]


def ssoctl(server: Server, *words: str) -> str:
    command = [sys.executable, "-m", "ssod.cli", "--socket", server.socket, *words]
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=LIMIT)
    return done.stdout + done.stderr


def health(server: Server) -> str:
    """The certificates of the tests last for a day, so do not warn of that. Ignore the warning about swap, which depends on the
    machine and on the user who runs the tests.
    """
    line = re.sub(r"keys can reach swap[^;|]*(; )?", "", ssoctl(server, "check-health", "--certificate-days", "0"))
    return line.replace("SSO WARNING - |", "SSO OK - |")


def attached_column(server: Server, other: str) -> str:
    """The column `attached` of `other` in the status of `server`."""
    return next(line.split()[3] for line in ssoctl(server, "status").splitlines() if re.match(rf"\s*{other}\s+127", line))


def wait_until_healthy(master: Server) -> None:
    """Wait until the master's status has the report of the standby m2. The status may be half a second old."""
    wait_for(lambda: attached_column(master, "m2") == "yes", "m2 has reported that it is attached")
    wait_for(lambda: health(master).startswith("SSO OK"), "m2 has reported that it is fit")


def automatic(server: Server) -> None:
    server.configure("master", 'promotion = "automatic"\ntakeover_after = 6')


def test_status_is_true_during_and_after_a_takeover(fleet: FleetFactory) -> None:
    m1, m2, s1 = fleet("m1", "m2", "s1", prepare=automatic).servers
    wait_until_healthy(m1)
    assert "operator" not in ssoctl(s1, "status") + ssoctl(s1, "master", "show")
    m2.send(signal.SIGSTOP)  # so that the takeover waits for the test
    m1.stop(signal.SIGKILL)
    wait_for(lambda: s1.status()["state"] == "detached", "s1 has lost the master")
    assert (s1.status()["can_encrypt"], s1.status()["next"]) == (True, hints.HINT_WAIT_FOR_TAKEOVER)
    assert re.search(r"encrypting for up to \d+ s more", " ".join(ssoctl(s1, "status").split()))
    assert health(s1).startswith("SSO WARNING - detached: master m1 not seen")
    assert attached_column(s1, "m1") == "LOST"
    m2.send(signal.SIGCONT)
    wait_for(lambda: s1.status()["state"] == "attached", "m2 has taken over")
    assert attached_column(m2, "m1") == attached_column(s1, "m1") == "BEHIND"
    assert [each["attached"] for each in s1.ok("GET", "/v1/servers")["servers"] if each["name"] == "m1"] == [False]
    assert re.match("SSO WARNING - not heard of: m1.*; no standby could be promoted", health(m2))
    assert "NO TAKEOVER" in ssoctl(m2, "status")
    m1.start()
    wait_for(lambda: health(m2).startswith("SSO OK"), "m1 is back as a standby")


def test_master_notices_a_killed_standby_long_before_its_report_is_old(fleet: FleetFactory) -> None:
    m1, m2 = fleet("m1", "m2").servers
    wait_until_healthy(m1)
    m2.stop(signal.SIGKILL)
    wait_for(lambda: m1.ok("GET", "/v1/status")["servers"][1]["standing"] == "silent", "m1 misses m2")
    assert health(m1).startswith("SSO WARNING - not heard of: m2; no standby could be promoted")


def test_frozen_master_is_shown_as_lost_and_its_loss_is_dated(fleet: FleetFactory) -> None:
    """The loss counts from the freeze, and not from the master's last answer before it."""
    m1, s1 = fleet("m1", "s1").servers
    m1.send(signal.SIGSTOP)
    wait_for(lambda: s1.ok("GET", "/v1/status")["servers"][0]["standing"] == "lost", "the database shows the loss")
    assert health(s1).startswith("SSO WARNING - the master m1 does not confirm its mastership")
    m1.send(signal.SIGCONT)
    wait_for(lambda: health(s1).startswith("SSO OK"), "m1 acts again")
    m1.stop(signal.SIGKILL)
    killed = time.monotonic()
    seconds = wait_for(lambda: re.search(r"not seen for (\d+) s", s1.status()["sentence"]), "s1 has lost the master")[1]
    assert int(seconds) <= time.monotonic() - killed + 3  # the master confirms every 2 s, and the number is rounded
    assert s1.status()["next"] == hints.HINT_NO_STANDBY


def test_locked_table_of_the_servers_makes_nobody_silent(fleet: FleetFactory, postgres: Postgres) -> None:
    url = postgres.url()
    m1, _ = fleet("m1", "m2", url=url).servers
    wait_until_healthy(m1)
    with psycopg.connect(url.replace("+psycopg", "")) as connection:
        connection.execute("LOCK TABLE server IN ACCESS EXCLUSIVE MODE")
        wait_for(lambda: "SSO database is locked" in health(m1), "the reports are old")
        assert attached_column(m1, "m2") == "yes"


def test_server_with_an_expired_certificate_advises_its_renewal(fleet: FleetFactory) -> None:
    _, _, s1 = fleet("m1", "m2", "s1").servers
    s1.authority.issue(s1.root, "s1", days=-1)
    s1.send(signal.SIGHUP)
    wait_for(lambda: not s1.status()["can_encrypt"], "the master refuses s1")
    assert s1.refused("POST", "/v1/selftest", {})["next"] == hints.HINT_RENEW_CERTIFICATE
    assert f"\nnext: {hints.HINT_RENEW_CERTIFICATE}\n" in ssoctl(s1, "status")


def test_server_names_the_expired_certificate_of_its_master(fleet: FleetFactory) -> None:
    m1, s1 = fleet("m1", "s1").servers
    m1.stop()
    m1.authority.issue(m1.root, "m1", days=-1)
    m1.start()
    wait_for(lambda: s1.status()["next"] == hints.HINT_RENEW_MASTER_CERTIFICATE, "s1 names the cause")


def replace_pg_hba(postgres: Postgres, rule: str) -> None:
    """Replace pg_hba.conf, and restart PostgreSQL. The tests themselves still connect to the database `postgres`."""
    Path(str(postgres.value("SHOW hba_file"))).write_text(f"local postgres all trust\n{rule}\n")
    postgres.stop()
    postgres.start()


def test_wrong_password_is_named_and_needs_no_restart(fleet: FleetFactory) -> None:
    """A standby that starts without its local copy has its keyring, but cannot decrypt, because it knows no applications."""
    with running_postgres() as postgres:
        url = postgres.url()
        _, m2 = fleet("m1", "m2", url=url).servers
        m2.stop()
        m2.remove_local_copy()
        postgres.execute(f"ALTER ROLE {SUPERUSER} PASSWORD 'right'")
        replace_pg_hba(postgres, "local all all scram-sha-256")
        (m2.root / "password").write_text("wrong")
        m2.configure("database", f'url = "{url}"\npassword_file = "{m2.root}/password"')
        m2.start()
        wait_for(lambda: m2.status()["key_id"], "m2 has opened its sealed copy")
        for refusal in (m2.refused("POST", "/v1/selftest", {}), m2.refused("GET", "/v1/servers")):
            assert refusal["next"].endswith("database.password_file names; this server then recovers by itself")
            assert "decryption continues" not in refusal["detail"]
        (m2.root / "password").write_text("right")
        wait_for(lambda: m2.call("GET", "/v1/servers")[0] == 200, "m2 logs in")


def test_database_that_refuses_an_expired_certificate_is_not_called_lost(authority: Authority, tmp_path: Path) -> None:
    postgres = Postgres(authority)
    try:
        postgres.start()
        ca = authority.write(postgres.directory / "ca.pem")
        ca.chmod(0o644)
        postgres.execute(f"ALTER SYSTEM SET ssl_ca_file = '{ca}'")
        replace_pg_hba(postgres, "hostssl all all all trust clientcert=verify-ca")
        files = f"sslrootcert={ca}&sslcert={tmp_path}/s1/s1.pem&sslkey={tmp_path}/s1/s1.key"
        url = f"postgresql+psycopg://{SUPERUSER}@127.0.0.1:{postgres.port}/postgres?sslmode=verify-full&{files}"
        s1 = Server(tmp_path, authority, "s1", url, may_become_master=False)
        authority.issue(s1.root, "s1", days=-1)
        try:
            s1.start()
            for refusal in (s1.refused("POST", "/v1/selftest", {}), s1.refused("GET", "/v1/servers")):
                assert "renew_certificates.yml" in refusal["next"], refusal
        finally:
            s1.stop(signal.SIGKILL)
    finally:
        postgres.remove()
