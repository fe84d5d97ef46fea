"""A user of the applications reads values: with lookups, with ssoctl, in a started program, and through a ticket."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

from support.environment import Environment
from support.hosts import SSOD_SOCKET
from support.people import Person, digest
from support.waiting import wait_for


def test_lookups_read_through_a_forwarded_socket(env: Environment, store: dict[str, str]) -> None:
    """The playbook compares the digests. Its requests come from the Unix user that ssh logs in as."""
    env.ssh("s1", "install -d -o hf-alice ~hf-alice/.ssh; install -o hf-alice ~/.ssh/authorized_keys ~hf-alice/.ssh/")
    variables, socket = env.state / "digests.json", env.state / "forwarded.sock"
    variables.write_text(json.dumps({"store_digests": {name: digest(value) for name, value in store.items()}, "store_host": "sftp.example.com"}))
    forward = ["-N", "-o", "ExitOnForwardFailure=yes", "-L", f"{socket}:{SSOD_SOCKET}"]
    with subprocess.Popen(["ssh", *env.ssh_options("s1"), *forward, f"hf-alice@{env.address('s1')}"]) as tunnel:
        try:
            wait_for(socket.is_socket, "the socket is forwarded")
            run = env.run_playbook(Path(__file__).parents[1] / "lookups.yml", "-vvv", "-e", f"@{variables}", "-e", f"sso_lookup_socket={socket}", check=False)
        finally:
            tunnel.terminate()
            socket.unlink(missing_ok=True)
    assert run.code == 0, run.output[-3000:]


def test_config_get_reveals_the_password(env: Environment, alice: Person, store: dict[str, str]) -> None:
    output = env.host("s1").check_output(f"{alice.prefix} ssoctl config get files transfer --reveal --json")
    assert json.loads(output)["properties"]["password"] == store["password"]


def test_exec_gives_a_program_the_password_in_a_file(env: Environment, alice: Person, store: dict[str, str]) -> None:
    command = f"{alice.prefix} ssoctl exec files transfer --files -- sh -c 'cat $CREDENTIALS_DIRECTORY/password'"
    assert env.ssh("s1", command) == store["password"]


def test_user_reads_her_own_credentials(env: Environment, alice: Person, store: dict[str, str]) -> None:
    assert env.ssh("s1", f"{alice.prefix} ssoctl credentials get bank --field password") == store["alice"]


def test_ticket_gives_its_issuers_credentials_exactly_once(env: Environment, alice: Person, store: dict[str, str]) -> None:
    ticket = env.ssh_bytes("m2", f"{alice.prefix} ssoctl ticket issue bank").strip()
    redeem = f"{Person(env, 'anna').prefix} ssoctl ticket redeem bank --sender user:hf-alice --field password"
    assert env.ssh("m2", redeem, stdin=ticket) == store["alice"]
    again = env.ssh("m2", f"! {redeem} 2>&1", stdin=ticket)
    assert "redeemed" in again
    assert store["alice"] not in again
