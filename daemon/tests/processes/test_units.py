"""A real ssod gives each unit only its own credentials. This also works while the database and the master are lost."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from api_requests import CANARY
from postgres import Postgres
from servers import Fleet, Server
from units import ask
from waiting import timed, wait_for

pytestmark = pytest.mark.needs("root", "control groups")

GRANTS_PATH = "/v1/applications/app/unit-credentials"
GRANT = {"config": "in", "field": "password"}


@pytest.fixture(scope="module")
def ready(shared_fleet: Callable[..., Fleet], postgres: Postgres) -> Fleet:
    """m1 and s1, with a configuration. One value of it is granted to job.service and to the template many@.service."""
    made = shared_fleet("m1", "s1", url=postgres.url())
    m1 = made["m1"]
    m1.ok("PUT", "/v1/applications/app/config/in", {"properties": {"host": "h", "password": CANARY}})
    for unit in ("job.service", "many@.service"):
        m1.ok("PUT", f"{GRANTS_PATH}/{unit}/password", GRANT)
    return made


@pytest.fixture
def s1(ready: Fleet) -> Server:
    return ready["s1"]


@pytest.fixture
def new_log_lines(s1: Server) -> Iterator[Callable[[], str]]:
    """Everything that s1 has logged since the test began."""
    began = s1.log.stat().st_size
    yield lambda: s1.log.read_text()[began:]


def load(server: Server, unit: str, credential: str = "password", **how: Any) -> bytes | None:
    return ask(server.credentials_socket, unit, credential, **how)


@pytest.mark.parametrize("unit", ["job.service", "many@one.service", "many@.service"])
def test_unit_receives_exactly_the_granted_value(s1: Server, unit: str) -> None:
    """This also works for an instance of a template. The audit log records it as an action of the unit, without the value."""
    assert load(s1, unit) == CANARY.encode()
    line = json.loads(s1.audit.read_text().splitlines()[-1])
    assert (line["caller"], line["act"], line["subject"]) == (f"unit:{unit}", "load unit credential", "app/in/password")
    assert line["key_id"]
    assert CANARY not in s1.audit.read_text() + s1.log.read_text()


@pytest.mark.parametrize(
    ("unit", "credential", "how", "reason"),
    [
        ("job.service", "other", {}, "unit job.service is given no credential other"),
        ("stranger.service", "password", {}, "unit stranger.service is given no credential password"),
        (
            "job.service",
            "password",
            {"inside": "stranger.service"},
            "unit:stranger.service asked for credential password of job.service",
        ),
        ("job.service", "password", {"address": "@nothing"}, "not how systemd asks"),
        ("job.service", "password", {"address": "@1/user/job.service/password"}, "not how systemd asks"),
    ],
)
def test_unit_without_a_grant_receives_no_credential(
    s1: Server, new_log_lines: Callable[[], str], unit: str, credential: str, how: dict[str, str], reason: str
) -> None:
    """To refuse, ssod sends more bytes than systemd accepts for a credential. So no unit starts with an empty credential. The
    journal contains the reason.
    """
    assert load(s1, unit, credential, **how) is None
    assert reason in new_log_lines()
    assert CANARY not in new_log_lines()
    line = json.loads(s1.audit.read_text().splitlines()[-1])
    if "address" not in how:
        assert (line["caller"], line["outcome"]) == (f"unit:{how.get('inside', unit)}", "forbidden")
        assert credential in line["subject"]


def test_journal_names_the_command_that_creates_a_missing_grant(s1: Server, new_log_lines: Callable[[], str]) -> None:
    """For a unit without a grant, it contains the command that creates one."""
    assert load(s1, "new.service", "key") is None
    assert "ssoctl unit-credential set APP new.service key NAME FIELD" in new_log_lines()


def test_only_root_can_request_unit_credentials(s1: Server) -> None:
    """Even if the file permissions allow other users to connect, ssod refuses them. It gets the user from the kernel."""
    with pytest.raises(Exception, match="returned non-zero"):
        load(s1, "job.service", uid=65534)
    Path(s1.credentials_socket).chmod(0o666)
    try:
        assert load(s1, "job.service", uid=65534) is None
    finally:
        Path(s1.credentials_socket).chmod(0o600)


def test_credential_without_a_stored_value_is_refused(ready: Fleet, new_log_lines: Callable[[], str]) -> None:
    """The configuration does not exist, or it has no value for the field. An empty value is valid."""
    m1, s1 = ready.servers
    m1.ok("PUT", f"{GRANTS_PATH}/early.service/password", {"config": "later", "field": "password"})
    assert load(s1, "early.service") is None
    assert "app has no configuration 'later'" in new_log_lines()
    m1.ok("PUT", "/v1/applications/app/config/later", {"properties": {"password": ""}})
    assert load(s1, "early.service") == b""
    m1.ok("PUT", "/v1/applications/app/config/later", {"properties": {"host": "h"}})
    assert load(s1, "early.service") is None
    assert "configuration app/later has no value for password" in new_log_lines()
    m1.ok("DELETE", f"{GRANTS_PATH}/early.service/password")


def test_credential_of_a_disabled_application_is_refused(ready: Fleet, new_log_lines: Callable[[], str]) -> None:
    m1, s1 = ready.servers
    body = {key: m1.ok("GET", "/v1/applications/app")[key] for key in ("users", "fields")}
    m1.ok("PUT", "/v1/applications/app", body | {"enabled": False})
    try:
        wait_for(lambda: load(s1, "job.service") is None, "s1 refuses")
        assert "application app is disabled" in new_log_lines()
    finally:
        m1.ok("PUT", "/v1/applications/app", body | {"enabled": True})
    wait_for(lambda: load(s1, "job.service") == CANARY.encode(), "s1 provides it again")


def test_removed_grant_ends_at_once(ready: Fleet) -> None:
    """This holds on every server, even if it has provided the value before."""
    m1, s1 = ready.servers
    m1.ok("PUT", f"{GRANTS_PATH}/short.service/password", GRANT)
    assert load(s1, "short.service") == CANARY.encode()
    m1.ok("DELETE", f"{GRANTS_PATH}/short.service/password")
    assert load(s1, "short.service") is None


def test_unit_receives_its_credential_without_master_and_database(ready: Fleet, postgres: Postgres) -> None:
    """The server still provides values that it has provided before."""
    m1, s1 = ready.servers
    assert load(s1, "job.service") == CANARY.encode()
    s1.wait_for_copy_of_a_value()
    m1.stop()
    postgres.stop()
    try:
        assert load(s1, "job.service") == CANARY.encode()
        wait_for(lambda: not s1.ok("GET", "/v1/status")["database"]["reachable"], "s1 knows that the database is lost")
        with timed("the unit gets its credential", target=2):
            assert load(s1, "job.service") == CANARY.encode()
        assert load(s1, "never.service") is None
    finally:
        postgres.start()
        m1.start()
        wait_for(lambda: s1.status()["can_encrypt"], "s1 is attached again")


class TestGrantManagement:
    """The management of grants through the API."""

    def test_grants_can_be_listed_shown_and_deleted(self, ready: Fleet) -> None:
        """The answers contain names, but never a value."""
        m1 = ready["m1"]
        grant = {"unit": "api.service", "credential": "key", "application": "app"} | GRANT
        path = f"{GRANTS_PATH}/api.service/key"
        assert m1.ok("PUT", f"{path}?dry_run=true", GRANT) == grant | {"changed": True}
        assert m1.refused("GET", path)["type"] == "unit-credential-not-found"
        assert m1.ok("PUT", path, GRANT) == grant | {"changed": True}
        assert m1.ok("PUT", path, GRANT) == grant | {"changed": False}
        assert m1.ok("GET", path) == grant
        assert grant in m1.ok("GET", GRANTS_PATH)["unit_credentials"]
        assert m1.ok("DELETE", f"{path}?dry_run=true") == grant
        assert m1.ok("DELETE", path) == grant
        assert m1.refused("DELETE", path)["type"] == "unit-credential-not-found"

    @pytest.mark.parametrize(
        ("unit", "credential", "field", "reason"),
        [
            ("job", "key", "password", "starts processes"),
            ("job.timer", "key", "password", "starts processes"),
            ("a%2Fb.service", "key", "password", "starts processes"),
            ("job.service", "a:b", "password", "credential"),
            ("job.service", "..", "password", "credential"),
            ("j" * 70 + ".service", "password", "password", "86 characters together"),
            ("job.service", "key", "nothing", "no field nothing"),
        ],
    )
    def test_invalid_grants_are_refused(self, ready: Fleet, unit: str, credential: str, field: str, reason: str) -> None:
        """The server refuses the grant before it stores it, and the error contains the reason."""
        refusal = ready["m1"].refused("PUT", f"{GRANTS_PATH}/{unit}/{credential}", {"config": "in", "field": field})
        assert refusal["type"] == "invalid-value"
        assert reason in refusal["detail"]
