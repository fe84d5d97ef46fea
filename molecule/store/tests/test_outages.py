"""What services and programs can read without the master, and without the database."""

from __future__ import annotations

import time
from collections.abc import Callable

import pytest
from support.environment import Environment
from support.hosts import TOOLS
from support.people import Person, Request, digest
from support.report import Report
from support.waiting import wait_for

UNIT = """\
[Unit]
Wants=ssod.service
After=ssod.service
[Service]
Type=oneshot
RemainAfterExit=yes
LoadCredential=sftp-password:/run/ssod/credentials.sock
ExecStart=/bin/sh -c 'sha256sum < "$CREDENTIALS_DIRECTORY/sftp-password" > /run/transfer.sum'
"""


@pytest.fixture
def service_reads_its_secret(env: Environment, store: dict[str, str]) -> Callable[[str], bool]:
    """A function that restarts a service on a host, and returns whether the service got the right password."""

    def restart(host: str) -> bool:
        env.ssh(host, "cat >/etc/systemd/system/transfer.service && systemctl daemon-reload", stdin=UNIT.encode())
        env.ssh(host, "rm -f /run/transfer.sum; systemctl restart transfer.service")
        return env.host(host).file("/run/transfer.sum").contains(digest(store["password"]))

    return restart


@pytest.mark.usefixtures("master_off")
class TestWithoutTheMaster:
    @pytest.mark.parametrize("name", ["m2", "s1"])
    def test_service_loads_its_secret(self, name: str, service_reads_its_secret: Callable[[str], bool]) -> None:
        assert service_reads_its_secret(name)

    def test_program_for_openbao_has_the_rights_of_its_user(self, env: Environment, store: dict[str, str]) -> None:
        def run_as(name: str) -> str:
            return env.host("s1").check_output(f"{Person(env, name).prefix} python3 {TOOLS}/existing_program.py")

        assert run_as("alice") == digest(store["password"])
        assert run_as("mallory").startswith("Forbidden: user:hf-mallory may not reveal configuration")

    def test_nothing_is_encrypted(self, alice: Person) -> None:
        refusal = alice.send("s1", "POST", "/v1/encrypt", {"application": "files", "context": "c", "plaintext": "dg=="})
        assert (refusal.status, refusal.problem) == (503, "master-lost")


@pytest.mark.parametrize("name", ["m2", "s1"])
def test_service_loads_its_secret_with_the_master(name: str, service_reads_its_secret: Callable[[str], bool]) -> None:
    assert service_reads_its_secret(name)


def test_known_values_come_from_memory_without_the_database(env: Environment, alice: Person, report: Report) -> None:
    requests: list[Request] = [("GET", "/v1/applications/files/config/transfer?reveal=true", None), ("GET", "/v1/applications/bank/credentials", None)]

    def answers_are(*, cached: bool) -> bool:
        return all(response.status == 200 and bool(response.body["cached_at"]) == cached for response in alice.send_all("s1", requests))

    assert answers_are(cached=False)
    env.ssh("db1", "systemctl stop postgresql")
    wait_for(lambda: answers_are(cached=True), "configuration and credentials come from memory, with their age")
    env.ssh("db1", "systemctl start postgresql")
    started = time.time()
    wait_for(lambda: answers_are(cached=False), "s1 reads the database again")
    report.seconds("database_back_after", time.time() - started, target=15)
    env.wait_until_healthy()
